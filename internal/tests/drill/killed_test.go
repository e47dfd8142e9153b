package drill

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// killedAt returns a command that runs a step, and kills all its processes when it has reported the nth line of its
// progress. That happens some way into its next change. The runner's own tests stop between any two.
func killedAt(step string, n int) string {
	kill := fmt.Sprintf(`grep -m %d -E '^(On this machine|Done:|20..-..-..T)' | { [ $(wc -l) != %[1]d ] || { echo KILLED NOW; kill -KILL 0; }; }`, n)
	return "setsid -w bash <<'END'\n" + step + " 2>&1 | " + kill + "\nEND"
}

// TestKilledStepsAreRepeated follows a plan again and again, and kills each of its steps one change later each time.
func TestKilledStepsAreRepeated(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for name, plan := range map[string]func(*Site) string{
		"restore": func(s *Site) string {
			return s.Machine(1).Run("rm -f b.db; etcd-monitor ctl snapshot save b.db >/dev/null 2>&1", "etcd-monitor ctl snapshot restore b.db")
		},
		"new cluster": func(s *Site) string {
			s.Machine(2).Run("systemctl stop etcd")
			s.Machine(1).Run("systemctl stop etcd")
			return s.Machine(1).Run("etcd-monitor ctl repair quorum --data-dir=/var/lib/etcd")
		},
	} {
		for lane := range lanes {
			if lane != 1 && !everything() {
				continue
			}
			t.Run(fmt.Sprint(name, " ", lane), func(t *testing.T) {
				t.Parallel()
				Drill{Options: etcdtest.Options{Members: 2}, Run: func(s *Site) { killEverywhere(s, lane, plan) }}.Perform(t, "3.6")
			})
		}
	}
}

// lanes is the number of clusters that share the lines of a plan, to save time.
const lanes = 2

func killEverywhere(s *Site, lane int, plan func(*Site) string) {
	n := 1 + lane
	kills := 0
	s.beforeStep = func(m *Machine, command string) {
		switch {
		case addedMember.MatchString(command):
			m.Try(": >said; " + command + " --yes >said 2>&1 &\nuntil grep -q 'waiting for you' said; do kill -0 $!; sleep 0.1; done; kill $!; wait")
		case strings.Contains(command, `"do":"verify"`), !strings.Contains(command, `"data_dir"`):
		case strings.Contains(m.Try(killedAt(command, n)), "KILLED NOW"):
			kills++
		}
	}

	for before := -1; kills > before; n += lanes {
		before = kills
		carryOut(s, plan(s))
		for _, m := range s.Machines() {
			m.Run("systemctl restart etcd")
		}
		s.AwaitRecovery(2)
	}

	if kills == 0 {
		s.T.Error("no step was killed")
	}
}
