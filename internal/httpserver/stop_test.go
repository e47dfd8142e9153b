package httpserver

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestShutdownWaitsForRequests(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		entered, release := make(chan struct{}), make(chan struct{})
		s := serve(t, Options{}, func(w http.ResponseWriter, _ *http.Request) {
			close(entered)
			<-release
			io.WriteString(w, "complete")
		})
		type answer struct {
			body string
			err  error
		}
		answered, stopped := make(chan answer, 1), make(chan error, 1)
		go func() {
			resp, err := fresh(t).Get(s.url)
			if err != nil {
				answered <- answer{err: err}
				return
			}
			defer resp.Body.Close()
			body, err := io.ReadAll(resp.Body)
			answered <- answer{string(body), err}
		}()
		<-entered
		go func() { stopped <- s.stop() }()
		eventually(t, "new connections are refused", func() bool {
			c, err := simulated.Dial(t, s.Addrs()[0].String())
			if err == nil {
				c.Close()
			}
			return err != nil
		})
		select {
		case err := <-stopped:
			t.Fatalf("Run returned %v with a request running", err)
		case <-time.After(shutdownGrace - time.Second):
		}
		close(release)
		if a := <-answered; a.err != nil || a.body != "complete" {
			t.Errorf("the running request got %q, %v", a.body, a.err)
		}
		if err := <-stopped; err != nil {
			t.Errorf("Run returned %v", err)
		}
	})
}

func TestShutdownAbortsRequestsAfterGracePeriod(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		entered, ended := make(chan struct{}), make(chan struct{})
		s := serve(t, Options{}, func(_ http.ResponseWriter, r *http.Request) {
			close(entered)
			<-r.Context().Done()
			close(ended)
		})
		go func() {
			if resp, err := fresh(t).Get(s.url); err == nil {
				resp.Body.Close()
			}
		}()
		<-entered
		began := time.Now()
		if err := s.stop(); err == nil || !strings.Contains(err.Error(), "1 requests cut off after 10s") {
			t.Errorf("Run returned %v", err)
		}
		<-ended // its context was cancelled
		if took := time.Since(began); took != shutdownGrace {
			t.Errorf("it was cut off after %v", took)
		}
	})
}

func TestRunWithCancelledContextClosesListeners(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		o := Options{ListenAddresses: []string{"127.0.0.1:0"}, Listen: simulated.Listener(t)}
		s, err := New(o, http.HandlerFunc(hello), slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Run(ctx); err != nil {
			t.Errorf("Run: %v", err)
		}
		if c, err := simulated.Dial(t, s.Addrs()[0].String()); err == nil {
			c.Close()
			t.Error("still listening")
		}
	})
}

func TestRunReturnsErrorIfListenerFails(t *testing.T) {
	s := serve(t, Options{ListenAddresses: []string{"127.0.0.1:0", "127.0.0.1:0"}}, hello)
	get(t, fresh(t), s.url) // the handler is running
	s.listeners[1].Close()

	// A stop that came before Run has noticed the failure would be an orderly end.
	select {
	case <-s.ended:
	case <-time.After(time.Minute):
		t.Fatal("Run goes on with a listener that failed")
	}
	if err := s.stop(); err == nil || !errors.Is(err, net.ErrClosed) {
		t.Errorf("Run returned %v for a listener that failed", err)
	}
}
