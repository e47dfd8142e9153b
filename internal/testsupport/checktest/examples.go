package checktest

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Example is a running cluster for which the check with the given ID reports a finding.
type Example struct {
	ID      check.ID
	Cluster Cluster
	Text    string // expected substring of the finding's text
}

// GiB is the quota of the members, in bytes.
const GiB = 1 << 30

// Examples contains at least one example for each check that the exporter can report. The first example for a
// check is the typical case.
var Examples = []Example{
	{check.NotObserved, Cluster{Verdict: cluster.Verdict{Cluster: "main"}}, "has not been checked yet"},
	{check.SplitBrain, Of(Healthy, reportsM2AsLeader, reportsM2AsLeader), "Two leaders are serving at the same time"},
	{check.ClusterIDMismatch, Of(Healthy, Healthy, ofAnotherCluster), "belong to 2 different clusters"},
	{check.NotEtcd, Of(kineEndpoint), "only emulates etcd"},
	{check.Unreachable, Of(Killed, Killed, Killed), "No endpoint is responding."},
	{check.Unreachable, Of(FailsWith(cluster.ReasonTLSExpired)), "The members' certificates have expired"},
	{check.QuorumUnknown, Of(Leaderless, WithoutEndpoint, WithoutEndpoint), "some voting members are not reachable through any endpoint"},
	{check.QuorumLost, Of(Leaderless, Killed, Killed), "The quorum is lost"},
	{check.QuorumLost, Of(ReadTimesOut(5 * time.Second)).WithPeerPorts(cluster.ReasonRefused), "The quorum is lost"},
	{check.EndpointNotMember, Of(Healthy, Healthy, StrayEndpoint), "only 2 voting members. Nothing is responding at http://m3:2379"},
	{check.MembersUnknown, withoutMemberList(), "no member returned the member list"},
	{check.ToleranceUnknown, Of(Healthy, WithoutEndpoint, WithoutEndpoint), "the state of some of the 3 voting members is unknown"},
	{check.NoFaultTolerance, Of(Healthy, Healthy, Killed), "cannot afford to lose another member"},
	{check.TooFewMembers, Of(Healthy, Healthy, Healthy, Healthy, Killed).WithThreshold(config.ThresholdMinAvailableNodes, 5), "4 of 5 voting members are responding"},
	{check.StrayEndpoint, Of(Healthy, Healthy, Healthy, StrayEndpoint), "Nothing is responding at http://m4:2379"},
	{check.EvenVoters, Of(Healthy, Healthy, Healthy, Healthy), "no more failures than one of 3"},

	{check.DataInconsistent, ThreeHealthy().With(differentHashes), "different data at the same revision"},
	{check.RevisionUnconfirmed, unconfirmedRevision(), "a revision below 500"},
	{check.RevisionWentBack, ThreeHealthy().With(lowerRevision(0)), "The revision went back from 500 to 50"},
	{check.MemberDataDiffers, ThreeHealthy().With(lowerRevision(2)), "Member m2 has different data from the rest"},

	{check.MemberUnstarted, Of(Healthy, Healthy, Healthy, Unstarted), "Member 4 was added but has never started, or failed before it joined."},
	{check.MemberUnstarted, Of(Healthy, Unstarted).WithPeerPorts("", ""), "Member 2 was added but has not finished joining."},
	{check.MemberDown, Of(Healthy, Healthy, Killed), "Member m3 is not responding. Nothing is listening at its address."},
	{check.MemberDown, Of(Healthy, Healthy, FailsWith(cluster.ReasonTimeout)).WithPeerPorts("", "", ""), "is not responding. Its peer port accepts connections."},
	{check.DefragRunning, Of(Healthy, Healthy, FailsWith(cluster.ReasonTimeout)).WithDefragmentation(3), "Member m3 is being defragmented"},
	{check.DefragRunning, Of(FailsWith(cluster.ReasonTimeout)).WithDefragmentation(0xa1), "Member a1 is being defragmented"},
	{check.MemberDown, Of(Healthy, Healthy, Killed).WithDefragmentation(3), "Member m3 is not responding. Nothing is listening"},
	{check.PartitionSuspected, Of(Healthy, Healthy, Leaderless), "Member m3 is responding but appears to be cut off from its peers."},
	{check.MemberUnknown, Of(Healthy, Healthy, WithoutEndpoint), "It is not known whether member m3 is up"},
	{check.MemberUnconfirmed, Of(Healthy, Healthy, ReadTimesOut(5*time.Second)), "Member m3 is responding but cannot serve linearizable reads."},
	{check.MemberUnconfirmed, Of(Healthy, Healthy, ReadTimesOut(time.Second)), "it is not known whether it can serve linearizable reads"},
	{check.Learner, Of(Healthy, Healthy, Healthy, Learner), "Member m4 is a learner."},
	{check.MemberRestarting, ThreeHealthy().WithRestarts(3, check.Restarts{InMetrics: 3}), "Member m3 keeps restarting"},
	{check.FileDescriptorsNearLimit, Of(Healthy).Metrics(1, metricValues{cluster.DigestOpenFDs: 900, cluster.DigestMaxFDs: 1024}), "900 of its 1024"},

	{check.ClientsLockedOut, Of(Healthy).WithNewConnections(cluster.ReasonTLSClientCertRejected), "No voting member is accepting new connections"},
	{check.ConnectionsFailing, ThreeHealthy().WithNewConnections("", cluster.ReasonTimeout, ""), "New connections to member m2 are failing."},

	{check.PeerPortClosed, Of(Leaderless, Unstarted).WithPeerPorts("", cluster.ReasonUnreachable), "no route to its peer URL http://m2:2380"},
	{check.PeerPortClosed, firewalledPeerPort(), "is responding to clients, but nothing is responding at its peer URL http://m3:2380"},
	{check.PeerURLLocal, Of(WithListedURLs("http://m1:2379", "http://localhost:2380")), "has the peer URL http://localhost:2380"},
	{check.PeerURLOdd, Of(Healthy, Healthy, WithListedURLs("http://m3:2379", "http://old:2380")), "has the peer URL http://old:2380"},
	{check.ClientURLLocal, Of(WithListedURLs("http://0.0.0.0:2379", "http://m1:2380")), "advertises only http://0.0.0.0:2379"},

	{check.LoginRejected, Of(FailsWith(cluster.ReasonAuth)), "the credentials are missing or wrong"},
	{check.LoginRejected, Of(readRejected), "the credentials are missing or wrong"},
	{check.LoginUnanswered, Of(slowLogin), "neither accepted nor rejected"},
	{check.StatusDenied, Of(FailsWith(cluster.ReasonDenied)), "not permitted to read the status"},
	{check.HashDenied, ThreeHealthy().With(hashDenied), "not permitted to read the hashes"},

	{
		check.AlarmActive, Of(WithAlarms(cluster.Alarm{Member: 1, Type: cluster.NoSpace}), Healthy, Healthy),
		"Member m1 reached its space quota (NOSPACE alarm)",
	},
	{check.AlarmActive, Of(WithAlarms(cluster.Alarm{Member: 1, Type: cluster.Corrupt})), "the data of member m1 as corrupt (CORRUPT alarm)"},
	{check.AlarmActive, Of(WithAlarms(cluster.Alarm{Member: 1, Type: "MELTING"})), "The MELTING alarm is active on member m1."},
	{check.AlarmActive, Of(WithAlarms(cluster.Alarm{Type: cluster.Corrupt})), "refers to no member: the members have different data"},
	{check.AlarmActive, Of(WithAlarms(cluster.Alarm{Member: 9, Type: cluster.NoSpace})), "member 9, which is not in the member list: the cluster is rejecting"},
	{check.DatabaseTooLarge, Of(Healthy, WithDBSize(0.6*GiB), Healthy).WithThreshold(config.ThresholdMaxDBSize, GiB/2), "exceeds the limit of 512.0 MiB"},
	{check.DatabaseNearQuota, Of(Healthy, WithDBSize(0.85*GiB), Healthy), "The database of member m2 is using 85% of its 1.0 GiB quota."},
	{check.DatabaseFillingUp, Of(Healthy, WithDBSize(GiB/2), Healthy).With(DBGrows(2, GiB/7200.0)), "will reach its quota in 60 minutes"},
	{check.DatabaseGrowing, Of(Healthy, WithDBSize(GiB/4), Healthy).With(DBGrows(2, GiB/800.0)), "it will reach its quota in 10 minutes"},
	{check.CompactionStopped, NotCompactedFor(3 * time.Hour), "Kubernetes has stopped compacting the cluster"},
	{check.NeverCompacted, Of(atRevision(50000)).Metrics(1, metricValues{cluster.DigestCompactRevision: -1}), "None of the 50000 revisions"},

	{check.SlowDisk, ThreeHealthy().WithSlownessCause(0, cause.Disk, "m2", "The disk of member m2 is slow."), "The disk of member m2"},
	{check.ShortOfCPU, ThreeHealthy().WithSlownessCause(0, cause.CPU, "m2", "Member m2 does not get enough CPU time."), "CPU time"},
	{check.SlowNetwork, ThreeHealthy().WithSlownessCause(0, cause.Network, "m2", "The network between member m2 and the leader is slow."), "The network"},
	{check.LargeReads, ThreeHealthy().WithSlownessCause(0, cause.LargeReads, "m2", "Clients are making large reads on member m2."), "large reads"},
	{check.WriteFlood, ThreeHealthy().WithSlownessCause(0, cause.Writes, "", "Clients are flooding the cluster with writes."), "flood"},
	{check.Maintenance, ThreeHealthy().WithSlownessCause(0, cause.Maintenance, "m2", "Member m2 is being defragmented."), "defragmented"},
	{check.MemberRestarted, ThreeHealthy().WithSlownessCause(0, cause.Restart, "m2", "Member m2, which was the leader, has restarted."), "has restarted"},
	{check.CauseUnknown, ThreeHealthy().WithSlownessCause(0, cause.Unknown, "", "The cause is unknown."), "Reads timed out. The cause is unknown."},

	{check.WALFsyncSlow, SlowSyncs(cluster.DigestWALFsync), "1 in 100 WAL fsyncs takes 256 ms or longer"},
	{check.BackendCommitSlow, SlowSyncs(cluster.DigestBackendCommit), "1 in 100 backend commits takes 256 ms or longer"},
	{check.MemberStallsRepeatedly, ThreeHealthy().With(Stalled(cluster.StallDisk, 1200*time.Millisecond, 900, 600, 400)), "stalled 3 times in the last hour"},
	{check.MemberStalled, ThreeHealthy().With(Stalled(cluster.StallDisk, 6*time.Second, 1)), "Member m2 recently stalled for about 6.0 s."},
	{check.ReadsSlow, ThreeHealthy().With(ReadsTake(5, 0.37, "m2")), "at least half take 370 ms or longer, and the limit is 100 ms"},
	{check.DiskWasSlow, ThreeHealthy().Metrics(2, nil, slowHistogram(cluster.DigestWALFsync)), "since it started, 1 in 100 WAL fsyncs took 256 ms"},

	{check.WritesSlow, ThreeHealthy().With(SlowRequests(cluster.RequestWrite, 3, 4)), "more than a second for 3 of 4 writes in the last 5 minutes"},
	{check.ClientReadsSlow, ThreeHealthy().With(SlowRequests(cluster.RequestRead, 15, 600)), "15 of 600 reads in the last 5 minutes. The slowest took about 1.5 s"},

	{check.MemoryHigh, Of(WithDBSize(GiB/4)).Metrics(1, metricValues{cluster.DigestResidentMemory: GiB}).WithThreshold(config.ThresholdMemory, GiB/2), "above the limit of 512"},
	{check.MemoryBeyondDatabase, Of(WithDBSize(GiB/64)).Metrics(1, metricValues{cluster.DigestResidentMemory: GiB}), "1.0 GiB of memory for a database of 16.0 MiB"},

	{check.CertificateExpired, CertExpiresIn(-3 * time.Minute), "The certificate CN=m1 of https://m1:2379 expired 3 minutes ago."},
	{check.CertificateExpiring, CertExpiresIn(7 * 24 * time.Hour), "expires in 7 days."},
	{check.CertificateWrongName, ThreeHealthy().WithCertificates(copiedCertificate), "does not cover m2. It is valid for m1."},
	{check.CertificateWrongUsage, ThreeHealthy().WithCertificates(clientCertificate), "does not allow server authentication"},
	{check.CertificateOtherCA, ThreeHealthy().WithCertificates(PeerCertificate("m1", "02"), PeerCertificate("m2", "01"), PeerCertificate("m3", "01")), "same name"},

	{check.ReleaseLosesData, Of(WithVersion("3.5.2")), "Member m1 is running etcd 3.5.2, which can lose data: upgrade it now, to 3.5.37 or later."},
	{check.VersionSkew, Of(Healthy, Healthy, WithVersion("3.6.18")), "from 3.6.18 to 3.7.5"},
	{check.DowngradeOpen, Of(WithStatus(func(s *cluster.Status) { s.DowngradeEnabled = cluster.Known(true) })), "A downgrade is enabled."},
	{check.VersionUnsupported, Of(WithVersion("3.4.44")), "etcd 3.4 has not been supported since"},
	{check.KnownDefect, Of(WithVersion("3.7.0")), "Fixed in 3.7.1."},
	{check.KubernetesSkew, ForKubernetes(Of(Healthy), "3.6", "3.7"), "Kubernetes 1.34 to 1.36 and 1.37"},
	{check.TooOldForKubernetes, ForKubernetes(Of(WithVersion("3.5.23")), "3.6"), "requires etcd 3.5.24 or later"},

	{check.WatchersSlow, ThreeHealthy().With(slowWatchers), "at least 3 have been behind for minutes"},
	{check.LeaseExplosion, ThreeHealthy().WithLeases(200).WithThreshold(config.ThresholdLeases, 100), "at least 200 leases"},
	{check.ManyWatchers, Of(Healthy).Metrics(1, metricValues{cluster.DigestWatchers: 12000, cluster.DigestWatchStreams: 1}).WithThreshold(config.ThresholdWatchers, 10000), "has 12000 watchers"},
	{check.MembersIdle, WithWatchers(400, 380, 2), "Hardly any client uses m3"},
	{check.StreamsExhausted, Of(WithVersion("3.5.4")).Metrics(1, metricValues{cluster.DigestWatchStreams: 250}), "upgrade to 3.5.5"},

	{check.BackupsUnreadable, BackedUp(fleet.Backups{Failure: "permission denied"}), "The error is: permission denied"},
	{check.SnapshotNeverTaken, BackedUp(fleet.Backups{OK: true}), "No backup was found."},
	{check.SnapshotTooOld, BackedUp(BackupWithAge(72 * time.Hour)), "The newest backup is 3 days old"},
	{check.BackupsEndangered, BackedUp(endangeredBackup()), "k3s counts our records"},

	{check.MonitorThrottled, ThreeHealthy().Throttled(), "throttled by its own CPU limit"},
}
