package faulttest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/setups"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// staleAfter is how long after a single slow spell a page may still begin.
const staleAfter = 2 * time.Minute

// TestExporterRulesAlertInEveryBundledSetup loads only the exporter's rules, because a native page would hide a missing one.
func TestExporterRulesAlertInEveryBundledSetup(t *testing.T) {
	suite.Rules(t)
	for i, shipped := range setups.All(t) {
		t.Run(shipped.Name, func(t *testing.T) {
			t.Parallel()
			s := setup{shipped: shipped, exporters: shipped.Exporters, exporterRules: true}

			slowness := inNorth(20, 32, slowReads, firstMembers(s.voters())...)
			if !s.collects("probes") {
				slowness.trouble = slowSyncs
			}
			majority := firstMembers(s.voters() - s.quorum() + 1)
			outage := inNorth(40, 51, killed, majority...)

			// No single crash lasts long enough for a page.
			crashes := fault{trouble: killed, owner: "south", hit: majority, from: time.Minute, to: 50 * time.Minute}
			crashes = crashes.flapping(time.Minute, time.Duration(1+i%2)*time.Minute)

			j := night{setup: s, faults: append(s.rollingRestart(), slowness, outage, crashes)}.replay(t)
			j.checkNoPageBegins(0, slowness.from)
			j.checkSlownessAlerts(slowness)
			if _, applied := j.broken[downtimePages]; !applied {
				t.Error("the crashes are too few to require a page")
			}
		})
	}
}

func TestRecurringSlowFsyncsKeepCriticalAlertFiring(t *testing.T) {
	suite.Rules(t)
	for name, s := range map[string]setup{
		"exporter":      {exporters: 1, exporterRules: true},
		"native":        {exporters: 1, nativeRules: true},
		"sparse probes": {exporters: 1, exporterRules: true, shipped: setups.Setup{Voters: 1, ScrapeInterval: time.Minute, Settings: setups.Settings{ProbeRate: 0.1}}},
		"rare scrapes":  {exporters: 1, nativeRules: true, shipped: setups.Setup{ScrapeInterval: time.Minute}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			single := inNorth(20, 22, slowSyncs, firstMembers(s.voters())...)
			recurring := fault{trouble: slowSyncs, owner: "south", hit: single.hit, from: time.Minute, to: 30 * time.Minute}
			recurring = recurring.flapping(time.Minute, 3*time.Minute)

			j := night{setup: s, faults: append(s.rollingRestart(), single, recurring)}.replay(t)
			j.checkNoPageBegins(single.to+staleAfter, j.end())

			j.checkPageStays(recurring, "wal_fsync_slow")
			if s.exporterRules {
				j.checkPageStays(recurring, "latency_slo_burn")
			}
		})
	}
}

// Each of these would open and close a page in turns, or blame etcd for the exporter.
func TestRareRestartsAndExporterCrashesAreNotOutages(t *testing.T) {
	suite.Rules(t)
	both := setup{exporters: 1, exporterRules: true, nativeRules: true, proxied: true, shipped: setups.Setup{Voters: 1}}
	for name, f := range map[string]fault{
		"rare restarts":       inNorth(1, 30, killed, 0).flapping(75*time.Second, 465*time.Second),
		"a crashing exporter": inNorth(1, 20, exporterDead, 0).flapping(2*time.Minute, 2*time.Minute),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := night{setup: both, faults: []fault{f}}.replay(t)
			if j.wakes(0, j.end(), pageFor("north", "cluster_unreachable")) {
				t.Error("the cluster is reported as unreachable")
			}
		})
	}
}

func firstMembers(count int) []int { return []int{0, 1, 2, 3, 4}[:count] }

// rollingRestart stops each member of the north for a minute. A pair is left alone, as it would lose its quorum.
func (s setup) rollingRestart() (restarts []fault) {
	if s.voters() == 2 {
		return nil
	}

	for member := range s.voters() {
		restarts = append(restarts, inNorth(1+2*member, 2+2*member, killed, member))
	}
	return restarts
}

// checkNoPageBegins looks at the north.
func (j judge) checkNoPageBegins(from, to time.Duration) {
	for _, m := range j.events {
		for _, a := range m.Alerts {
			if began := a.StartsAt.Sub(epoch); a.names("north") && from <= began && began < to {
				j.t.Errorf("%s begins at %v", a.Labels["alertname"], began)
				return
			}
		}
	}
}

// checkPageStays gives a page seven minutes to begin.
func (j judge) checkPageStays(f fault, kind string) {
	for at := f.from + 7*time.Minute; at < f.to; at += scrapeEvery {
		if !j.rings(at, pageFor(f.owner, kind)) {
			j.t.Errorf("at %v, there is no page of kind %s for %v", at, kind, f)
			return
		}
	}
}

// checkSlownessAlerts also wants the warning, which is all that a single slow member would raise.
func (j judge) checkSlownessAlerts(f fault) {
	if f.trouble == slowSyncs {
		j.checkPageStays(f, "wal_fsync_slow")
		return
	}
	j.checkPageStays(f, "latency_slo_burn")

	during := func(s span) bool { return f.from < s.From && s.From < f.to }
	for alert, spans := range readFirings(j.t, j.posts) {
		isWarning := strings.HasPrefix(alert, "EtcdProbeLatencyHigh/") && strings.Contains(alert, "cluster:"+f.owner)
		if isWarning && slices.ContainsFunc(spans, during) {
			return
		}
	}
	j.t.Errorf("EtcdProbeLatencyHigh does not fire for %v", f)
}
