package api

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/maphash"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// text is the content of a response. Handlers return it for what is not JSON.
type text struct {
	kind    string // of its content
	body    []byte
	partial bool // as in historyAnswer, but sent as a header
}

// ask serves the result of f. Responses made from Views are cached for as long as the
// Views are, because most clients send the same requests.
func (a *api) ask(f func(*question) (any, error)) http.Handler {
	return a.jsonErrors(func(w http.ResponseWriter, r *http.Request) error {
		key := r.URL.Path + "?" + r.URL.RawQuery
		if e, ok := a.answers.get(key); ok {
			e.write(w, r)
			return nil
		}
		ctx, cancel := context.WithTimeout(r.Context(), a.Settings.Timeout)
		defer cancel()
		q := a.question(r.WithContext(ctx))
		v, err := f(q)
		if err := cmp.Or(q.check(), err); err != nil {
			return err
		}
		e, err := encode(v)
		if err != nil {
			return err
		}
		if !q.seen.IsZero() {
			a.answers.put(key, e, q.seen)
		}
		e.write(w, r)
		return nil
	})
}

// jsonErrors serves f. Errors are sent in the format of the API.
func (a *api) jsonErrors(f func(http.ResponseWriter, *http.Request) error) http.Handler {
	return httpserver.HandlerWithFormat(a.Logger, f, sendProblem)
}

// encoded is a response body with its headers.
type encoded struct {
	text
	tag   string
	until time.Time // it may be reused
}

var tagSeed = maphash.MakeSeed()

func encode(v any) (*encoded, error) {
	t, ok := v.(text)
	if !ok {
		body, err := json.Marshal(v)
		if err != nil {
			return nil, fmt.Errorf("encode the response: %w", err)
		}
		t = text{kind: "application/json", body: append(body, '\n')}
	}
	// A weak tag, because the same response may be sent compressed.
	return &encoded{text: t, tag: fmt.Sprintf(`W/"%016x"`, maphash.Bytes(tagSeed, t.body))}, nil
}

// compressFrom is the minimum size of a response that is compressed, in bytes.
const compressFrom = 16 << 10

func (e *encoded) write(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("ETag", e.tag)
	h.Set("Cache-Control", "no-cache") // clients may cache it, but must revalidate it each time
	if e.partial {
		h.Set("Etcd-Monitor-Partial", "true")
	}
	if matches(r.Header.Get("If-None-Match"), e.tag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	h.Set("Content-Type", e.kind)
	if len(e.body) >= compressFrom { // for HEAD too, which has the Content-Length of GET
		_ = httpserver.Send(w, r, e.body) // compressing in memory cannot fail
		return
	}
	h.Set("Content-Length", strconv.Itoa(len(e.body)))
	_, _ = w.Write(e.body)
}

// matches reports whether a list of tags contains this one.
func matches(list, tag string) bool {
	for t := range strings.SplitSeq(list, ",") {
		if t = strings.TrimSpace(t); t == "*" || strings.TrimPrefix(t, "W/") == strings.TrimPrefix(tag, "W/") {
			return true
		}
	}
	return false
}

const (
	// maxAnswers, maxAnswer and maxKey bound the cache, because clients can vary
	// their requests without limit.
	maxAnswers = 256
	maxAnswer  = 64 << 10
	maxKey     = 256
	// atLeast is the minimum time in the cache. Without a quorum, rounds take seconds,
	// and responses would otherwise be outdated at once.
	atLeast = 100 * time.Millisecond
)

// answers is a cache of responses.
type answers struct {
	mu   sync.RWMutex // guards what follows
	kept map[string]*encoded
}

func (a *answers) get(key string) (*encoded, bool) {
	a.mu.RLock()
	defer a.mu.RUnlock()
	e, ok := a.kept[key]
	return e, ok && time.Now().Before(e.until)
}

func (a *answers) put(key string, e *encoded, seen time.Time) {
	if len(key) > maxKey || len(e.body) > maxAnswer {
		return
	}
	e.until = seen.Add(recentEnough)
	if soon := time.Now().Add(atLeast); e.until.Before(soon) {
		e.until = soon
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.kept == nil || len(a.kept) >= maxAnswers {
		a.kept = map[string]*encoded{}
	}
	a.kept[key] = e
}

// forget empties the cache, because the configuration has changed.
func (a *answers) forget() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.kept = nil
}

// gap says why a field of a response is null.
type gap struct {
	Field  string `json:"field"`
	Reason string `json:"reason"`
}

// gaps lists the fields of one object that are null because their value is unknown.
// It must not be nil, so that it is encoded as an empty list and not as null.
type gaps []gap

func (g *gaps) add(field, reason string) { *g = append(*g, gap{field, reason}) }

// known returns the value of a field, or adds a gap.
func known[T any](g *gaps, field string, o cluster.Opt[T], reason string) *T {
	if !o.OK {
		g.add(field, reason)
	}
	return o.Ptr()
}

// first returns the first element of a list, if it has one.
func first[T any](list []T) cluster.Opt[T] {
	if len(list) == 0 {
		return cluster.Opt[T]{}
	}
	return cluster.Known(list[0])
}

// find returns the first element of a list that matches.
func find[T any](list []T, match func(T) bool) (found T, ok bool) {
	if i := slices.IndexFunc(list, match); i >= 0 {
		return list[i], true
	}
	return found, false
}

// finite is like known, for numbers that may be infinite, which JSON cannot express.
func finite(g *gaps, field string, o cluster.Opt[float64], reason string) *float64 {
	if v, ok := o.Get(); ok && (math.IsInf(v, 0) || math.IsNaN(v)) {
		g.add(field, "there is no limit")
		return nil
	}
	return known(g, field, o, reason)
}

// moment formats a time for a response; null if it is zero.
func moment(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return new(timeOf(t))
}

// timeOf formats a time that is never null. Remote input may have the zero time.
func timeOf(t time.Time) time.Time { return t.UTC().Truncate(time.Millisecond) }

// orNone turns nil into an empty list, because null means unknown.
func orNone[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}
