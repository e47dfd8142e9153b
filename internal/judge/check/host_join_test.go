package check_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

func TestStepsForJoiningFollowMemberList(t *testing.T) {
	const ofPeers = ",m2=http://m2:2380,m3=http://m3:2380"
	for name, c := range map[string]struct {
		given hostChange
		want  []string
		never string
	}{
		"added": {
			given: answers(Unstarted, Healthy, Healthy),
			want:  []string{"--initial-cluster=m1=" + peerURL + ofPeers, "etcd.service:7", "Member m1 (ID 1) was added"},
			never: "member add",
		},
		"added with another URL": {given: answers(StrayEndpoint, Healthy, Healthy, Unstarted), want: []string{"http://m4:2380"}, never: "member add"},
		"not added":              {given: answers(StrayEndpoint, Healthy, Healthy), want: []string{"member add m1 --peer-urls=" + peerURL}, never: "was added"},
	} {
		s := newScene(t, all(neverStarted, c.given))
		s.logged = []check.Finding{{ID: check.JoinListDiffers, Severity: critical, Source: check.Log, Member: "m1"}}

		health, e := s.judged()
		var report strings.Builder
		for _, f := range check.Advise(health.Findings, check.Situation{Evidence: *e, Host: s.here}) {
			if f.ID == check.JoinListDiffers {
				fmt.Fprintln(&report, f.Steps)
			}
			fmt.Fprintln(&report, f.Text)
		}

		for _, want := range c.want {
			if got := report.String(); !strings.Contains(got, want) || strings.Contains(got, c.never) {
				t.Errorf("%s: want %q and not %q in\n%s", name, want, c.never, got)
			}
		}
	}
}
