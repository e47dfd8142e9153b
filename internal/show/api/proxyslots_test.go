package api

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// stallingFleet has one healthy cluster. The members of the others wait, send some bytes, and fall silent.
type stallingFleet struct {
	stub

	delay   time.Duration
	bytes   int
	drained atomic.Int64 // responses whose bytes have all been read
}

func (f *stallingFleet) MemberMetrics(ctx context.Context, name string, _ cluster.ID) (io.ReadCloser, error) {
	if name == "healthy" {
		return io.NopCloser(strings.NewReader(strings.Repeat("up 1\n", 2000))), nil
	}
	if !background.Sleep(ctx, f.delay) {
		return nil, ctx.Err()
	}

	body, member := io.Pipe()
	context.AfterFunc(ctx, func() { member.CloseWithError(ctx.Err()) })
	go func() {
		if _, err := member.Write(make([]byte, f.bytes)); err == nil {
			f.drained.Add(1)
		}
	}()
	return body, nil
}

func TestSilentMembersDoNotBlockTheProxy(t *testing.T) {
	t.Parallel()
	const large = 64 << 10
	for name, f := range map[string]*stallingFleet{
		"no answer":        {delay: time.Hour},
		"only a few bytes": {bytes: 10},
		"late and large":   {delay: time.Second / 2, bytes: large},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f.views = append(f.views, named("healthy"))
				for i := range 20 {
					f.views = append(f.views, named(fmt.Sprint("zone-", i)))
				}
				o := options(t, f)
				o.ScrapeCap = func() time.Duration { return 10 * time.Second }
				h := forEverybody(newAPI(o))

				// The second round fails if the first has kept its slots.
				for range 2 {
					f.drained.Store(0)
					var scrapes sync.WaitGroup
					for i := range 100 {
						scrapes.Go(func() { get(h, fmt.Sprintf("/proxy?cluster=zone-%d&member=1", i%20)) })
					}
					time.Sleep(2 * time.Second)
					if n := f.drained.Load(); f.bytes == large && n != maxConcurrentProxyReads {
						t.Errorf("%d responses are buffered", n)
					}

					began := time.Now()
					code, body, _ := get(h, "/proxy?cluster=healthy&member=1")
					if code != http.StatusOK || len(body) != 10000 || time.Since(began) > 0 {
						t.Errorf("status %d with %d bytes after %v", code, len(body), time.Since(began))
					}
					scrapes.Wait()
					synctest.Wait() // A member of this round must not be counted in the next.
				}
			})
		})
	}
}

func TestMembersThatStallMidwayDoNotBlockTheProxy(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := &stallingFleet{bytes: 2 * proxyHeadBytes}
		f.views = append(f.views, named("healthy"), named("zone-0"), named("zone-1"))
		o := options(t, f)
		o.ScrapeCap = func() time.Duration { return 10 * time.Second }
		h := forEverybody(newAPI(o))

		var scrapes sync.WaitGroup
		defer scrapes.Wait()
		for i := range 2 * maxConcurrentProxyReads {
			scrapes.Go(func() { get(h, fmt.Sprintf("/proxy?cluster=zone-%d&member=1", i%2)) })
		}
		synctest.Wait()

		began := time.Now()
		code, _, _ := get(h, "/proxy?cluster=healthy&member=1")
		if code != http.StatusOK || time.Since(began) > 2*time.Second {
			t.Errorf("status %d after %v", code, time.Since(began))
		}
	})
}
