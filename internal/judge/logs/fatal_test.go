package logs

import (
	"strings"
	"testing"
)

func TestLastFatalLineOfEmbeddingProgramIsKept(t *testing.T) {
	const journal = "2026-03-04T11:12:13.000000+0000 node k3s[7]: "
	const fatal = journal + `time="2026-03-04T11:12:13Z" level=fatal msg="no route"` + "\n"
	for log, want := range map[string]bool{
		fatal: true,
		journal + "F0304 11:12:13.000000 7 server.go:1] no route\n": true,
		strings.Replace(fatal, "route", "disk", 1) + fatal:          true,
		strings.Replace(fatal, "fatal", "info", 1):                  false,
		fatal + line(10, "info", "starting an etcd server", ""):     false,
	} {
		a := New(start)
		if err := a.Read("f", strings.NewReader(log)); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(a.FatalLines(), ""); strings.Contains(got, "no route") != want {
			t.Errorf("got %q for:\n%s", got, log)
		}
	}
}
