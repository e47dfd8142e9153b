package drill

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// afterChange matches the lines of a step that may change a machine, and the end of commands that have a cleanup.
var afterChange = regexp.MustCompile(`(?m)^ *\$\{in_block\?\} (?:mv|cp|rm|mkdir|touch|chown|etcdutl|systemctl|add_drop_in|echo)\b|^\)$`)

// killedAt returns a command that runs a step, and kills all its processes when it reaches the nth of those lines.
func killedAt(step string, n int) string {
	head, body, _ := strings.Cut(step, "\n")
	count := fmt.Sprintf("left=%d; count() { left=$((left - 1)); [ $left != 0 ] || { echo KILLED NOW; kill -KILL 0; }; }", n)
	return "setsid -w bash <<'END'\n" + head + "\n" + count + "\n" + afterChange.ReplaceAllString(body, "count\n$0") + "\nEND"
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
const lanes = 4

func killEverywhere(s *Site, lane int, plan func(*Site) string) {
	n := 2 + lane // Nothing has changed before the first line.
	kills := 0
	s.beforeStep = func(m *Machine, command string) {
		if strings.Contains(command, "in_block") && strings.Contains(m.Try(killedAt(command, n)), "KILLED NOW") {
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
