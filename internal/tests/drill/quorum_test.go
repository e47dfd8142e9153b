package drill

import (
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

const (
	fromSurvivor = "EtcdQuorumLost#most-members-have-lost-their-disks"
	fromDataDir  = "EtcdQuorumLost#the-surviving-member-is-not-responding"
	fromBackup   = "EtcdQuorumLost#all-members-have-lost-their-data"
	elsewhere    = "EtcdQuorumLost#the-machines-have-new-addresses"
	withEtcdutl  = "EtcdQuorumLost#restore-without-etcd-monitor"
)

var quorumDrills = []Drill{{
	Name:    "two members have crashed",
	Follows: []string{"EtcdQuorumLost#diagnosis", "EtcdQuorumLost#mitigation"},
	Run: func(s *Site) {
		m1, m2, m3 := s.Machine(1), s.Machine(2), s.Machine(3)
		m2.Crash()
		m3.Crash()
		m1.Diagnose("EtcdQuorumLost")
		m1.Inspect("EtcdQuorumLost#diagnosis", "connection refused", m1.ClientURL()+" etcd_server_has_leader 0")

		blocks := s.Blocks("EtcdQuorumLost#mitigation")
		m2.Run(blocks[0]...)
		m3.Run(blocks[0]...)
		m1.Repeat(blocks[1][0])
		s.AwaitRecovery(3)
	},
}, {
	Name: "two members have crashed, as diagnose advises",
	Run: func(s *Site) {
		s.Machine(2).Crash()
		s.Machine(3).Crash()
		advice := PrintedCommands(s.Machine(1).Diagnose("EtcdQuorumLost"))

		s.Machine(2).Try(advice...)
		s.Machine(3).Try(advice...)
		s.AwaitRecovery(3)
	},
}, {
	Name:    "all members are down",
	Follows: []string{"EtcdClusterUnreachable#diagnosis", "EtcdClusterUnreachable#mitigation"},
	Run: func(s *Site) {
		for _, m := range s.Machines() {
			m.Crash()
		}
		m1 := s.Machine(1)
		m1.Try(PrintedCommands(m1.Diagnose("EtcdClusterUnreachable"))...)
		m1.Inspect("EtcdClusterUnreachable#diagnosis", "connection refused")

		blocks := s.Blocks("EtcdClusterUnreachable#mitigation")
		for _, m := range s.Machines() {
			m.Run(blocks[0]...)
		}
		m1.Repeat(blocks[1][0])
		s.AwaitRecovery(3)
	},
}, {
	Name:    "the disks of two members are lost",
	Follows: []string{fromSurvivor},
	Run: func(s *Site) {
		s.Machine(2).KillAndWipe()
		s.Machine(3).KillAndWipe()

		carryOut(s, s.Machine(1).printPlan(fromSurvivor))
		s.AwaitRecovery(3)
	},
}, {
	Name:    "the disks of two members are lost, with authentication and certificates",
	Follows: []string{fromDataDir},
	Options: secured,
	Run:     recoverFromDataDir,
}, {
	Name:    "the disks of two members are lost, with authentication alone",
	Follows: []string{fromDataDir},
	Options: etcdtest.Options{Auth: secured.Auth},
	Run:     recoverFromDataDir,
}, {
	Name:    "the disks of two members are lost, and the third has crashed",
	Follows: []string{fromDataDir},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Run("etcdctl put last value", "etcdctl del last", "etcdctl defrag") // which saves the database
		m1.Crash()
		s.Machine(2).KillAndWipe()
		s.Machine(3).KillAndWipe()

		carryOut(s, m1.printPlan(fromDataDir))
		s.AwaitRecovery(3)
	},
}, {
	Name:    "the only member has got a second one that never starts",
	Follows: []string{fromSurvivor},
	Options: etcdtest.Options{Members: 1},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Run("etcdctl member add m2 --peer-urls=http://" + freeport.For(s.T))
		s.RequireOutput(m1.Diagnose("EtcdQuorumLost"), "cannot be removed without one")

		carryOut(s, m1.printPlan(fromSurvivor))
		s.AwaitRecovery(1)
	},
}, {
	Name:    "the only member has a damaged write-ahead log",
	Follows: []string{fromDataDir},
	Options: etcdtest.Options{Members: 1},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Run("etcdctl put last intact-value", "etcdctl del last", "etcdctl defrag") // which saves the database
		m1.Crash()
		m1.Run("LC_ALL=C sed -i s/intact-value/broken-value/ /var/lib/etcd/member/wal/*.wal")

		printed := m1.printPlan(fromDataDir)
		s.RequireOutput(printed, "crc mismatch")
		carryOut(s, printed)
		s.AwaitRecovery(1)
	},
}, {
	Name:    "the only member has lost its data",
	Follows: []string{fromBackup},
	Options: etcdtest.Options{Members: 1},
	Quick:   true,
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Run("etcdctl snapshot save snapshot.db")
		m1.KillAndWipe()

		carryOut(s, m1.printPlan(fromBackup))
		s.AwaitRecovery(1)
	},
}, {
	Name:    "all machines are lost, and the new ones have other addresses",
	Follows: []string{elsewhere},
	Run: func(s *Site) {
		s.Machine(1).Run("etcd-monitor ctl snapshot save snapshot.db")
		s.MoveToNewMachines()

		carryOut(s, s.Machine(1).printPlan(elsewhere))
		s.AwaitRecovery(3)
	},
}, {
	Name: "the disk of one member is left, and the new machines have other addresses",
	Run: func(s *Site) {
		s.Machine(2).Run("systemctl stop etcd", "cp -a /var/lib/etcd/member 'old disk'")
		s.MoveToNewMachines()

		carryOut(s, s.Machine(1).Run("etcd-monitor ctl repair quorum --data-dir='old disk' "+
			"--initial-cluster=m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380,m3=https://10.0.0.3:2380"))
		s.AwaitRecovery(3)
	},
}, {
	Name: "every machine has its own backup at the same path",
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		etcdctl := "ETCDCTL_ENDPOINTS=" + m1.ClientURL() + " etcdctl "
		m1.Run(etcdctl+"snapshot save b.db", "cp b.db first.db", etcdctl+"put later value", etcdctl+"snapshot save second.db")
		plan := m1.Run("etcd-monitor ctl snapshot restore b.db")
		ofM3, last := stepWith(s, plan, "machine of m3"), stepWith(s, plan, "Count the keys")
		s.RequireOutput(m1.RunExpectingFailure(last), "OTHER DATA IS SERVED", "It has its old data")

		m3.Run("cp second.db b.db")
		s.RequireOutput(m3.RunExpectingFailure(ofM3), "is not the backup")

		// The operator gets round the check.
		m1.Run("cp first.db b.db", stepWith(s, plan, "machine of m1"))
		s.Machine(2).Run(stepWith(s, plan, "machine of m2"))
		m3.Run(withoutChecksum(ofM3, "b.db", "second.db"))
		for _, step := range []string{"every member above", "every machine with restored data"} {
			for _, m := range s.Machines() {
				m.Run(stepWith(s, plan, step))
			}
		}
		for _, m := range s.Machines() {
			s.Eventually(m.Name()+" serves", m.Read)
		}
		compared := m1.RunExpectingFailure(last)
		s.RequireOutput(compared, "differs from that of", "THE MEMBERS DIFFER")
		lacks(s, compared, "member replace")

		// The difference also counts without a majority for either copy.
		s.Machine(2).Run("systemctl stop etcd")
		s.Eventually("m1 serves", m1.Read)
		s.Eventually("m3 serves", m3.Read)
		s.RequireOutput(m1.RunExpectingFailure(last), "THE MEMBERS DIFFER")

		carryOut(s, reprinted(plan))
		s.AwaitRecovery(3)
	},
}, {
	Name: "a locked backup is restored, and one member is forgotten",
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		m1.Run("etcdctl put /etcd-monitor/operation {}", "export ETCDCTL_ENDPOINTS="+m1.ClientURL(), "etcdctl snapshot save b.db")
		plan := m1.Run("etcd-monitor ctl snapshot restore b.db")
		s.RequireOutput(plan, "m3="+m3.PeerURL()+". For other addresses, add --initial-cluster")
		restore := func(m *Machine) {
			m.Run(stepWith(s, plan, "machine of "+m.Name()), stepWith(s, plan, "every member above"), stepWith(s, plan, "with restored data"))
		}

		restore(m1)
		restore(s.Machine(2))
		s.Eventually("m2 serves", s.Machine(2).Read)
		last := stepWith(s, plan, "Count the keys")
		said := m1.RunExpectingFailure(last)
		s.RequireOutput(said, "Compared 2 of 3 planned", "missing from the comparison: m3=", "are blocked", "NOT CONFIRMED")

		restore(m3)
		s.Eventually("m3 serves", m3.Read)
		m1.Run(s.Find(said, `release the lock with: (.*)`) + " --yes")
		s.RequireOutput(m1.Run(last), "Compared 3 of 3 planned", "The cluster is usable")
		s.AwaitRecovery(3)
	},
}, {
	Name:    "the backup lies in the data directory",
	Options: etcdtest.Options{Members: 1},
	Run: func(s *Site) {
		for _, file := range []string{"/var/lib/etcd/saved.db", "/var/lib/etcd/member/saved.db"} {
			m1 := s.Machine(1)
			m1.Run("etcdctl snapshot save "+file, "etcdctl del --prefix "+TestKeyPrefix)

			carryOut(s, m1.Run("etcd-monitor ctl --platform=systemd snapshot restore --data-dir=/var/lib/etcd/ "+file))
			s.AwaitRecovery(1)
		}
	},
}, {
	Name:    "the later backup has the same IDs, but another history",
	Options: etcdtest.Options{Members: 1},
	Quick:   true,
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Run("systemctl stop etcd", "cp -a /var/lib/etcd/member clone", "systemctl start etcd")
		m1.Run("for i in {1..9}; do etcdctl put branch abandoned; done", "etcd-monitor ctl snapshot save other.db")
		m1.KillAndWipe()
		m1.Run("mv clone /var/lib/etcd/member", "systemctl start etcd", "etcdctl put branch current")
		m1.Run("etcdctl member add m2 --peer-urls=http://" + freeport.For(s.T)) // which ends the quorum

		s.RequireOutput(m1.RunExpectingFailure("etcd-monitor ctl repair quorum --snapshot=missing.db"), "missing.db: no such file")
		refusal := m1.RunExpectingFailure("etcd-monitor ctl repair quorum --snapshot=other.db --data-dir=/var/lib/etcd")
		s.RequireOutput(refusal, "m1 and the backup other.db differ at revision 3", m1.DataDir()+" and the backup other.db differ")

		carryOut(s, m1.Run(PrintedCommands(refusal)[1]))
		s.AwaitRecovery(1)
		s.RequireOutput(m1.Run("etcdctl get branch"), "current")
	},
}, {
	Name:    "a learner has crashed before it saved its database",
	Options: etcdtest.Options{Members: 1, Learners: 1},
	Run: func(s *Site) {
		m1, m2 := s.Machine(1), s.Machine(2)
		const arrived = "ETCDCTL_ENDPOINTS=https://10.0.0.2:2379 etcdctl get --consistency=s late | grep late"
		m2.Run("systemctl stop etcd", "cp /var/lib/etcd/member/snap/db early.db", "systemctl start etcd")
		m1.Run("etcdctl put late value")
		m1.Repeat(arrived)
		m1.KillAndWipe()
		m2.Run("systemctl stop etcd", "mv early.db /var/lib/etcd/member/snap/db")

		plan := m2.Run("etcd-monitor ctl repair quorum --data-dir=/var/lib/etcd")
		lacks(s, plan, "Affected keys")

		carryOut(s, plan)
		s.AwaitRecovery(2)
		m1.Run(arrived)
	},
}, {
	Name:    "a backup is restored with etcdutl, with authentication",
	Follows: []string{withEtcdutl},
	Options: secured,
	Run: func(s *Site) {
		s.Machine(1).Run("etcd-monitor ctl snapshot save snapshot.db", "etcdctl del --prefix "+TestKeyPrefix)
		s.Machine(2).KillAndWipe()
		s.Machine(2).Run("mkdir -p /var/lib/etcd/lost+found") // as on a new disk

		blocks := s.Blocks(withEtcdutl)
		s.Set("HASH", s.Find(s.Machine(1).Run("echo another backup | sha256sum"), `(\w{64})`))
		s.RequireOutput(s.Machine(1).RunExpectingFailure(blocks[0][0]), "snapshot.db: FAILED")
		s.Set("HASH", s.Find(s.Machine(1).Run("sha256sum snapshot.db"), `(\w{64})`))

		// Only the first line of the command differs from member to member.
		for _, m := range s.Machines() {
			s.Set("name m1 --initial-advertise-peer-urls https://10.0.0.1:2380", "name "+m.Name()+" --initial-advertise-peer-urls "+m.PeerURL())
			m.Run(blocks[0]...)
		}
		for _, m := range s.Machines() {
			m.Run(blocks[1]...)
		}
		s.Machine(1).Repeat(blocks[2][0])
		s.AwaitRecovery(3)
		s.RequireOutput(s.Machine(1).Run("etcdctl get x -w fields"), `"Revision" : 10000000`)
	},
}}

func recoverFromDataDir(s *Site) {
	s.Machine(2).KillAndWipe()
	s.Machine(3).KillAndWipe()

	// The directory of the running member itself has a locked database.
	printed := s.Machine(1).Run("etcd-monitor ctl repair quorum --data-dir=/var/lib/etcd")
	s.RequireOutput(printed, " member add m2 ")

	carryOut(s, s.Machine(1).printPlan(fromDataDir))
	s.AwaitRecovery(3)
}

var (
	namedMachine = regexp.MustCompile(`^On (?:the machine of )?m(\d)`)
	survivor     = regexp.MustCompile(`NOT on m(\d)`)
	addedMember  = regexp.MustCompile(` member add m(\d) `)
)

// unblock removes the file with which a step keeps an emptied machine from starting, as the step that adds it says.
const unblock = "[ ! -f /var/lib/etcd/member ] || rm /var/lib/etcd/member"

// byHand replaces what a plan has only in words by what an operator does.
var byHand = strings.NewReplacer(
	"\n# Stop etcd,", "\nsystemctl stop etcd #",
	"\n# Start etcd.", "\nsystemctl start --no-block etcd",
)

// originOf returns the machine of a plan's survivor, or else that of m1.
func originOf(s *Site, printed string) *Machine {
	if named := survivor.FindStringSubmatch(printed); named != nil {
		return s.Machine(int(named[1][0] - '0'))
	}
	return s.Machine(1)
}

// printPlan follows a section of the runbook. It then repeats it without --out, and returns the steps to paste.
func (m *Machine) printPlan(section string) string {
	m.site.T.Helper()
	m.site.RequireOutput(m.Follow(section), "sudo sh plan/")

	commands := m.site.Commands(section)
	for i, command := range commands {
		commands[i] = strings.Replace(command, " --out=plan", "", 1)
	}
	return m.Run(commands...)
}

// carryOut runs the steps that `repair quorum` or `snapshot restore` has printed, each on the
// machines that its text names, and each command in a shell of its own.
func carryOut(s *Site, printed string) {
	s.T.Helper()
	numbered := func(match []string) *Machine { return s.Machine(int(match[1][0] - '0')) }
	origin := originOf(s, printed)
	restored := func(m *Machine) bool { return strings.Contains(printed, "On the machine of "+m.Name()+" ") }

	s.RequireOutput(printed, "as root")
	if strings.Contains(printed, "What is left of cluster") {
		s.RequireOutput(printed, "To prevent a repeat")
	}

	s.RequireOutput(printed, "#   Lost: ")
	if words := regexp.MustCompile(`(?m)^#`).FindAllString(printed, -1); len(words) > 40 {
		s.T.Errorf("the plan does not fit on a screen:\n%s", printed)
	}

	for _, step := range Steps(byHand.Replace(printed)) {
		machines := []*Machine{origin}
		switch named := namedMachine.FindStringSubmatch(step.Text); {
		case named != nil:
			machines = []*Machine{numbered(named)}
		case strings.Contains(step.Text, "every other machine"):
			machines = slices.Delete(s.Machines(), origin.Index(), origin.Index()+1)
		case strings.Contains(step.Text, "every m"):
			machines = slices.DeleteFunc(s.Machines(), func(m *Machine) bool { return !restored(m) })
		case strings.Contains(step.Text, "any other machine"):
			machines = slices.DeleteFunc(s.Machines(), restored)
		}

		for _, m := range machines {
			for _, command := range step.Commands {
				if s.beforeStep != nil {
					s.beforeStep(m, command)
				}

				switch added := addedMember.FindStringSubmatch(command); {
				case added != nil:
					numbered(added).Join(command, unblock, "systemctl start etcd")
				case strings.HasPrefix(step.Text, "Check"): // A container may still be starting.
					m.Repeat(command)
				case strings.HasPrefix(step.Text, "Count"):
					s.Eventually(m.Name()+" serves", m.Read) // The step does not wait for a start by hand.
					said := m.Run(command)
					s.RequireOutput(said, `"Count" : `)
					s.Find(said, "(The step has succeeded|The cluster serves reads)") // An alarm or a late member leaves a doubt.
				default:
					m.Run(command)
				}
			}
			etcdtest.OK(s.T, s.systemd.kubelet.sync(s.T.Context(), m))
		}
	}
}
