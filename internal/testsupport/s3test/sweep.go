package s3test

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// runLimit ends a run that hangs. It leaves time for every attempt at a request to stall.
const runLimit = 10 * time.Minute

// A Sweep records the requests of a good run, and then fails each of them in every way, once and
// from then on. Each run must end, and either succeed or give the true reason. It must survive a
// fault that passes.
type Sweep struct {
	Objects map[string][]byte // in the store before each run
	// Parallel is the number of runs at a time. Most of them wait for a stalled request.
	Parallel int
	// Simulated puts each run on simulated time, one after another. Run must then dial nothing but the store.
	Simulated bool
	// Run works with the store at that URL, and returns the error that a user would see. It
	// reports to t what must hold whether it has failed or not.
	Run func(ctx context.Context, t *testing.T, url string, store *Memory) error
}

// Do runs the sweep.
func (s Sweep) Do(t *testing.T) {
	t.Helper()
	good := &saboteur{}
	if err := s.run(t, good); err != nil || len(good.seen) == 0 {
		t.Fatalf("without a fault: %d requests, %v", len(good.seen), err)
	}

	var all sync.WaitGroup
	turns := make(chan struct{}, max(s.Parallel, 1))
	for _, f := range faults {
		for _, target := range good.seen {
			for _, lasting := range []bool{false, true} {
				turns <- struct{}{}
				all.Go(func() {
					defer func() { <-turns }()
					name := fmt.Sprintf("%s/%s %d/lasting=%t", f.name, target.kind, target.number, lasting)
					t.Run(name, func(t *testing.T) { s.try(t, &saboteur{target: target, fault: f, lasting: lasting}) })
				})
			}
		}
	}
	all.Wait()
}

func (s Sweep) try(t *testing.T, b *saboteur) {
	err := s.run(t, b)
	switch {
	case !b.hit:
		t.Errorf("the request was not sent: %v", err)
	case err == nil:
	case b.fault.passing && !b.lasting:
		t.Errorf("one fault was not survived: %v", err)
	case !regexp.MustCompile(b.fault.reason).MatchString(err.Error()):
		t.Errorf("want the reason %q: %v", b.fault.reason, err)
	}
}

func (s Sweep) run(t *testing.T, b *saboteur) (err error) {
	if !s.Simulated {
		return s.runAgainst(t, b)
	}

	simulated.Run(t, func(t *testing.T) {
		simulated.ReplaceDefaultTransport(t)
		err = s.runAgainst(t, b)
	})
	return err
}

func (s Sweep) runAgainst(t *testing.T, b *saboteur) error {
	b.store = NewMemory(s.Objects)
	ended, end := context.WithCancel(t.Context())
	b.ended = ended
	url := simulated.WebServer(t, b)
	defer end()

	ctx, cancel := context.WithTimeout(t.Context(), runLimit)
	defer cancel()
	err := s.Run(ctx, t, url, b.store)
	if ctx.Err() != nil {
		t.Errorf("it did not end within %s", runLimit)
	}
	return err
}

// request identifies a request in every run, even if others are sent at the same time.
type request struct {
	kind   string
	number int // among those of its kind
}

// varying matches what differs from run to run: the time in the name of a new backup, and the
// ID of an upload.
var varying = regexp.MustCompile(`\d{8}T\d{6}\.\d{3}Z|uploadId=\d+|continuation-token=\w+`)

// saboteur stands in front of a store, and fails one request.
type saboteur struct {
	store   *Memory
	ended   context.Context
	target  request
	fault   fault
	lasting bool // later requests of the kind fail too

	mu   sync.Mutex
	seen []request
	hit  bool
}

func (b *saboteur) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !b.fails(varying.ReplaceAllString(r.Method+" "+r.URL.RequestURI(), "_")) {
		b.store.ServeHTTP(w, r)
		return
	}

	// A server notices that the client has left only after it has read the request.
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(b.ended, cancel)()
	b.fault.answer(w, r.WithContext(ctx), b.store)
}

// fails notes a request, and reports whether it is to fail.
func (b *saboteur) fails(kind string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := request{kind, 1}
	for _, earlier := range b.seen {
		if earlier.kind == kind {
			r.number++
		}
	}
	b.seen = append(b.seen, r)

	b.hit = b.hit || r == b.target
	return r == b.target || b.lasting && b.hit && kind == b.target.kind
}
