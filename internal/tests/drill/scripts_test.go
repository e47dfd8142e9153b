package drill

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

var scriptDrills = []Drill{{
	Name: "a backup is restored with scripts",
	Run: func(s *Site) {
		m1 := s.Machine(1)
		m1.Run("etcd-monitor ctl snapshot save b.db", "etcdctl del --prefix "+TestKeyPrefix)
		steps := writtenScripts(s, "etcd-monitor ctl snapshot restore b.db")
		swap, retire, start := steps[3], steps[4], steps[5]

		for _, early := range []string{swap, retire, start} {
			m1.RunExpectingFailure(m1.script(early))
		}
		s.Eventually("m1 still serves", m1.Read)

		for i, m := range s.Machines() {
			s.RequireOutput(steps[i], m.Name())
			other := s.Machine((i+1)%3 + 1)
			s.RequireOutput(other.RunExpectingFailure(other.script(steps[i])), "the machine of "+other.Name(), steps[other.Index()])

			m.Run(m.script(steps[i]))
			s.RequireOutput(m.Run(m.script(steps[i])), "already done")
		}
		for _, step := range []string{swap, retire, start} {
			for _, m := range s.Machines() {
				m.Run(m.script(step))
			}
		}
		s.AwaitRecovery(3)
		s.RequireOutput(m1.Run(m1.script(steps[6], "ETCDCTL_ENDPOINTS="+m1.ClientURL())), "same data")

		m1.Run("etcdctl put afterwards acknowledged")
		for _, again := range []int{0, 3, 5} {
			s.RequireOutput(m1.Run(m1.script(steps[again])), "already done", steps[again+1])
		}
		s.RequireOutput(m1.Run("etcdctl get afterwards"), "acknowledged")
		s.AwaitRecovery(3)
	},
}, {
	Name:    "a new cluster is founded with scripts, with authentication and certificates",
	Options: secured,
	Run: func(s *Site) {
		m1, m2, m3 := s.Machine(1), s.Machine(2), s.Machine(3)
		m2.KillAndWipe()
		m3.KillAndWipe()
		m1.Run("systemctl stop etcd")

		founded := false
		steps := writtenScripts(s, "etcd-monitor ctl repair quorum --data-dir=/var/lib/etcd")
		for _, step := range steps {
			text := m1.Run("head -n 3 plan/" + step)
			switch {
			case strings.HasSuffix(step, "-all-except-m1.sh"):
				s.RequireOutput(m1.RunExpectingFailure(m1.script(step)), "only on the others")
				m2.Run(m2.script(step))
				m3.Run(m3.script(step))
			case strings.Contains(text, "starts a new cluster"):
				m1.Run(m1.script(step))
				s.RequireOutput(m1.Run(m1.script(step)), "already done")
				founded = true
			case strings.Contains(text, "adds m2"):
				m2.Join(m1.script(step), unblock, "systemctl start etcd")
			case strings.Contains(text, "adds m3"):
				m3.Join(m1.script(step)+" --yes", unblock, "systemctl start etcd")
			default:
				m1.Run(m1.script(step))
			}
		}

		if !founded {
			s.T.Error("no script has founded a new cluster")
		}
		s.AwaitRecovery(3)

		for _, again := range steps {
			m := m1
			if strings.HasSuffix(again, "-all-except-m1.sh") {
				m = m2
			}
			m.Run(m.script(again))
		}
		s.AwaitRecovery(3)
		m1.RunExpectingFailure("grep -F " + secured.Auth.RootPassword + " plan/*.sh")
	},
}}

// writtenScripts runs a command with --out on the first machine, and returns the names of the scripts in its outline.
func writtenScripts(s *Site, command string) (names []string) {
	s.T.Helper()
	overview := s.Machine(1).Run(command + " --out=plan")
	if strings.Count(overview, "\n") > 30 {
		s.T.Errorf("this does not fit on a screen:\n%s", overview)
	}

	for _, listed := range regexp.MustCompile(`\[(\S+\.sh)\]`).FindAllStringSubmatch(overview, -1) {
		names = append(names, listed[1])
	}
	return names
}

// script copies one script to the machine, and returns a command that runs it as sudo would: without the operator's
// variables, except those given. It also starts in another directory. PATH stays, so that the stand-ins come first.
func (m *Machine) script(name string, variables ...string) string {
	s := m.site
	s.T.Helper()
	content, err := os.ReadFile(filepath.Join(s.Dir, "plan", name))
	etcdtest.OK(s.T, err)

	copied := filepath.Join(s.T.TempDir(), name)
	etcdtest.OK(s.T, os.WriteFile(copied, []byte(m.replaceExamples(string(content))), 0o600))
	return `env -i -C / PATH="$PATH" ` + strings.Join(lists.Map(append(s.systemd.env(m), variables...), display.ShellQuote), " ") + " sh " + display.ShellQuote(copied)
}
