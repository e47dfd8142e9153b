package app

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// These tests change the world around a running exporter, and let a newly started one judge it.

const (
	// agreesAfter is how long after the last repair an old exporter must report what a new one does.
	agreesAfter = 10 * time.Minute
	// catchesUpAfter is how long after the start of a fault it must know at least as much as a new one.
	catchesUpAfter = 7 * time.Minute
)

// seriesMatching matches series by the start of their name, without the common prefix.
func seriesMatching(patterns ...string) *regexp.Regexp {
	return regexp.MustCompile("^(" + strings.Join(patterns, "|") + ")")
}

// historyOnPurpose matches the series in which an old exporter may differ from a new one.
var historyOnPurpose = seriesMatching(
	// Counters and histograms keep each set of labels that has ever occurred.
	`\w+_total\b`, `probe_(duration|wait|latency)_seconds`,
	// These describe past events.
	`cluster_leader_since_`, `member_last_stall_`, `cluster_availability_last_`,
	// Lost data stays lost.
	`cluster_revision_went_back`, `cluster_(finding\w*|cause)\{.*revision_went_back`,
	// A trend needs a past.
	`member_db_\w*(growth|seconds_to_quota)`,
)

// recentSlowness matches the findings that a busy machine gives real etcd. They last for up to an hour, so they
// are compared only in simulated time. A restore causes some too, because real etcd lets calls with an earlier
// token hang until they time out.
var recentSlowness = seriesMatching(
	`cluster_(finding\w*|cause)\{.*code=(member_stall|cause_unknown|short_of_cpu|slow_disk|slow_network|\w+_slow\b)`,
)

// verdictSeries matches the series whose values must agree too.
var verdictSeries = seriesMatching(
	`cluster_(up|has_|voters|learners|failure_tolerance|split_brain|ids|membership_stale|accepts_)`,
	`member_(up|confirmed|configured|accepts_|advertised_|rpc_|alarm_)`, `certificate_`, `threshold`,
)

// knowledgeSeries matches the series that an old exporter must have during a fault if a new one has them.
var knowledgeSeries = seriesMatching(`cluster_(has_quorum|voters)$`, `member_(up|keys)\{`, `rising probes_answered.*serializable`)

func TestOldExporterAgreesWithNewOneAfterEachChange(t *testing.T) {
	suite.Rules(t)
	for _, change := range worldChanges {
		for _, layout := range []worldLayout{{login: true, secure: true}, {addressing: byAlias, discovers: true}} {
			t.Run(fmt.Sprintf("%s/login=%t", change.name, layout.login), func(t *testing.T) {
				t.Parallel()
				simulated.Run(t, func(t *testing.T) { newWorld(t, layout, suite.Random(t)).age(change) })
			})
		}
	}
}

func TestOldExporterAgreesWithNewOneAfterRandomChanges(t *testing.T) {
	suite.Rules(t)
	ageRandomWorlds(t, 24, simulated.Run)
}

func TestOldExporterAgreesWithNewOneOnRealEtcd(t *testing.T) {
	suite.Alone(t) // Timeouts would keep the two exporters from agreeing.
	ageRandomWorlds(t, 2, func(t *testing.T, test func(*testing.T)) { test(t) })
}

func TestSoakOldExporterAgreesWithNewOne(t *testing.T) {
	suite.Soak(t, "takes several minutes")
	ageRandomWorlds(t, 300, simulated.Run)
}

func ageRandomWorlds(t *testing.T, worlds int, run func(*testing.T, func(*testing.T))) {
	for i := range worlds {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(suite.Seed(t), uint64(i)))
			toss := func() bool { return random.IntN(2) == 0 }
			layout := worldLayout{
				addressing: addressing(i / 2 % 3), login: i%2 == 0,
				secure: toss(), discovers: toss(), targetsFile: toss(), metricsURLs: toss(),
			}

			var changes []worldChange
			for _, chosen := range random.Perm(len(worldChanges))[:5] {
				changes = append(changes, worldChanges[chosen])
			}
			run(t, func(t *testing.T) { newWorld(t, layout, random).age(changes...) })
		})
	}
}

// age makes the changes, of which some overlap, and mends them all. At the end, the cluster loses its quorum.
func (w *world) age(changes ...worldChange) {
	var repairs []func()
	mendAll := func() {
		w.t.Log("everything is mended")
		for _, mend := range slices.Backward(repairs) {
			mend()
			w.pause()
		}
		repairs = nil
	}

	w.pause()
	for i, change := range changes {
		// Real etcd refuses some changes while a member is down.
		if i > 0 && (w.real || w.random.IntN(3) == 0) {
			mendAll()
		}
		member := w.random.IntN(worldVoters)
		w.t.Logf("%s (member %d)", change.name, member)
		repairs = append(repairs, change.apply(w, member))
		w.pause()
	}
	w.judge("during the faults", catchesUpAfter, w.missingKnowledge)

	mendAll()
	healthy := w.judge("after the repairs", agreesAfter, disagreements)
	w.wantHealthy(healthy)

	w.etcd.stop(0)
	w.etcd.stop(1)
	w.judge("without a quorum", time.Minute, func(old, fresh sample) []string {
		return append(w.missingKnowledge(old, fresh), w.forgotten(healthy, old)...)
	})
}

// judge starts a new exporter after the given time, compares the old one with it, and returns what the old one
// reports. With real etcd, it compares them until they agree.
func (w *world) judge(when string, after time.Duration, compare func(old, fresh sample) []string) sample {
	w.t.Helper()
	deadline := time.Now().Add(after)
	if w.real {
		deadline = time.Now().Add(agreesAfter)
	}

	w.skip(after)
	fresh, stop := w.startExporter()
	defer stop()
	w.skip(80 * time.Second) // Some figures need a minute of samples.

	for {
		oldBefore, freshBefore := w.old.scrape("10"), fresh.scrape("10")
		time.Sleep(3 * w.schedule.MetricsInterval)
		old := w.presentState(oldBefore, w.old.scrape("10"))
		problems := compare(old, w.presentState(freshBefore, fresh.scrape("10")))
		if len(problems) == 0 {
			return old
		}
		if time.Now().After(deadline) {
			slices.Sort(problems)
			w.t.Fatalf("%s, the old exporter\n%s", when, strings.Join(problems, "\n"))
		}
	}
}

// presentState returns the series of a scrape that are not history, and says which probe counters are rising.
func (w *world) presentState(before, now sample) sample {
	state := sample{}
	for series, value := range now {
		name, ours := strings.CutPrefix(series, "etcd_monitor_")
		// Write probes take turns among the members, so a short look misses some.
		isReadProbe := strings.HasPrefix(name, "probe") && strings.Contains(name, "op=read")
		if isReadProbe && value > before[series] {
			state["rising "+name] = 1
		}

		isHistory := historyOnPurpose.MatchString(name) || w.real && recentSlowness.MatchString(name)
		if ours && !isHistory {
			state[name] = value
		}
	}
	return state
}

func disagreements(old, fresh sample) (problems []string) {
	for series, want := range fresh {
		switch got, has := old[series]; {
		case !has:
			problems = append(problems, "lacks "+series)
		case got != want && verdictSeries.MatchString(series):
			problems = append(problems, fmt.Sprintf("has %s %v instead of %v", series, got, want))
		}
	}
	for series := range old {
		if _, wanted := fresh[series]; !wanted {
			problems = append(problems, "still has "+series)
		}
	}
	return problems
}

func (w *world) missingKnowledge(old, fresh sample) (problems []string) {
	monitorsStranger := fresh["cluster_voters"] == strangerVoters
	if monitorsStranger || w.takesBalancerForMember(fresh) {
		return nil // The old exporter knows better.
	}

	for series := range fresh {
		if _, has := old[series]; !has && knowledgeSeries.MatchString(series) && !w.unknownOnPurpose(series, old, fresh) {
			problems = append(problems, "lacks "+series)
		}
	}
	return problems
}

// unknownOnPurpose reports whether the series is the state of a stopped member that the old exporter rightly calls
// unknown. An address that has led to several members counts as a load balancer, whose failures belong to no member,
// until its own member responds again. The leader's metrics would settle it, but these fakes report no peers.
func (w *world) unknownOnPurpose(series string, old, fresh sample) bool {
	member, isState := strings.CutPrefix(series, "member_up{member=")
	finding := "cluster_finding{code=member_unknown,member=" + strings.TrimSuffix(member, "}") + ",severity=unknown}"
	sawBalancer := old["cluster_blind_spot{subject=members,member=,reason=proxy}"] == 1 && w.addressing != byBalancer
	return !w.real && isState && fresh[series] == 0 && sawBalancer && old[finding] == 1
}

func (w *world) takesBalancerForMember(state sample) bool {
	for series, value := range state {
		if strings.HasPrefix(series, "member_configured") && value == 1 {
			return w.addressing == byBalancer
		}
	}
	return false
}

// wantHealthy catches mistakes that both exporters make.
func (w *world) wantHealthy(state sample) {
	w.t.Helper()
	if state["cluster_has_quorum"] != 1 || state["cluster_voters"] != worldVoters {
		w.t.Error("the mended cluster is not reported with a quorum and all its voters")
	}
	if w.takesBalancerForMember(state) {
		w.t.Error("both exporters take the load balancer for a member")
	}
	for series, value := range state {
		isExpired := strings.HasPrefix(series, "certificate_not_after") && value < float64(time.Now().Unix())
		if isExpired {
			w.t.Errorf("both exporters have %s %v", series, value)
		}
	}
}

// forgotten returns what the old exporter should still know without a quorum, although a new one could neither
// log in nor see the certificates of the stopped members.
func (w *world) forgotten(healthy, now sample) (problems []string) {
	if w.addressing == byBalancer {
		return nil
	}

	if now["cluster_has_quorum"] != 0 {
		problems = append(problems, "reports a quorum")
	}
	kept := seriesMatching(`cluster_(has_quorum|voters)$`, `member_up\{`, `certificate_not_after`)
	for series := range healthy {
		if _, has := now[series]; !has && kept.MatchString(series) {
			problems = append(problems, "has forgotten "+series)
		}
	}
	return problems
}
