//go:build unix

package app

// These tests break members and the exporter at random, and hold the events against what they did.

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// An interruption stops a process until resume is called.
type interruption func() (resume func())

// recordRig is three members, and an exporter with a history file whose only endpoint is the first of them.
type recordRig struct {
	t        *testing.T
	random   *rand.Rand
	members  map[string][]interruption // by name
	exporter []interruption
	api      *scraped
	// slack is how long before a fault a request may have been sent that the fault has hit.
	slack time.Duration

	deeds []string
}

type listedEvent struct {
	ID              uint64 `json:"id,string"`
	Time            time.Time
	Type            store.EventType
	Member, Message string
}

func (r *recordRig) did(format string, args ...any) {
	r.deeds = append(r.deeds, time.Now().UTC().Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
}

// events returns the events, oldest first.
func (r *recordRig) events() []listedEvent {
	events := answerTo[struct{ Events []listedEvent }](r.t, r.api, "/api/v1/events?limit=1000").Events
	slices.Reverse(events)
	return events
}

// lastOf returns the last event about the member, or about the cluster, that has one of the types.
func lastOf(events []listedEvent, member string, types ...store.EventType) listedEvent {
	for _, e := range slices.Backward(events) {
		if e.Member == member && slices.Contains(types, e.Type) {
			return e
		}
	}
	return listedEvent{}
}

// awaitListed waits until the members' last events have the type, and checks that these are not dated too early.
func (r *recordRig) awaitListed(kind store.EventType, doneAt map[string]time.Time) {
	r.t.Helper()
	for member, at := range doneAt {
		var last listedEvent
		etcdtest.Eventually(r.t, 2*time.Minute, member+" is listed as "+string(kind), func() bool {
			time.Sleep(200 * time.Millisecond)
			last = lastOf(r.events(), member, store.MemberDown, store.MemberUp)
			return last.Type == kind
		})

		// Of two members that return just around a recovery, the exporter cannot tell which one has caused it.
		slack := r.slack
		isRecovery := func(e listedEvent) bool {
			return e.Time.Equal(last.Time) && (e.Type == store.QuorumRestored || e.Type == store.LeaderChanged)
		}
		if kind == store.MemberUp && slices.ContainsFunc(r.events(), isRecovery) {
			slack = 2 * time.Second
		}
		if early := at.Sub(last.Time); early > slack {
			r.t.Errorf("%q is dated %v before it happened", last.Message, early)
		}
	}
}

// awaitQuorum waits until the events say whether there is a quorum.
func (r *recordRig) awaitQuorum(want bool) {
	r.t.Helper()
	etcdtest.Eventually(r.t, 2*time.Minute, fmt.Sprint("the quorum is listed as ", want), func() bool {
		time.Sleep(200 * time.Millisecond)
		events := r.events()
		isLost := lastOf(events, "", store.QuorumLost, store.QuorumRestored).Type == store.QuorumLost
		isSilent := lastOf(events, "", store.ClusterUnreachable, store.ClusterReachable).Type == store.ClusterUnreachable
		return want == (!isLost && !isSilent)
	})
}

func (r *recordRig) pause(longest time.Duration) {
	time.Sleep(time.Duration(r.random.Int64N(int64(longest))))
}

// withoutExporter interrupts the exporter around f, in one of three cases.
func (r *recordRig) withoutExporter(f func()) {
	if r.random.IntN(3) > 0 {
		f()
		return
	}

	way := r.random.IntN(len(r.exporter))
	r.did("the exporter is interrupted in way %d", way)
	resume := r.exporter[way]()
	f()
	time.Sleep(3 * time.Second)
	resume()
	r.did("the exporter resumes")
}

// incident breaks some members, one shortly after the other, and then repairs them.
func (r *recordRig) incident() {
	names := slices.Sorted(maps.Keys(r.members))
	r.random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	names = names[:[]int{1, 2, 2, 3}[r.random.IntN(4)]]

	doneAt, resume := map[string]time.Time{}, map[string]func(){}
	r.withoutExporter(func() {
		for _, name := range names {
			r.pause(2 * time.Second)
			way := r.random.IntN(len(r.members[name]))
			r.did("%s is interrupted in way %d", name, way)
			doneAt[name] = time.Now()
			resume[name] = r.members[name][way]()
		}
	})
	r.awaitListed(store.MemberDown, doneAt)
	r.awaitQuorum(len(names) == 1)

	r.withoutExporter(func() { r.pause(3 * time.Second) })
	r.pause(3 * time.Second)

	r.withoutExporter(func() {
		for _, name := range names {
			r.pause(2 * time.Second)
			r.did("%s resumes", name)
			doneAt[name] = time.Now()
			resume[name]()
		}
	})
	r.awaitListed(store.MemberUp, doneAt)
	r.awaitQuorum(true)
}

// check goes through incidents, and then reads the events as a postmortem would.
func (r *recordRig) check(incidents int) {
	r.t.Cleanup(func() {
		if r.t.Failed() {
			r.t.Log("the test did this:\n" + strings.Join(r.deeds, "\n"))
		}
	})
	defer func() {
		if r.t.Failed() {
			describe := func(e listedEvent) string { return e.Time.Format("15:04:05.000 ") + e.Message }
			r.t.Log("the events are:\n" + strings.Join(lists.Map(r.events(), describe), "\n"))
		}
	}()

	for range incidents {
		etcdtest.Eventually(r.t, time.Minute, "all members serve", func() bool {
			time.Sleep(time.Second)
			return r.api.scrape("10")["etcd_monitor_cluster_voters_confirmed"] == 3
		})
		r.pause(3 * time.Second)
		r.incident()
	}

	var previous listedEvent
	down, isLost := map[string]bool{}, false
	for _, e := range r.events() {
		missing := lists.Count(slices.Collect(maps.Values(down)), func(isDown bool) bool { return isDown })
		var fits bool
		switch e.Type {
		case store.MemberDown, store.MemberUp:
			fits, down[e.Member] = down[e.Member] == (e.Type == store.MemberUp), e.Type == store.MemberDown
		case store.QuorumLost:
			fits, isLost = !isLost && missing >= 2, true
		case store.QuorumRestored:
			fits, isLost = isLost && missing <= 1, false
		case store.ClusterUnreachable:
			fits = missing == 3
		case store.ClusterReachable:
			fits = missing < 3
		case store.LeaderChanged:
			fits = !down[e.Member] && missing <= 1
		default:
			fits = true
		}

		if !fits || e.ID <= previous.ID || e.Time.Before(previous.Time) {
			r.t.Errorf("%v does not fit after %v, with %v down", e, previous, down)
		}
		previous = e
	}
}

func TestEventsTellWhatHappenedToRealMembers(t *testing.T) {
	suite.Alone(t)
	e := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	r := &recordRig{t: t, random: rand.New(rand.NewPCG(recordSeed, 0)), members: map[string][]interruption{}, slack: 250 * time.Millisecond}
	for _, m := range e.Members() {
		r.members[m.Name()] = []interruption{
			func() func() { etcdtest.OK(t, m.Kill()); return func() { etcdtest.OK(t, m.Launch()) } },
			func() func() { etcdtest.OK(t, m.Freeze()); return func() { etcdtest.OK(t, m.Thaw()) } },
		}
	}

	binary, flags := build(t), []string{"--endpoints=" + e.Endpoints()[0], "--cluster.name=test", "--storage.path=" + filepath.Join(t.TempDir(), "history.db")}
	var exporter product
	launch := func() {
		exporter = run(t, binary, flags...)
		r.api = &scraped{t: t, url: exporter.url}
	}
	ending := func(signal syscall.Signal) interruption {
		return func() func() {
			time.Sleep(time.Second) // The history is written in the background.
			etcdtest.OK(t, syscall.Kill(exporter.pid, signal))
			return launch
		}
	}
	freeze := func() func() {
		etcdtest.OK(t, syscall.Kill(exporter.pid, syscall.SIGSTOP))
		return func() { etcdtest.OK(t, syscall.Kill(exporter.pid, syscall.SIGCONT)) }
	}
	r.exporter = []interruption{ending(syscall.SIGKILL), ending(syscall.SIGTERM), freeze}

	launch()
	r.check(8)
}

// recordSeed makes the test with real members interrupt the exporter in every way.
const recordSeed = 1

func TestEventsTellWhatHappenedToSimulatedMembers(t *testing.T) {
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				c := fake.New(t, 3)
				r := &recordRig{t: t, random: rand.New(rand.NewPCG(seed, 0)), members: map[string][]interruption{}, slack: 10 * time.Millisecond}
				for _, s := range c.Servers() {
					r.members[s.Name] = []interruption{func() func() { s.Kill(); return s.Restart }, func() func() { s.Freeze(); return s.Thaw }}
				}

				day, path := 24*time.Hour, filepath.Join(t.TempDir(), "history.db")
				var stop func()
				launch := func() {
					r.api, stop = startStoppable(t, c.Endpoints()[:1], func(o *Options) {
						o.Watch.Probe.Enabled = true
						o.Storage = config.Storage{Path: path, Metrics: day, Events: day, Rollups: []time.Duration{time.Hour}, Batch: 100, Flush: 10 * time.Second}
					})
					time.Sleep(time.Second)
				}
				r.exporter = []interruption{func() func() { stop(); return launch }}

				launch()
				r.check(10)
			})
		})
	}
}
