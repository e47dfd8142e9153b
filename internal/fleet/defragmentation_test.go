package fleet

import (
	"context"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// defragment blocks a member as etcd does, which still serves its metrics and its member list.
func defragment(member *fake.Server) (end func()) {
	began, ended := time.Now(), make(chan struct{})
	member.SetMetricsText((&fake.Activity{}).Metrics() + "etcd_disk_defrag_inflight 1\n")
	member.SetScript(fake.Script{Before: func(ctx context.Context, method string) error {
		if method != "Cluster/MemberList" {
			background.Await(ctx, ended)
		}
		return nil
	}})

	return func() {
		member.SetMetricsText((&fake.Activity{Defragmentations: []time.Duration{time.Since(began)}}).Metrics())
		close(ended)
	}
}

func TestDefragmentationIsNotListedAsAFailure(t *testing.T) {
	const long = 25 * time.Second
	for name, c := range map[string]struct {
		length          time.Duration
		handsOver, dies bool
		want            string
	}{
		"short": {want: "member_defragmented fake-0"},
		"long":  {length: long, want: "member_defragmenting fake-0, member_defragmented fake-0"},
		"fatal": {length: long, dies: true, want: "member_defragmenting fake-0, member_down fake-0, leader_changed fake-1"},
		"after a handover": {
			length: long, handsOver: true, want: "leader_changed fake-1, member_defragmenting fake-0, member_defragmented fake-0",
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				r := newRestartRig(t)
				if c.handsOver {
					r.members.Elect(1)
				}
				end := defragment(r.members.Server(0))
				time.Sleep(c.length)

				if c.dies {
					r.kill(0)()
				}
				end()
				time.Sleep(30 * time.Second)

				r.wantListed("cluster_connected, " + c.want)
				if failures, _ := r.events.List(store.EventFilter{Types: []store.EventType{store.EndpointFailed}}); len(failures) > 0 != c.dies {
					t.Errorf("the endpoint's failures are %v", failures)
				}
			})
		})
	}
}

func TestDefragmentationOfTheOnlyMemberIsAnOutage(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		began, r := time.Now(), newRestartRig(t, func(r *restartRig) {
			r.members = fake.New(t, 1)
			r.members.SetMetricsText((&fake.Activity{}).Metrics())
			r.cfg.Endpoints = r.members.Endpoints()
		})
		end := defragment(r.members.Server(0))
		time.Sleep(25 * time.Second)
		end()
		time.Sleep(30 * time.Second)

		r.wantListed("cluster_connected, member_defragmenting fake-0, member_defragmented fake-0")
		if a := r.availability(began); len(a.Outages) != 1 || a.Unavailable < 23*time.Second {
			t.Errorf("got %+v", a)
		}
	})
}
