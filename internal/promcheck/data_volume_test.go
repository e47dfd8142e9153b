package promcheck

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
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

func TestVolumeRuleMayBeLoadedInParts(t *testing.T) {
	t.Parallel()
	for order, want := range map[string]string{"1 0": "", "0": "rules_outdated"} {
		f := healthyFacts(t)
		etcdtest.OK(t, f.expectVolumes([]config.DataVolume{{Cluster: "prod", Matchers: `job="a"`}, {Cluster: "test", Matchers: `job="b"`}}))
		f.load(ofAPIServer+1, nil)
		f.volumes.matched = [][]sample{{{}}, {{}}}

		for _, record := range []string{"etcd_monitor:volume_avail_bytes", "etcd_monitor:volume_inodes_free_ratio"} {
			whole := *f.loaded(record)
			f.rules.value = filter(f.rules.value, func(l loadedRule) bool { return l.Name != record })
			for i := range strings.FieldsSeq(order) {
				part := whole
				part.Query = strings.Split(whole.Query, "\nor ")[i[0]-'0']
				f.rules.value = append(f.rules.value, part)
			}
		}

		if r := judge(f, nil); codes(r) != want {
			t.Errorf("parts %s: got %q, want %q:\n%s", order, codes(r), want, r.fullText())
		}
	}
}

func TestVolumeRulesOfHelmReleasesAreCurrent(t *testing.T) {
	t.Parallel()
	for releases, want := range map[string]string{"prod": "", "test prod": "", "test": "rules_missing"} {
		f := healthyFacts(t)
		etcdtest.OK(t, f.expectVolumes([]config.DataVolume{{Cluster: "prod", Matchers: `job="a"`}}))
		f.volumes.matched = [][]sample{{{}}}

		for name := range strings.FieldsSeq(releases) {
			first := len(f.rules.value)
			f.load(ofAPIServer+1, nil)
			for i, r := range f.volumes.set.rules {
				l := &f.rules.value[first+i]
				l.Query = regexp.MustCompile(`etcd_monitor:[\w:]+`).ReplaceAllString(l.Query, `$0{cluster=~"|prod"}`)
				l.Query = strings.ReplaceAll(l.Query, `prod"`, name+`"`)
				if r.Alert != "" {
					l.Labels = mergeLabels(l.Labels, labels{releaseLabel: "monitoring/" + name})
				}
			}
		}

		if r := judge(f, nil); codes(r) != want {
			t.Errorf("releases %s: got %q, want %q:\n%s", releases, codes(r), want, r.fullText())
		}
	}
}

func TestReportListsVolumesAndNotesUnwatchedHosts(t *testing.T) {
	t.Parallel()
	const threeHosts = "a=https://10.0.0.1:2379 b=https://10.0.0.2:2379 c=https://[fd00::3]:2379"

	for _, c := range []struct{ name, cluster, advertised, volumes, want string }{
		{name: "one of three", advertised: threeHosts, volumes: "db1=/data", want: "prod: 1 of 3 hosts"},
		{name: "three on one host", advertised: threeHosts, volumes: "db1=/ db1=/data db1=/wal", want: "prod: 1 of 3 hosts"},
		{name: "all", advertised: threeHosts, volumes: "db1=/data db2=/data db3=/"},
		{name: "members share a host", advertised: "a=http://db1:1 b=http://db1:2 c=http://db1:3", volumes: "db1=/data"},
		{name: "a member has two addresses", advertised: "a=http://db1:1 a=http://10.0.0.1:1", volumes: "db1=/data"},
		{name: "hosts unknown", volumes: "db1=/data"},
		{name: "hosts of another cluster", cluster: "other", advertised: threeHosts, volumes: "db1=/data"},
	} {
		f := watchedVolumeFacts(t, c.volumes)
		for pair := range strings.FieldsSeq(c.advertised) {
			member, endpoint, _ := strings.Cut(pair, "=")
			own := labels{"cluster": cmp.Or(c.cluster, "prod"), "member": member, "endpoint": endpoint}
			f.volumes.advertised = append(f.volumes.advertised, sample{Labels: own})
		}

		r := judge(f, nil)
		if got := unwatchedHosts(r); got != c.want || r.Health != cluster.Healthy {
			t.Errorf("%s: got %q, want %q and no problem:\n%s", c.name, got, c.want, r.fullText())
		}
		if text := r.Text(); !strings.Contains(text, "db1 /data") || strings.Contains(text, "fewer hosts") != (c.want != "") {
			t.Errorf("%s:\n%s", c.name, text)
		}
	}
}

func TestTargetsOfEtcdRevealUnwatchedHosts(t *testing.T) {
	t.Parallel()
	f := watchedVolumeFacts(t, "db1=/data db2=/data")
	for i, marker := range f.sets[ofNative].markers {
		marker.Labels["instance"] = fmt.Sprintf("10.0.0.%d:2381", i)
	}

	if got, want := unwatchedHosts(judge(f, nil)), "prod: 2 of 3 hosts"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func unwatchedHosts(r Report) string {
	for _, f := range r.Findings {
		if f.Code == codeVolumeOnFewerHosts {
			return strings.Join(f.Items, ", ")
		}
	}
	return ""
}

// watchedVolumeFacts returns a healthy site whose selector matches volumes, which are written as instance=mountpoint.
func watchedVolumeFacts(t *testing.T, volumes string) *facts {
	t.Helper()
	f := emptyVolumeFacts(t, `job="node"`)
	f.load(ofAPIServer+1, nil)
	for pair := range strings.FieldsSeq(volumes) {
		instance, mountpoint, _ := strings.Cut(pair, "=")
		f.volumes.matched[0] = append(f.volumes.matched[0], sample{Labels: labels{"instance": instance, "mountpoint": mountpoint}})
	}
	return f
}

// emptyVolumeFacts returns a healthy site with a data volume, whose rules and series are not there yet.
func emptyVolumeFacts(t *testing.T, matchers string) *facts {
	t.Helper()
	f := healthyFacts(t)
	etcdtest.OK(t, f.expectVolumes([]config.DataVolume{{Cluster: "prod", Matchers: matchers}}))
	return f
}
