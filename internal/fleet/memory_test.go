package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// recordStore stands in for a database.
type recordStore struct {
	partialArchive

	mu      sync.Mutex // guards the fields below
	records map[string]store.Record
	opensAt time.Time // until then, it cannot be read
}

func (s *recordStore) Point(string, map[cluster.ID]string, time.Duration, store.Point) {}

func (s *recordStore) Keep(records ...store.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range records {
		s.records[string(r.Kind)+r.ID] = r
	}
}

func (s *recordStore) Records(_ context.Context, f store.RecordFilter) ([]store.Record, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Now().Before(s.opensAt) {
		return nil, errors.New("not connected yet")
	}
	matches := func(r store.Record) bool { return r.Kind == f.Kind && (f.ID == "" || r.ID == f.ID) }
	return lists.Filter(slices.Collect(maps.Values(s.records)), matches), nil
}

func (s *recordStore) Periods(ctx context.Context, _ store.Span) ([]cluster.Period, bool, error) {
	records, err := s.Records(ctx, store.RecordFilter{Kind: store.PeriodKind})
	return store.DecodePeriods(records), false, err
}

// restartRig is an exporter with a database, whose only endpoint is the first of three members.
type restartRig struct {
	*Fleet

	t       *testing.T
	members *fake.Cluster
	cfg     config.Cluster
	host    string
	db      *recordStore
	events  *store.Events // of the current process
}

func newRestartRig(t *testing.T, change ...func(*restartRig)) *restartRig {
	t.Helper()
	r := &restartRig{t: t, members: fake.New(t, 3), db: &recordStore{records: map[string]store.Record{}}}
	r.members.SetMetricsText((&fake.Activity{}).Metrics())
	r.cfg = config.Cluster{
		Name: "c", Endpoints: r.members.Endpoints()[:1], DiscoverMembers: true, DialTimeout: 5 * time.Second, Network: simulated.Network(t),
	}
	for _, f := range change {
		f(r)
	}

	r.launch()
	time.Sleep(25 * time.Second)
	return r
}

func (r *restartRig) launch() {
	r.events = store.NewEvents(0, time.Now(), nil)
	r.Fleet = New(Options{Events: r.events, Keeper: r.db, Records: r.db, Archive: r.db, Host: r.host})
	r.t.Cleanup(r.Stop)

	schedule := Schedule{HealthInterval: 30 * time.Second, MetricsInterval: 10 * time.Second, Probe: Probe{Enabled: true}, Digest: true}
	etcdtest.OK(r.t, r.Apply(Settings{Clusters: []config.Cluster{r.cfg}, Schedule: schedule}))
	r.Start()
}

// restart stops the exporter for five seconds, in which f happens, and returns its first scrape.
func (r *restartRig) restart(f func()) View {
	r.Stop()
	f()
	time.Sleep(5 * time.Second)
	r.launch()
	return r.scrape()
}

func (r *restartRig) scrape() View {
	ctx, cancel := context.WithTimeout(r.t.Context(), roundTimeout)
	defer cancel()
	return r.Views(ctx)[0]
}

func (r *restartRig) kill(indexes ...int) func() {
	return func() { onServers((*fake.Server).Kill, indexes...)(r.members) }
}

// wantListed checks the events of the current process, apart from those about endpoints.
func (r *restartRig) wantListed(want string) {
	r.t.Helper()
	var got []string
	events, _ := r.events.List(store.EventFilter{})
	for _, e := range events {
		if !strings.HasPrefix(string(e.Type), "endpoint") {
			got = append(got, strings.TrimSpace(string(e.Type)+" "+e.Member))
		}
	}
	if strings.Join(got, ", ") != want {
		r.t.Errorf("the events are %q, want %q", strings.Join(got, ", "), want)
	}
}

func (r *restartRig) availability(from time.Time) store.Availability {
	recent, err := r.Periods("c")
	etcdtest.OK(r.t, err)
	earlier, _, err := store.EarlierPeriods(r.t.Context(), r.db, store.Span{Cluster: "c", From: from, To: time.Now()}, recent)
	etcdtest.OK(r.t, err)
	return store.AvailabilityOf(earlier, recent, from, time.Now())
}

// advice returns the findings with their starts and their steps.
func (r *restartRig) advice() (lines []string) {
	view := r.scrape()
	for _, f := range view.Findings(r.cfg, func(...string) string { return "ctl" }, time.Now()) {
		if f.Severity != cluster.Info {
			lines = append(lines, fmt.Sprint(f.Text, f.Steps))
		}
		if faultsByFinding[f.ID] != "" {
			lines = append(lines, "since "+f.Since.UTC().String())
		}
	}
	return lines
}

// impersonate makes a server respond as a member of another cluster.
func impersonate(s *fake.Server) {
	change := func(h *pb.ResponseHeader) { h.ClusterId, h.MemberId = 0xbad, 0xbad1 }
	s.SetScript(fake.Script{
		Status: func(r *pb.StatusResponse) { change(r.GetHeader()); r.Leader = 0xbad1 },
		Range:  func(_ *pb.RangeRequest, r *pb.RangeResponse) { change(r.GetHeader()) },
		List: func(r *pb.MemberListResponse) {
			change(r.GetHeader())
			r.Members = []*pb.Member{{ID: 0xbad1, Name: "stranger", ClientURLs: []string{s.URL}}}
		},
	})
}

func TestRestartInAnOutageChangesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		dead         []int
		afterRestart string
	}{
		"the only endpoint":            {dead: []int{0}, afterRestart: "cluster_connected"},
		"a discovered member":          {dead: []int{2}, afterRestart: "cluster_connected"},
		"the discovered majority":      {dead: []int{1, 2}, afterRestart: "cluster_connected"},
		"a majority with the endpoint": {dead: []int{0, 1}, afterRestart: "cluster_connected"},
		"all":                          {dead: []int{0, 1, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				began, r := time.Now(), newRestartRig(t)
				r.kill(c.dead...)()
				time.Sleep(20 * time.Second)
				before, advice := r.scrape().Verdict, r.advice()

				first := r.restart(func() {}).Verdict
				if first.HasQuorum != before.HasQuorum || first.VotersUp != before.VotersUp || len(first.Members) != 3 {
					t.Errorf("the first scrape has %+v after %+v", first, before)
				}
				time.Sleep(20 * time.Second)
				if again := r.advice(); !slices.Equal(again, advice) {
					t.Errorf("the advice was\n%s\nand is now\n%s", strings.Join(advice, "\n"), strings.Join(again, "\n"))
				}
				r.wantListed(c.afterRestart)

				for _, i := range c.dead {
					back := time.Now()
					r.members.Server(i).Restart()
					time.Sleep(15 * time.Second)

					returns, _ := r.events.List(store.EventFilter{Since: back, Types: []store.EventType{store.MemberUp}})
					if len(returns) != 1 || returns[0].Time.Sub(back) > 4*time.Second {
						t.Errorf("member %d returned at %v, and the events are %v", i, back, returns)
					}
				}

				if a := r.availability(began); len(c.dead) > 1 && (len(a.Outages) != 1 || a.Gaps < 5*time.Second || a.Gaps > 5100*time.Millisecond) {
					t.Errorf("want one outage with a gap of five seconds, got %+v", a)
				}
			})
		})
	}
}

func TestChangesInTheExportersAbsenceAreListedInOrder(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		r := newRestartRig(t)
		r.restart(r.kill(0, 1))
		time.Sleep(10 * time.Second)
		r.wantListed("member_down fake-0, member_down fake-1, quorum_lost, cluster_connected")

		r.restart(func() { r.members.Server(1).Restart() })
		time.Sleep(10 * time.Second)
		r.wantListed("member_up fake-1, leader_changed fake-1, quorum_restored, cluster_connected")
	})
}

func TestGapCostsAvailabilityOnlyAfterAnElection(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		began, r := time.Now(), newRestartRig(t)
		r.restart(func() {})
		time.Sleep(20 * time.Second)
		if a := r.availability(began); a.Ratio() != cluster.Known(1.0) || a.Unobserved > 5100*time.Millisecond {
			t.Errorf("a restart of five seconds: %+v", a)
		}

		r.restart(func() { r.members.Elect(1) })
		time.Sleep(20 * time.Second)
		if a := r.availability(began); a.BestRatio() != cluster.Known(1.0) || a.Gaps.Round(time.Second) != 5*time.Second {
			t.Errorf("and another with an election: %+v", a)
		}
	})
}

func TestMemoryIsDropped(t *testing.T) {
	for name, change := range map[string]func(*restartRig){
		"the setting changes": func(r *restartRig) {
			r.kill(0)()
			r.cfg.Endpoints = append(r.cfg.Endpoints, "http://127.0.0.1:1")
		},
		"another host has stored it":       func(r *restartRig) { r.kill(0)(); r.host = "b" },
		"discovery has been turned off":    func(r *restartRig) { r.kill(0)(); r.cfg.DiscoverMembers = false },
		"another cluster has the endpoint": func(r *restartRig) { impersonate(r.members.Server(0)) },
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				r := newRestartRig(t, func(r *restartRig) { r.host = "a" })
				var before int
				r.restart(func() {
					change(r)
					_, before = r.members.Server(1).Connections()
				})
				time.Sleep(30 * time.Second)

				v := r.scrape().Verdict
				if _, after := r.members.Server(1).Connections(); after != before || len(v.Members) > 1 {
					t.Errorf("%d new connections, and the members are %+v", after-before, v.Members)
				}
			})
		})
	}
}

func TestLateStrangerAtTheEndpointIsNoSplitBrain(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		r := newRestartRig(t)
		r.restart(r.kill(0))
		time.Sleep(5 * time.Second)
		impersonate(r.members.Server(0))
		r.members.Server(0).Restart()
		time.Sleep(30 * time.Second)

		r.wantListed("member_down fake-0, leader_changed fake-1, cluster_connected, cluster_replaced")
	})
}

func TestOwnWrongPasswordMakesNoStrangers(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		began, r := time.Now(), newRestartRig(t)
		setScripts := func(script fake.Script) {
			onServers(func(s *fake.Server) { s.SetScript(script) }, 1, 2)(r.members)
		}

		r.restart(func() {
			r.kill(0)()
			setScripts(fake.Script{Before: func(context.Context, string) error { return rpctypes.ErrGRPCUserEmpty }})
		})
		time.Sleep(30 * time.Second)
		if v, a := r.scrape().Verdict, r.availability(began); !v.Up || a.Unavailable > 0 {
			t.Errorf("up is %t, and the availability %+v", v.Up, a)
		}

		if v := r.restart(func() { setScripts(fake.Script{}) }).Verdict; !cluster.IsTrue(v.HasQuorum) {
			t.Errorf("the members are forgotten: %+v", v)
		}
	})
}

func TestStrangerThatRejectsUsHidesNoOutage(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		began, r := time.Now(), newRestartRig(t)
		stranger := r.members.Server(2)
		first := r.restart(func() {
			r.kill(0, 1)()
			stranger.SetScript(fake.Script{Before: func(context.Context, string) error { return rpctypes.ErrGRPCUserEmpty }})
		})
		time.Sleep(10 * time.Second)
		calls := stranger.Calls()
		time.Sleep(20 * time.Second)

		if a := r.availability(began); first.Verdict.Up || a.Unavailable < 25*time.Second || !maps.Equal(calls, stranger.Calls()) {
			t.Errorf("up is %t, the availability %+v, and the stranger's calls went from %v to %v", first.Verdict.Up, a, calls, stranger.Calls())
		}
		if v := r.restart(func() { stranger.SetScript(fake.Script{}) }).Verdict; !v.Up {
			t.Error("the address is forgotten, although it may have been the member that rejected us")
		}
	})
}

func TestFaultJustBeforeAStopIsListedOnce(t *testing.T) {
	for delay := range 8 {
		simulated.Run(t, func(t *testing.T) {
			r := newRestartRig(t)
			r.members.Server(2).Freeze()
			time.Sleep(time.Duration(delay) * time.Second)

			earlier := r.events
			r.restart(func() {})
			time.Sleep(20 * time.Second)

			filter := store.EventFilter{Types: []store.EventType{store.MemberDown}}
			before, _ := earlier.List(filter)
			if after, _ := r.events.List(filter); len(before)+len(after) != 1 {
				t.Errorf("a stop after %d s gives %v, and then %v", delay, before, after)
			}
		})
	}
}

func TestVoterThatWasNeverSeenExplainsNoRecovery(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		r := newRestartRig(t, func(r *restartRig) { r.kill(2)() })
		r.kill(1)()
		time.Sleep(20 * time.Second)
		r.members.Server(1).Restart()
		time.Sleep(20 * time.Second)

		r.wantListed("cluster_connected, member_down fake-1, quorum_lost, member_up fake-1, leader_changed fake-0, quorum_restored")
	})
}

func TestSlowStrangerAtTheEndpointIsNoSplitBrain(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		r := newRestartRig(t)
		first := r.restart(func() {
			impersonate(r.members.Server(0))
			r.members.Server(0).Freeze()
			time.AfterFunc(6*time.Second, r.members.Server(0).Thaw)
		})
		time.Sleep(30 * time.Second)

		for _, v := range []cluster.Verdict{first.Verdict, r.scrape().Verdict} {
			if !slices.Equal(v.ClusterIDs, []cluster.ID{0xbad}) {
				t.Errorf("the clusters are %v", v.ClusterIDs)
			}
		}
	})
}

func TestStrangerAtRememberedAddressRaisesNothing(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		r := newRestartRig(t)
		first := r.restart(func() {
			r.kill(0)()
			impersonate(r.members.Server(2))
		})
		time.Sleep(30 * time.Second)

		for _, v := range []cluster.Verdict{first.Verdict, r.scrape().Verdict} {
			if !cluster.IsTrue(v.HasQuorum) || len(v.ClusterIDs) != 1 || len(v.Failed) != 1 || v.Members[2].Up.OK {
				t.Errorf("got %+v", v)
			}
		}
		r.wantListed("member_down fake-0, leader_changed fake-1, cluster_connected")

		r.members.Server(2).SetScript(fake.Script{})
		time.Sleep(30 * time.Second)
		if up := r.scrape().Verdict.VotersUp; up != cluster.Known(2) {
			t.Errorf("%v voters are up after the member has got its address back", up)
		}
	})
}

func TestMemoryOutlastsAChangeInDiscovery(t *testing.T) {
	for _, followsMemberList := range []bool{true, false} {
		simulated.Run(t, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "targets")
			list := func(endpoints []string) {
				etcdtest.OK(t, os.WriteFile(path, []byte("- targets: ["+strings.Join(endpoints, ", ")+"]"), 0o600))
			}
			r := newRestartRig(t, func(r *restartRig) {
				list(r.members.Endpoints())
				r.cfg.Endpoints, r.cfg.TargetsFile, r.cfg.DiscoverMembers = nil, path, followsMemberList
			})

			r.restart(func() {
				r.kill(2)()
				list(r.members.Endpoints()[:2])
			})
			time.Sleep(20 * time.Second)
			if v := r.scrape().Verdict; v.VotersUp != cluster.Known(2) || !cluster.IsFalse(v.Members[2].Up) {
				t.Errorf("the member that is no longer listed is %+v", v.Members[2])
			}

			v := r.restart(func() { etcdtest.OK(t, os.Remove(path)) }).Verdict
			if cluster.IsTrue(v.HasQuorum) != followsMemberList {
				t.Errorf("without any endpoint, the quorum is %v", v.HasQuorum)
			}
		})
	}
}

// PostgreSQL takes a moment to connect, in which the first rounds may already have fetched the member list.
func TestMemoryThatFollowsTheFirstRoundStillCounts(t *testing.T) {
	for _, dead := range [][]int{{2}, {1, 2}} {
		for _, delay := range []time.Duration{100 * time.Millisecond, time.Second, 20 * time.Second} {
			simulated.Run(t, func(t *testing.T) {
				r := newRestartRig(t)
				r.kill(dead...)()
				time.Sleep(20 * time.Second)

				r.restart(func() { r.db.opensAt = time.Now().Add(5*time.Second + delay) })
				time.Sleep(40 * time.Second)
				if up := r.scrape().Verdict.VotersUp; up != cluster.Known(3-len(dead)) {
					t.Errorf("with %v dead and a delay of %v, %v voters are up", dead, delay, up)
				}
				if delay < recallGrace {
					r.wantListed("cluster_connected")
				}
			})
		}
	}
}

func TestLateDatabaseDelaysNoScrapeAndFakesNoOutage(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		began, r := time.Now(), newRestartRig(t)
		opensIn := func(delay time.Duration) {
			r.db.mu.Lock()
			defer r.db.mu.Unlock()
			r.db.opensAt = time.Now().Add(5*time.Second + delay)
		}

		stopped := time.Now()
		r.restart(func() { opensIn(time.Minute) })
		if took := time.Since(stopped) - 5*time.Second; took > 100*time.Millisecond {
			t.Errorf("the first scrape took %v", took)
		}
		time.Sleep(2 * time.Minute)
		r.wantListed("cluster_connected")

		r.members.Elect(1)
		time.Sleep(20 * time.Second)
		first := r.restart(func() { r.kill(0)(); opensIn(200 * time.Millisecond) })
		time.Sleep(20 * time.Second)
		if a := r.availability(began); !cluster.IsTrue(first.Verdict.HasQuorum) || a.Ratio() != cluster.Known(1.0) {
			t.Errorf("the quorum is %v, and the availability %+v", first.Verdict.HasQuorum, a)
		}
		r.wantListed("member_down fake-0, cluster_connected")

		r.restart(func() { opensIn(time.Minute) })
		time.Sleep(2 * time.Minute)
		if v, a := r.scrape().Verdict, r.availability(began); !cluster.IsTrue(v.HasQuorum) || a.Unavailable > 0 {
			t.Errorf("with a memory that comes late, the quorum is %v, and the availability %+v", v.HasQuorum, a)
		}
	})
}
