package benchmark

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// eventHub passes the writes of fake members on to their watchers.
type eventHub struct {
	mu     sync.Mutex
	queues []chan writtenValue
}

type writtenValue struct {
	at    time.Time
	value []byte
}

// script returns the script of a member that sends each event after the given delay.
func (h *eventHub) script(delay time.Duration) fake.Script {
	return fake.Script{Put: h.put, Watch: func(stream pb.Watch_WatchServer) error { return h.serve(stream, delay) }}
}

func (h *eventHub) put(request *pb.PutRequest) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, queue := range h.queues {
		queue <- writtenValue{at: time.Now(), value: request.GetValue()}
	}
}

func (h *eventHub) serve(stream pb.Watch_WatchServer, delay time.Duration) error {
	queue := make(chan writtenValue, 4096)
	h.mu.Lock()
	h.queues = append(h.queues, queue)
	h.mu.Unlock()

	err := stream.Send(&pb.WatchResponse{Created: true})
	for err == nil {
		var written writtenValue
		select {
		case written = <-queue:
		case <-stream.Context().Done():
			return nil
		}

		select {
		case <-time.After(time.Until(written.at.Add(delay))):
			err = stream.Send(&pb.WatchResponse{Events: []*mvccpb.Event{{Kv: &mvccpb.KeyValue{Value: written.value}}}})
		case <-stream.Context().Done():
			return nil
		}
	}
	return err
}

func TestWatchEventsAreCreditedToTheirEndpoint(t *testing.T) {
	onFakes(t, 3, func(t *testing.T, c *fake.Cluster, cfg Config) {
		var hub eventHub
		latencies := map[string]float64{}
		for i, s := range c.Servers() {
			delay := time.Duration(i+1) * 10 * time.Millisecond
			s.SetScript(hub.script(delay))
			latencies[s.URL] = delay.Seconds() + 0.001
		}
		cfg.Type, cfg.Watchers, cfg.Rate = Watch, 6, 10
		r := mustComplete(t, cfg, Operations{Succeeded: 30})

		equal(t, "endpoints", float64(len(r.Endpoints)), float64(cfg.Connections))
		for _, e := range r.Endpoints {
			equal(t, "minimum latency of "+e.Endpoint, *e.Latency.Min, latencies[e.Endpoint])
			equal(t, "maximum latency of "+e.Endpoint, *e.Latency.Max, latencies[e.Endpoint])
		}
		equal(t, "operations in a second", float64(r.Series[1].Ops), 10)
		equal(t, "maximum latency in a second", r.Series[1].Max, *r.Latency.Max)
	})
}

func TestBrokenWatchFailsRun(t *testing.T) {
	for want, watch := range map[string]func(pb.Watch_WatchServer) error{
		"no response within 10s": func(stream pb.Watch_WatchServer) error { return fake.Silent(stream.Context(), "") },
		"lost after the last write": func(stream pb.Watch_WatchServer) error {
			err := stream.Send(&pb.WatchResponse{Created: true})
			time.Sleep(4 * time.Second)
			return errors.Join(err, errors.New("lost after the last write"))
		},
	} {
		onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
			c.Server(0).SetScript(fake.Script{Watch: watch})
			cfg.Type, cfg.Watchers, cfg.Rate = Watch, 1, 10
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()

			r, _ := Run(ctx, cfg)
			if r.Outcome != OutcomeFailed || !strings.Contains(r.Reason, want) {
				t.Errorf("%s: %q, want a failure with %q", r.Outcome, r.Reason, want)
			}
		})
	}
}
