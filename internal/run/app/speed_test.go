package app

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// TestDefaultThresholdsDetectSlowReadsAndDisks monitors clusters on both sides of each limit. Those of the syncs are
// as close as etcd's buckets allow. Reads above 100 ms get a cause, and degrade the cluster from twice that.
func TestDefaultThresholdsDetectSlowReadsAndDisks(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		read, fsync, commit time.Duration
		fastSyncs           int           // for every 30 of those
		length              time.Duration // 0: a minute
		want                string        // see wantStatus; "" if nothing may be found
	}{
		"usual":                  {read: 3 * ms, fsync: 4 * ms, commit: 12 * ms, length: 2 * time.Minute},
		"just below the limits":  {read: 99 * ms, fsync: 99 * ms, commit: 249 * ms, length: 6 * time.Minute},
		"reads above the limit":  {read: 101 * ms, want: "healthy slow_network"},
		"reads below twice that": {read: 199 * ms, want: "healthy slow_network"},
		"slow reads":             {read: 201 * ms, want: "degraded reads_slow"},
		"slow fsyncs":            {fsync: 101 * ms, want: "degraded wal_fsync_slow"},
		"some fsyncs near it":    {fsync: 99 * ms, fastSyncs: 70},
		"some slow fsyncs":       {fsync: 105 * ms, fastSyncs: 70, want: "degraded wal_fsync_slow"},
		"slow commits":           {commit: 251 * ms, want: "degraded backend_commit_slow"},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				members, activity := fake.New(t, 3), fake.Activity{}
				members.SetMetricsText(activity.Metrics())
				for _, m := range members.Servers() {
					m.SetScript(fake.Script{Range: func(r *pb.RangeRequest, _ *pb.RangeResponse) {
						if !r.GetSerializable() {
							background.Sleep(t.Context(), c.read-simulated.RoundTrip)
						}
					}})
				}
				s := startWithDefaults(t, members.Endpoints())

				for range cmp.Or(c.length, time.Minute) / (10 * time.Second) {
					activity.AddSyncs(30, c.fsync, c.commit)
					activity.AddSyncs(c.fastSyncs, 3*ms, 3*ms)
					members.SetMetricsText(activity.Metrics())
					time.Sleep(10 * time.Second)
					if c.want == "" {
						s.wantNothingFound()
					}
				}

				got := s.scrape("10")
				if n := got.count("etcd_monitor_member_digest_timestamp_seconds"); n != 3 {
					t.Errorf("the metrics of %d members were read", n)
				}
				if c.want != "" {
					s.wantStatus(c.want)
				}
			})
		})
	}
}

// wantNothingFound ends the test at any reason, finding or cause, and at any event but the first.
func (s *scraped) wantNothingFound() {
	s.t.Helper()
	status := answerTo[struct {
		verdict

		Causes []any `json:"probable_causes"`
	}](s.t, s, "/api/v1/cluster/status")
	if status.State != "healthy" || len(status.Reasons)+len(status.Findings)+len(status.Causes) > 0 {
		s.t.Fatalf("a healthy cluster has the status %+v", status)
	}

	if events := answerTo[happened](s.t, s, "/api/v1/events").Events; len(events) != 1 {
		s.t.Fatalf("a healthy cluster has the events %+v", events)
	}
}

// wantStatus checks the state and the reasons, or the findings if there is no reason.
func (s *scraped) wantStatus(want string) {
	s.t.Helper()
	status := answerTo[verdict](s.t, s, "/api/v1/cluster/status")
	codes := []string{status.State}
	for _, r := range status.Reasons {
		codes = append(codes, r.Code)
	}
	if len(status.Reasons) == 0 {
		for _, f := range status.Findings {
			codes = append(codes, f.ID)
		}
	}

	if strings.Join(slices.Compact(codes), " ") != want {
		s.t.Errorf("want %s, got %+v", want, status)
	}
}

// transfer is the time in which a client connects, sends a request, and receives the response.
const transfer = 2 * simulated.RoundTrip

// TestScrapeReturnsBeforeTimeoutIfMemberHangs tests that a scrape waits for a hung member until its own timeout, less the margin,
// or that of the requests to the member. It then has the answers of the others.
func TestScrapeReturnsBeforeTimeoutIfMemberHangs(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		timeout string
		hangs   func(context.Context, string) error
		want    time.Duration
	}{
		"a very short scrape":      {timeout: "0.4", hangs: fake.Silent, want: 300 * time.Millisecond},
		"a short scrape":           {timeout: "2", hangs: fake.Silent, want: 1750 * time.Millisecond},
		"Status times out first":   {timeout: "10", hangs: fake.Silent, want: 2050 * time.Millisecond},
		"only the read hangs":      {timeout: "4", hangs: silentRead, want: 3750 * time.Millisecond},
		"the read times out first": {timeout: "10", hangs: silentRead, want: 5*time.Second + simulated.RoundTrip},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				c := fake.New(t, 3)
				s := startWithDefaults(t, c.Endpoints())
				time.Sleep(2500 * time.Millisecond) // between two scheduled rounds
				c.Server(2).SetScript(fake.Script{Before: tt.hangs})

				began := time.Now()
				got := s.scrape(tt.timeout)
				if took := time.Since(began) - transfer; took != tt.want {
					t.Errorf("the scrape took %v, want %v", took, tt.want)
				}
				got.want(t, "one member hangs", map[string]any{
					"cluster_has_quorum": 1, "member_up{member=fake-0}": 1, "member_up{member=fake-1}": 1,
				})
				if got["etcd_monitor_member_confirmed{member=fake-2}"] == 1 {
					t.Error("the member that hangs is confirmed")
				}
			})
		})
	}
}
