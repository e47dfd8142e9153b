package collector

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/limits"
)

// withLongNames returns a view in which every finding about a member is about that many members with long names.
func withLongNames(c checktest.Cluster, members int) fleet.View {
	v := c.CheckedView()

	var findings []check.Finding
	for _, f := range v.Health.Findings {
		if f.Member == "" {
			findings = append(findings, f)
			continue
		}
		for _, name := range limits.LongNames("member", members) {
			renamed := f
			renamed.Member = name
			renamed.Text = strings.ReplaceAll(f.Text, f.Member, name)
			findings = append(findings, renamed)
		}
	}
	v.Health.Findings = findings

	return v
}

// labelsOf returns the values of each label in a scrape, by "metric label".
func labelsOf(t *testing.T, collectors map[string]bool, v fleet.View) map[string][]string {
	t.Helper()
	e, err := New(Options{Collectors: collectors})
	if err != nil {
		t.Fatal(err)
	}

	values := map[string][]string{}
	for _, f := range e.gatherClusters([]fleet.View{v}) {
		for _, m := range f.GetMetric() {
			for _, l := range m.GetLabel() {
				key := f.GetName() + " " + l.GetName()
				values[key] = append(values[key], l.GetValue())
			}
		}
	}

	return values
}

func checkLabelsFit(t *testing.T, values map[string][]string) {
	t.Helper()
	for key, all := range values {
		for _, value := range all {
			limits.Label.Check(t, key+" "+value, value)
		}
	}

	for _, text := range slices.Concat(values[alertCause.name+" cause"], values[findingRank.name+" reason"]) {
		if !strings.HasSuffix(text, ".") {
			t.Errorf("%q is not a whole statement", text)
		}
	}
}

func TestFindingLabelsStayWithinLimits(t *testing.T) {
	for _, e := range checktest.Examples {
		for members := 1; members <= limits.WorstCaseMembers; members++ {
			checkLabelsFit(t, labelsOf(t, nil, withLongNames(e.Cluster, members)))
		}
	}
}

func TestLongAddressLabelsFitAndStayDistinct(t *testing.T) {
	domain := strings.Join(limits.LongNames("domain", 3), ".")
	down := func(a *cluster.Answer, l *cluster.ListedMember) {
		checktest.Killed(a, l)
		a.Endpoint = fmt.Sprintf("https://%s:237%d", domain, l.ID)
	}
	certificate := cluster.Certificate{
		Kind: "peer", Subject: "CN=" + domain, File: "/etc/" + domain, MissingName: domain, Names: domain, NotAfter: checktest.Now,
	}

	values := labelsOf(t, nil, checktest.Of(checktest.Leaderless, down, down).WithCertificates(certificate).CheckedView())

	checkLabelsFit(t, values)
	if got := slices.Compact(values[memberUnreachable.name+" endpoint"]); len(got) != 2 {
		t.Errorf("the endpoints are %q, want two", got)
	}
}

func TestDisablingProseCollectorKeepsOtherLabels(t *testing.T) {
	for _, e := range checktest.Examples {
		without := labelsOf(t, map[string]bool{proseCollectorName: false}, e.Cluster.CheckedView())

		for key, want := range labelsOf(t, nil, e.Cluster.CheckedView()) {
			switch {
			case strings.HasPrefix(key, "etcd_monitor_scrape_collector_"):
				continue
			case strings.HasPrefix(key, alertCause.name+" "):
				want = nil
			case key == findingRank.name+" reason":
				want = make([]string, len(want))
			}

			if !slices.Equal(without[key], want) {
				t.Errorf("%s: %s is %q, want %q", e.ID, key, without[key], want)
			}
		}
	}
}
