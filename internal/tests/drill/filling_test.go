package drill

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// leading makes m1 the leader, for the commands that name it.
func leading(s *Site) *Machine {
	m1 := s.Machine(1)
	m1.MakeLeader()
	s.Set("LEADER", m1.ClientURL())
	return m1
}

// A write has several values, which are small so that the database has few free pages.
const (
	valuesPerWrite = 16
	valueSize      = 8000
	writeSize      = valuesPerWrite * valueSize
)

// sameKeys and newKeys name the key of a value: old revisions take the space, or current keys do.
func sameKeys(i int) string { return reports + strconv.Itoa(i%valuesPerWrite) }
func newKeys(i int) string  { return fmt.Sprintf("%s%05d", reports, i) }

// write writes about that many bytes through m1.
func write(s *Site, key func(int) string, bytes int) error {
	client := s.Cluster.Client(s.T, s.Machine(1).ClientURL())
	for n := range bytes / writeSize {
		var puts []clientv3.Op
		for i := range valuesPerWrite {
			puts = append(puts, clientv3.OpPut(key(n*valuesPerWrite+i), strings.Repeat("v", valueSize)))
		}
		if _, err := client.Txn(s.T.Context()).Then(puts...).Commit(); err != nil {
			return err
		}
	}
	return nil
}

// overflow fills the smallest quota until a member raises NOSPACE, and returns the leader.
func overflow(s *Site, key func(int) string) *Machine {
	s.T.Helper()
	m1, smallest := leading(s), quota
	if s.drill.Options.MemberFlags != nil {
		smallest = smallQuota
	}
	if err := write(s, key, smallest+writeSize); !errors.Is(err, rpctypes.ErrNoSpace) {
		etcdtest.OK(s.T, err)
	}

	// A member notices its size only with a write after it has committed the others.
	client := s.Cluster.Client(s.T, m1.ClientURL())
	s.Eventually("the alarm is raised", func(ctx context.Context) error {
		_, rejected := client.Put(ctx, "/drill/probe", "")
		alarms, err := client.AlarmList(ctx)
		if err == nil && len(alarms.Alarms) == 0 {
			err = errors.Join(errors.New("there is none"), rejected)
		}
		return err
	})
	return m1
}

// nearlyFill fills more than 90 % of the quota with old revisions, and returns the leader.
func nearlyFill(s *Site) *Machine {
	s.T.Helper()
	m1 := leading(s)
	etcdtest.OK(s.T, write(s, sameKeys, quota*90/100))

	// The size counts the last writes only when the backend has committed them.
	s.Eventually("the database has its size", func(ctx context.Context) error {
		status, err := m1.Status(ctx)
		if err == nil && status.DbSizeInUse <= quota*90/100 {
			err = fmt.Errorf("only %d bytes are in use", status.DbSizeInUse)
		}
		return err
	})
	return m1
}

// removeThird removes m3 from the cluster and from the operator's endpoints.
func removeThird(s *Site) {
	m1 := s.Machine(1)
	m1.Repeat("etcd-monitor ctl member remove m3")
	m1.Run("export ETCDCTL_ENDPOINTS=" + m1.ClientURL() + "," + s.Machine(2).ClientURL())
}

// relieved checks that no database takes more than half of the quota, and that writes work.
func relieved(s *Site, voters int) {
	s.T.Helper()
	list, err := s.Cluster.Client(s.T, s.Machine(1).ClientURL()).MemberList(s.T.Context())
	etcdtest.OK(s.T, err)
	for _, member := range list.Members {
		m := s.Machines()[slices.IndexFunc(s.Machines(), func(m *Machine) bool { return m.ID() == member.ID })]
		s.Eventually(m.Name()+" has space", func(ctx context.Context) error {
			status, err := m.Status(ctx)
			if err == nil && status.DbSize > quota/2 {
				err = fmt.Errorf("its database takes %d bytes", status.DbSize)
			}
			return err
		})
	}
	acceptsWrites(s, voters)
}

// acceptsWrites checks that the alarm stays away, also after writes that would raise it again.
func acceptsWrites(s *Site, voters int) {
	s.T.Helper()
	s.AwaitRecovery(voters)
	etcdtest.OK(s.T, write(s, sameKeys, 5*writeSize))
	s.AwaitRecovery(voters)
}

// forEach runs commands for one member after the other.
func forEach(commands []string, machines ...*Machine) {
	for _, m := range machines {
		m.site.Set("ONE", m.ClientURL())
		m.Run(commands...)
	}
}

// withoutVariables makes the shell forget the cluster, and returns the start of a command of ctl
// that reaches this machine by a flag. Advice that loses the flag then finds no etcd.
func withoutVariables(s *Site, m *Machine) string {
	m.Run("export ETCDCTL_ENDPOINTS=unix://" + s.Dir + "/none")
	return "etcd-monitor ctl --endpoints=" + m.ClientURL()
}

// diagnosedRepair returns the first command that diagnose advises under NOSPACE, which must be the repair.
func diagnosedRepair(m *Machine, flags ...string) string {
	m.site.T.Helper()
	_, steps, _ := strings.Cut(m.Diagnose("EtcdAlarmActive", flags...), "NEXT STEPS")
	commands := slices.DeleteFunc(PrintedCommands(steps), func(c string) bool { return strings.HasPrefix(c, "export ") })
	m.site.RequireOutput(commands[0], "repair nospace")
	return commands[0]
}

var inSentence = regexp.MustCompile("`([^`]+)`" + `|(?m:^ {7}(\S.*))`)

// quoted returns the commands in the sentences of an output that match the expression.
func quoted(s *Site, output, expression string) []string {
	s.T.Helper()
	var commands []string
	for _, match := range inSentence.FindAllStringSubmatch(output, -1) {
		if command := match[1] + match[2]; regexp.MustCompile(expression).MatchString(command) {
			commands = append(commands, command)
		}
	}
	if len(commands) == 0 {
		s.T.Fatalf("the output has no command like %s:\n%s", expression, output)
	}
	return commands
}

// lacks fails the drill if the output has one of the texts, which would be wrong advice.
func lacks(s *Site, output string, texts ...string) {
	s.T.Helper()
	for _, text := range texts {
		if strings.Contains(output, text) {
			s.T.Errorf("the output mentions %q:\n%s", text, output)
		}
	}
}

// history returns how many revisions the runbook's command shows since the last compaction.
func history(m *Machine) int {
	s := m.site
	output := m.Follow("EtcdCompactionStalled#diagnosis")
	current, err := strconv.Atoi(s.Find(output, `current_revision (\d+)`))
	etcdtest.OK(s.T, err)
	compacted, err := strconv.Atoi(s.Find(output, `compact_revision (-?\d+)`))
	etcdtest.OK(s.T, err)
	return current - compacted
}
