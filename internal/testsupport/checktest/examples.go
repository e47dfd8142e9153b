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
	{check.NotObserved, Cluster{View: fleet.View{Verdict: cluster.Verdict{Cluster: "main"}}}, "has not been checked yet"},
	{check.SplitBrain, Of(Well, ledBy2, ledBy2), "Two leaders are serving at the same time"},
	{check.ClusterIDMismatch, Of(Well, Well, ofAnotherCluster), "belong to 2 different clusters"},
	{check.NotEtcd, Of(kine), "only emulates etcd"},
	{check.Unreachable, Of(Killed, Killed, Killed), "No endpoint is responding."},
	{check.Unreachable, Of(Fails(cluster.ReasonTLSExpired)), "The members' certificates have expired"},
	{check.QuorumUnknown, Of(Leaderless, WithoutEndpoint, WithoutEndpoint), "some voting members are not reachable through any endpoint"},
	{check.QuorumLost, Of(Leaderless, Killed, Killed), "The quorum is lost"},
	{check.EndpointNotMember, Of(Well, Well, Stray), "only 2 voting members. Nothing is responding at http://m3:2379"},
	{check.MembersUnknown, withoutList(), "no member returned the member list"},
	{check.ToleranceUnknown, Of(Well, WithoutEndpoint, WithoutEndpoint), "the state of some of the 3 voting members is unknown"},
	{check.NoFaultTolerance, Of(Well, Well, Killed), "cannot afford to lose another member"},
	{check.TooFewMembers, Of(Well, Well, Well, Well, Killed).WithThreshold(config.ThresholdMinAvailableNodes, 5), "4 of 5 voting members are responding"},
	{check.StrayEndpoint, Of(Well, Well, Well, Stray), "Nothing is responding at http://m4:2379"},
	{check.EvenVoters, Of(Well, Well, Well, Well), "no more failures than one of 3"},

	{check.DataInconsistent, Three().With(differentHashes), "different data at the same revision"},
	{check.RevisionUnconfirmed, unconfirmedRevision(), "a revision below 500"},
	{check.RevisionWentBack, Three().With(lowerRevision(0)), "The revision went back from 500 to 50"},
	{check.MemberDataDiffers, Three().With(lowerRevision(2)), "Member m2 has different data from the rest"},

	{check.MemberUnstarted, Of(Well, Well, Well, Unstarted), "Member 4 was added but has never started, or failed before it joined."},
	{check.MemberUnstarted, Of(Well, Unstarted).PeerPorts("", ""), "Member 2 was added but has not finished joining."},
	{check.MemberDown, Of(Well, Well, Killed), "Member m3 is not responding. Nothing is listening at its address."},
	{check.MemberDown, Of(Well, Well, Fails(cluster.ReasonTimeout)).PeerPorts("", "", ""), "is not responding. Its peer port accepts connections."},
	{check.PartitionSuspected, Of(Well, Well, Leaderless), "Member m3 is responding but appears to be cut off from its peers."},
	{check.MemberUnknown, Of(Well, Well, WithoutEndpoint), "It is not known whether member m3 is up"},
	{check.MemberUnconfirmed, Of(Well, Well, ReadTimesOut(5*time.Second)), "Member m3 is responding but cannot serve linearizable reads."},
	{check.MemberUnconfirmed, Of(Well, Well, ReadTimesOut(time.Second)), "it is not known whether it can serve linearizable reads"},
	{check.Learner, Of(Well, Well, Well, Learner), "Member m4 is a learner."},

	{check.ClientsLockedOut, Of(Well).WithNewConnections(cluster.ReasonTLSClientCertRejected), "No voting member is accepting new connections"},
	{check.ConnectionsFailing, Three().WithNewConnections("", cluster.ReasonTimeout, ""), "New connections to member m2 are failing."},

	{check.PeerPortClosed, Of(Leaderless, Unstarted).PeerPorts("", cluster.ReasonUnreachable), "no route to its peer URL http://m2:2380"},
	{check.PeerURLLocal, Of(WithListedURLs("http://m1:2379", "http://localhost:2380")), "has the peer URL http://localhost:2380"},
	{check.PeerURLOdd, Of(Well, Well, WithListedURLs("http://m3:2379", "http://old:2380")), "has the peer URL http://old:2380"},
	{check.ClientURLLocal, Of(WithListedURLs("http://0.0.0.0:2379", "http://m1:2380")), "advertises only http://0.0.0.0:2379"},

	{check.LoginRejected, Of(Fails(cluster.ReasonAuth)), "the credentials are missing or wrong"},
	{check.LoginRejected, Of(readRejected), "the credentials are missing or wrong"},
	{check.LoginUnanswered, Of(slowLogin), "neither accepted nor rejected"},
	{check.StatusDenied, Of(Fails(cluster.ReasonDenied)), "not permitted to read the status"},
	{check.HashDenied, Three().With(hashDenied), "not permitted to read the hashes"},

	{check.AlarmActive, Of(Alarms(cluster.Alarm{Member: 1, Type: cluster.NoSpace})), "Member m1 reached its space quota (NOSPACE alarm)"},
	{check.AlarmActive, Of(Alarms(cluster.Alarm{Member: 1, Type: cluster.Corrupt})), "the data of member m1 as corrupt (CORRUPT alarm)"},
	{check.AlarmActive, Of(Alarms(cluster.Alarm{Member: 1, Type: "MELTING"})), "The MELTING alarm is active on member m1."},
	{check.AlarmActive, Of(Alarms(cluster.Alarm{Type: cluster.Corrupt})), "refers to no member: the members have different data"},
	{check.AlarmActive, Of(Alarms(cluster.Alarm{Member: 9, Type: cluster.NoSpace})), "member 9, which is not in the member list: the cluster is rejecting"},
	{check.DatabaseTooLarge, Of(Well, WithDBSize(0.6*GiB), Well).WithThreshold(config.ThresholdMaxDBSize, GiB/2), "exceeds the limit of 512.0 MiB"},
	{check.DatabaseNearQuota, Of(Well, WithDBSize(0.85*GiB), Well), "The database of member m2 is using 85% of its 1.0 GiB quota."},
	{check.DatabaseFillingUp, Of(Well, WithDBSize(GiB/2), Well).With(Grows(2, GiB/7200.0)), "will reach its quota in 60 minutes"},
	{check.DatabaseGrowing, Of(Well, WithDBSize(GiB/4), Well).With(Grows(2, GiB/800.0)), "it will reach its quota in 10 minutes"},
	{check.CompactionStopped, NotCompactedFor(3 * time.Hour), "Kubernetes has stopped compacting the cluster"},
	{check.NeverCompacted, Of(atRevision(50000)).Metrics(1, values{cluster.DigestCompactRevision: -1}), "None of the 50000 revisions"},

	{check.SlowDisk, Three().WithSlownessCause(0, cause.Disk, "m2", "The disk of member m2 is slow."), "The disk of member m2"},
	{check.ShortOfCPU, Three().WithSlownessCause(0, cause.CPU, "m2", "Member m2 does not get enough CPU time."), "CPU time"},
	{check.SlowNetwork, Three().WithSlownessCause(0, cause.Network, "m2", "The network between member m2 and the leader is slow."), "The network"},
	{check.LargeReads, Three().WithSlownessCause(0, cause.LargeReads, "m2", "Clients are making large reads on member m2."), "large reads"},
	{check.WriteFlood, Three().WithSlownessCause(0, cause.Writes, "", "Clients are flooding the cluster with writes."), "flood"},
	{check.Maintenance, Three().WithSlownessCause(0, cause.Maintenance, "m2", "Member m2 is being defragmented."), "defragmented"},
	{check.CauseUnknown, Three().WithSlownessCause(0, cause.Unknown, "", "The cause is unknown."), "Reads timed out. The cause is unknown."},

	{check.WALFsyncSlow, SlowSyncs(cluster.DigestWALFsync), "1 in 100 WAL fsyncs takes 256 ms or longer"},
	{check.BackendCommitSlow, SlowSyncs(cluster.DigestBackendCommit), "1 in 100 backend commits takes 256 ms or longer"},
	{check.MemberStallsRepeatedly, Three().With(Stalled(cluster.StallDisk, 1200*time.Millisecond, 900, 600, 400)), "stalled 3 times in the last hour"},
	{check.MemberStalled, Three().With(Stalled(cluster.StallDisk, 6*time.Second, 1)), "Member m2 recently stalled for about 6.0 s."},
	{check.ReadsSlow, Three().With(ReadsTake(5, 0.37, "m2")), "at least half take 370 ms or longer, and the limit is 100 ms"},
	{check.DiskWasSlow, Three().Metrics(2, nil, slowHistogram(cluster.DigestWALFsync)), "since it started, 1 in 100 WAL fsyncs took 256 ms"},

	{check.WritesSlow, Three().With(SlowRequests(cluster.RequestWrite, 3, 4)), "more than a second for 3 of 4 writes in the last 5 minutes"},
	{check.ClientReadsSlow, Three().With(SlowRequests(cluster.RequestRead, 15, 600)), "15 of 600 reads in the last 5 minutes. The slowest took about 1.5 s"},

	{check.MemoryBeyondDatabase, Of(WithDBSize(GiB/64)).Metrics(1, values{cluster.DigestResidentMemory: GiB}), "1.0 GiB of memory for a database of 16.0 MiB"},

	{check.CertificateExpired, CertExpiresIn(-3 * time.Minute), "The certificate CN=m1 of https://m1:2379 expired 3 minutes ago."},
	{check.CertificateExpiring, CertExpiresIn(7 * 24 * time.Hour), "expires in 7 days."},
	{check.CertificateWrongName, Three().WithCertificates(copiedCertificate), "does not cover m2. It is valid for m1."},
	{check.CertificateWrongUsage, Three().WithCertificates(clientCertificate), "does not allow server authentication"},
	{check.CertificateOtherCA, Three().WithCertificates(PeerCertificate("m1", "02"), PeerCertificate("m2", "01"), PeerCertificate("m3", "01")), "same name"},

	{check.ReleaseLosesData, Of(Runs("3.5.2")), "Member m1 is running etcd 3.5.2, which can lose data: upgrade it now, to 3.5.37 or later."},
	{check.VersionSkew, Of(Well, Well, Runs("3.6.18")), "from 3.6.18 to 3.7.5"},
	{check.DowngradeOpen, Of(Reports(func(s *cluster.Status) { s.DowngradeEnabled = cluster.Known(true) })), "A downgrade is enabled."},
	{check.VersionUnsupported, Of(Runs("3.4.44")), "etcd 3.4 has not been supported since"},
	{check.KnownDefect, Of(Runs("3.7.0")), "Fixed in 3.7.1."},
	{check.KubernetesSkew, ForKubernetes(Of(Well), "3.6", "3.7"), "Kubernetes 1.34 to 1.36 and 1.37"},
	{check.TooOldForKubernetes, ForKubernetes(Of(Runs("3.5.23")), "3.6"), "requires etcd 3.5.24 or later"},

	{check.WatchersSlow, Three().With(slowWatchers), "at least 3 have been behind for minutes"},
	{check.MembersIdle, WithWatchers(400, 380, 2), "Hardly any client uses m3"},
	{check.StreamsExhausted, Of(Runs("3.5.4")).Metrics(1, values{cluster.DigestWatchStreams: 250}), "upgrade to 3.5.5"},

	{check.BackupsUnreadable, BackedUp(fleet.Backups{Failure: "permission denied"}), "cannot be read: permission denied"},
	{check.SnapshotNeverTaken, BackedUp(fleet.Backups{OK: true}), "No backup was found."},
	{check.SnapshotTooOld, BackedUp(BackupOf(72 * time.Hour)), "The newest backup is 3 days old"},
	{check.BackupsEndangered, BackedUp(endangeredBackup()), "k3s counts our records"},

	{check.MonitorThrottled, Three().Throttled(), "throttled by its own CPU limit"},
}
