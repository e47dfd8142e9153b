package api

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/maphash"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// typedBody is a response body with its content type. Handlers return it for responses that are not JSON.
type typedBody struct {
	contentType string
	body        []byte
	plainSize   int  // if not 0, body is compressed with gzip, and this is its original length
	partial     bool // the history is incomplete; reported in a response header
}

// cachedHandler serves the result of f. A response built from Views is cached for as long as those Views are
// fresh, because most clients send the same requests.
func (a *api) cachedHandler(f func(*apiRequest) (any, error)) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		key := r.URL.Path + "?" + r.URL.RawQuery
		if e, ok := a.cache.Get(key, time.Now()); ok {
			e.write(w, r)
			return nil
		}

		ctx, cancel := context.WithTimeout(r.Context(), a.Settings.Timeout)
		defer cancel()
		q := a.newRequest(r.WithContext(ctx))
		v, err := f(q)
		if err := cmp.Or(q.validateParams(), err); err != nil {
			return err
		}

		e, err := encode(v)
		if err != nil {
			return err
		}

		isSmall := len(key) <= maxCacheKeyBytes && len(e.body) <= maxCachedBodyBytes
		if isSmall && !q.observedAt.IsZero() {
			freshFor := max(maxObservationAge-time.Since(q.observedAt), minCacheTime)
			a.cache.Put(key, e, time.Now().Add(freshFor))
		}
		e.write(w, r)
		return nil
	}
}

// encodedResponse is a response body with its headers.
type encodedResponse struct {
	typedBody
	etag string
}

var etagSeed = maphash.MakeSeed()

func encode(v any) (*encodedResponse, error) {
	t, ok := v.(typedBody)
	if !ok {
		body, err := json.Marshal(v)
		if err != nil {
			return nil, fmt.Errorf("encode the response: %w", err)
		}
		t = typedBody{contentType: "application/json", body: append(body, '\n')}
	}
	// A weak tag, because the same response may be sent compressed.
	return &encodedResponse{typedBody: t, etag: fmt.Sprintf(`W/"%016x"`, maphash.Bytes(etagSeed, t.body))}, nil
}

// minCompressSize is the minimum size of a response that is compressed, in bytes.
const minCompressSize = 16 << 10

func (e *encodedResponse) write(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("ETag", e.etag)
	h.Set("Cache-Control", "no-cache") // clients may cache it, but must revalidate it each time

	if e.partial {
		h.Set("Etcd-Monitor-Partial", "true")
	}
	if etagMatches(r.Header.Get("If-None-Match"), e.etag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}

	h.Set("Content-Type", e.contentType)
	if e.plainSize > 0 {
		_ = httpserver.SendGzipped(w, r, e.body, e.plainSize) // the handler has compressed it, so it is valid
		return
	}
	if len(e.body) >= minCompressSize { // also for HEAD, which must report the same Content-Length as GET
		_ = httpserver.Send(w, r, e.body) // compressing in memory cannot fail
		return
	}
	h.Set("Content-Length", strconv.Itoa(len(e.body)))
	_, _ = w.Write(e.body)
}

// etagMatches reports whether the If-None-Match header value list matches tag.
func etagMatches(list, tag string) bool {
	for t := range strings.SplitSeq(list, ",") {
		if t = strings.TrimSpace(t); t == "*" || strings.TrimPrefix(t, "W/") == strings.TrimPrefix(tag, "W/") {
			return true
		}
	}
	return false
}

const (
	// These three limits bound the cache, because clients can vary
	// their requests without limit.
	maxCacheEntries    = 256
	maxCachedBodyBytes = 64 << 10
	maxCacheKeyBytes   = 256
	// minCacheTime is the minimum time for which a response is cached. Without a quorum, an observation round
	// takes seconds, so responses would otherwise expire immediately.
	minCacheTime = 100 * time.Millisecond
)

// first returns the first element of a list, if it has one.
func first[T any](list []T) cluster.Opt[T] {
	if len(list) == 0 {
		return cluster.Opt[T]{}
	}
	return cluster.Known(list[0])
}

// nullableTime formats a time for a response; null if it is zero.
func nullableTime(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return new(toUTCMillis(t))
}

// toUTCMillis converts t to UTC with millisecond precision, for fields that are never null. It keeps a zero time,
// which remote input may contain.
func toUTCMillis(t time.Time) time.Time { return t.UTC().Truncate(time.Millisecond) }

// orEmpty turns nil into an empty list, because null means unknown.
func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// orEmptyMap is orEmpty for maps.
func orEmptyMap[V any](m map[string]V) map[string]V {
	if m == nil {
		return map[string]V{}
	}
	return m
}
