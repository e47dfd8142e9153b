package membermetrics

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestMetricsURLCountsAsTheMemberBehindIt(t *testing.T) {
	const fails, restart, stranger = 0, 8, 9
	for name, c := range map[string]struct {
		serves  []uint64
		member  cluster.ID
		failure string // part of its text
	}{
		"nobody has answered":           {serves: []uint64{fails}, failure: "404"},
		"one member":                    {serves: []uint64{1, 1}, member: 1},
		"failures keep the member":      {serves: append([]uint64{1}, make([]uint64, 20)...), member: 1, failure: "404"},
		"a stranger":                    {serves: []uint64{stranger}, failure: "a different member"},
		"a stranger after a member":     {serves: []uint64{1, stranger}, member: 1, failure: "a different member"},
		"a load balancer":               {serves: []uint64{1, 2, 1}, failure: "several members"},
		"a failing load balancer":       {serves: []uint64{1, 2, fails}, failure: "404"},
		"four reads of a new member":    {serves: []uint64{1, 2, 2, 2, 2}, failure: "several members"},
		"five reads of a new member":    {serves: []uint64{1, 2, 2, 2, 2, 2}, member: 2},
		"a new member after a restart":  {serves: []uint64{1, restart, 2}, member: 2},
		"a load balancer and a restart": {serves: []uint64{1, 2, restart, 1}, failure: "several members"},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				var port atomic.Uint64
				r := New(Options{Network: simulated.Network(t)})
				defer r.Close()
				r.Follow([]Target{metricsPort(t, &port)}, []cluster.ID{1, 2})
				for _, member := range c.serves {
					if member == restart {
						r.Expire()
						continue
					}
					port.Store(member)
					r.Refresh(t.Context(), Want{})
				}

				got, failure := r.Members()[0], ""
				if got.Failure != nil {
					failure = got.Failure.Text
				}
				if got.Member != c.member || !strings.Contains(failure, c.failure) || (failure == "") != (c.failure == "") {
					t.Errorf("member %s with the failure %q, want %s with %q", got.Member, failure, c.member, c.failure)
				}
				if got.Digest.At.IsZero() != (c.member == 0) {
					t.Errorf("member %s has a digest from %v", got.Member, got.Digest.At)
				}
			})
		})
	}
}

// metricsPort serves the metrics of the given member, or nothing while that is 0.
func metricsPort(t *testing.T, member *atomic.Uint64) Target {
	t.Helper()
	return Target{URL: fake.StartHTTP2Server(t, func(w http.ResponseWriter, r *http.Request) {
		if member.Load() == 0 {
			http.NotFound(w, r)
			return
		}
		_, _ = io.WriteString(w, strings.ReplaceAll(example, "8e9e05c52164694d", cluster.ID(member.Load()).String()))
	})}
}

func readToEnd(ctx context.Context, r *Reader, member cluster.ID) error {
	body, err := r.Open(ctx, member)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, body)
	return errors.Join(err, body.Close())
}

func TestOpenFollowsMetricsToAnotherPort(t *testing.T) {
	for _, digests := range []bool{true, false} {
		simulated.Run(t, func(t *testing.T) {
			var oldPort, newPort atomic.Uint64
			r := New(Options{Network: simulated.Network(t)})
			defer r.Close()
			r.Follow([]Target{metricsPort(t, &oldPort), metricsPort(t, &newPort)}, []cluster.ID{1})
			oldPort.Store(1)
			etcdtest.OK(t, readToEnd(t.Context(), r, 1))
			time.Sleep(time.Minute)

			oldPort.Store(0)
			newPort.Store(1)
			if digests {
				r.Refresh(t.Context(), Want{})
			} else {
				_ = readToEnd(t.Context(), r, 1) // Only this failure shows that something has changed.
			}

			for range 100 { // The sources are in random order.
				time.Sleep(time.Second)
				etcdtest.OK(t, readToEnd(t.Context(), r, 1))
			}
		})
	}
}

func TestOpenRejectsMetricsOfAnotherMember(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		var port atomic.Uint64
		r := New(Options{Network: simulated.Network(t)})
		defer r.Close()
		r.Follow([]Target{metricsPort(t, &port)}, []cluster.ID{1, 2})
		port.Store(1)
		etcdtest.OK(t, readToEnd(t.Context(), r, 1))

		port.Store(2)
		for _, want := range []error{errSeveralMembers, errNoSource} {
			if err := readToEnd(t.Context(), r, 1); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
	})
}
