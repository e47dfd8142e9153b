package observe

import (
	"fmt"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// quota is that of the members of a stage, in bytes.
const quota = 2 << 20

// A stage is a real or fake cluster of three voters, with the faults that can be injected into
// both.
type stage struct {
	endpoints []string
	leader    int

	kill, restart, freeze, thaw, isolate func(member int)
	heal, raiseNoSpace                   func()
}

func fakeStage(t *testing.T, s scenario) stage {
	t.Helper()
	f := newFake(t, 3+s.learners)
	for i, m := range f.Servers() {
		m.SetScript(fake.Script{Learner: i >= 3, Status: func(r *pb.StatusResponse) { r.DbSizeQuota = quota }})
	}

	return stage{
		endpoints:    f.Endpoints(),
		kill:         func(i int) { f.Server(i).Kill() },
		restart:      func(i int) { f.Server(i).Restart() },
		freeze:       func(i int) { f.Server(i).Freeze() },
		thaw:         func(i int) { f.Server(i).Thaw() },
		isolate:      func(i int) { f.Server(i).Isolate() },
		heal:         f.Heal,
		raiseNoSpace: func() { f.SetNoSpace(true) },
	}
}

func realStage(t *testing.T, s scenario) stage {
	t.Helper()
	e := etcdtest.New(t, etcdtest.Options{Learners: s.learners, Proxied: len(s.isolated) > 0, QuotaBytes: quota})
	leader, _, _ := leaderOf(t, e)

	return stage{
		endpoints:    e.Endpoints(),
		leader:       leader,
		kill:         func(i int) { etcdtest.OK(t, e.Member(i).Kill()) },
		restart:      func(i int) { etcdtest.OK(t, e.Member(i).Launch()) },
		freeze:       func(i int) { etcdtest.OK(t, e.Member(i).Freeze()) },
		thaw:         func(i int) { etcdtest.OK(t, e.Member(i).Thaw()) },
		isolate:      func(i int) { etcdtest.OK(t, e.Isolate(i, etcdtest.Blackhole)) },
		heal:         e.Heal,
		raiseNoSpace: func() { etcdtest.OK(t, e.RaiseNoSpace(t.Context())) },
	}
}

// index returns the member that has a role: L leads at first, A and B follow.
func (s stage) index(role string) int { return (s.leader + strings.Index("LAB", role)) % 3 }

// each calls do with the members that have the roles, such as "A B".
func (s stage) each(roles string, do func(member int)) {
	for role := range strings.FieldsSeq(roles) {
		do(s.index(role))
	}
}

// resolveRoles replaces the roles in an expectation with the labels or endpoints of their members.
func (s stage) resolveRoles(e expect) expect {
	out := expect{}
	for name, want := range e {
		switch fact, role, _ := strings.Cut(name, " "); {
		case len(role) != 1:
		case fact == "reason":
			name = fact + " " + s.endpoints[s.index(role)]
		default:
			name = fmt.Sprint(fact, " m", s.index(role))
		}
		out[name] = want
	}
	return out
}
