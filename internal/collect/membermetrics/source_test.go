package membermetrics

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// Anything other than the member's metrics is a failure with a reason, and
// takes limited time.
func TestRefreshReportsFailureReasons(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		serve := func(h http.HandlerFunc) Target { return Target{URL: fake.StartHTTP2Server(t, h), Member: 7} }
		good := serve(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "process_open_fds 7\n") })
		guarded := good
		guarded.Control = func(context.Context, string, string, syscall.RawConn) error {
			return &net.OpError{Op: "dial", Net: "tcp", Err: syscall.EACCES}
		}
		for _, test := range []struct {
			name   string
			target Target
			want   cluster.Reason // "" for none
		}{
			{"good", good, ""},
			{"address that is refused", guarded, cluster.ReasonUnreachable},
			{"redirect", serve(func(w http.ResponseWriter, r *http.Request) {
				http.Redirect(w, r, good.URL+"/metrics", http.StatusFound)
			}), cluster.ReasonInvalid},
			{"endless", serve(func(w http.ResponseWriter, _ *http.Request) {
				long := "process_open_fds 7\n# " + strings.Repeat("long ", 1000) + "\n" // few lines are parsed quickly
				for err := error(nil); err == nil; {
					_, err = io.WriteString(w, long)
				}
			}), cluster.ReasonTooLarge},
			{"another program's", serve(func(w http.ResponseWriter, _ *http.Request) {
				_, _ = io.WriteString(w, "go_goroutines 7\n")
			}), cluster.ReasonInvalid},
			{"another member's", serve(func(w http.ResponseWriter, _ *http.Request) {
				_, _ = io.WriteString(w, example)
			}), cluster.ReasonWrongMember},
			{"silent", serve(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }), cluster.ReasonTimeout},
		} {
			r := New(Options{Network: simulated.Network(t)})
			r.Follow([]Target{test.target}, nil)
			began := time.Now()
			r.Refresh(t.Context(), Want{})
			if took := time.Since(began); (took == 5*time.Second) != (test.want == cluster.ReasonTimeout) {
				t.Errorf("%s: it took %v, and the timeout is 5s", test.name, took)
			}
			got := r.Members()
			r.Close()
			if len(got) != 1 || got[0].Member != 7 || got[0].URL != test.target.URL {
				t.Fatalf("%s: %+v", test.name, got)
			}
			var reason cluster.Reason
			if got[0].Failure != nil {
				reason = got[0].Failure.Reason
			}
			if reason != test.want || got[0].Digest.At.IsZero() != (reason != "") {
				t.Errorf("%s: %+v, failure %+v, want %q", test.name, got[0].Digest, got[0].Failure, test.want)
			}
		}
	})
}

// Close cancels all requests and waits for those in the background.
func TestCloseCancelsRunningRequests(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		began, ended := make(chan struct{}, 3), make(chan struct{}, 3)
		base := fake.StartHTTP2Server(t, func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.WriteString(w, example)
			_ = http.NewResponseController(w).Flush()
			began <- struct{}{}
			<-r.Context().Done()
			ended <- struct{}{}
		})
		r := New(Options{Network: simulated.Network(t)})
		r.Follow([]Target{{URL: base, Member: 1}, {URL: base}}, nil)
		body, err := r.Open(t.Context(), 1)
		etcdtest.OK(t, err)
		defer body.Close()
		r.RefreshQuotas(context.Background(), map[cluster.ID]bool{1: true})
		for range 3 {
			<-began
		}
		closing := time.Now()
		r.Close()
		if took := time.Since(closing); took != 0 {
			t.Errorf("Close took %v", took)
		}
		if _, err := io.Copy(io.Discard, body); !errors.Is(err, context.Canceled) {
			t.Errorf("reading after Close: %v", err)
		}
		for range 3 {
			<-ended
		}
		if _, err := r.Open(t.Context(), 1); err == nil {
			t.Error("a closed Reader opens metrics")
		}
		r.RefreshQuotas(context.Background(), map[cluster.ID]bool{1: true})
		r.Refresh(context.Background(), Want{})
		if got := r.Members(); len(got) != 0 {
			t.Errorf("a closed Reader returns %+v", got)
		}
	})
}
