package app

import (
	"io"
	"net"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestScrapersShareRounds tests that twenty concurrent scrapes cause only a few rounds, that two
// consecutive scrapes get one each, and that a client that does not read does not delay others.
func TestScrapersShareRounds(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{})
	s := start(t, e.Endpoints(), func(o *Options) { // only scrapes cause rounds, however slow they are
		o.Watch.HealthInterval, o.Watch.MetricsInterval = time.Hour, time.Hour
	})
	s.scrape("10")
	stall(t, s)

	before := handled(e, t)
	const waves, scrapers = 10, 20
	for range waves {
		var wg sync.WaitGroup
		for range scrapers {
			wg.Go(func() {
				s.scrape("10").want(t, "shared", map[string]any{"cluster_has_quorum": 1, "cluster_voters_up": 3})
			})
		}
		wg.Wait()
	}
	after := handled(e, t)
	// A scrape that begins during a round waits for the next one. Scrapes begin within some
	// milliseconds, which causes a few rounds; without sharing it would be 20.
	if got, most := after.status-before.status, float64(waves*scrapers*3)/2; got > most {
		t.Errorf("%v calls of Status for %d waves of %d scrapes of 3 members", got, waves, scrapers)
	}

	// Two replicas with an offset: each scrape needs its own round, and no more. An election on a
	// busy machine causes further calls, so it may take several attempts.
	etcdtest.Eventually(t, time.Minute, "60 calls of each kind for 20 scrapes one after the other", func() bool {
		before := handled(e, t)
		for range 20 {
			s.scrape("10")
		}
		after := handled(e, t)
		status, read := after.status-before.status, after.read-before.read
		t.Logf("%v calls of Status, %v confirming reads", status, read)
		if status < 60 || read < 60 {
			t.Error("scrapes shared a round")
		}
		return status == 60 && read == 60
	})
}

// TestFloodOfScrapes tests that 200 scrapes that wait for a hanging member all get a response, despite
// clients that never read.
func TestFloodOfScrapes(t *testing.T) {
	t.Parallel()
	c := fake.Fleet(t, 1, 3)[0]
	s := start(t, c.Endpoints())
	s.scrape("10")
	etcdtest.OK(t, c.Server(2).Wire(fake.Hang))
	for range 10 {
		stall(t, s)
	}
	var wg sync.WaitGroup
	for range 200 {
		wg.Go(func() {
			resp, err := http.Get(s.url + "/metrics") //nolint:noctx // of a test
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
}

// stall opens connections that request /metrics and never read the response.
func stall(t *testing.T, s *scraped) {
	t.Helper()
	for range 5 {
		c, err := net.DialTimeout("tcp", s.url[len("http://"):], time.Second)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		if err := c.(*net.TCPConn).SetReadBuffer(1024); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Write([]byte("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")); err != nil {
			t.Fatal(err)
		}
	}
}
