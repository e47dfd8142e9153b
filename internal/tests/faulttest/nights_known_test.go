package faulttest

import (
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// inNorth is a fault from one minute to another.
func inNorth(from, to int, what trouble, hit ...int) fault {
	return fault{trouble: what, owner: "north", hit: hit, from: time.Duration(from) * time.Minute, to: time.Duration(to) * time.Minute}
}

func (f fault) flapping(on, off time.Duration) fault {
	f.on, f.off = on, off
	return f
}

// These scenarios are too rare to appear reliably among a few dozen randomly generated nights.
func TestAlertingHandlesRareFaultSequences(t *testing.T) {
	suite.Rules(t)

	exporter, native := setup{exporters: 1, exporterRules: true}, setup{exporters: 1, nativeRules: true}
	both := setup{exporters: 1, exporterRules: true, nativeRules: true}
	vanishing := func(s setup) setup { s.vanishing = true; return s }
	single := func(s setup) setup { s.shipped.Voters = 1; return s }
	silence := []press{pressAt(7*time.Minute, "north", 0)}

	for name, n := range map[string]night{
		"a warning is silenced, then the quorum is lost": {
			setup: exporter, faults: []fault{inNorth(2, 25, partitioned, 2), inNorth(12, 25, killed, 1)}, presses: silence,
		},
		"a second outage takes the exporter with it": {
			setup: both, faults: []fault{inNorth(1, 3, killed, 1, 2), inNorth(9, 22, nodesLost, 0, 1)},
		},
		"new clients are locked out, and then the exporter too": {
			setup: exporter, faults: []fault{inNorth(1, 30, refusing, 0, 1, 2), inNorth(18, 30, exporterCut, 0)},
		},
		"the last member that accepts new clients dies": {
			setup: exporter, faults: []fault{inNorth(1, 25, refusing, 0, 1), inNorth(8, 25, killed, 2)},
		},
		"timeouts during two outages do not make a member slow": {
			setup:  setup{exporters: 3, exporterRules: true, vanishing: true, plain: true, busy: true},
			faults: []fault{inNorth(1, 9, partitioned, 2, 1, 0).flapping(210*time.Second, 105*time.Second)},
		},
		"a member with a slow disk dies": {
			setup: exporter, faults: []fault{inNorth(1, 30, slowSyncs, 2), inNorth(10, 30, killed, 2)},
		},
		"a member with a slow disk vanishes": {
			setup: vanishing(native), faults: []fault{inNorth(1, 30, slowSyncs, 2), inNorth(10, 30, killed, 2)},
		},
		"the exporter vanishes with its cluster":   {setup: vanishing(exporter), faults: []fault{inNorth(1, 80, nodesLost, 0, 1, 2)}},
		"all members vanish for more than an hour": {setup: vanishing(native), faults: []fault{inNorth(1, 80, killed, 0, 1, 2)}},
		"the exporter is locked out before an outage": {
			setup: exporter, faults: []fault{inNorth(1, 20, lockedOut, 0), inNorth(2, 20, killed, 1, 2)},
		},
		"the exporter keeps crashing in an outage": {
			setup:  exporter,
			faults: []fault{inNorth(1, 25, exporterDead, 0).flapping(150*time.Second, 90*time.Second), inNorth(1, 25, killed, 0, 1, 2)},
		},
		"an idle cluster keeps losing its quorum": {
			setup: native, faults: []fault{inNorth(1, 32, killed, 1, 2).flapping(time.Minute, time.Minute)},
		},
		"a second outage begins between two looks of Alertmanager": {
			setup: exporter, faults: []fault{inNorth(1, 8, killed, 1, 2), inNorth(14, 20, killed, 1, 2)},
		},
		"a recovery lasts nearly four minutes": {
			setup: both, faults: []fault{inNorth(1, 18, killed, 1, 2).flapping(8*time.Minute, shortRecovery-scrapeEvery)},
		},
		"a successor lacks a healthy cluster": {
			setup: setup{exporters: 1, exporterRules: true, sharedExporters: true},
			changes: []change{
				{work: exportersMoved, owner: shared, at: 2 * time.Minute},
				{work: clusterRemoved, owner: "north", at: 2 * time.Minute},
			},
		},
		"the only member keeps crashing": {
			setup: single(native), faults: []fault{inNorth(1, 35, killed, 0).flapping(time.Minute, time.Minute)},
		},
		"the only member keeps vanishing": {
			setup: single(vanishing(native)), faults: []fault{inNorth(1, 35, killed, 0).flapping(90*time.Second, time.Minute)},
		},
		"all members keep crashing together": {
			setup: exporter, faults: []fault{inNorth(1, 70, killed, 0, 1, 2).flapping(time.Minute, 3*time.Minute)},
		},
		"a database fills within an hour": {
			setup: both, faults: []fault{inNorth(1, 60, filling, 0, 1, 2), inNorth(60, 65, full, 0, 1, 2)},
		},
		"the last member keeps crashing": {
			setup:  native,
			faults: []fault{inNorth(1, 25, killed, 0).flapping(time.Minute, time.Minute), inNorth(1, 25, killed, 1, 2)},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n.test(t)
		})
	}
}
