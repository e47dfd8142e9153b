package ops

import (
	"errors"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

func changesAt(fragment bool, revisions ...int64) *pb.WatchResponse {
	resp := &pb.WatchResponse{Fragment: fragment}
	for _, r := range revisions {
		resp.Events = append(resp.Events, &mvccpb.Event{Kv: &mvccpb.KeyValue{ModRevision: r}})
	}
	return resp
}

// TestWriteWatcherTracksDeliveredRevisions gives a watch that began after revision 10 its responses and samples in a fixed order.
func TestWriteWatcherTracksDeliveredRevisions(t *testing.T) {
	final := revisionSample{revision: 11, at: time.Now().Add(time.Hour), final: true}
	for name, e := range map[string]struct {
		steps       []any
		counted, to int64
		err         string
	}{
		"only the window":   {steps: []any{changesAt(false, 10), final, changesAt(false, 11, 11, 12)}, counted: 2, to: 11},
		"a whole revision":  {steps: []any{changesAt(true, 11, 12), final, changesAt(true, 12), changesAt(false, 12)}, counted: 4, to: 12},
		"a lost revision":   {steps: []any{changesAt(false, 11), changesAt(false, 13)}, counted: 1, to: 11, err: "revision 12"},
		"a broken stream":   {steps: []any{changesAt(false, 11), errors.New("broken")}, counted: 1, to: 11, err: "broken"},
		"an overdue sample": {steps: []any{changesAt(false, 11), revisionSample{revision: 99, at: time.Now().Add(-2 * maxWatchLag)}}, counted: 1, to: 11, err: "behind"},
	} {
		var counted int64
		w := &writeWatcher{
			options: WatchOptions{Count: func(_, _ []byte, _ int, _ bool) { counted++ }},
			Started: time.Now(), From: 10, To: 10,
			responses: make(chan *pb.WatchResponse), samples: make(chan revisionSample), failures: make(chan error),
		}
		go func() {
			for _, step := range e.steps {
				switch step := step.(type) {
				case *pb.WatchResponse:
					w.responses <- step
				case revisionSample:
					w.samples <- step
				case error:
					w.failures <- step
				}
			}
		}()

		err := w.run(t.Context())
		if counted != e.counted || w.To != e.to || (err == nil) != (e.err == "") || err != nil && !strings.Contains(err.Error(), e.err) {
			t.Errorf("%s: %d changes up to revision %d, %v", name, counted, w.To, err)
		}
	}
}
