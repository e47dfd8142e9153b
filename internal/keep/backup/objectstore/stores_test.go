package objectstore

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/s3test"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func noise(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

// impatient shortens the pause before a request is repeated.
func impatient(t *testing.T) {
	t.Helper()
	unit := minio.DefaultRetryUnit
	t.Cleanup(func() { minio.DefaultRetryUnit = unit })
	minio.DefaultRetryUnit = time.Millisecond
}

// served returns the bucket of a store that answers with the handler.
func served(t *testing.T, handler http.HandlerFunc) *Backend {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	s3test.SetAWSEnv(t, server.URL)
	return at(t, "s3://etcd", config.ObjectStore{Region: "us-east-1"})
}

func readAll(ctx context.Context, p *Backend, name string) ([]byte, error) {
	c, err := p.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }()
	return io.ReadAll(io.LimitReader(c, 64<<20))
}

// through lets a handler answer with a changed copy of what the store says.
func through(w http.ResponseWriter, r *http.Request, store http.Handler, change func(http.Header, []byte) []byte) {
	answer := httptest.NewRecorder()
	store.ServeHTTP(answer, r)
	body := change(answer.Header(), answer.Body.Bytes())
	maps.Copy(w.Header(), answer.Header())
	w.WriteHeader(answer.Code)
	_ = http.NewResponseController(w).Flush() // or the server adds the length of a short body
	_, _ = w.Write(body)
}

func gzipped(content []byte) []byte {
	var packed bytes.Buffer
	z, _ := gzip.NewWriterLevel(&packed, gzip.NoCompression)
	_, _ = z.Write(content)
	_ = z.Close()
	return packed.Bytes()
}

// quirks are the ways in which stores and proxies answer a request for a range.
var quirks = map[string]func(w http.ResponseWriter, r *http.Request, store http.Handler){
	"as asked": func(w http.ResponseWriter, r *http.Request, store http.Handler) { store.ServeHTTP(w, r) },
	"everything": func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		r.Header.Del("Range")
		store.ServeHTTP(w, r)
	},
	"everything, without a length, and compressed if that is accepted": func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		r.Header.Del("Range")
		through(w, r, store, func(h http.Header, body []byte) []byte {
			if r.Method == http.MethodGet {
				h.Del("Content-Length")
			}
			if r.Header.Get("Accept-Encoding") == "" {
				return body
			}
			h.Set("Content-Encoding", "gzip")
			return gzipped(body)
		})
	},
	"unpacked unless gzip is accepted": func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		if r.Header.Get("Accept-Encoding") == "gzip" {
			through(w, r, store, func(h http.Header, body []byte) []byte { h.Set("Content-Encoding", "gzip"); return body })
			return
		}
		r.Header.Del("Range")
		through(w, r, store, func(h http.Header, _ []byte) []byte { h.Del("Content-Length"); return noise(1 << 20) })
	},
	"a range that begins earlier and ends sooner": func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		var from int
		_, _ = fmt.Sscanf(r.Header.Get("Range"), "bytes=%d", &from)
		r.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", from&^4095, from+50_000))
		store.ServeHTTP(w, r)
	},
	"broken after 40 kB each time": func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		through(w, r, store, func(_ http.Header, body []byte) []byte { return body[:min(len(body), 40_000)] })
	},
	"a weak tag": func(w http.ResponseWriter, r *http.Request, store http.Handler) {
		through(w, r, store, func(h http.Header, body []byte) []byte { h.Set("ETag", `W/"1"`); return body })
	},
}

// An object arrives as it is stored, and no byte more, however a store treats ranges.
func TestReadToleratesRangeQuirksOfStores(t *testing.T) {
	impatient(t)
	for name, quirk := range quirks {
		for _, size := range []int{0, 1, firstBlockSize, 300_000} {
			if size == 0 && strings.HasPrefix(name, "unpacked") { // no gzip file is empty
				continue
			}
			want := noise(size)
			store := s3test.NewMemory(map[string][]byte{"a.db": want})
			p := served(t, func(w http.ResponseWriter, r *http.Request) { quirk(w, r, store) })
			if got, err := readAll(t.Context(), p, "a.db"); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s: %d bytes of %d, %v", name, len(got), size, err)
			}
			if f, err := p.Stat(t.Context(), "a.db"); err != nil || f.Size != int64(size) || size > 0 && !f.Time.Equal(s3test.ObjectModTime) {
				t.Errorf("%s: %+v, %v, want %d bytes", name, f, err, size)
			}

			c, err := p.Open(t.Context(), "a.db")
			etcdtest.OK(t, err)
			for _, from := range []int{size * 9 / 10, size / 3, 0} { // backwards, as in a zip file
				got := make([]byte, size/10)
				if _, err := c.ReadAt(got, int64(from)); err != nil || !bytes.Equal(got, want[from:from+len(got)]) {
					t.Errorf("%s: at %d of %d: %v", name, from, size, err)
				}
			}
			etcdtest.OK(t, c.Close())
		}
	}
}

// Two versions of an object are never mixed, even if the store ignores If-Match.
func TestReadFailsIfObjectIsReplaced(t *testing.T) {
	for _, conditional := range []bool{true, false} {
		store := s3test.NewMemory(map[string][]byte{"a.db": noise(200_000)})
		p := served(t, func(w http.ResponseWriter, r *http.Request) {
			if !conditional {
				r.Header.Del("If-Match")
			}
			store.ServeHTTP(w, r)
			store.Set("a.db", make([]byte, 200_000))
		})
		if _, err := readAll(t.Context(), p, "a.db"); !errors.Is(err, errChanged) {
			t.Errorf("conditional %t: %v", conditional, err)
		}
	}
}

func TestReadRejectsWrongRange(t *testing.T) {
	store := s3test.NewMemory(map[string][]byte{"a.db": noise(200_000)})
	for _, always := range []string{"bytes=0-999", "bytes=1000-1999"} {
		p := served(t, func(w http.ResponseWriter, r *http.Request) {
			r.Header.Set("Range", always)
			store.ServeHTTP(w, r)
		})
		if _, err := readAll(t.Context(), p, "a.db"); err == nil || !strings.Contains(err.Error(), "returned the range") {
			t.Errorf("%s: %v", always, err)
		}
	}
}

// slowly reads byte by byte, with delays.
type slowly struct{ io.Reader }

func (s slowly) Read(p []byte) (int, error) {
	<-time.After(StallTimeout - time.Nanosecond)
	return s.Reader.Read(p[:min(len(p), 1)])
}

// roundTrip is a store without a network, whose buffers would hide how slow it is.
type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// The deadline is on progress: either direction may take longer than it.
func TestSlowTransferDoesNotTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		content := noise(11)
		var sent *http.Request
		transport := stallTransport{roundTrip(func(r *http.Request) (*http.Response, error) {
			sent = r
			got, err := io.ReadAll(slowly{r.Body})
			return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(slowly{bytes.NewReader(got)})}, err
		})}

		request := httptest.NewRequestWithContext(t.Context(), http.MethodPut, "/", bytes.NewReader(content))
		request.Header.Set("Range", "bytes=0-")
		answer, err := transport.RoundTrip(request)
		etcdtest.OK(t, err)
		if got, err := io.ReadAll(answer.Body); err != nil || !bytes.Equal(got, content) || sent.Context().Err() != nil {
			t.Errorf("%d bytes, %v, %v", len(got), err, context.Cause(sent.Context()))
		}
		etcdtest.OK(t, answer.Body.Close())
	})
}

func TestListRejectsEndlessOrInvalidListings(t *testing.T) {
	impatient(t)
	page := func(token, contents string) string {
		return "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>" + token + "</NextContinuationToken>" + contents + "</ListBucketResult>"
	}
	for _, c := range []struct {
		want   string
		answer func(n int64) string
	}{
		{"returned the same continuation token twice", func(int64) string { return page("a", "") }},
		{"returned the same continuation token twice", func(n int64) string { return page(strconv.FormatInt(n%3, 10), "<Contents><Key>.a</Key></Contents>") }},
		{"is longer than 10000 pages", func(n int64) string { return page(strconv.FormatInt(n, 10), "") }},
		{"is larger than 16 MiB", func(int64) string { return "<ListBucketResult>" + strings.Repeat(" ", maxResponseSize) }},
		{"not a list of objects", func(int64) string { return "<html><body>Log in</body></html>" }},
	} {
		var requests atomic.Int64
		p := served(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, c.answer(requests.Add(1))) })
		if _, err := p.List(t.Context()); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("want %q: %v", c.want, err)
		}
	}
}

// An address names the object with exactly that key, and a list finds it by that name.
func TestObjectKeysAreNotCleanedOrExpanded(t *testing.T) {
	store := s3test.NewMemory(nil)
	all := served(t, store.ServeHTTP)
	listed := []string{"/east/a.db", "//a.db", "[east]/a.db", "[/a.db", "east-*/a?.db", "east//a.db", "a b/c+d%20e%.db", `a\b/#ü&=.db`, "a..b/c...db", "east/../a.db", "east/./a.db"}
	for _, key := range listed {
		p, name, err := Of("s3://etcd/"+key, config.ObjectStore{})
		etcdtest.OK(t, err)
		etcdtest.OK(t, p.Put(t.Context(), name, strings.NewReader(key), int64(len(key))))
		got, err := readAll(t.Context(), p, name)
		if string(store.Objects()[key]) != key || string(got) != key || err != nil || p.Path(name) != "s3://etcd/"+key {
			t.Errorf("%s: %q at %s, %v", key, got, p.Path(name), err)
		}
	}

	slices.Sort(listed)
	if got := names(t, all); !slices.Equal(got, listed) {
		t.Errorf("listed %q, want %q", got, listed)
	}
	for address, want := range map[string]string{"s3://etcd/east/*.gz": "", "s3://etcd/*.gz": "", "s3://etcd/east/**/*.db": "../a.db! ./a.db! /a.db!"} {
		if got := strings.Join(names(t, at(t, address, config.ObjectStore{})), " "); got != want {
			t.Errorf("%s: %s, want %s", address, got, want)
		}
	}
	for _, address := range []string{"s3://etcd", "s3://etcd/", "s3://etcd/east/", "s3://etcd/east/.."} {
		if _, _, err := Of(address, config.ObjectStore{}); err == nil || !strings.Contains(err.Error(), "is a directory") {
			t.Errorf("%s: %v", address, err)
		}
	}
}

func TestCheckTarget(t *testing.T) {
	for key, want := range map[string]string{
		"[east]/a b+%.db": "<nil>", "a..b/c*.db": "<nil>", "east-*/a.db": "pattern", "eas?/a.db": "pattern",
		"east/../a.db": "remove the segment", "./a.db": "remove the segment", "east//a.db": "empty directory", "/a.db": "empty directory",
	} {
		if err := CheckTarget("s3://etcd/" + key); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %s", key, err, want)
		}
	}
}

func TestArchivedAndLockedErrorsAreExplained(t *testing.T) {
	p := served(t, func(w http.ResponseWriter, r *http.Request) {
		code, message, _ := strings.Cut(s3test.Key(r), ":")
		s3test.Fail(w, http.StatusForbidden, code, message)
	})
	_, stat := p.Stat(t.Context(), "InvalidObjectState")
	_, open := p.Open(t.Context(), "InvalidObjectState")
	for _, err := range []error{stat, open} {
		if !errors.Is(err, backup.ErrArchived) || errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "restore-object") {
			t.Errorf("archived: %v", err)
		}
	}

	for answer, want := range map[string]string{
		"AccessDenied:protected by object lock": "no space was freed", "InvalidRequest:it is WORM protected": "no space was freed",
		"RetentionPolicyNotMet:": "no space was freed", "AccessDenied:no": "do not allow this",
	} {
		if err := p.Remove(t.Context(), answer); !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", answer, err)
		}
	}
}

// An upload in parts replaces the object as a whole or not at all, and leaves no parts.
func TestSweepMultipartUploadIsAtomic(t *testing.T) {
	suite.Rules(t) // It hashes gigabytes.
	s3test.SetAWSEnv(t, "http://127.0.0.1:1")
	old, content := []byte("old"), noise(partSize+1000)
	s3test.Sweep{Objects: map[string][]byte{"a.db": old}, Simulated: true, Run: func(ctx context.Context, t *testing.T, url string, store *s3test.Memory) error {
		t.Helper()
		err := at(t, "s3://etcd", config.ObjectStore{Endpoint: url}).Put(ctx, "a.db", bytes.NewReader(content), int64(len(content)))
		want := content
		if err != nil {
			want = old
		}
		if got := store.Objects()["a.db"]; !bytes.Equal(got, want) || store.UnfinishedUploads() > 0 {
			t.Errorf("%d bytes and %d unfinished uploads after %v", len(got), store.UnfinishedUploads(), err)
		}
		return err
	}}.Do(t)
}

// The parts are removed after an interrupt too, and the user learns if they stay.
func TestCancelledUploadRemovesOrReportsParts(t *testing.T) {
	for _, allowed := range []bool{true, false} {
		store := s3test.NewMemory(nil)
		ctx, interrupt := context.WithCancel(t.Context())
		p := served(t, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Query().Get("partNumber") == "2":
				interrupt()
			case r.Method == http.MethodDelete && !allowed:
				s3test.Fail(w, http.StatusForbidden, "AccessDenied", "denied")
			default:
				store.ServeHTTP(w, r)
			}
		})
		err := p.Put(ctx, "a.db", bytes.NewReader(make([]byte, 2*partSize+1)), 2*partSize+1)
		if err == nil || strings.Contains(err.Error(), "could not be removed") == allowed || (store.UnfinishedUploads() == 0) != allowed {
			t.Errorf("allowed %t: %d unfinished uploads, %v", allowed, store.UnfinishedUploads(), err)
		}
		interrupt()
	}
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

// An upload holds one part in memory, whatever its size.
func TestUploadHoldsOnePartInMemory(t *testing.T) {
	const size = 8 * partSize
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before, store := heap(), s3test.NewMemory(nil)
	p := served(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			if grown := heap() - before; grown > 2*partSize {
				t.Errorf("%d MiB at part %s", grown>>20, r.URL.Query().Get("partNumber"))
			}
			_, _ = io.Copy(io.Discard, r.Body)
			r.Body = io.NopCloser(strings.NewReader("1;\r\nx\r\n0;\r\n"))
		}
		store.ServeHTTP(w, r)
	})
	etcdtest.OK(t, p.Put(t.Context(), "a.db", io.LimitReader(zeros{}, size), size))
}
