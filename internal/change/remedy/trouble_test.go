package remedy

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store/sql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestNextRemedyCompletesRepairAfterLeaderCrash: the leader is killed as soon as the history of the cluster was
// compacted. The remedy is given up, says what is left to do, and defragments nobody. As soon as
// the member is back, the next remedy mends the rest.
func TestNextRemedyCompletesRepairAfterLeaderCrash(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{QuotaBytes: 48 << 20, LogLevel: "info"})
	client := c.Client(t)
	fullOfHistory(t, client)
	first, err := client.Get(t.Context(), "history/0")
	etcdtest.OK(t, err)
	e := newExporter(t, c, func(s *Settings) { s.Cooldown = 20 * time.Second })
	etcdtest.Eventually(t, time.Minute, "the history is compacted", func() bool {
		_, err := client.Get(t.Context(), "history/0", clientv3.WithRev(first.Kvs[0].CreateRevision))
		return errors.Is(err, rpctypes.ErrCompacted)
	})
	leader, err := c.Leader(t.Context())
	etcdtest.OK(t, err)
	down := etcdtest.Outage{Member: c.Member(leader).Name(), From: time.Now()}
	etcdtest.OK(t, c.Member(leader).Kill())
	failed := e.await(store.RemedyFailed)
	if command, _ := failed.Data["command"].(string); !strings.HasSuffix(command, "repair nospace") {
		t.Errorf("%+v", failed)
	}
	etcdtest.OK(t, c.Member(leader).Restart(t.Context()))
	down.To = time.Now()
	e.await(store.RemedySucceeded)
	if _, err := client.Put(t.Context(), "works", "again"); err != nil {
		t.Error(err)
	}
	if n := c.CheckSerialDefrags(t, []etcdtest.Outage{down}); n != 3 {
		t.Errorf("%d defragmentations", n)
	}
}

// silentDatabase returns a history whose server accepts connections and never answers.
func silentDatabase(t *testing.T) *sql.History {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	etcdtest.OK(t, err)
	port := l.Addr().(*net.TCPAddr).Port
	h, err := sql.New(config.Storage{
		PostgreSQL: &config.PostgreSQL{Host: "127.0.0.1", Port: port, Database: "history", User: "test", SSLMode: "disable", MaxConnections: 1},
		Events:     24 * time.Hour, Audit: 24 * time.Hour, Batch: 1, Flush: time.Second,
	}, slog.New(slog.DiscardHandler))
	etcdtest.OK(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		h.Run(ctx)
	}()
	t.Cleanup(func() {
		_ = l.Close() // it also resets the connections that nobody has accepted
		cancel()
		<-ended
	})
	return h
}

// TestRemedyWaitsForObservationAfterReload checks that the checks before and after a remedy wait for the first observation of
// a cluster that a reload has replaced.
func TestRemedyWaitsForObservationAfterReload(t *testing.T) {
	for _, c := range []struct {
		turn           time.Duration
		view           fleet.View
		wanted, helped string
	}{
		{time.Minute, healthy(3), "the problem has already been resolved", "<nil>"},
		{time.Minute, healthy(3, fragmented), "<nil>", "the problem remains"},
		{time.Hour, healthy(3), "could not be observed", "could not be observed"},
	} {
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(noon))
			var replaced time.Time
			w := New(Options{View: func(context.Context, string) (fleet.View, error) {
				if time.Since(replaced) < c.turn {
					return fleet.View{}, nil
				}
				return c.view, nil
			}})
			p := Proposal{Policy: bundled(t, "fragmentation"), Since: noon.Add(-time.Hour)}
			p.Policy.Mode = config.Act
			w.Follow(Settings{Enabled: true, Policies: []config.Policy{p.Policy}})
			replaced = time.Now()
			_, wanted := w.confirm(t.Context(), &p, Record{Read: true})
			replaced = time.Now()
			_, helped := w.verifyRemedy(t.Context(), &p)
			if !strings.Contains(fmt.Sprint(wanted), c.wanted) || !strings.Contains(fmt.Sprint(helped), c.helped) {
				t.Errorf("turn after %v: wanted: %v, helped: %v; want %q and %q", c.turn, wanted, helped, c.wanted, c.helped)
			}
		})
	}
}
