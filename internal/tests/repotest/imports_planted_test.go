package repotest

import (
	"strings"
	"testing"
)

// importing returns a module whose only package has the given name and imports.
func importing(name string, p listed) []listed {
	p.ImportPath = module + "/" + name
	return []listed{p}
}

func TestImportCheckReportsForbiddenImports(t *testing.T) {
	ours := func(names ...string) []string {
		for i := range names {
			names[i] = module + "/" + names[i]
		}
		return names
	}
	for _, tt := range []struct {
		name     string
		packages []listed
		want     string // "": no violation
	}{
		{"down", importing("collector", listed{Imports: ours("internal/collect/etcd", "internal/cluster")}), ""},
		{"up", importing("internal/collect/etcd", listed{Imports: ours("collector")}), "is not below"},
		{"sideways", importing("internal/fleet", listed{Imports: ours("internal/cli")}), "is not below"},
		{"lowest layer sideways", importing("internal/config", listed{Imports: ours("internal/cluster")}), "is not below"},
		{"I/O in judge", importing("internal/judge/check", listed{Imports: []string{"net/http"}}), "no I/O"},
		{"own folder", importing("internal/keep/store/sql", listed{Imports: ours("internal/keep/store")}), ""},
		{"up in a test", importing("internal/collect/etcd", listed{XTestImports: ours("internal/run/app")}), "is not below"},
		{"own package in a test", importing("collector", listed{XTestImports: ours("collector", "internal/testsupport/etcdtest")}), ""},
		{"test support in the product", importing("internal/run/app", listed{Imports: ours("internal/testsupport/etcdtest")}), "outside its tests"},
		{"test support in a test program", importing("tools/run", listed{Imports: ours("internal/testsupport/etcdtest", "internal/run/app")}), ""},
		{"down, but forbidden", importing("internal/change/ctl", listed{Imports: ours("benchmark/jobs")}), "must not depend on the benchmark"},
		{"unknown package", importing("internal/helper", listed{}), "missing in the picture"},
		{"library of another package", importing("internal/run/app", listed{Imports: []string{"github.com/alecthomas/kingpin/v2"}}), "which only internal/cli internal/change/ctl cmd/etcd-monitor cmd/etcd-monitor-operator may import"},
		{"library of this package", importing("cmd/etcd-monitor", listed{Imports: []string{"github.com/alecthomas/kingpin/v2"}}), ""},
		{"zap", importing("internal/collect/etcd", listed{Imports: []string{"go.uber.org/zap/zapcore"}}), "logging.SilentZap"},
		{"etcd client", importing("internal/show/api", listed{Imports: []string{"go.etcd.io/etcd/client/v3"}}), "internal/collect/etcd"},
		{"longest row", importing("internal/alerting/filecheck", listed{Imports: []string{"github.com/prometheus/alertmanager/api/v2/client"}}), "internal/show/alert"},
		{"rest of the longest row", importing("internal/alerting/filecheck", listed{Imports: []string{"github.com/prometheus/alertmanager/config"}}), ""},
		{"metric families", importing("internal/run/app", listed{Imports: []string{"github.com/prometheus/client_model/go"}}), "collector"},
		{"exposition format", importing("internal/run/app", listed{Imports: []string{"github.com/prometheus/common/expfmt"}}), "collector"},
		{"exposition format in a test", importing("internal/run/app", listed{TestImports: []string{"github.com/prometheus/common/expfmt"}}), ""},
		{"not a prefix", importing("internal/change/ops", listed{Imports: []string{"golang.org/x/net/http2x"}}), ""},
		{"library in a test", importing("internal/change/ops", listed{TestImports: []string{"github.com/prometheus/client_golang/prometheus"}}), ""},
		{"server in a test", importing("internal/collect/etcd", listed{TestImports: []string{"go.etcd.io/etcd/server/v3/embed"}}), "internal/testsupport/etcdtest"},
		{"server in test support", importing("internal/testsupport/etcdtest", listed{Imports: []string{"go.etcd.io/etcd/server/v3/embed"}}), ""},
		{"pure", importing("internal/cluster", listed{Imports: []string{"sort", "golang.org/x/sync/errgroup"}}), "standard library"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := violations(readFolderOrder(t), tt.packages)
			switch {
			case tt.want == "" && len(got) > 0:
				t.Errorf("violations %q, want none", got)
			case tt.want != "" && (len(got) != 1 || !strings.Contains(got[0], tt.want)):
				t.Errorf("violations %q, want one with %q", got, tt.want)
			}
		})
	}
}
