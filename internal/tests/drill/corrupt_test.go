package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

const (
	findCorrupt     = "EtcdDataInconsistent#diagnosis"
	repairCorrupt   = "EtcdDataInconsistent#mitigation"
	replaceCorrupt  = "EtcdDataInconsistent#replace-the-member"
	noMajority      = "EtcdDataInconsistent#if-there-is-no-majority"
	wrongMajority   = "EtcdDataInconsistent#if-the-majority-is-wrong"
	corruptByHand   = "EtcdDataInconsistent#with-etcdctl-alone"
	findDiffering   = "EtcdMemberDataDiffers#diagnosis"
	repairDiffering = "EtcdMemberDataDiffers#mitigation"
	findWentBack    = "EtcdRevisionWentBack#diagnosis"
	restoreRight    = "EtcdRevisionWentBack#if-the-restored-data-is-wrong"
	restoreHigher   = "EtcdRevisionWentBack#if-you-cannot-restart-all-clients"
)

var corruptDrills = slices.Concat(alarmedDrills, undecidedDrills, revisionDrills, guardDrills)

// alarmedDrills have a majority with the right data, and the alarm CORRUPT.
var alarmedDrills = []Drill{{
	Name:    "a follower is corrupt",
	Follows: []string{findCorrupt, repairCorrupt, replaceCorrupt},
	Quick:   true,
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		spoil(m3, "WRONG")
		letEtcdNotice(m1)
		m3.Inspect(findCorrupt, "m3 has different data from", "alarm:CORRUPT", `"Revision"`, `"Hash"`)

		s.RequireOutput(m3.RunExpectingFailure(s.Commands(repairCorrupt)[0]), "member replace m3 m3 --peer-urls="+m3.PeerURL())
		replaceSpoiled(m3, "")
		agreed(s, 3)
	},
}, {
	Name:    "a corrupt leader blames a follower, with authentication",
	Follows: []string{repairCorrupt, replaceCorrupt},
	Options: secured,
	Quick:   true,
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		spoil(m3, "WRONG")
		letEtcdNotice(m3)

		// The commands of a refusal must work in a shell that has only the password.
		flags := m1.Run(`echo -n --endpoints=$ETCDCTL_ENDPOINTS --cacert=$ETCDCTL_CACERT --cert=$ETCDCTL_CERT --key=$ETCDCTL_KEY --user=root`)
		bare := "env -u ETCDCTL_ENDPOINTS -u ETCDCTL_CACERT -u ETCDCTL_CERT -u ETCDCTL_KEY -u ETCDCTL_USER ETCDCTL_PASSWORD=secret "
		blamed := bare + "etcd-monitor ctl " + flags + " member replace m1 m1 --peer-urls=" + m1.PeerURL()
		m1.Run(bare + wayOn(s, m1.RunExpectingFailure(blamed), "move-leader"))

		refusal := m1.RunExpectingFailure(blamed)
		s.RequireOutput(refusal, "m1 cannot be removed: it has the right data")
		replaceSpoiled(m3, bare+wayOn(s, refusal, "member replace m3"))
		s.commandsRun[s.Blocks(replaceCorrupt)[1][0]] = true // The refusal has printed the same command.
		agreed(s, 3)
	},
}, {
	Name:    "the corrupt member was stopped, and the database is full",
	Follows: []string{repairCorrupt, replaceCorrupt},
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		spoil(m3, "WRONG")
		m1.MakeLeader()
		etcdtest.OK(s.T, s.Cluster.RaiseAlarm(s.T.Context(), pb.AlarmType_NOSPACE, m1.ID()))
		raiseCorrupt(s, 0)
		m3.Run("systemctl stop etcd")

		s.RequireOutput(m3.RunExpectingFailure(s.Commands(repairCorrupt)[0]), "m3 could not be compared", "member replace m3 m3")
		output := replaceSpoiled(m3, "")
		for _, m := range s.Machines() {
			if _, err := s.Cluster.Client(s.T, m.ClientURL()).Put(s.T.Context(), "key", ""); !errors.Is(err, rpctypes.ErrNoSpace) {
				s.T.Errorf("a write through %s returns %v, although NOSPACE was not disarmed", m.Name(), err)
			}
		}

		m1.Run(wayOn(s, output, "repair nospace"))
		agreed(s, 3)
	},
}, {
	Name:    "the corrupt member was removed, and an operation has left its lock",
	Follows: []string{repairCorrupt, replaceCorrupt},
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		spoil(m3, "WRONG")
		m1.MakeLeader()
		m1.Run(`etcdctl put /etcd-monitor/operation '{"id":"1","operation":"defragment"}'`)
		raiseCorrupt(s, m3.ID())
		etcdtest.OK(s.T, s.Cluster.RemoveMember(s.T.Context(), m3.Index()))

		s.RequireOutput(m1.Run(wayOn(s, m1.RunExpectingFailure(s.Commands(repairCorrupt)[0]), "unlock")), "held by defragment", "was released")
		replaceSpoiled(m3, "")
		agreed(s, 3)
		if left := m1.Run("etcdctl role list", "etcdctl get --prefix /etcd-monitor/"); strings.TrimSpace(left) != "" {
			s.T.Errorf("this was left in the cluster: %s", left)
		}
	},
}, {
	Name:    "a learner is corrupt",
	Follows: []string{repairCorrupt},
	Options: etcdtest.Options{Learners: 1},
	Run: func(s *Site) {
		m1, m4 := s.Machine(1), s.Machine(4)
		s.Eventually("the learner has the keys", func(ctx context.Context) error {
			_, err := s.Cluster.Client(s.T, m4.ClientURL()).Get(ctx, TestKeyPrefix, clientv3.WithSerializable(), clientv3.WithRev(2))
			return err
		})
		m4.Run("systemctl stop etcd", "sed -i s/RIGHT-/WRONG-/g /var/lib/etcd/member/snap/db", "systemctl start etcd")
		letEtcdNotice(m1)
		s.RequireOutput(m1.RunExpectingFailure("etcd-monitor ctl member promote m4"), "member remove m4")

		refusal := m1.RunExpectingFailure(s.Commands(repairCorrupt)[0])
		s.RequireOutput(refusal, "learners do not support hash requests")
		s.RequireOutput(m1.Run(wayOn(s, refusal, "member remove m4")), fmt.Sprintf("%x removed from", m4.ID()))
		agreed(s, 3)
	},
}, {
	Name:    "the alarm outlasts the corrupt member, as diagnose advises",
	Follows: []string{repairCorrupt},
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		m1.MakeLeader()
		raiseCorrupt(s, m3.ID())
		etcdtest.OK(s.T, s.Cluster.RemoveMember(s.T.Context(), m3.Index()))

		m1.Run(PrintedCommands(m1.Diagnose("EtcdAlarmActive", "--endpoints="+m1.ClientURL()+","+s.Machine(2).ClientURL()))...)
		s.AwaitRecovery(2)
		agreed(s, 2)
	},
}, {
	Name:    "a corrupt leader is removed with etcdctl",
	Follows: []string{corruptByHand},
	Run: func(s *Site) {
		m3 := s.Machine(3)
		spoil(m3, "WRONG")
		letEtcdNotice(m3)

		s.RequireOutput(m3.RunExpectingFailure(s.Blocks(corruptByHand)[1][0]), "different data")

		s.Set("MEMBER_ID", m3.HexID())
		m3.Follow(corruptByHand)
		s.AwaitRecovery(2)
	},
}}

// undecidedDrills have no majority with the right data, or no alarm.
var undecidedDrills = []Drill{{
	Name:    "the leader differs without an alarm, as diagnose advises",
	Follows: []string{repairCorrupt, replaceCorrupt},
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		spoil(m3, "WRONG")
		m3.MakeLeader()
		stop := s.Cluster.StartWriters(s.T, 1, 10)
		s.RequireOutput(m1.RunExpectingFailure("etcd-monitor ctl member add m4 --peer-urls=http://127.0.0.1:1"), "m3 has different data", "That member is the leader")
		stop()

		advice := PrintedCommands(m1.Diagnose("EtcdDataInconsistent", "--hash"))
		m1.Run(wayOn(s, m1.Try(advice...), "move-leader"))
		s.RequireOutput(m1.Try(advice...), "member replace m3 m3")
		replaceSpoiled(m3, "")
		agreed(s, 3)
	},
}, {
	Name:    "all members have different data",
	Follows: []string{repairCorrupt, noMajority, replaceCorrupt},
	Run: func(s *Site) {
		m1, m2, m3 := s.Machine(1), s.Machine(2), s.Machine(3)
		spoil(m2, "OTHER")
		spoil(m3, "WRONG")
		letEtcdNotice(m2)
		s.RequireOutput(m1.RunExpectingFailure(s.Commands(repairCorrupt)[0]), "no majority", "--trust=MEMBER")
		s.RequireOutput(m1.RunExpectingFailure(s.Blocks(replaceCorrupt)[1][0]), "no majority")

		blocks := s.Blocks(noMajority)
		s.Set("KEY", TestKeyPrefix+"1")
		for m, value := range map[*Machine]string{m1: "RIGHT", m2: "OTHER", m3: "WRONG"} {
			s.Set("ONE", m.ClientURL())
			s.Set("NAME", m.Name())
			s.RequireOutput(m.Run(blocks[0]...), value)
		}

		trust := blocks[1][0]
		m1.Run(wayOn(s, m1.RunExpectingFailure(trust), "move-leader"))
		for range 2 {
			command := wayOn(s, m1.RunExpectingFailure(trust), "member replace")
			replaceSpoiled(s.Machine(int(s.Find(command, `replace m(\d)`)[0]-'0')), command)
		}
		s.RequireOutput(m1.Run(trust), "have the same data")
		agreed(s, 3)
	},
}, {
	Name:    "the only member has the alarm CORRUPT",
	Options: etcdtest.Options{Members: 1},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		raiseCorrupt(s, m1.ID())

		s.Set("MEMBER", "m1")
		m1.Run(wayOn(s, m1.RunExpectingFailure("etcd-monitor ctl repair corrupt"), "--trust"))
		s.AwaitRecovery(1)
	},
}, {
	Name:    "the majority is corrupt",
	Follows: []string{wrongMajority},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		spoil(s.Machine(2), "WRONG")
		spoil(s.Machine(3), "WRONG")
		raiseCorrupt(s, m1.ID())
		s.RequireOutput(m1.RunExpectingFailure("etcd-monitor ctl repair corrupt --trust=m1"), "the data on m1 does not match the data on a majority")

		blocks := s.Blocks(wrongMajority)
		restoreEverywhere(s, m1.Run(blocks[0]...))
		m1.Run(blocks[1]...)
		s.AwaitRecovery(3)
	},
}}

var revisionDrills = []Drill{{
	Name:    "a member has skipped writes",
	Follows: []string{findDiffering, repairDiffering, replaceCorrupt},
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		m1.MakeLeader()
		etcdtest.OK(s.T, s.Cluster.Put(s.T.Context(), 5, 10))
		etcdtest.OK(s.T, m3.DropRevisions(s.T.Context(), 3))

		s.Set("ONE", m3.ClientURL())
		s.Set("KEY", TestKeyPrefix+"1")
		m3.Inspect(findDiffering, "render runbook EtcdMemberDataDiffers", `"RaftAppliedIndex"`, `"Revision"`, TestKeyValue)
		s.RequireOutput(m3.Try(PrintedCommands(m3.Diagnose("EtcdMemberDataDiffers"))...), "member replace m3 m3")
		s.RequireOutput(m3.RunExpectingFailure(s.Commands(repairDiffering)[0]), "member replace m3 m3")

		replaceSpoiled(m3, "")
		s.RequireOutput(m3.Follow(repairDiffering), "have the same data")
		s.AwaitRecovery(3)
	},
}, {
	Name:    "a compaction has missed a member with a lower revision",
	Follows: []string{repairDiffering, replaceCorrupt},
	Run: func(s *Site) {
		ctx, m1, m3 := s.T.Context(), s.Machine(1), s.Machine(3)
		etcdtest.OK(s.T, s.Cluster.Put(ctx, 5, 10))
		etcdtest.OK(s.T, m3.DropRevisions(ctx, 3))
		m1.MakeLeader()

		ahead := s.Cluster.Client(s.T, m1.ClientURL())
		got, err := ahead.Get(ctx, TestKeyPrefix)
		etcdtest.OK(s.T, err)
		_, err = ahead.Compact(ctx, got.Header.Revision)
		etcdtest.OK(s.T, err)

		output := m1.Run("etcd-monitor ctl compaction --keep-revisions=0 --ignore-watchers --yes")
		s.RequireOutput(output, "m3 has different data from", fmt.Sprintf("remove the revisions before %d", got.Header.Revision-3))
		replaceSpoiled(m3, wayOn(s, m1.RunExpectingFailure(wayOn(s, output, "repair corrupt")), "member replace m3"))
		s.commandsRun[s.Blocks(replaceCorrupt)[1][0]] = true // The refusal has printed the same command.
		s.RequireOutput(m3.Follow(repairDiffering), "have the same data")
		s.AwaitRecovery(3)
	},
}, {
	Name:    "the members have started without their data",
	Follows: []string{findWentBack, restoreRight},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Run("ETCDCTL_ENDPOINTS=" + m1.ClientURL() + " etcdctl snapshot save backup.db")
		seen := goBack(s, "")
		m1.Inspect(findWentBack, "revision_went_back", `"Revision" : 1`, `"Count" : 0`)

		restoreEverywhere(s, m1.Follow(restoreRight))
		s.AwaitRecovery(3)
		watchIsCancelled(s, seen)
	},
}, {
	Name:    "a backup was restored without a higher revision",
	Follows: []string{findWentBack, restoreHigher},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		backup, err := s.Cluster.Snapshot(s.T.Context())
		etcdtest.OK(s.T, err)
		seen := goBack(s, backup)
		m1.Inspect(findWentBack, "revision_went_back", `"Revision" : 2`, `"Count" : 100`)

		restoreEverywhere(s, m1.Follow(restoreHigher))
		s.AwaitRecovery(3)
		watchIsCancelled(s, seen)
	},
}}

// guardDrills follow the refusals of changes to the members.
var guardDrills = []Drill{{
	Name:    "a dead learner is in the way of a replacement, and the database is full",
	Options: etcdtest.Options{Learners: 1},
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		m1.MakeLeader()
		etcdtest.OK(s.T, s.Cluster.RaiseAlarm(s.T.Context(), pb.AlarmType_NOSPACE, m3.ID()))
		s.Machine(4).Crash()
		m3.KillAndWipe()

		promote := func(endpoints []string) string {
			return m1.RunExpectingFailure("etcd-monitor ctl --endpoints=" + strings.Join(endpoints, ",") + " member promote m4")
		}
		s.RequireOutput(promote(s.Cluster.Endpoints()[:3]), "unknown whether it is running")
		s.RequireOutput(promote(s.Cluster.Endpoints()), "member remove m4")
		s.RequireOutput(m1.RunExpectingFailure("etcd-monitor ctl member remove m2"), "member remove m3")
		replace := "etcd-monitor ctl member replace m3 m3 --peer-urls=" + m3.PeerURL()
		m1.Run(wayOn(s, m1.RunExpectingFailure(replace), "member remove m4"))
		m1.Run(wayOn(s, m3.Join(replace, "systemctl start etcd"), "repair nospace"))
		s.AwaitRecovery(3)
	},
}, {
	Name: "the member to replace was removed already",
	Run: func(s *Site) {
		m3 := s.Machine(3)
		s.Machine(1).MakeLeader()
		etcdtest.OK(s.T, s.Cluster.RemoveMember(s.T.Context(), m3.Index()))
		m3.KillAndWipe()

		refusal := m3.RunExpectingFailure("etcd-monitor ctl member replace m3 m3 --peer-urls=" + m3.PeerURL())
		m3.Join(wayOn(s, refusal, "member add m3"), "systemctl start etcd")
		s.AwaitRecovery(3)
	},
}}

// spoil changes the values on a member, as a bad disk would. They then begin with these five letters.
func spoil(m *Machine, letters string) {
	m.site.T.Helper()
	etcdtest.OK(m.site.T, m.CorruptValues(m.site.T.Context(), TestKeyValue, letters+TestKeyValue[len(letters):]))
}

// letEtcdNotice enables etcd's periodic check, and waits until that member leads and the alarm
// CORRUPT is raised. The check goes on, so it raises an alarm again that was disarmed too early.
func letEtcdNotice(leader *Machine) {
	s := leader.site
	s.T.Helper()
	flag := "--corrupt-check-time=1s"
	if s.Release == "3.5" {
		flag = "--experimental-corrupt-check-time=1s"
	}

	// The leader is the first, so that the alarm is its own.
	voters := s.Machines()[:len(s.Machines())-s.drill.Options.Learners]
	others := slices.DeleteFunc(voters, func(m *Machine) bool { return m.Member == leader.Member })
	for _, m := range append([]*Machine{leader}, others...) {
		m.Configure(flag)
		m.Run("systemctl restart etcd")
		leader.MakeLeader()
		s.Eventually("etcd has raised the alarm", func(ctx context.Context) error {
			status, err := m.Status(ctx)
			if err == nil && !strings.Contains(strings.Join(status.Errors, ""), "CORRUPT") {
				err = errors.New("there is none")
			}
			return errors.Join(err, m.Read(ctx))
		})
	}
}

func raiseCorrupt(s *Site, member uint64) {
	s.T.Helper()
	etcdtest.OK(s.T, s.Cluster.RaiseAlarm(s.T.Context(), pb.AlarmType_CORRUPT, member))
}

// wayOn returns the first command in the sentences of an output that has these words.
func wayOn(s *Site, output, words string) string {
	s.T.Helper()
	return s.Find(output, "`(etcd-monitor [^`]*"+words+"[^`]*)`")
}

// replaceSpoiled follows the runbook that replaces a corrupt member, with a printed command instead
// of its own if one is given. It returns the output of that command.
func replaceSpoiled(m *Machine, command string) string {
	m.site.T.Helper()
	blocks := m.site.Blocks(replaceCorrupt)
	m.Run(blocks[0]...)
	return m.Join(cmp.Or(command, blocks[1][0]), blocks[2]...)
}

// agreed checks that it is over, by the runbook and with a plain client.
func agreed(s *Site, voters int) {
	s.T.Helper()
	s.RequireOutput(s.Machine(1).Follow(repairCorrupt), "is not active", "have the same data")
	s.AwaitRecovery(voters)
}

// restoreEverywhere carries out the steps that `snapshot restore` has printed, each on the machines
// that it names.
func restoreEverywhere(s *Site, output string) {
	s.T.Helper()
	for _, step := range Steps(output) {
		for _, m := range s.Machines() {
			if strings.Contains(step.Text, "every") || strings.Contains(step.Text, "machine of "+m.Name()+" ") {
				m.Run(step.Commands...)
			}
		}
	}
	for _, m := range s.Machines() {
		s.Eventually(m.Name()+" serves", m.Read)
	}
}

// goBack writes some more, and restores a backup under the same cluster ID, or with "" starts the
// members without data. It returns the highest revision, when the exporter has noticed the fall.
func goBack(s *Site, backup string) (seen int64) {
	s.T.Helper()
	ctx := s.T.Context()
	etcdtest.OK(s.T, s.Cluster.Put(ctx, 20, 10))
	got, err := s.Cluster.Client(s.T).Get(ctx, TestKeyPrefix)
	etcdtest.OK(s.T, err)

	exporter := s.StartExporter()
	exporter.Await("the exporter has seen the cluster", "/metrics", func(page string) bool { return strings.Contains(page, "has_quorum{cluster=\"default\"} 1") })
	etcdtest.OK(s.T, s.Cluster.Rewind(ctx, backup, 0))
	exporter.Await("the exporter has noticed", "/api/v1/events", func(page string) bool { return strings.Contains(page, "revision_went_back") })
	return got.Header.Revision
}

// watchIsCancelled checks that a client which had seen that revision learns of the restore.
func watchIsCancelled(s *Site, seen int64) {
	s.T.Helper()
	ctx, cancel := context.WithTimeout(s.T.Context(), waitTimeout)
	defer cancel()

	response := <-s.Cluster.Client(s.T).Watch(ctx, TestKeyPrefix, clientv3.WithPrefix(), clientv3.WithRev(seen+1))
	if !errors.Is(response.Err(), rpctypes.ErrCompacted) {
		s.T.Errorf("a watch from revision %d is not cancelled as compacted: %v", seen+1, response.Err())
	}
}
