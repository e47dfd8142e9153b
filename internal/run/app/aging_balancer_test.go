package app

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestKeyCountIsWatchedBehindLoadBalancer(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		w := newWorld(t, worldLayout{addressing: byBalancer, metricsURLs: true}, suite.Random(t))
		w.skip(time.Minute)

		if _, watched := w.old.scrape("10")["etcd_monitor_cluster_keys_fell"]; !watched {
			t.Error("a drop in the key count would go unnoticed, although the metrics of all members are read")
		}
	})
}

// The wrong answer makes the endpoint look like a load balancer, and its connections outlast the answer.
func TestMemberThatStopsAfterWrongDNSAnswerIsDown(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		w := newWorld(t, worldLayout{discovers: true}, suite.Random(t))
		w.skip(time.Minute)
		mend := w.misdirect(w.endpointOf(0), w.neighbourOf(0))
		w.skip(2 * time.Minute)

		w.etcd.stop(0)
		mend()
		w.skip(3 * time.Minute)
		if up, known := w.old.scrape("10")["etcd_monitor_member_up{member=fake-0}"]; !known || up != 0 {
			t.Errorf("member_up is %v (known: %t), want 0", up, known)
		}
	})
}

// Only the stopped member could show that the address is its own again. Until then, it counts as a load balancer.
func TestStoppedMemberWhoseNameLedToSeveralIsJudgedByLeader(t *testing.T) {
	t.Parallel()
	for name, hasPeerMetrics := range map[string]bool{"down with its metrics": true, "unknown without them": false} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				w := newWorld(t, worldLayout{}, suite.Random(t))
				if hasPeerMetrics {
					w.etcd.reportPeers()
				}
				w.skip(time.Minute)
				w.etcd.stop(1)
				mend := w.misdirect(w.endpointOf(1), w.etcd.urls...)
				w.skip(3 * time.Minute)
				mend()
				w.skip(catchesUpAfter)

				const memberUp = "etcd_monitor_member_up{member=fake-1}"
				if up, known := w.old.scrape("10")[memberUp]; known != hasPeerMetrics || up != 0 {
					t.Errorf("member_up of the stopped member is %v (known: %t)", up, known)
				}

				w.etcd.start(1)
				w.skip(agreesAfter)
				if w.old.scrape("10")[memberUp] != 1 {
					t.Error("the member is not up after its return")
				}
			})
		})
	}
}

func TestMembersAreNotDownAfterMovingBehindLoadBalancer(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		w := newWorld(t, worldLayout{discovers: true, targetsFile: true}, suite.Random(t))
		w.skip(time.Minute)
		for _, url := range w.etcd.urls {
			w.misdirect(url, "http://127.0.0.1:1")
		}
		w.skip(time.Minute)

		w.reconfigure(func() { w.cluster.Endpoints = []string{w.newAlias(w.etcd.urls...)} })
		w.skip(3 * time.Minute)

		metrics := w.old.scrape("10")
		if metrics["etcd_monitor_cluster_up"] != 1 {
			t.Fatal("the load balancer is not used")
		}
		for series, up := range metrics {
			if strings.HasPrefix(series, "etcd_monitor_member_up{") && up == 0 {
				t.Errorf("%s is 0, although the member is running", series)
			}
		}
	})
}

// The alert waits for an hour, so it never fires if the date alternates between those of the members.
func TestLoadBalancerShowsCertificateThatExpiresFirst(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		usual, soon := time.Now().AddDate(1, 0, 0), time.Now().AddDate(0, 0, 7)
		w := newWorld(t, worldLayout{addressing: byBalancer, secure: true}, suite.Random(t))
		w.etcd.certify(1, soon)
		w.skip(3 * time.Minute)
		for range 25 {
			w.wantServerExpiry(soon)
			w.skip(time.Minute)
		}

		w.etcd.certify(1, usual)
		w.skip(12 * time.Minute)
		w.wantServerExpiry(usual)
	})
}

func (w *world) wantServerExpiry(want time.Time) {
	w.t.Helper()
	var got time.Time
	for series, value := range w.old.scrape("10") {
		if strings.HasPrefix(series, "etcd_monitor_certificate_not_after") && strings.Contains(series, "kind=server,") {
			got = time.Unix(int64(value), 0)
		}
	}

	if got.Unix() != want.Unix() {
		w.t.Fatalf("at %v, the server's certificate expires at %v, want %v", time.Now(), got, want)
	}
}
