package check_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

// found is what the checks of a subject must find in a cluster.
type found struct {
	name    string
	cluster Cluster
	want    string // severity, ID and member of each finding
}

func expect(t *testing.T, subject check.Subject, rows []found) {
	t.Helper()
	for _, r := range rows {
		var got []string
		for _, f := range r.cluster.Findings() {
			if f.ID.Check().Subject == subject {
				got = append(got, strings.TrimSpace(fmt.Sprint(f.Severity, " ", f.ID, " ", f.Member)))
			}
		}
		if strings.Join(got, ", ") != r.want {
			t.Errorf("%s: %q, want %q", r.name, got, r.want)
		}
	}
}

type values = map[string]float64

func TestDatabaseSizeAndCompactionFindings(t *testing.T) {
	history := func(revision int64, metrics values) Cluster {
		return Of(WithStatus(func(s *cluster.Status) { s.Revision = cluster.Known(revision) })).Metrics(1, metrics)
	}
	noQuota := func(v *View) { v.Quotas = map[cluster.ID]cluster.Quota{1: {Bytes: cluster.QuotaOfFlag(-1).V}} }

	expect(t, check.Space, []found{
		{"large, without a quota", Of(WithDBSize(9 * GiB)).With(noQuota), "warning database_too_large m1"},
		{"at its quota", Of(WithDBSize(0.97 * GiB)).With(DBGrows(1, 1<<20)), "critical database_near_quota m1"},
		{"filled for the first time", Of(WithDBSize(0.1 * GiB)).With(DBGrows(1, GiB/7200.0)), "info database_growing m1"},
		{"grows slowly", Of(WithDBSize(0.5 * GiB)).With(DBGrows(1, 1)), ""},
		{"Kubernetes has just started", NotCompactedFor(10 * time.Minute), ""},
		{"a short history", history(500, values{cluster.DigestCompactRevision: 0}), ""},
		{"a compacted history", history(50000, values{cluster.DigestCompactRevision: 7}), ""},
		{"an unknown compact revision", history(50000, nil), ""},
		{"the history of Kubernetes", ForKubernetes(history(50000, values{cluster.DigestCompactRevision: 0})), ""},
	})
}

// syncs are so many fast syncs, and then some of these lengths, in etcd's buckets.
func syncs(fast int, lengths ...float64) cluster.DigestIncrease {
	lengths = append(lengths, slices.Repeat([]float64{0.0015}, fast)...)
	i := cluster.DigestIncrease{Count: uint64(len(lengths))}
	for b := range 14 {
		bucket := cluster.DigestBucket{Upper: 0.001 * float64(int(1)<<b)}
		for _, l := range lengths {
			if l <= bucket.Upper {
				bucket.Count++
			}
		}
		i.Buckets = append(i.Buckets, bucket)
	}
	return i
}

func TestStallAndLatencyFindings(t *testing.T) {
	few := func(s cluster.Syncs) Cluster {
		return ThreeHealthy().With(func(v *View) { v.FewSyncs = map[cluster.ID]cluster.Syncs{1: s} })
	}
	fsyncs := func(i cluster.DigestIncrease) Cluster { return few(cluster.Syncs{Fsyncs: i}) }
	idle := SlowSyncs(cluster.DigestWALFsync).With(func(v *View) { v.Disks = nil })
	const short, long = 1200 * time.Millisecond, 6 * time.Second

	expect(t, check.Speed, []found{
		{"long after a stall", ThreeHealthy().With(Stalled(cluster.StallDisk, long, 301)), ""},
		{"after a long pause", ThreeHealthy().With(Stalled(cluster.StallOther, long, 1)), "warning member_stalled m2"},
		{"after short stalls", ThreeHealthy().With(Stalled(cluster.StallDisk, short, 9, 1)), ""},
		{"after a short pause", ThreeHealthy().With(Stalled(cluster.StallOther, 2500*time.Millisecond, 1)), ""},
		{"three stalls in two hours", ThreeHealthy().With(Stalled(cluster.StallDisk, long, 3700, 2000, 1000)), ""},

		{"few slow fsyncs", fsyncs(syncs(1, 0.2, 0.2, 0.2)), "warning wal_fsync_slow m1"},
		{"few very slow fsyncs", fsyncs(syncs(0, 0.7, 0.7, 0.7)), "critical wal_fsync_slow m1"},
		{"outliers", fsyncs(syncs(60, 0.2, 0.2, 0.7)), ""},
		{"fsyncs that may be below the limit", fsyncs(syncs(0, 0.11, 0.11, 0.11, 0.11)), ""},
		{"slow commits", few(cluster.Syncs{Commits: syncs(0, 0.4, 0.4, 0.4)}), "warning backend_commit_slow m1"},
		{"an idle disk that was slow", idle, "info disk_was_slow m2"},
		{"the same with a higher limit", idle.WithThreshold(config.ThresholdWALFsyncWarning, 0.4), ""},

		{"slow reads everywhere", ThreeHealthy().With(ReadsTake(12, 0.37, "m1", "m2")), "warning reads_slow m1"},
		{"three very slow reads", ThreeHealthy().With(ReadsTake(3, 1.5, "m1")), "warning reads_slow m1"},
		{"two slow reads", ThreeHealthy().With(ReadsTake(2, 1.5, "m1")), ""},
		{"reads near the limit", ThreeHealthy().With(ReadsTake(50, 0.15, "m1")), ""},
	})
}

func TestClientAndPeerURLFindings(t *testing.T) {
	apart := func(n int) Member {
		return WithListedURLs(fmt.Sprintf("http://m%d:2379", n), fmt.Sprintf("http://10.9.0.%d:2380", n))
	}
	local := Of(WithListedURLs("http://localhost:2379", "http://localhost:2380"))
	both := func(a *cluster.Answer, l *cluster.ListedMember) {
		l.ClientURLs = []string{"http://localhost:2379", a.Endpoint}
	}

	expect(t, check.Peers, []found{
		{"a network for peers", Of(apart(1), apart(2), apart(3)), ""},
		{"the same, and a member that has not started", Of(apart(1), Unstarted), ""},
		{"etcd's defaults, seen from another host", local, "info client_url_local m1"},
		{"etcd's defaults, seen from its own", local.With(func(v *View) { v.Configured = []string{"http://127.0.0.1:2379"} }), ""},
		{"loopback among other addresses", Of(both), ""},
	})
}

func TestIdleMemberAndStreamLimitFindings(t *testing.T) {
	streams := func(version string, n float64) Cluster {
		return Of(WithVersion(version)).Metrics(1, values{cluster.DigestWatchStreams: n})
	}

	expect(t, check.Clients, []found{
		{"few clients", WithWatchers(20, 0, 0), ""},
		{"evenly spread clients", WithWatchers(400, 380, 150), ""},
		{"streams near the limit of 3.4", streams("3.4.19", 240), "info streams_exhausted m1"},
		{"few streams", streams("3.5.4", 100), ""},
		{"streams without a limit", streams("3.5.5", 250), ""},
	})
}

// Another program may share the cluster with Kubernetes.
func TestKubernetesVersionCheckUsesOldestClient(t *testing.T) {
	all := ForKubernetes(Of(WithVersion("3.5.23")), "3.5", "3.6").Findings()
	if slices.ContainsFunc(all, func(f check.Finding) bool { return f.ID == check.TooOldForKubernetes }) {
		t.Error(outline(all))
	}
}

func TestCertificateExpiryAndMismatchFindings(t *testing.T) {
	type certificate = cluster.Certificate
	ours := certificate{Kind: "ca", File: "ca.crt", Subject: "CN=ca", KeyID: "01"}
	foreign := certificate{Kind: "server", Issuer: "CN=ca", Foreign: true}
	guessed := func(why cluster.Reason) Cluster {
		o := Observed(FailsWith(why))
		o.Remembered = nil
		return From(o).WithCertificates(certificate{Kind: "peer", MissingName: "alias", Names: "m1"})
	}

	expect(t, check.Certificates, []found{
		{"for 300 days", CertExpiresIn(300 * 24 * time.Hour), ""},
		{"for 30 hours", CertExpiresIn(30 * time.Hour), "critical certificate_expiring"},
		{"for clients only", ThreeHealthy().WithCertificates(certificate{Kind: "peer", NotForServers: true}), "warning certificate_wrong_usage"},
		{"for servers only, and it works", ThreeHealthy().WithCertificates(forServers(1), forServers(2)), "info certificate_wrong_usage, info certificate_wrong_usage"},
		{"for servers only, and all are cut off", Of(Leaderless, Leaderless, Leaderless).WithCertificates(forServers(1)), "warning certificate_wrong_usage"},
		{"not from our CA, and all works", ThreeHealthy().WithCertificates(ours, foreign), ""},
		{"not from our CA, and it fails", Of(FailsWith(cluster.ReasonTLSUnknownCA)).WithCertificates(ours, foreign), "warning certificate_other_ca"},
		{"a CA for peers", ThreeHealthy().WithCertificates(ours, PeerCertificate("a", "02"), PeerCertificate("b", "02")), ""},
		{"not yet valid", ThreeHealthy().WithCertificates(certificate{Kind: "peer", Issuer: "CN=ca", IssuerKeyID: "01", Trusted: true}, PeerCertificate("b", "01")), ""},
		{"automatic", ThreeHealthy().WithCertificates(certificate{Kind: "peer", SelfSigned: true, MissingName: "a", NotForClients: true}), ""},

		// Without a member list, the addresses of peers are guessed from our endpoints, which may be names for clients only.
		{"members that do not answer", guessed(timeout), "warning certificate_wrong_name"},
		{"members that reject our certificate", guessed(cluster.ReasonTLSClientCertRejected), ""},
		{"members that reject our login", guessed(cluster.ReasonAuth), ""},
	})
}

// Granting the root role must not be suggested if the comparison failed for another reason.
func TestHashDeniedOnlyForAuthErrors(t *testing.T) {
	failed := func(why cluster.Reason) Cluster {
		return ThreeHealthy().With(func(v *View) { v.BlindSpots = []cluster.BlindSpot{{Subject: cluster.SubjectHash, Reason: why}} })
	}

	expect(t, check.Access, []found{
		{"no login", failed(cluster.ReasonAuth), "warning hash_denied"},
		{"a timeout", failed(timeout), ""},
		{"another error", failed(cluster.ReasonOther), ""},
	})
}

func TestOwnFileDescriptorIsNeverPrinted(t *testing.T) {
	for _, kind := range []string{"client", "ca"} {
		c := ThreeHealthy()
		c.Certificates = []cluster.Certificate{{File: "/proc/self/fd/8", Kind: kind, Subject: "CN=a", NotAfter: Now}}
		if f := c.Findings()[0]; f.ID != check.CertificateExpired || strings.Contains(f.Text+f.Steps[0].String(), "/proc/") {
			t.Errorf("%s: %s %v", kind, f.Text, f.Steps)
		}
	}
}
