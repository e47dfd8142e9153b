package membermetrics

import (
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// The quota is read from the members' own metrics only if their Status does not
// include it.
func TestQuotaIsReadFromMetricsOnOldReleases(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const quota = 16 << 20
	for _, r := range []struct {
		version string // "" is the linked one
		read    bool
	}{{"3.4", true}, {"3.5", true}, {"3.6", false}, {"", false}} {
		t.Run("etcd "+r.version, func(t *testing.T) {
			t.Parallel()
			o := etcdtest.Options{QuotaBytes: quota}
			if r.version != "" {
				o.Binary = etcdtest.Binary(t, r.version)
			}
			c := monitor(t, etcdtest.New(t, o).Endpoints())
			members := c.observe(t).Members
			if len(members) != 3 {
				t.Fatalf("%d members", len(members))
			}
			c.refreshQuotas(t.Context())
			if !r.read {
				c.background.Wait()
			}
			for _, m := range members {
				if r.read {
					etcdtest.Eventually(t, time.Minute, "quota from metrics", func() bool {
						got := c.Quota(m.ID)
						return got.OK && got.V == quota
					})
				} else if c.Quota(m.ID).OK {
					t.Errorf("%s: metrics were read although Status has the quota", m.Label)
				}
			}
		})
	}
}

// Metrics that were read for a digest or for another caller are not read again for
// the quota. Those read for the quota store no digest if digests are discarded.
func TestDigestAndQuotaShareOneRequest(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		var requests atomic.Int32
		base := fake.StartHTTP2Server(t, func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			_, _ = io.WriteString(w, example+quotaMetric+" 1e+09\n")
		})
		const member cluster.ID = 0x8e9e05c52164694d
		missing := map[cluster.ID]bool{member: true}
		for name, read := range map[string]func(*Reader){
			"digest": func(r *Reader) { r.Refresh(t.Context(), Want{}) },
			"another caller": func(r *Reader) {
				body, err := r.Open(t.Context(), member)
				etcdtest.OK(t, err)
				_, err = io.Copy(io.Discard, body)
				etcdtest.OK(t, err)
				etcdtest.OK(t, body.Close())
			},
			"quota": func(r *Reader) { r.RefreshQuotas(t.Context(), missing) },
		} {
			r := New(Options{Network: simulated.Network(t)})
			defer r.Close()
			r.Follow([]Target{{URL: base, Member: member}}, nil)
			r.DiscardDigests(name != "digest")
			requests.Store(0)
			read(r)
			r.background.Wait()
			r.RefreshQuotas(t.Context(), missing)
			r.background.Wait()
			if q := r.Quota(member); !q.OK || q.V != 1e9 || requests.Load() != 1 {
				t.Errorf("%s: quota %v (known: %v) after %d requests", name, q.V, q.OK, requests.Load())
			}
			if digests := len(r.Members()); (digests == 1) != (name != "quota") {
				t.Errorf("%s: %d digests", name, digests)
			}
			r.Follow([]Target{{URL: base + "/elsewhere", Member: member}}, nil)
			if !r.Quota(member).OK {
				t.Errorf("%s: the quota is lost when the URL of the member changes", name)
			}
			r.Follow(nil, []cluster.ID{1})
			if r.Quota(member).OK {
				t.Errorf("%s: the quota of a removed member is kept", name)
			}
		}
	})
}
