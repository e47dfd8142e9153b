package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// TestDashMeansStdinOnlyWhereDocumented: "-" is standard input where the help says so, and otherwise a name like any other.
func TestDashMeansStdinOnlyWhereDocumented(t *testing.T) {
	t.Parallel()
	history := "--storage.path=" + filepath.Join(t.TempDir(), "history.db")
	for _, tt := range []struct {
		args string
		code int
		want string
	}{
		{"import " + history + " -", cli.ExitOK, "0 rows imported"},
		{"import - " + history, cli.ExitOK, "0 rows imported"},
		{"import " + history + " - -", cli.ExitUsage, `unexpected argument "-"`},
		{"check config -", cli.ExitFailed, "-: no such file"},
		{"check config --config.file -", cli.ExitFailed, "-: no such file"},
		{"check rules - absent.yml", cli.ExitFailed, "-: no such file"},
		{"ctl census -", cli.ExitFailed, "-: no such file"},
		{"ctl snapshot status -", cli.ExitFailed, "-: no such file"},
		{"ctl snapshot check -", cli.ExitFailed, "-: no such file"},
		{"ctl defrag --endpoints=127.0.0.1:1 --config.file -", cli.ExitFailed, "-: no such file"},
		{"token robot --file -", cli.ExitOK, "Add this line"},
	} {
		got := runAs(t, os.Environ(), "", strings.Fields("etcd-monitor "+tt.args)...)
		if got.code != tt.code || !strings.Contains(got.out+got.errs, tt.want) {
			t.Errorf("%s: %+v, want exit %d and %q", tt.args, got, tt.code, tt.want)
		}
	}
}
