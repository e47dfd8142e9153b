package exporter

import (
	"errors"
	"strings"
	"testing"
	"unicode"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

func TestMatchFindsOnlyTheSameCluster(t *testing.T) {
	listed := []listedCluster{
		{Name: "main", ID: "a", Endpoints: []string{"main-1", "main-2"}},
		{Name: "down", Endpoints: []string{"down-1"}},
		{Name: "twin", ID: "b", Endpoints: []string{"twin-1"}},
		{Name: "other twin", ID: "b", Endpoints: []string{"twin-2"}},
	}
	for name, c := range map[string]struct {
		name, endpoint string
		id             cluster.ID
		want           string
	}{
		"by ID":                      {name: "default", endpoint: "localhost", id: 0xa, want: "main"},
		"down":                       {name: "down", endpoint: "down-1", want: "down"},
		"replaced":                   {name: "main", endpoint: "main-2", id: 0xc, want: "main"},
		"only the name":              {name: "main", endpoint: "localhost", id: 0xc},
		"only the name, and down":    {name: "down", endpoint: "localhost"},
		"a shared ID":                {name: "default", endpoint: "localhost", id: 0xb},
		"a shared ID, with endpoint": {name: "default", endpoint: "twin-2", id: 0xb, want: "other twin"},
	} {
		own := config.Cluster{Name: c.name, Endpoints: []string{c.endpoint}}
		if got := matchCluster(listed, own, func() cluster.ID { return c.id }); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// This calls only the guard, and opens no connection.
func TestOnlyThisHostIsDialled(t *testing.T) {
	for address, want := range map[string]error{":80": nil, "[::]:80": nil, "[::1]:80": nil, "203.0.113.77:80": errOtherHost} {
		if err := rejectRemoteAddress("tcp", dialAddress(address), nil); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", address, err, want)
		}
	}
}

func FuzzPlainTextIsOneShortLine(f *testing.F) {
	f.Add("a\x1b[2J\r\nNEXT STEPS\u009b\xff" + strings.Repeat("x", 100*maxTextLength))
	f.Fuzz(func(t *testing.T, text string) {
		if got := sanitise(text); strings.ContainsFunc(got, unicode.IsControl) || len(got) > 10*maxTextLength {
			t.Errorf("%q", got)
		}
	})
}
