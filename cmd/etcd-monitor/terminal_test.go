package main

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestBidiCharactersAreEscapedOnTerminal: on a terminal, characters that change the direction of a line are written out
// by every command, those of etcdctl included. Pipes get the text as it is.
func TestBidiCharactersAreEscapedOnTerminal(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	const key = "gnp\u202egpj"
	_, err := c.Client(t).Put(t.Context(), key, "v")
	etcdtest.OK(t, err)
	for _, args := range [][]string{
		{"ctl", "--endpoints=" + c.Member(0).ClientURL(), "get", key},
		{"diagnose", "--duration=2s", "--endpoints=" + c.Member(0).ClientURL(), "--cluster.name=" + key},
		{"check", "config", key},
	} {
		for _, shown := range []bool{false, true} {
			read, write, err := os.Pipe()
			etcdtest.OK(t, err)
			var out io.Writer = write
			if shown {
				out = cli.NewTerminalWriter(write)
			}
			go func() {
				runContext(t.Context(), args, out, out)
				write.Close()
			}()
			text, err := io.ReadAll(read)
			etcdtest.OK(t, err)
			if raw := strings.Contains(string(text), key); raw == (shown || args[0] == "diagnose") || !raw && !strings.Contains(string(text), `gnp\u202egpj`) {
				t.Errorf("%q, on a terminal: %v:\n%s", args, shown, text)
			}
		}
	}
}
