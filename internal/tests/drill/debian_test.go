package drill

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const debianRestore = "etcd-monitor ctl --platform=systemd snapshot restore /opt/admin/b.db"

// TestRecoveriesWithDebiansUnit follows the scripts of plans on machines whose real systemd runs the unit of Debian's
// package. The plans do not know the members' data directories.
func TestRecoveriesWithDebiansUnit(t *testing.T) {
	suite.Integration(t)
	drills := []struct {
		name    string
		members int
		run     func(*debianSite)
	}{
		{name: "a stopped member is restored", members: 1, run: (*debianSite).restoreStoppedMember},
		{name: "a given directory needs a confirmation", members: 1, run: (*debianSite).restoreIntoGivenDirectory},
		{name: "three directories are restored", members: 3, run: (*debianSite).restoreThreeDirectories},
		{name: "the last step logs in to all members", members: 3, run: (*debianSite).restoreWithLogin},
		{name: "the quorum is repaired beside a clone", members: 3, run: (*debianSite).repairQuorumBesideClone},
		{name: "a second cluster is left alone", members: 3, run: (*debianSite).restoreBesideSecondCluster},
	}

	for _, release := range Releases {
		if !everything() && release != "3.6" {
			continue
		}
		for _, d := range drills { // They take turns, because each machine keeps its files in memory.
			t.Run(release+"/"+d.name, func(t *testing.T) { d.run(newDebianSite(t, release, d.members)) })
		}
	}
}

func (s *debianSite) restoreStoppedMember() {
	m1 := s.members[0]
	m1.Run("systemctl start etcd")
	s.backUp()
	m1.Run("systemctl stop etcd")
	scripts := s.plan(s.desk, debianRestore)

	m1.Run("mv /opt/admin/plan/etcd-monitor /opt/admin")
	for _, script := range scripts {
		m1.refuses(script, "Copy that binary to /opt/admin/plan/etcd-monitor", "Nothing was changed")
	}
	m1.Run("mv /opt/admin/etcd-monitor /opt/admin/plan")

	s.restore(scripts)
	m1.Run("ls " + debianDataDir + ".old.*/member/snap/db")
}

func (s *debianSite) restoreIntoGivenDirectory() {
	const given = "/srv/new"
	m1 := s.members[0]
	m1.Run("systemctl start etcd")
	s.backUp()
	scripts := s.plan(s.desk, debianRestore+" --data-dir="+given)
	prepare, swap, start := scripts[0], scripts[1], scripts[len(scripts)-2]

	confirmation := m1.refuses(prepare, "keeps its data in "+debianDataDir, given, "DATA_DIR_IS_RIGHT=")
	m1.refuses(prepare + " DATA_DIR_IS_RIGHT=yes")
	m1.refuses(swap)
	m1.step(prepare+" "+confirmation, 0)
	m1.step(swap, 0)

	m1.refuses(start, "keeps its data in "+debianDataDir) // etcd would serve its old data.
	m1.dataDir = given
	m1.configure("etcd", "ETCD_DATA_DIR="+given)
	s.restore(scripts[len(scripts)-2:])
	m1.Run("ls " + debianDataDir + "/member/snap/db")
}

// startInThreeDirectories gives each member its directory in another way, and leaves copies of the data around.
func (s *debianSite) startInThreeDirectories() (m1, m2, m3 *debianHost) {
	m1, m2, m3 = s.members[0], s.members[1], s.members[2]
	m2.keepDataIn("/srv/etcd data", `ETCD_DATA_DIR="%s"`)
	m3.keepDataIn("/srv/by-flag", `DAEMON_ARGS="--data-dir %s"`)

	// Since 3.4, etcd refuses a variable that a flag overrides.
	m3.Write("/etc/systemd/system/etcd.service.d/flag.conf", "[Service]\nUnsetEnvironment=ETCD_DATA_DIR\n")
	m3.Run("systemctl daemon-reload")
	s.startCluster("etcd", 2379)

	for _, h := range s.members {
		h.Run(`dir='` + h.dataDir + `'; for copy in "$dir.old.1234" "$dir-copy" /var/lib/etcd/` + h.name + `.etcd; do cp -a --sparse=always "$dir" "$copy"; done`)
	}
	m2.Run("cp -a --sparse=always '" + m2.dataDir + "' " + debianDataDir) // It had started there once.
	return m1, m2, m3
}

func (s *debianSite) restoreThreeDirectories() {
	m1, m2, m3 := s.startInThreeDirectories()
	s.backUp()
	m2.Run("systemctl stop etcd")
	m3.Run("systemctl stop etcd; rm -r " + m3.dataDir)
	scripts := s.plan(s.desk, debianRestore)

	m2.refuses(scripts[0], "the machine of m2")
	s.restore(scripts)

	m1.Run("ls " + m1.dataDir + "-copy/member/snap/db " + m1.dataDir + ".old.1234/member/snap/db")
	m2.Run("ls " + debianDataDir + "/member/snap/db; test ! -e " + debianDataDir + "/member/etcd-monitor.plan")
}

func (s *debianSite) restoreWithLogin() {
	m1 := s.members[0]
	s.startCluster("etcd", 2379)
	for _, command := range []string{"user add root:pw", "user grant-role root root", "auth enable", "--user=root:pw snapshot save /opt/admin/b.db"} {
		m1.etcdctl(command)
	}
	for _, h := range s.members[1:] {
		h.receive("/opt/admin", m1.Path("/opt/admin/b.db"))
	}

	m1.receive("/opt/admin", s.desk.Path(strings.TrimSpace(s.desk.Run("command -v etcd-monitor"))))
	scripts := s.plan(m1, "/opt/admin/etcd-monitor ctl --local --user=root:pw snapshot restore /opt/admin/b.db")
	last := len(scripts) - 1
	s.follow(scripts[:last])
	for _, h := range s.members {
		h.etcdctl("--user=root:pw get key")
	}

	m1.step(scripts[last]+" </dev/null", 3, "needs a password")
	if said := m1.Run("ETCDCTL_PASSWORD=pw sh " + scripts[last] + " 2>&1"); !strings.Contains(said, "The cluster is usable") {
		s.t.Error(said)
	}
}

// repairQuorumBesideClone recovers from m2, after m1 was rebuilt from an earlier image of m2's disk.
func (s *debianSite) repairQuorumBesideClone() {
	m1, m2, m3 := s.startInThreeDirectories()
	m2.etcdctl("put key latest")
	m3.Run("systemctl stop etcd; rm -r " + m3.dataDir + "/member")
	m1.Run("systemctl stop etcd; rm -r " + m1.dataDir)
	m1.receive(m1.dataDir, m2.Path(m2.dataDir+"-copy/member"))
	m1.Run("chown -R etcd:etcd " + m1.dataDir)

	etcdtest.Eventually(s.t, waitTimeout, "m2 has no leader", func() bool {
		return strings.Contains(m2.etcdctl("endpoint status -w fields"), `"Leader" : 0`)
	})
	scripts := s.plan(s.desk, "etcd-monitor ctl --platform=systemd --endpoints="+m2.address+":2379 repair quorum")
	found := scripts[slices.IndexFunc(scripts, regexp.MustCompile(`/\d+-m2\.sh$`).MatchString)]
	m1.refuses(found, "with a copy of the data of m2", "MACHINE_IS_RIGHT=")

	joining := []*debianHost{m1, m3}
	for _, script := range scripts {
		switch text := s.desk.Read(script); {
		case strings.HasSuffix(script, "-all-except-m2.sh"):
			m2.refuses(script)
			m1.step(script+" "+m1.refuses(script, "has the data of m2, or a copy", "MACHINE_IS_RIGHT="), 0)
			m3.step(script, 0)
		case script == found:
			m2.step(script, 0)
		case strings.Contains(text, `"do":"join"`):
			s.join(script, joining[0])
			joining = joining[1:]
		case script == scripts[len(scripts)-1]:
			s.requireServed("latest")
			m2.step(script, 0, "The cluster is usable", "3 of 3")
		default:
			s.desk.Run("sh " + script + " --yes")
		}
	}
}

// join runs the script that adds a member, and starts that with the settings that it prints.
func (s *debianSite) join(script string, h *debianHost) {
	s.t.Helper()
	s.desk.Run(": >/run/join; { sh " + script + ` --yes && echo "exit code 0" || echo "exit code $?"; } >/run/join 2>&1 &`)
	await := func(text string) (out string) {
		etcdtest.Eventually(s.t, waitTimeout, script+" prints "+text, func() bool {
			out = s.desk.Read("/run/join")
			return strings.Contains(out, text) || strings.Contains(out, "exit code ")
		})
		if !strings.Contains(out, text) {
			s.t.Fatalf("%s does not say %q:\n%s", script, text, out)
		}
		return out
	}

	h.configure("etcd", regexp.MustCompile(`ETCD_\w+=\S+`).FindAllString(await("waiting for you"), -1)...)
	h.Run("systemctl start --no-block etcd")
	await("exit code 0")
}

// restoreBesideSecondCluster prints the plan on m1, whose directory is m1.etcd. On the other machines, the directory
// that is named after the member belongs to the second cluster.
func (s *debianSite) restoreBesideSecondCluster() {
	m1, m2, m3 := s.members[0], s.members[1], s.members[2]
	m1.keepDataIn("/var/lib/etcd/m1.etcd", "ETCD_DATA_DIR=%s")
	s.startCluster("etcd", 2379)

	for _, h := range s.members {
		h.Run("cp /lib/systemd/system/etcd.service /etc/systemd/system/etcd-events.service; systemctl add-wants multi-user.target etcd-events")
		h.Write("/etc/default/etcd-events", "ETCD_DATA_DIR=/var/lib/etcd/"+h.name+".etcd\n")
	}
	m1.configure("etcd-events", "ETCD_DATA_DIR=/var/lib/etcd/events/m1.etcd")
	s.startCluster("etcd-events", 3379)

	s.backUp()
	m2.Run("systemctl stop etcd")
	m3.Run("systemctl stop etcd etcd-events; rm -r " + m3.dataDir)
	second := func() (state string) {
		for _, h := range s.members {
			state += h.Run(`systemctl show -p InvocationID -p ActiveState etcd-events; . /etc/default/etcd-events; ls -di "$ETCD_DATA_DIR"{*,/*,/member/snap/db}`)
		}
		return state
	}

	before := second()
	m1.receive("/opt", s.desk.Path("/usr/local/sbin/etcd-monitor"))
	s.restore(s.plan(m1, "/opt/"+debianRestore))
	if after := second(); after != before {
		s.t.Errorf("the second cluster was:\n%s\nand is:\n%s", before, after)
	}

	m3.Run("systemctl start etcd-events")
	if got := m3.etcdctl("--endpoints=127.0.0.1:3379 get key --print-value-only"); got != "etcd-events\n" {
		s.t.Errorf("the second cluster serves %q", got)
	}
}
