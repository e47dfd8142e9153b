package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// TestListenAddressFlagOverridesConfigFile: --web.listen-address takes precedence over the file, even if
// it repeats the default.
func TestListenAddressFlagOverridesConfigFile(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "monitor.yml")
	if err := os.WriteFile(file, []byte("api: {port: 9}\netcd: {endpoints: [a:1]}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{
		"":                           "0.0.0.0:9",
		"--web.listen-address=:7":    ":7",
		"--web.listen-address=:8080": ":8080",
		"--web.listen-address=:8080 --web.listen-address=:7": ":8080 :7",
	} {
		a := kingpin.New("test", "")
		f := newServeFlags(a.Command("serve", ""))
		_, err := a.Parse(strings.Fields("serve " + args))
		if err != nil {
			t.Fatal(err)
		}
		c, _, err := config.Load(file, config.Overrides{})
		if err != nil {
			t.Fatal(err)
		}
		got, err := f.listenAddresses(c)
		if err != nil || !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%s: %q %v, want %s", args, got, err, want)
		}
	}
}
