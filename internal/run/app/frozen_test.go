package app

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestSoakScrapesFinishWithFrozenMembers tests 200 scrapes per second while one member is frozen, and two: all are
// answered in time, and the memory that waiting scrapes take levels off.
func TestSoakScrapesFinishWithFrozenMembers(t *testing.T) {
	length := min(suite.SoakFor(t, time.Minute), time.Minute)
	const rate, timeout = 200, 10 * time.Second
	e := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	p := run(t, judged(t), "--endpoints="+strings.Join(e.Endpoints(), ","))
	scrape := scrapeWithin(t, p, timeout)
	scheduled(t, "with all members", rate, length, scrape)
	before := usage(t, p.pid).AnonRSS

	for frozen := 1; frozen <= 2; frozen++ {
		etcdtest.OK(t, e.Member(frozen).Freeze())
		ctx, stop := context.WithCancel(t.Context())
		var used memory
		var sampling sync.WaitGroup
		sampling.Go(func() {
			for ctx.Err() == nil {
				used.add(usage(t, p.pid))
				time.Sleep(100 * time.Millisecond)
			}
		})
		scheduled(t, fmt.Sprintf("with %d of 3 members frozen", frozen), rate, length, scrape)
		stop()
		sampling.Wait()

		split := len(used.own) * 2 / 3
		early, late := slices.Max(used.own[:split]), slices.Max(used.own[split:])
		t.Logf("%s; own memory: %d MiB before, at most %d MiB in the first two thirds, and %d MiB in the last", &used, before>>20, early>>20, late>>20)
		if max(early, late) > 160<<20 || late > early+early/4 {
			t.Errorf("with %d frozen: want at most 160 MiB of own memory, and at most a quarter more in the last third", frozen)
		}
	}
}

// TestSoakScrapesFinishWithIsolatedLeader tests 20 scrapes per second while the leader is cut off from the others,
// which takes the longest to find out: all are answered in time, however busy the machine is.
func TestSoakScrapesFinishWithIsolatedLeader(t *testing.T) {
	length := min(suite.SoakFor(t, 2*time.Minute), 2*time.Minute)
	e := etcdtest.New(t, etcdtest.Options{LogLevel: "error", Proxied: true})
	p := run(t, build(t), "--endpoints="+strings.Join(e.Endpoints(), ","))
	leader, err := e.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	etcdtest.OK(t, e.Isolate(leader, etcdtest.Cut))
	scheduled(t, "with the leader cut off", 20, length, scrapeWithin(t, p, 10*time.Second))
}

// scrapeWithin returns a function that scrapes like a Prometheus with that timeout.
func scrapeWithin(t *testing.T, p product, timeout time.Duration) func(string) error {
	t.Helper()
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 200}, Timeout: timeout}
	t.Cleanup(client.CloseIdleConnections)
	return func(string) error {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, p.url+"/metrics", http.NoBody)
		if err != nil {
			return err
		}
		req.Header.Set("X-Prometheus-Scrape-Timeout-Seconds", fmt.Sprint(timeout.Seconds()))
		resp, err := client.Do(req)
		if err != nil {
			return err
		}
		defer func() { _ = resp.Body.Close() }()
		if _, err = io.Copy(io.Discard, resp.Body); err == nil && resp.StatusCode != http.StatusOK {
			err = fmt.Errorf("scrape: %s", resp.Status)
		}
		return err
	}
}
