package ops

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func without(id cluster.ID) change {
	return func(f *Facts) {
		f.Members = slices.DeleteFunc(f.Members, func(m cluster.Member) bool { return m.ID == id })
	}
}

func TestOnlyNewProblemsCountAsRegressions(t *testing.T) {
	defragmented := []StepResult{{Action: Defrag, member: 3}}
	removed := []StepResult{{Action: RemoveMember, member: 3}}
	well := healthy(3)
	alarm := func(kind string) change {
		return func(f *Facts) { f.StrayAlarms = []cluster.Alarm{{Member: 9, Type: kind}} }
	}
	ends := func(changes ...change) beforeAndAfter {
		return beforeAndAfter{before: well, after: healthy(3, changes...), steps: defragmented}
	}

	for name, c := range map[string]struct {
		beforeAndAfter
		want []string // a part of each harm
	}{
		"unchanged":           {ends(), nil},
		"another leader":      {ends(func(f *Facts) { f.Leader.Leader = 2 }), nil},
		"no leader":           {ends(func(f *Facts) { f.Leader.Leader = 0 }), []string{"no leader is known: see `etcd-monitor ctl endpoint status`"}},
		"quorum lost":         {ends(down(2), down(3), func(f *Facts) { f.HasQuorum.V = false }), []string{"lost its quorum", "m2 was healthy", "m3 was healthy"}},
		"quorum unknown":      {ends(func(f *Facts) { f.HasQuorum = cluster.Opt[bool]{} }), []string{"unknown whether the cluster has a quorum"}},
		"nothing answers":     {beforeAndAfter{before: well, steps: defragmented}, []string{"no member is responding"}},
		"split brain":         {ends(func(f *Facts) { f.SplitBrain.Leaders = cluster.Known(true) }), []string{"different leaders"}},
		"NOSPACE":             {ends(full), []string{"NOSPACE alarm was raised, and the cluster rejects writes: run `etcd-monitor ctl repair nospace`"}},
		"CORRUPT":             {ends(corrupt), []string{"`etcd-monitor ctl repair corrupt`"}},
		"an alarm of nobody":  {ends(alarm("NEW")), []string{"NEW alarm was raised"}},
		"an alarm spreads":    {beforeAndAfter{before: healthy(3, alarm("NOSPACE")), after: healthy(3, full), steps: defragmented}, nil},
		"a second alarm":      {beforeAndAfter{before: healthy(3, corrupt), after: healthy(3, corrupt, alarm("NOSPACE")), steps: defragmented}, []string{"NOSPACE"}},
		"an alarm ends":       {beforeAndAfter{before: healthy(3, full), after: well, steps: defragmented}, nil},
		"a member is down":    {ends(down(3)), []string{"m3 was healthy, but now it is not responding"}},
		"a member is unknown": {ends(func(f *Facts) { f.Member(2).Confirmed = cluster.Opt[bool]{} }), []string{"m2 was healthy, but now it is unknown"}},
		"it was down before":  {beforeAndAfter{before: healthy(3, down(3)), after: healthy(3, down(3)), steps: defragmented}, nil},
		"a member is gone":    {ends(without(3)), []string{"m3 is no longer in the member list"}},
		"we removed it":       {beforeAndAfter{before: well, after: healthy(3, without(3)), steps: removed}, nil},
		"we removed another":  {beforeAndAfter{before: well, after: healthy(3, without(3), down(2)), steps: removed}, []string{"m2 was healthy"}},
		"its removal failed":  {beforeAndAfter{before: well, after: healthy(3, down(3)), steps: removed}, []string{"m3 was healthy"}},
		"no step, a failure":  {beforeAndAfter{before: well, after: healthy(3, down(3))}, nil},
		"no step, an alarm":   {beforeAndAfter{before: well, after: healthy(3, full)}, []string{"NOSPACE"}},
		"a note remains":      {beforeAndAfter{before: well, after: well, notes: []string{"the lock remains"}}, []string{"the lock remains"}},
		"notes are unknown":   {beforeAndAfter{before: well, after: well, notesErr: errors.New("timeout")}, []string{"whether the lock was released (timeout)"}},
	} {
		got := c.regressions()
		if !slices.EqualFunc(got, c.want, func(h regression, part string) bool { return strings.Contains(h.text, part) }) {
			t.Errorf("%s: %v, want %q", name, got, c.want)
		}
	}
}

// electing is a cluster that has no leader in the first looks after its lock was released.
type electing struct {
	*scripted

	looks int
}

func (e *electing) observe(ctx context.Context) (Facts, error) {
	f, err := e.scripted.observe(ctx)
	if len(e.did) > 0 && !e.locked && e.looks > 0 {
		e.looks--
		f.Leader.Leader = 0
	}
	return f, err
}

func TestRunWaitsForElectionAfterLastStep(t *testing.T) {
	e := &electing{&scripted{facts: healthy(3)}, 2}
	r := runner{client: e, timeouts: Timeouts{Check: time.Minute}}
	o := HandOver{"m2"}
	if _, err := r.run(t.Context(), o, o.Plan(e.facts)); err != nil || e.looks > 0 {
		t.Errorf("%v, with %d looks to go", err, e.looks)
	}
}

// If the cluster ends up worse than before, both the result and the remedy history report a failure, whatever
// else happened.
func TestRunFailsIfClusterEndsUpWorse(t *testing.T) {
	for name, c := range map[string]struct {
		during func(s *scripted, cancel func())
		want   string
	}{
		"all steps are done":  {func(s *scripted, _ func()) { down(3)(&s.facts) }, "m3 was healthy"},
		"cancelled":           {func(s *scripted, cancel func()) { full(&s.facts); cancel() }, "`etcd-monitor ctl repair nospace`. Earlier error: cancelled"},
		"after the release":   {func(s *scripted, _ func()) { s.notes = []string{"a name remains"} }, "a name remains"},
		"the lock stays, too": {func(s *scripted, _ func()) { down(3)(&s.facts); s.stuck = true }, "m3 was healthy"},
	} {
		plain := Defragment{Members: []string{"m2"}}
		if name == "cancelled" {
			plain.Members = nil
		}
		remedy := Remedy{
			Operation: plain, Policy: "x",
			Wanted: func(context.Context, []Attempt) error { return nil }, Helped: func(context.Context) error { return nil },
		}

		for _, o := range []Operation{plain, remedy} {
			ctx, cancel := context.WithCancel(t.Context())
			s := &scripted{facts: healthy(3)}
			s.before = func(what string) error {
				if what == "defragment 2" {
					c.during(s, cancel)
				}
				return nil
			}

			r := runner{client: s}
			result, err := r.run(ctx, o, o.Plan(s.facts))
			cancel()
			if err == nil || errors.Is(err, context.Canceled) || result.State != Failed || !strings.Contains(result.Error, c.want) {
				t.Errorf("%s, %T: %s: %v", name, o, result.State, err)
			}
			if _, recorded := o.(Remedy); recorded && (s.past[0].Helped || !strings.Contains(s.past[0].Failure, c.want)) {
				t.Errorf("%s: recorded %+v", name, s.past)
			}
		}
	}
}

// In every case, the database files were 300 MiB when the alarm was raised.
func TestNewNoSpaceAlarmStaysUnlessFilesShrank(t *testing.T) {
	sizes := func(mib ...int64) change {
		return func(f *Facts) {
			for i, size := range mib {
				f.Members[i].Status.DBSize.V = size << 20
			}
		}
	}
	alarmed := func(f *Facts) { f.Members[0].Alarms = map[string]bool{"NOSPACE": true} }
	unknown := func(f *Facts) { clear(f.Quotas) }

	earlier := healthy(3)
	for name, c := range map[string]struct {
		now  Facts
		want bool
	}{
		"its file has shrunk":        {healthy(3, alarmed, sizes(200)), true},
		"only others have":           {healthy(3, alarmed, sizes(300, 200, 200)), false},
		"another one is full":        {healthy(3, alarmed, sizes(200, 399)), false},
		"no quota, all have shrunk":  {healthy(3, alarmed, unknown, sizes(200, 200, 200)), true},
		"no quota, one has not":      {healthy(3, alarmed, unknown, sizes(200, 200)), false},
		"a member cannot be reached": {healthy(3, alarmed, sizes(200), down(3), func(f *Facts) { f.Member(3).Unreached = true }), false},
	} {
		if err := c.now.checkSpaceFreed(&earlier); (err == nil) != c.want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
