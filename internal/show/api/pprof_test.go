package api

import (
	"compress/gzip"
	"context"
	"io"
	"log/slog"
	"net/http"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func withPprof(o *Options) { o.Settings.Pprof = true }

// TestPprofPermissions asks for every path as every kind of caller, in the notation of the matrix.
func TestPprofPermissions(t *testing.T) {
	t.Parallel()
	off, _ := closed(t)
	bound, _ := closed(t, withPprof)
	unbound, _ := closed(t, withPprof, func(o *Options) {
		o.Access = func() config.Access { return config.Access{Reading: config.Everybody} }
	})

	// The invalid duration ends the requests that are allowed at once.
	for _, name := range []string{"", "heap", "goroutine", "profile", "trace", "symbol", "cmdline"} {
		rt := &route{pattern: "GET /debug/pprof/" + name + "?seconds=0"}
		withBindings, without := "", ""
		for _, caller := range append([]string{"", "here"}, callers...) {
			if w := visit(off, rt, caller, ""); w.Code != http.StatusNotFound {
				t.Errorf("%s for %q while profiling is off: %d", rt.pattern, caller, w.Code)
			}
			withBindings += verdictOf(visit(bound, rt, caller, ""))
			without += verdictOf(visit(unbound, rt, caller, ""))
		}
		if withBindings != "11333333+" || without != "3+3333333" {
			t.Errorf("%s: %s with bindings, %s without", rt.pattern, withBindings, without)
		}
	}
}

func TestPprofContent(t *testing.T) {
	t.Parallel()
	h, _ := closed(t, withPprof, func(o *Options) { o.Prefix = "/etcd" })
	sampled := make([]byte, 16<<20) // An allocation of this size is always sampled.
	defer runtime.KeepAlive(sampled)

	for _, c := range []struct {
		path, want string
		code       int
	}{
		{"", `href='heap\?debug=1'`, http.StatusOK},
		{"heap?debug=1&gc=1", `(?s)^heap profile: [1-9].*TestPprofContent`, http.StatusOK},
		{"goroutine?debug=1", `^goroutine profile: total [1-9]`, http.StatusOK},
		{"cmdline", "flags may contain secrets", http.StatusNotFound},
		{"profile?seconds=1m", "positive whole number", http.StatusBadRequest},
		{"none", "Unknown profile", http.StatusNotFound},
	} {
		w := askBy(h, "admin", http.MethodGet, "/etcd/debug/pprof/"+c.path, there, "")
		if w.Code != c.code || !regexp.MustCompile(c.want).Match(w.Body.Bytes()) || strings.Contains(w.Body.String(), strings.Join(os.Args, "\x00")) {
			t.Errorf("%s: %d %.300s", c.path, w.Code, w.Body)
		}
	}
}

// TestCPUProfileMayOutlastWriteTimeout tests that a profile may take longer than the write timeout, and that it
// does not delay the shutdown.
func TestCPUProfileMayOutlastWriteTimeout(t *testing.T) {
	suite.Integration(t) // The profiler needs the real clock.
	t.Parallel()
	o := options(t, &stub{})
	withPprof(&o)
	o.Access = func() config.Access { return config.Access{Reading: config.Everybody} }
	h, began := New(o), make(chan struct{}, 2)
	announce := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		began <- struct{}{}
		h.ServeHTTP(w, r)
	})
	server, err := httpserver.New(httpserver.Options{ListenAddresses: []string{"127.0.0.1:0"}, WriteTimeout: 3 * time.Second}, announce, slog.New(slog.DiscardHandler))
	etcdtest.OK(t, err)
	ctx, stop := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	wg.Go(func() {
		if err := server.Run(ctx); err != nil {
			t.Error(err)
		}
	})

	profile := func(seconds string) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+server.Addrs()[0].String()+"/debug/pprof/profile?seconds="+seconds, http.NoBody)
		etcdtest.OK(t, err)
		resp, err := http.DefaultClient.Do(r)
		etcdtest.OK(t, err)
		defer resp.Body.Close()
		z, err := gzip.NewReader(resp.Body)
		etcdtest.OK(t, err)
		content, err := io.ReadAll(z)
		if err != nil || !strings.Contains(string(content), "nanoseconds") {
			t.Errorf("a profile of %s s has %d bytes: %v", seconds, len(content), err)
		}
	}
	profile("4")
	<-began

	wg.Go(func() {
		select {
		case <-began:
			stop()
		case <-ctx.Done():
		}
	})
	profile("3600")
}
