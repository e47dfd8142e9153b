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

func TestMetricsURLRejectsOtherMemberUntilExpiry(t *testing.T) {
	const url = "http://127.0.0.1:1" // Nothing is dialled.
	r := New(Options{})
	defer r.Close()
	r.Follow([]Target{{URL: url}}, []cluster.ID{1, 2})
	serve := func(member cluster.ID, want error) {
		t.Helper()
		if err := r.accept(r.sources[targetKey{url: url}], exposition{member: member}, time.Now()); !errors.Is(err, want) {
			t.Errorf("member %s: got %v, want %v", member, err, want)
		}
	}

	serve(1, nil)
	serve(2, errOtherMember)
	r.Expire()
	serve(2, nil)
	serve(1, errOtherMember)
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
		if err := readToEnd(t.Context(), r, 1); !errors.Is(err, errOtherMember) {
			t.Errorf("got %v, want %v", err, errOtherMember)
		}
	})
}
