package ctl

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Printed commands must reach the cluster of the command that prints them.
func TestCommandPrefixSelectsSameCluster(t *testing.T) {
	c := config.Cluster{Name: "east", Endpoints: []string{"https://a:1", "https://b:1"}, TLS: config.TLS{CAFile: "my ca"}, Auth: config.Auth{Username: "ann", Password: "hunter2"}}
	for want, in := range map[string]target{
		"etcd-monitor ctl --endpoints=https://a:1,https://b:1 --cacert='my ca' --user=ann":        {user: "ann:hunter2"},
		"etcd-monitor ctl --config.file=f.yml --cluster=east":                                     {file: "f.yml"},
		"etcd-monitor ctl --config.file=f.yml --cluster=east --endpoints=https://a:1,https://b:1": {file: "f.yml", endpoints: []string{"a:1,b:1"}},
	} {
		if got := in.connection(c).Ctl(); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// Commands in a batch never ask for confirmation: the question would not be
// seen.
func TestBatchNeverPromptsForConfirmation(t *testing.T) {
	device, err := os.OpenFile("/dev/zero", os.O_WRONLY, 0) // which counts as a terminal, but gives no answer
	if err != nil {
		t.Skip(err)
	}
	defer device.Close()
	before := os.Stdin
	os.Stdin = device
	defer func() { os.Stdin = before }()
	for _, c := range []struct {
		in     target
		canAsk bool
	}{{target{stdin: device}, true}, {target{}, false}} {
		var out bytes.Buffer
		if c.in.confirm(t.Context(), &out) || strings.Contains(out.String(), "Continue?") != c.canAsk {
			t.Errorf("with input %v: %s", c.in.stdin, &out)
		}
	}
}

func TestUserFlagTurnsDiscoveryOffUnlessItWasChosen(t *testing.T) {
	for name, c := range map[string]struct {
		flags        target
		chosen, want bool
	}{
		"no login":   {want: true},
		"a password": {flags: target{user: "ann:hunter2"}},
		"a token":    {flags: target{token: "abc"}},
		"chosen":     {flags: target{user: "ann:hunter2"}, chosen: true, want: true},
	} {
		got, err := c.flags.withFlags(t.Context(), config.Cluster{DiscoverMembers: true, DiscoveryChosen: c.chosen})
		if err != nil || got.DiscoverMembers != c.want {
			t.Errorf("%s: discovery is %t, %v", name, got.DiscoverMembers, err)
		}
	}
}
