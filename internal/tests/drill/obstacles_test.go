package drill

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// In these drills, the careless operator meets what keeps a step from asking a member, or from writing.
// Those that are not quick vary what [TestRepairQuorumAfterRandomDisasters] covers.
var obstacleDrills = []Drill{{
	Name:    "obstacle: a plan from behind a partition is pasted on the majority",
	Options: etcdtest.Options{Proxied: true, ClientProxied: true},
	Run: func(s *Site) {
		m1, m2 := s.Machine(1), s.Machine(2)
		m1.Run("export ETCDCTL_ENDPOINTS="+m1.ClientURL(), "etcdctl snapshot save b.db")
		etcdtest.OK(s.T, s.Cluster.Isolate(0, etcdtest.Cut))
		m2.Repeat("ETCDCTL_ENDPOINTS=" + m2.ClientURL() + " etcdctl put later acknowledged")

		etcdtest.OK(s.T, s.Cluster.CutClient(1))
		etcdtest.OK(s.T, s.Cluster.CutClient(2))
		plan := m1.Run("etcd-monitor ctl repair quorum --use=m1") // The others' data is on this host too.
		restore := m1.Run("etcd-monitor ctl repair quorum --snapshot=b.db --use=b.db")
		etcdtest.OK(s.T, s.Cluster.HealClient(1))
		etcdtest.OK(s.T, s.Cluster.HealClient(2))

		others := stepWith(s, plan, "every other machine")
		s.RequireOutput(m2.RunExpectingFailure(without(s, others, "curl", "etcdctl")), "has a quorum")
		s.RequireOutput(m1.RunExpectingFailure(stepWith(s, plan, "cluster of one")), "has a quorum")

		m2.Run(stepWith(s, restore, "machine of m2"))
		for _, text := range []string{"every member above", "any other machine"} {
			s.RequireOutput(m2.RunExpectingFailure(stepWith(s, restore, text)), "has a quorum")
		}

		elsewhere := strings.ReplaceAll(others, "/var/lib/etcd", "/var/lib/etcd/wrong")
		s.RequireOutput(m2.RunExpectingFailure(elsewhere), "has a quorum")
		s.RequireOutput(m2.RunExpectingFailure(strings.ReplaceAll(elsewhere, "http://", "https://")), "Cannot find out")

		s.Cluster.Heal()
		s.AwaitRecovery(3)
		s.RequireOutput(m1.Repeat("etcdctl get later"), "acknowledged")
	},
}, {
	Name:    "obstacle: a machine lacks the certificates",
	Options: etcdtest.Options{Members: 2, TLS: etcdtest.TLS{Client: true, ClientAuth: true}},
	Quick:   true,
	Run: func(s *Site) {
		m1 := s.Machine(1)
		s.Machine(2).KillAndWipe()
		step := stepWith(s, m1.Run("etcd-monitor ctl repair quorum"), "cluster of one")
		step = without(s, strings.ReplaceAll(step, s.Cluster.ClientCert().KeyFile, "absent.key"))

		confirm := regexp.MustCompile(`export \S+`).FindString(m1.RunExpectingFailure(step))
		m1.Run("systemctl status etcd", confirm, step)
		s.AwaitRecovery(1)
	},
}, {
	Name:    "obstacle: a machine lacks curl and etcdctl",
	Options: etcdtest.Options{Members: 2, TLS: etcdtest.TLS{Client: true, ClientAuth: true}},
	Run: func(s *Site) {
		m1, m2 := s.Machine(1), s.Machine(2)
		m2.Crash()
		step := without(s, stepWith(s, m1.Run("etcd-monitor ctl repair quorum"), "cluster of one"), "curl", "etcdctl")

		m2.Run("systemctl start etcd")
		s.AwaitRecovery(2)
		s.RequireOutput(m1.RunExpectingFailure(step), "has a quorum")

		m2.KillAndWipe()
		m1.Repeat("ETCDCTL_ENDPOINTS=" + m1.ClientURL() + ` etcdctl endpoint status -w fields | grep '"Leader" : 0'`)
		m1.Run(step)
		s.AwaitRecovery(1)
	},
}, {
	Name:    "obstacle: the survivor's disk has no room for a second copy",
	Options: etcdtest.Options{Members: 2},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		moveToDisk(m1, "170000000")
		s.AwaitRecovery(2)
		m1.Crash()
		s.Machine(2).KillAndWipe()
		m1.Run("rm -f /var/lib/etcd/member/wal/*.tmp", "fallocate -l 25000000 /var/lib/etcd/filler")

		step := stepWith(s, m1.Run("etcd-monitor ctl repair quorum --data-dir=/var/lib/etcd"), "cluster of one")
		s.RequireOutput(m1.Try(killedAt(step, 4)), "KILLED NOW")
		m1.Run("ls /var/lib/etcd.old.*/member/snap/db", step)
		s.AwaitRecovery(1)
	},
}, {
	Name:    "obstacle: the disk is four fifths full",
	Options: etcdtest.Options{Members: 1},
	Quick:   true,
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Run("etcdctl snapshot save b.db", "etcdctl del --prefix "+TestKeyPrefix)
		moveToDisk(m1, "170000000") // The write-ahead log takes 128 MB, and a database up to 17.
		plan := m1.Run("etcd-monitor ctl snapshot restore b.db")

		m1.Run("truncate -s 200000000 large.db")
		s.RequireOutput(m1.RunExpectingFailure(withoutChecksum(plan, "b.db", "large.db")), "bytes are needed")
		m1.Run("cp b.db intact.db", "truncate -s 1M b.db")
		s.RequireOutput(m1.RunExpectingFailure(plan), "is damaged")

		// A scheduled backup replaces the file while the restore is postponed.
		m1.Run("cp intact.db b.db", Steps(plan)[0].Commands[0], "etcdctl snapshot save b.db")
		s.RequireOutput(m1.RunExpectingFailure(Steps(plan)[1].Commands[0]), "is not the backup")
		m1.Run("etcdctl put still works", `[ "$(ls /var/lib/etcd)" = member ]`)

		m1.Run("mv intact.db b.db", plan, "ls /var/lib/etcd.old.*/member/snap/db")
		s.AwaitRecovery(1)

		// If the old data stays on the disk, the restore fits only into the spare log file that etcd releases.
		m1.Run("systemctl stop etcd", "mkdir -m 700 /var/lib/etcd/inner", "mv /var/lib/etcd/member /var/lib/etcd/inner")
		m1.Configure("--data-dir=" + m1.DataDir() + "/inner")
		m1.Run("systemctl start etcd", "etcdctl del --prefix "+TestKeyPrefix)
		steps := Steps(m1.Run("etcd-monitor ctl --platform=systemd snapshot restore b.db --data-dir=/var/lib/etcd/inner"))

		// The spare file alone is too little if the restored database has to grow.
		m1.Run("fallocate -l $(($(df -B1 --output=avail /var/lib/etcd | tail -n 1) - 8000000)) /var/lib/etcd/filler")
		s.RequireOutput(m1.RunExpectingFailure(steps[0].Commands[0]), "bytes are needed")
		m1.Run("rm /var/lib/etcd/filler")

		m1.Run(steps[0].Commands[0], steps[1].Commands[0], "mv /var/lib/etcd/inner.old.* .", "systemctl start etcd")
		s.AwaitRecovery(1)
	},
}}

// stepWith returns the commands of the step whose heading has a text.
func stepWith(s *Site, plan, text string) string {
	for _, step := range Steps(plan) {
		if strings.Contains(step.Text, text) {
			return strings.Join(step.Commands, "\n")
		}
	}
	s.T.Fatalf("no step has %q:\n%s", text, plan)
	return ""
}

// withoutChecksum returns steps that read another backup, whatever it holds.
func withoutChecksum(steps, planned, other string) string {
	return regexp.MustCompile(`"`+planned+`",(.*?),"sha256":"\w+"`).ReplaceAllString(steps, `"`+other+`",$1`)
}

// without returns a command that runs a text without a terminal, and without these programs.
func without(s *Site, text string, programs ...string) string {
	dir := s.T.TempDir()
	fails, err := exec.LookPath("false")
	etcdtest.OK(s.T, err)
	for _, name := range programs {
		etcdtest.OK(s.T, os.Symlink(fails, filepath.Join(dir, name)))
	}
	return "(PATH='" + dir + "':$PATH\n" + text + "\n) </dev/null"
}

// moveToDisk gives a member a file system of its own, with a size in bytes.
func moveToDisk(m *Machine, size string) {
	t := m.site.T
	m.Run("systemctl stop etcd", "mv /var/lib/etcd/member moving")
	if out, err := m.Start("mount -t tmpfs -o mode=700,size=" + size + " none /var/lib/etcd").result(); err != nil {
		t.Skipf("*** NOT TESTED: mounting needs root: %s ***", out)
	}
	t.Cleanup(func() {
		etcdtest.OK(t, exec.CommandContext(context.WithoutCancel(t.Context()), "umount", "--lazy", m.DataDir()).Run())
	})
	m.Run("cp -a --sparse=never moving /var/lib/etcd/member", "systemctl start etcd")
}
