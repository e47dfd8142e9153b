package faulttest

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// scenario is one fault.
type scenario struct {
	name  string // of the test
	fault string // description for the document
	quick bool   // also runs in make test-integration

	cluster   etcdtest.Options
	before    func(*rig, *etcdtest.Options) // completes cluster
	noQuiet   bool                          // the fault is there from the start
	exporters func(*rig) [][]string         // flags of each exporter; by default one that has all endpoints
	inject    func(*rig)
	heal      func(*rig) // repairs the fault; nil if the test does not
	repair    func(*rig) // takes the place of heal in recordings; TestFaults does not wait for it

	planned bool          // work that must page nobody
	young   bool          // a replay gives the cluster no past
	lasts   time.Duration // how long the fault goes on in a replay; 0 means usualFault

	// must lists the alerts, with severity, that have to fire. may lists others
	// that are also true, or follow from the fault. Any other alert is a false
	// alarm.
	must, may []string
	// anyAlert is for a fault whose consequences differ too much between runs to list them.
	anyAlert bool
	// intermittent means that five seconds may not show the cause. diagnose must still name no other.
	intermittent bool
	// says is part of each page in must. shows replaces the pattern in shownByCommand.
	says, shows string
	// remedies lists the remediation policies that must propose something. Any other proposal
	// would be wrong.
	remedies []string
	// patience is how long to wait for the alerts in must; 0 means detect.
	patience time.Duration
	// unsent is the time before which the original rules fire nothing. The search for a cause is not
	// shortened like the rules, so the first alerts may name it until then.
	unsent time.Duration
	// hold is how long no alert may fire, in scenarios without any in must.
	hold time.Duration
}

const (
	settle  = 30 * time.Second // time without alerts before the fault
	linger  = 20 * time.Second // wait for further alerts after those in must
	detect  = 4 * time.Minute  // timeout for the alerts in must
	recover = 5 * time.Minute  // timeout until no alert is pending or firing
)

// result is the outcome of a scenario.
type result struct {
	scenario
	members int // at the start
	fired   map[string]moments
	cleared time.Duration // time since the repair
}

// TestFaults breaks clusters, several at a time. ETCD_MONITOR_FAULTS are the names
// of scenarios, separated by commas, or "all"; by default the quick ones.
func TestFaults(t *testing.T) {
	suite.Alone(t)

	wanted := strings.Split(os.Getenv("ETCD_MONITOR_FAULTS"), ",")
	all, some := wanted[0] == "all", wanted[0] != ""
	var mu sync.Mutex
	results := map[string]result{}
	t.Run("faults", func(t *testing.T) {
		for _, s := range slices.Concat(scenarios(), hardToShow()) {
			if !all && (some && !slices.Contains(wanted, s.name) || !some && !s.quick) {
				continue
			}
			t.Run(s.name, func(t *testing.T) {
				t.Parallel()
				res := s.run(t)
				if t.Failed() {
					return
				}
				mu.Lock()
				defer mu.Unlock()
				results[s.name] = res
			})
		}
	})
	if *updateMatrix {
		writeMatrix(t, results)
	}
}

func (s *scenario) run(t *testing.T) result {
	r := newRig(t, s)
	members := len(r.Members())
	if !s.noQuiet {
		r.quiet()
	}
	r.seen.start(s.unsent)
	s.inject(r)
	injected := time.Now()
	if len(s.must) == 0 {
		r.hold(s)
	} else {
		t.Cleanup(func() {
			if left := missing(s.must, r.seen.fired()); len(left) > 0 {
				t.Logf("missed: %v; waiting or firing: %v", left, r.seen.active())
			}
		})
		etcdtest.Eventually(t, cmp.Or(s.patience, detect), s.fault+": all of "+strings.Join(s.must, ", "), func() bool {
			return len(missing(s.must, r.seen.fired())) == 0
		})
		paged := time.Now()
		r.firstCommandsAgree(s)
		r.wait(linger - time.Since(paged))
	}
	if os.Getenv("ETCD_MONITOR_FAULTS") != "" { // make test-integration has no time for it
		if !s.intermittent {
			r.sameCauseAsDiagnose()
		}
		r.wait(decided - time.Since(injected))
		r.noWrongRemedy(s)
	}
	res := result{scenario: *s, members: members, fired: r.seen.fired()}
	r.noFalseAlarm(s)
	if s.heal != nil {
		repaired := time.Now()
		s.heal(r)
		limit := recover
		if len(s.remedies) > 0 { // what disks did counts for up to ten minutes
			limit += 6 * time.Minute
		}
		etcdtest.Eventually(t, limit, s.fault+": the end of all alerts", func() bool { return len(r.seen.active()) == 0 })
		res.cleared = time.Since(repaired)
		r.noFalseAlarm(s)
	}
	if bad, err := r.prom.unhealthy(r.ctx); err != nil || len(bad) > 0 {
		t.Errorf("rules that cannot be evaluated: %v %v", bad, err)
	}
	t.Logf("%s: %v, cleared after %v", s.fault, res.fired, res.cleared)
	return res
}

// quiet waits until everything is scraped and no alert fires.
func (r *rig) quiet() {
	r.Helper()
	defer func() {
		if r.Failed() {
			r.Logf("before the fault, waiting or firing: %v", r.seen.active())
		}
	}()
	etcdtest.Eventually(r, time.Minute, "the members as targets, and no alert", func() bool {
		r.seen.mu.Lock()
		looked := r.seen.now != nil
		r.seen.mu.Unlock()
		return looked && r.prom.targets(r.ctx) > len(r.exporters) && len(r.seen.active()) == 0
	})
	r.wait(settle)
	for name := range r.seen.fired() {
		if !slices.Contains(always, name) {
			r.Errorf("%s fired before anything happened", name)
		}
	}
}

func (r *rig) hold(s *scenario) {
	hold := s.hold
	if hold == 0 {
		hold = 45 * time.Second
	}
	r.wait(hold)
}

// wait waits for some time, to see that nothing happens.
func (r *rig) wait(d time.Duration) {
	select {
	case <-time.After(d):
	case <-r.ctx.Done():
	}
}

func (r *rig) noFalseAlarm(s *scenario) {
	r.Helper()
	if s.anyAlert {
		return
	}

	for name, m := range r.seen.fired() {
		if !slices.Contains(always, name) && !slices.Contains(s.must, name) && !slices.Contains(s.may, name) &&
			(name != proposes || len(s.remedies) == 0) {
			r.Errorf("false alarm %s after %v", name, m.firing.Round(time.Second))
		}
	}
}

func missing(must []string, fired map[string]moments) []string {
	var left []string
	for _, name := range must {
		if _, ok := fired[name]; !ok {
			left = append(left, name)
		}
	}
	return left
}

// targets returns the number of targets that respond.
func (p *prometheus) targets(ctx context.Context) int {
	var answer struct {
		Data struct {
			ActiveTargets []struct{ Health string }
		}
	}
	if getJSON(ctx, p.url+"/api/v1/targets?state=active", &answer) != nil {
		return 0
	}
	up := 0
	for _, t := range answer.Data.ActiveTargets {
		if t.Health == "up" {
			up++
		}
	}
	return up
}
