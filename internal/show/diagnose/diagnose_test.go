package diagnose

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

// Names of members are untrusted: they must not inject shell code into suggested
// commands, or control characters into a terminal.
func TestReportEscapesUntrustedText(t *testing.T) {
	view := checktest.Of(checktest.WithDBSize(checktest.GiB), checktest.WithVersion("3.7.3\x1b[2J")).With(func(v *fleet.View) {
		v.Endpoints = map[cluster.ID]string{1: "http://a';reboot;'\x1b]0;"}
	}).CheckedView()
	view.Health.Findings[0].Text = "full \u202elluf"
	r := New(Input{View: view, Config: config.Cluster{Endpoints: []string{"http://a:1"}}, Now: time.Unix(2, 0)})
	for _, format := range Formats {
		var out bytes.Buffer
		if err := Write(&out, format, false, r); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(out.String(), "\x1b") {
			t.Errorf("%s: control characters in\n%s", format, out.String())
		}
		if raw := strings.Contains(out.String(), "\u202e"); raw != (format == "json") || !raw && !strings.Contains(out.String(), `full \u202elluf`) {
			t.Errorf("%s: the direction changes in\n%s", format, out.String())
		}
		if format == "text" && !strings.Contains(out.String(), `ETCDCTL_ENDPOINTS='http://a'\'';reboot;'\''`) {
			t.Errorf("a command that is not quoted in\n%s", out.String())
		}
	}
}

// The errors of several members are joined by line breaks, which a report must not show as invalid characters.
func TestHashFailuresAreJoinedOnOneLine(t *testing.T) {
	r := New(Input{View: checktest.ThreeHealthy().CheckedView(), Compared: true, HashFailure: "endpoint a: denied\nendpoint b: denied"})
	if want := "endpoint a: denied; endpoint b: denied"; r.Data.Failure != want {
		t.Errorf("%q, want %q", r.Data.Failure, want)
	}
}

func reportOf(c checktest.Cluster) Report {
	return New(Input{View: c.CheckedView(), Config: config.Cluster{Endpoints: c.Configured}, Now: checktest.Now})
}

func textOf(t *testing.T, r Report) string {
	t.Helper()
	var out strings.Builder
	if err := Write(&out, "text", false, r); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// The state, the deepest cause and the first step are on a screen of 24 lines, and no table is before them.
func TestStateCauseAndFirstStepFitIn24Lines(t *testing.T) {
	for _, e := range checktest.Examples {
		r := reportOf(e.Cluster)
		faults, _ := check.SplitFaultsAndRemarks(r.Findings)
		if len(faults) == 0 {
			continue
		}

		lines := strings.Split(textOf(t, r), "\n")
		screen, _, _ := strings.Cut(strings.Join(lines[:min(len(lines), 24)], "\n"), "\nMEMBERS")
		for _, want := range []string{string(r.Health), check.Condense(faults)[0].Text, "[" + string(faults[0].ID) + "]", check.Plan(faults)[0].Text} {
			if !strings.Contains(screen, want) {
				t.Errorf("%s: no %q in\n%s", e.ID, want, screen)
			}
		}
	}
}

// During an outage, the reader needs the next step, and no list of defects.
func TestOutageHidesMinorDefectsAndUpgrades(t *testing.T) {
	old := func(a *cluster.Answer, l *cluster.ListedMember) {
		checktest.Leaderless(a, l)
		a.Status.Version = "3.5.2"
	}

	text := textOf(t, reportOf(checktest.Of(old, checktest.Killed, checktest.Killed)))
	urgent := strings.Contains(text, "lose transactions") && strings.Contains(text, "more findings can wait")
	if !urgent || strings.Contains(text, "CVE-") || strings.Contains(text, "UPGRADES") {
		t.Error(text)
	}
}

func TestUnrelatedAdviceIsHiddenDuringFault(t *testing.T) {
	old := checktest.WithVersion("3.6.8")
	for _, seconds := range []float64{0.001, 3} {
		r := reportOf(checktest.Of(old, old, old, old).With(checktest.ReadsTake(30, seconds, "m1")))
		even := lists.Filter(r.Findings, func(f check.Finding) bool { return f.ID == check.EvenVoters })[0]

		text := textOf(t, r)
		for _, advice := range []string{r.Upgrades[0].To + " or later", r.Versions[0].Text, even.Steps[0].Text} {
			if want := seconds < 1; strings.Contains(text, advice) != want {
				t.Errorf("%q must be shown: %t\n%s", advice, want, text)
			}
		}
	}
}

// Scripts that were written for a release find each finding in the list in which it was.
func TestJSONListsHoldSameFindings(t *testing.T) {
	for id, list := range map[check.ID]func(Report) any{
		check.MemberDown:           func(r Report) any { return r.Reasons },
		check.SlowDisk:             func(r Report) any { return r.Causes },
		check.CertificateWrongName: func(r Report) any { return r.CertificateMismatches },
		check.KnownDefect:          func(r Report) any { return r.Versions },
		check.Learner:              func(r Report) any { return r.Advice },
		check.NeverCompacted:       func(r Report) any { return r.Advice },
	} {
		e := checktest.Examples[slices.IndexFunc(checktest.Examples, func(e checktest.Example) bool { return e.ID == id })]
		if got := fmt.Sprint(list(reportOf(e.Cluster))); !strings.Contains(got, e.Text) {
			t.Errorf("%s: no %q in %s", id, e.Text, got)
		}
	}

	r := reportOf(checktest.Of(checktest.FailsWith(cluster.ReasonAuth)))
	if len(r.Access) != 1 || r.Access[0].Commands[0] != "ETCDCTL_USER=root etcdctl user add etcd-monitor" {
		t.Errorf("%+v", r.Access)
	}
}

// A cause that another finding explains has no steps of its own, but its entry in causes always has one.
func TestExplainedCauseTakesFirstStepOfPlan(t *testing.T) {
	cutOff := checktest.Of(checktest.Healthy, checktest.Healthy, checktest.Leaderless).WithPeerPorts("", "", cluster.ReasonTimeout)
	r := reportOf(cutOff.WithSlownessCause(0, cause.Network, "m3", "Member m3 is cut off from its peers."))

	if got, want := r.Causes[0].Next.String(), r.Next[0].String(); got != want {
		t.Errorf("the cause's step is %q, want %q", got, want)
	}
}

func TestMemoryOfDownMemberIsUnknown(t *testing.T) {
	memory := map[string]float64{cluster.DigestResidentMemory: 5 << 20}
	r := reportOf(checktest.Of(checktest.Healthy, checktest.Killed).Metrics(1, memory).Metrics(2, memory))
	if table := MemberTable(r); table[1][8] != "5.0 MiB" || table[2][8] != unknown {
		t.Errorf("%q", table)
	}
}

func TestSplitBrainShowsEachHalfWithItsLeader(t *testing.T) {
	follows := func(leader cluster.ID) checktest.Member {
		return checktest.WithStatus(func(s *cluster.Status) { s.Leader = leader })
	}

	for name, c := range map[string]struct {
		members []checktest.Member
		halves  []string
		roles   []string
	}{
		"both leaders answer": {
			members: []checktest.Member{follows(1), follows(3), follows(3)},
			halves:  []string{"m1 leads the half with m1, at revision 50.", "m3 leads the half with m3 and m2, at revision 50."},
			roles:   []string{"leader", "follower", "leader"},
		},
		"one half has removed the other": {
			members: []checktest.Member{follows(1), func(a *cluster.Answer, l *cluster.ListedMember) { a.Status.Leader, l.ID = 2, 0 }},
			halves:  []string{"m1 leads the half with m1, at revision 50.", "2 leads the half with 2 (http://m2:2379), at revision 50."},
			roles:   []string{"leader", "leader"},
		},
		"one leader has no endpoint": {
			members: []checktest.Member{follows(1), follows(3), checktest.WithoutEndpoint},
			halves:  []string{"m1 leads the half with m1, at revision 50.", "m3 leads the half with m2, at revision 50."},
			roles:   []string{"leader", "follower", "leader"},
		},
	} {
		r := reportOf(checktest.Of(c.members...))
		var roles []string
		for _, m := range r.Members {
			roles = append(roles, m.Role)
		}
		if !slices.Equal(r.Findings[0].Figures, c.halves) || !slices.Equal(roles, c.roles) {
			t.Errorf("%s: want %q and %q in\n%s", name, c.halves, c.roles, textOf(t, r))
		}
	}
}

func TestLeaderlessClusterReportSuspectsStalledDisks(t *testing.T) {
	buckets := []cluster.DigestBucket{{Upper: 1.024, Count: 990}, {Upper: 8.192, Count: 1000}}
	syncs := cluster.DigestHistogram{Name: cluster.DigestWALFsync, Count: 1000, Buckets: buckets}

	for stalled, peer := range map[bool]checktest.Member{true: checktest.Leaderless, false: checktest.Killed} {
		text := textOf(t, reportOf(checktest.Of(checktest.Leaderless, peer, peer).Metrics(1, nil, syncs)))
		if strings.Count(text, "10 long disk syncs") != 1 {
			t.Errorf("want the long syncs once:\n%s", text)
		}

		answer, _, _ := strings.Cut(text, "\nMEMBERS")
		for _, part := range []string{"10 long disk syncs", "Stalled disks or a lack of CPU time"} {
			if strings.Contains(answer, part) != stalled {
				t.Errorf("want %q only if the peers are running:\n%s", part, text)
			}
		}
	}
}
