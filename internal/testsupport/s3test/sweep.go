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

// runTimeout limits one run of the operation under test, in case it hangs. It is long enough for a request
// and all its retries to stall and time out.
const runTimeout = 10 * time.Minute

// A Sweep tests how an operation handles object store failures. It records the requests of a successful run,
// and then repeats the operation for every combination of request and fault, injecting the fault once or
// permanently. Each run must terminate, and must either succeed or report the correct reason. A single
// transient fault must not fail the run.
type Sweep struct {
	Objects map[string][]byte // initial contents of the store for each run
	// Parallel is the number of concurrent runs. Most runs spend their time waiting for a stalled request.
	Parallel int
	// Simulated executes the runs sequentially in simulated time. Run must then connect only to the store.
	Simulated bool
	// Run performs the operation under test against the store at url, and returns the error that a user would
	// see. It uses t to check invariants that must hold whether or not the operation failed.
	Run func(ctx context.Context, t *testing.T, url string, store *Memory) error
}

// Do runs the sweep.
func (s Sweep) Do(t *testing.T) {
	t.Helper()
	good := &faultInjector{}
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
					t.Run(name, func(t *testing.T) { s.checkFault(t, &faultInjector{target: target, fault: f, permanent: lasting}) })
				})
			}
		}
	}
	all.Wait()
}

func (s Sweep) checkFault(t *testing.T, b *faultInjector) {
	err := s.run(t, b)
	switch {
	case !b.targetSeen:
		t.Errorf("the request was not sent: %v", err)
	case err == nil:
	case b.fault.transient && !b.permanent:
		t.Errorf("one fault was not survived: %v", err)
	case !regexp.MustCompile(b.fault.reason).MatchString(err.Error()):
		t.Errorf("want the reason %q: %v", b.fault.reason, err)
	}
}

func (s Sweep) run(t *testing.T, b *faultInjector) (err error) {
	if !s.Simulated {
		return s.runAgainst(t, b)
	}

	simulated.Run(t, func(t *testing.T) {
		simulated.ReplaceDefaultTransport(t)
		err = s.runAgainst(t, b)
	})
	return err
}

func (s Sweep) runAgainst(t *testing.T, b *faultInjector) error {
	b.store = NewMemory(s.Objects)
	ended, end := context.WithCancel(t.Context())
	b.runCtx = ended
	url := simulated.WebServer(t, b)
	defer end()

	ctx, cancel := context.WithTimeout(t.Context(), runTimeout)
	defer cancel()
	err := s.Run(ctx, t, url, b.store)
	if ctx.Err() != nil {
		t.Errorf("it did not end within %s", runTimeout)
	}
	return err
}

// request identifies an HTTP request by its kind and its position among requests of that kind. This is stable
// across runs, even if requests of other kinds are sent concurrently.
type request struct {
	kind   string
	number int // position among requests of the same kind, from 1
}

// variableParts matches the parts of a request that differ between runs: a new backup's timestamp, upload IDs and
// continuation tokens.
var variableParts = regexp.MustCompile(`\d{8}T\d{6}\.\d{3}Z|uploadId=\d+|continuation-token=\w+`)

// faultInjector is a handler that wraps a store and injects a fault into one request.
type faultInjector struct {
	store     *Memory
	runCtx    context.Context
	target    request
	fault     fault
	permanent bool // later requests of the kind fail too

	mu         sync.Mutex
	seen       []request
	targetSeen bool
}

func (b *faultInjector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !b.shouldFail(variableParts.ReplaceAllString(r.Method+" "+r.URL.RequestURI(), "_")) {
		b.store.ServeHTTP(w, r)
		return
	}

	// Also cancel the request when the run ends. The server detects a client's disconnect only after reading
	// the request body, so a fault that stalls could otherwise block forever.
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(b.runCtx, cancel)()
	b.fault.answer(w, r.WithContext(ctx), b.store)
}

// shouldFail records a request and reports whether it should fail.
func (b *faultInjector) shouldFail(kind string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := request{kind, 1}
	for _, earlier := range b.seen {
		if earlier.kind == kind {
			r.number++
		}
	}
	b.seen = append(b.seen, r)

	b.targetSeen = b.targetSeen || r == b.target
	return r == b.target || b.permanent && b.targetSeen && kind == b.target.kind
}
