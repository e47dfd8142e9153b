package promcheck

import (
	"errors"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestJudgeDataVolumes(t *testing.T) {
	t.Parallel()
	const ofVolumes = ofAPIServer + 1

	for _, c := range []struct {
		name, want string
		change     func(*facts)
	}{
		{name: "as rendered", change: func(*facts) {}},
		{name: "no match", want: "data_volume_unmatched", change: func(f *facts) { f.volumes.matched[0] = nil }},
		{name: "query fails", want: subjectSeries + "?", change: func(f *facts) { f.volumes.err = errors.New("timeout") }},
		{name: "rendered before the key was set", want: "rules_missing", change: func(f *facts) { f.rules = healthyFacts(t).rules }},
		{name: "rendered with another selector", want: "rules_other_settings", change: func(f *facts) {
			f.loaded("etcd_monitor:volume_avail_bytes").Query = emptyVolumeFacts(t, `job="other"`).volumes.set.rules[0].Expr
		}},
		{name: "routed by the configured name", change: func(f *facts) {
			f.route(`{receiver: pager, routes: [{receiver: nobody, matchers: [severity=none]}, {receiver: nobody, matchers: [type=disk_usage, cluster!=prod]}]}`)
		}},
		{name: "routed to nobody", want: "alerts_reach_nobody", change: func(f *facts) {
			f.route(`{receiver: pager, routes: [{receiver: nobody, matchers: [severity=none]}, {receiver: nobody, matchers: [instance=db1, severity=critical]}]}`)
		}},
	} {
		f := emptyVolumeFacts(t, `job="node",mountpoint="/%q"`)
		f.load(ofVolumes, nil)
		f.volumes.matched[0] = []sample{{Labels: labels{"cluster": "kubernetes", "instance": "db1", "mountpoint": "/"}}}

		c.change(f)
		if r := judge(f, nil); codes(r) != c.want {
			t.Errorf("%s: got %q, want %q:\n%s", c.name, codes(r), c.want, r.fullText())
		}
	}
}

// emptyVolumeFacts returns a healthy site with a data volume, whose rules and series are not there yet.
func emptyVolumeFacts(t *testing.T, matchers string) *facts {
	t.Helper()
	f := healthyFacts(t)
	etcdtest.OK(t, f.expectVolumes([]config.DataVolume{{Cluster: "prod", Matchers: matchers}}))
	return f
}
