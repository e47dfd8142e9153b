package api

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// listening is an open stream.
type listening struct {
	*http.Response
	lines *bufio.Scanner
	leave context.CancelFunc
}

// listen opens a stream that begins after the given event.
func listen(t *testing.T, client *http.Client, url, last string) *listening {
	t.Helper()
	ctx, leave := context.WithCancel(t.Context())
	t.Cleanup(leave)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	etcdtest.OK(t, err)
	req.Header.Set("Last-Event-ID", last)
	resp, err := client.Do(req)
	etcdtest.OK(t, err)
	t.Cleanup(func() { _ = resp.Body.Close() })
	return &listening{resp, bufio.NewScanner(resp.Body), leave}
}

// next returns the ID and type of the next event.
func (l *listening) next(t *testing.T) (id, kind string) {
	t.Helper()
	for l.lines.Scan() {
		switch name, value, _ := strings.Cut(l.lines.Text(), ": "); name {
		case "id":
			id = value
		case "event":
			kind = value
		case "data":
			if !strings.Contains(value, `"id":"`+id+`"`) {
				t.Errorf("event %s has the data %s", id, value)
			}
			return id, kind
		}
	}
	t.Fatalf("the stream ended: %v", l.lines.Err())
	return "", ""
}

// running serves on a real listener until stop is called.
func running(t *testing.T, alter func(*api)) (url string, events *store.Events, stop func() error) {
	t.Helper()
	o := options(t, &stub{views: []fleet.View{seen("prod"), seen("lab")}})
	a := newAPI(o)
	if alter != nil {
		alter(a)
	}
	server, err := httpserver.New(httpserver.Options{ListenAddresses: []string{"127.0.0.1:0"}}, a.handler(), slog.New(slog.DiscardHandler))
	etcdtest.OK(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- server.Run(ctx) }()
	stop = sync.OnceValue(func() error { cancel(); return <-ended })
	t.Cleanup(func() { _ = stop() })
	return "http://" + server.Addrs()[0].String(), o.Events.(*store.Events), stop
}

// TestEventStreamDeliversAndResumes tests that events are sent as they happen, and that a client that reconnects
// misses none.
func TestEventStreamDeliversAndResumes(t *testing.T) {
	t.Parallel()
	url, events, _ := running(t, func(a *api) { a.eventStreams.limit = 2 })
	url += "/api/v1/events/stream"
	add := func(cluster string, kind store.EventType) {
		events.Add(store.Event{Time: time.Now(), Cluster: cluster, Type: kind, Severity: store.Info})
	}
	add("prod", store.MemberDown) // before a client connects
	all, prod := listen(t, http.DefaultClient, url, ""), listen(t, http.DefaultClient, url+"?cluster=prod&type=member_up,quorum_lost", "")
	if kind := all.Header.Get("Content-Type"); all.StatusCode != http.StatusOK || kind != "text/event-stream" {
		t.Errorf("%d %s", all.StatusCode, kind)
	}
	if third := listen(t, http.DefaultClient, url, ""); third.StatusCode != http.StatusServiceUnavailable || third.Header.Get("Retry-After") == "" {
		t.Errorf("a stream above the limit gets %d %v", third.StatusCode, third.Header)
	}
	add("lab", store.MemberUp)
	add("prod", store.LeaderChanged)
	add("prod", store.QuorumLost)
	first, kind := all.next(t)
	if kind != "member_up" {
		t.Errorf("the first event is %s", kind)
	}
	if _, kind := prod.next(t); kind != "quorum_lost" {
		t.Errorf("the first event of prod is %s", kind)
	}
	all.leave()
	etcdtest.Eventually(t, time.Minute, "a place", func() bool {
		again := listen(t, http.DefaultClient, url, first)
		if again.StatusCode != http.StatusOK {
			return false
		}
		for _, want := range []string{"leader_changed", "quorum_lost"} {
			if _, kind := again.next(t); kind != want {
				t.Errorf("after reconnecting, the next event is %s, want %s", kind, want)
			}
		}
		return true
	})
}

// TestEventStreamResumesFromInitialOrFutureID tests that a client that is disconnected before the first event
// misses none, and that a client with an unknown event ID gets the next event.
func TestEventStreamResumesFromInitialOrFutureID(t *testing.T) {
	t.Parallel()
	url, events, _ := running(t, nil)
	url += "/api/v1/events/stream"
	early := listen(t, http.DefaultClient, url, "")
	if !early.lines.Scan() || !strings.HasPrefix(early.lines.Text(), "id: ") {
		t.Fatalf("the stream begins with %q", early.lines.Text())
	}
	early.leave()
	events.Add(store.Event{Time: time.Now(), Type: store.QuorumLost})
	again := listen(t, http.DefaultClient, url, strings.TrimPrefix(early.lines.Text(), "id: "))
	if _, kind := again.next(t); kind != "quorum_lost" {
		t.Errorf("after reconnecting, the next event is %s", kind)
	}
	ahead := listen(t, http.DefaultClient, url, "18446744073709551615")
	for ahead.lines.Scan() && ahead.lines.Text() != "" { // the stream is open
	}
	events.Add(store.Event{Time: time.Now(), Type: store.QuorumRestored})
	time.AfterFunc(time.Minute, ahead.leave)
	if _, kind := ahead.next(t); kind != "quorum_restored" {
		t.Errorf("with an ID from the future, the next event is %s", kind)
	}
}

// TestManyStreamsUseLittleMemoryAndShutDown tests that 200 open streams take less than 10 MB, and do not delay a
// shutdown.
func TestManyStreamsUseLittleMemoryAndShutDown(t *testing.T) {
	const n = 200
	url, events, stop := running(t, func(a *api) { a.eventStreams.limit = n })
	before := memory()
	var conns []net.Conn
	for range n {
		c, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
		etcdtest.OK(t, err)
		defer func() { _ = c.Close() }()
		_, err = fmt.Fprint(c, "GET /api/v1/events/stream HTTP/1.1\r\nHost: localhost\r\n\r\n")
		etcdtest.OK(t, err)
		conns = append(conns, c)
	}
	hear := func(what string) {
		for _, c := range conns {
			buf, text := make([]byte, 1024), ""
			for !strings.Contains(text, what) {
				k, err := c.Read(buf)
				etcdtest.OK(t, err)
				text += string(buf[:k])
			}
		}
	}
	hear("retry: ")
	events.Add(store.Event{Time: time.Now(), Type: store.QuorumLost, Severity: store.Critical, Cluster: "prod"})
	hear("quorum_lost")
	cost := memory() - before
	t.Logf("%d streams take %d KiB", n, cost>>10)
	if cost > 10<<20 {
		t.Errorf("%d streams take %d bytes", n, cost)
	}
	if err := stop(); err != nil { // an error means that clients were cut off
		t.Errorf("shutdown: %v", err)
	}
}

// memory returns the memory of this process, including stacks.
func memory() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapInuse + m.StackInuse)
}

// TestEveryStreamRouteHasConcurrencyLimit finds the streams among all routes, by their content type.
func TestEveryStreamRouteHasConcurrencyLimit(t *testing.T) {
	const most = 2
	fill := strings.NewReplacer("{cluster}", "prod", "{member}", "m0", "{$}", "")
	limit := func(a *api) {
		a.Settings.MaxConcurrent = most
		*a = *newAPI(a.Options)
	}

	var routes []route
	url, _, _ := running(t, func(a *api) { routes = a.routes() })
	streams := 0
	for _, r := range routes {
		path, reads := strings.CutPrefix(fill.Replace(r.pattern), "GET ")
		if !reads || listen(t, http.DefaultClient, url+path, "").Header.Get("Content-Type") != "text/event-stream" {
			continue
		}
		streams++

		t.Run(path, func(t *testing.T) {
			url, _, _ := running(t, limit)
			var open *listening
			for range most {
				if open = listen(t, http.DefaultClient, url+path, ""); open.StatusCode != http.StatusOK {
					t.Fatalf("within the limit: %s", open.Status)
				}
			}
			if over := listen(t, http.DefaultClient, url+path, ""); over.StatusCode != http.StatusServiceUnavailable || !over.Close {
				t.Fatalf("beyond the limit: %s, connection closed: %v", over.Status, over.Close)
			}

			open.leave()
			for deadline := time.Now().Add(time.Minute); listen(t, http.DefaultClient, url+path, "").StatusCode != http.StatusOK; {
				if time.Now().After(deadline) {
					t.Fatal("a stream that has ended keeps its place")
				}
			}
		})
	}
	if streams < 5 {
		t.Errorf("only %d streams were found", streams)
	}
}
