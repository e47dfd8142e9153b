package check_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/limits"
)

func explanationsOf(c Cluster) []check.Explanation {
	view := c.CheckedView()
	return view.Explanations()
}

// forServers returns the peer certificate of a member that needs --peer-client-cert-file.
func forServers(member int) cluster.Certificate {
	c := PeerCertificate(fmt.Sprint("m", member), "")
	c.Endpoint, c.NotForClients = fmt.Sprintf("http://m%d:2380", member), true
	return c
}

func TestExplainMatchesCausesToAlerts(t *testing.T) {
	misnamed := cluster.Certificate{Kind: "server", Endpoint: "http://m2:2379", Subject: "CN=x", MissingName: "m2", Names: "x"}
	rejected, hangs := FailsWith(cluster.ReasonTLSNameMismatch), FailsWith(cluster.ReasonTimeout)
	twoFaults := Of(Healthy, rejected, hangs, Healthy, Healthy).WithCertificates(misnamed)
	latent := Of(Leaderless, Killed, hangs).WithCertificates(cluster.Certificate{Kind: "peer", NotForClients: true})
	forBoth := forServers(1)
	forBoth.NotForClients = false
	slow := func(kind cause.Kind, member string) Cluster {
		return ThreeHealthy().WithSlownessCause(0, kind, member, "It takes 123 ms.")
	}
	farAway := slow(cause.Network, "m1")
	farAway.Cause.Findings[0].FromMonitor = true
	fragmented := WithStatus(func(s *cluster.Status) {
		s.DBSize = cluster.Known[int64](GiB)
		s.DBInUse = cluster.Known[int64](GiB / 4)
	})
	alarms := Of(WithAlarms(cluster.Alarm{Member: 1, Type: cluster.Corrupt}, cluster.Alarm{Member: 1, Type: cluster.NoSpace}))

	for _, c := range []struct {
		cluster     Cluster
		alert, want string // its kind, member and subject, and a part of its text; "" for no text
	}{
		{cluster: twoFaults, alert: "member_down m2", want: "Cause (certificate_wrong_name on m2)"},
		{cluster: twoFaults, alert: "member_down m3", want: "Found (member_down on m3)"},
		{cluster: twoFaults, alert: "member_down m1"},
		{cluster: Of(Leaderless, Killed, Unstarted), alert: "quorum_lost", want: "Also found: member_"},
		{cluster: Of(hangs, rejected, hangs).WithCertificates(misnamed), alert: "member_down m3", want: "Found (member_down on m3)"},
		{cluster: Of(Killed, Killed, Killed).WithCertificates(misnamed), alert: "cluster_unreachable", want: "Found (unreachable)"},
		{cluster: Of(Leaderless, Killed, Killed).WithSlownessCause(0, cause.Disk, "m1", ""), alert: "quorum_lost", want: "Cause (member_down on m2 and m3)"},
		{cluster: Of(Healthy, WithDBSize(0.9*GiB), Killed), alert: "database_near_quota m2", want: "(database_near_quota on m2): The file is mostly keys"},
		{cluster: Of(fragmented), alert: "database_near_quota m1", want: "Found (database_near_quota on m1): The file is mostly free"},
		{cluster: Of(rejected, rejected, rejected).WithCertificates(misnamed), alert: "quorum_unknown", want: "Cause (certificate_wrong_name"},
		{cluster: latent, alert: "member_down m3", want: "Found (member_down on m3)"},
		{cluster: Of(Healthy, Healthy, hangs).WithCertificates(forServers(1), forServers(2), forServers(3)), alert: "member_down m3", want: "Found (member_down on m3)"},
		{cluster: ThreeHealthy().WithCertificates(forServers(1), forServers(2), forServers(3)), alert: check.CatchAllKind + "  certificate_wrong_usage"},
		{
			cluster: Of(Healthy, Healthy, hangs).WithCertificates(forBoth, forServers(3)),
			alert:   "member_down m3", want: "Probable cause (certificate_wrong_usage on m3)",
		},
		{cluster: latent, alert: "quorum_lost", want: "member_down on m2 and m3"},
		{cluster: Of(Leaderless, Killed, Killed), alert: "quorum_lost", want: "on m2 and m3): Nothing is listening on the client port."},
		{cluster: Of(Leaderless, Killed, hangs), alert: "quorum_lost", want: "on m2 and m3): Our requests are failing."},
		{cluster: alarms, alert: "alarm_active m1 NOSPACE", want: "space quota was reached"},

		{cluster: slow(cause.Disk, "m2"), alert: "wal_fsync_slow m2", want: "Probable cause (slow_disk on m2)"},
		{cluster: slow(cause.Disk, "m2"), alert: "latency_high m3"},
		{cluster: slow(cause.Disk, "m2"), alert: "latency_slo_burn"},
		{cluster: slow(cause.Disk, "m1"), alert: "latency_high m3", want: "Probable cause (slow_disk on m1)"},
		{cluster: slow(cause.Disk, "m1"), alert: "latency_slo_burn", want: "Probable cause (slow_disk on m1)"},
		{cluster: slow(cause.Disk, "m1"), alert: "wal_fsync_slow m3"},
		{cluster: slow(cause.Unknown, ""), alert: "latency_slo_burn"},
		{cluster: ThreeHealthy().WithSlownessCause(time.Hour, cause.Disk, "m1", ""), alert: "latency_slo_burn"},
		{cluster: farAway, alert: "latency_high m1", want: "from etcd-monitor's host"},
		{cluster: farAway, alert: "latency_high m2"},
		{cluster: farAway, alert: "peer_round_trip_slow m1"},
	} {
		got := ""
		for _, e := range explanationsOf(c.cluster) {
			if strings.TrimSpace(e.Kind+" "+e.Member+" "+e.Subject) == c.alert {
				got = e.Text
			}
		}
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s has %q, want %q, in\n%s", c.alert, got, c.want, outline(c.cluster.Findings()))
		}
	}
}

// A text that followed a measurement would be a new series in every scrape.
func TestExplanationsHaveNoMeasurements(t *testing.T) {
	for name, at := range map[string]func(n float64) Cluster{
		"size":        func(n float64) Cluster { return Of(Healthy, WithDBSize((0.8+n/50)*GiB), Healthy) },
		"reads":       func(n float64) Cluster { return ThreeHealthy().With(ReadsTake(5, n, "m2")) },
		"certificate": func(n float64) Cluster { return CertExpiresIn(-time.Duration(n) * time.Hour) },
		"backup":      func(n float64) Cluster { return BackedUp(BackupWithAge(time.Duration(n) * 72 * time.Hour)) },
		"learner": func(n float64) Cluster {
			return Of(Healthy, func(a *cluster.Answer, l *cluster.ListedMember) {
				Learner(a, l)
				a.Status.DBSize, a.Status.DBInUse = cluster.Known(int64((0.8+n/50)*GiB)), cluster.Known[int64](1<<20)
			})
		},
	} {
		if before, after := explanationsOf(at(1)), explanationsOf(at(2)); len(before) == 0 || !slices.Equal(before, after) {
			t.Errorf("%s: %v, and then %v", name, before, after)
		}
	}
}

func TestAlertExplanationsFitInLabelValue(t *testing.T) {
	long := strings.Repeat("长\n\xff", 1000)
	renamed := func(a *cluster.Answer, l *cluster.ListedMember) {
		FailsWith(cluster.ReasonTimeout)(a, l)
		l.Name += long
	}
	c := Of(append(slices.Repeat([]Member{renamed}, 20), Leaderless, Unstarted)...)

	for _, e := range explanationsOf(c.WithCertificates(cluster.Certificate{Kind: "peer", Subject: long, MissingName: "m", Names: long})) {
		if len(e.Text) > limits.Label.Max || !utf8.ValidString(e.Text) || strings.Contains(e.Text, "\n") || !strings.HasSuffix(e.Text, ".") {
			t.Errorf("%s has %d bytes: %q", e.Kind, len(e.Text), e.Text)
		}
	}
}

// The meaning is the last resort of a cause, so it must fit beside the longest heading.
func TestCheckMeaningsFitInLabelValue(t *testing.T) {
	for _, e := range Examples {
		text := fmt.Sprintf("Probable cause, no longer seen (%s on 100 members): %s", e.ID, e.ID.Check().Meaning)
		limits.Label.Check(t, string(e.ID), text)
	}
}

func TestSeriousFindingsHaveAnAlertOrAReasonNotTo(t *testing.T) {
	for _, e := range Examples {
		for _, f := range e.Cluster.Findings() {
			c, grave := f.ID.Check(), f.Severity == cluster.Warning || f.Severity == cluster.Critical
			if grave && (c.Alert == "") == (c.NoAlert == "") {
				t.Errorf("%s needs either Alert, which may be CatchAll, or NoAlert", f.ID)
			}
			if c.Alert == check.CatchAll && f.Severity == cluster.Critical {
				t.Errorf("%s is critical, and needs an alert of its own", f.ID)
			}
		}
	}
}
