package app

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// TestConcurrentScrapesShareEtcdRequests tests that twenty concurrent scrapes cause only one round, that two
// consecutive scrapes get one each, and that a client that does not read does not delay others.
func TestConcurrentScrapesShareEtcdRequests(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		c := fake.New(t, 3)
		for _, m := range c.Servers() {
			m.SetScript(fake.Script{Delay: 10 * time.Millisecond})
		}
		s := start(t, c.Endpoints())
		stall(t, s, "/metrics")
		time.Sleep(time.Second) // The next scheduled round comes after the test.

		wantRounds := func(what string, rounds int, scrapes func()) {
			t.Helper()
			before := c.Calls()
			scrapes()
			for _, method := range []string{"Maintenance/Status", "KV/Range"} {
				if got := c.Calls()[method] - before[method]; got != 3*rounds {
					t.Errorf("%s: %d calls of %s, want %d", what, got, method, 3*rounds)
				}
			}
		}

		for range 3 {
			wantRounds("a scrape, and 20 during its round", 2, func() {
				var wg sync.WaitGroup
				wg.Go(func() { s.scrape("10") })
				time.Sleep(time.Millisecond)
				for range 20 {
					wg.Go(func() {
						s.scrape("10").want(t, "shared", map[string]any{"cluster_has_quorum": 1, "cluster_voters_up": 3})
					})
				}
				wg.Wait()
			})
		}

		wantRounds("one after the other", 20, func() {
			for range 20 {
				s.scrape("10")
			}
		})
	})
}

// TestConcurrentScrapesSucceedWhileMemberHangs tests that 200 scrapes that wait for a hanging member all get a response, despite
// clients that never read.
func TestConcurrentScrapesSucceedWhileMemberHangs(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		c := fake.Fleet(t, 1, 3)[0]
		s := start(t, c.Endpoints())
		s.scrape("10")
		etcdtest.OK(t, c.Server(2).SetConnMode(fake.Hang))
		for range 10 {
			stall(t, s, "/metrics")
		}
		var wg sync.WaitGroup
		for range 200 {
			wg.Go(func() {
				resp, err := simulated.Client(t).Get(s.url + "/metrics")
				if err != nil {
					t.Error(err)
					return
				}
				defer func() { _ = resp.Body.Close() }()
				if n, err := io.Copy(io.Discard, resp.Body); resp.StatusCode != http.StatusOK || n == 0 || err != nil {
					t.Errorf("%s, %d bytes, %v", resp.Status, n, err)
				}
			})
		}
		wg.Wait()
	})
}

// stall opens connections that request a path and never read the response.
func stall(t *testing.T, s *scraped, path string) {
	t.Helper()
	for range 5 {
		c, err := simulated.Dial(t, strings.TrimPrefix(s.url, "http://"))
		etcdtest.OK(t, err)
		t.Cleanup(func() { _ = c.Close() })
		_, err = fmt.Fprintf(c, "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n", path)
		etcdtest.OK(t, err)
	}
}
