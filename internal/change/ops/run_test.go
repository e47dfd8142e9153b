package ops

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// scripted is a simulated cluster that records what is done to it.
type scripted struct {
	clusterClient // nil, so that an unexpected call panics

	facts  Facts
	did    []string
	before func(what string) error // may change the facts
	locked bool
	lost   bool     // someone else has released the lock
	stuck  bool     // the lock cannot be released
	notes  []string // that remain after the release

	past    []Attempt
	unknown error // of reading them
}

func (s *scripted) act(what string) error {
	s.did = append(s.did, what)
	if s.before != nil {
		return s.before(what)
	}
	return nil
}

func (s *scripted) observe(ctx context.Context) (Facts, error) {
	f := s.facts
	f.Members = slices.Clone(f.Members)
	return f, ctx.Err()
}

func (s *scripted) freshDigests(context.Context, cluster.ID) map[cluster.ID]cluster.Digest {
	return s.facts.Digests
}
func (s *scripted) compare(context.Context, *Facts)      {}
func (s *scripted) startClients(Facts) *simulatedClients { return newSimulatedClients(nil, nil) }
func (s *scripted) lock(context.Context, string) (heldLock, error) {
	s.locked = true
	return s, nil
}

func (s *scripted) checkHeld(context.Context) error {
	if s.lost {
		return errLockLost
	}
	return nil
}

func (s *scripted) release(context.Context) error {
	if s.stuck {
		return releaseError{errors.New("no quorum")}
	}
	s.locked = false
	return nil
}

func (s *scripted) leftovers(context.Context) ([]string, error) {
	if s.locked {
		return []string{"the lock remains"}, nil
	}
	return s.notes, nil
}

func (s *scripted) defragment(_ context.Context, id cluster.ID) error {
	return s.act("defragment " + id.String())
}

func (s *scripted) moveLeader(_ context.Context, _, to cluster.ID) error {
	s.facts.Leader.Leader = to
	return s.act("lead " + to.String())
}

// TestRunHandlesFailuresAndLeaderChanges covers what can happen while a plan is carried out.
func TestRunHandlesFailuresAndLeaderChanges(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for _, c := range []struct {
		name   string
		before func(*scripted, string) error
		did    string
		failed string // part of the error
		locked bool   // afterwards
	}{
		{"success", nil, "defragment 2, defragment 3, lead 2, defragment 1", "", false},
		{"another member has become the leader", func(s *scripted, what string) error {
			if what == "defragment 2" {
				s.facts.Leader.Leader = 3
			}
			return nil
		}, "defragment 2, lead 1, defragment 3, lead 2, defragment 1", "", false},
		{"a member is killed", func(s *scripted, what string) error {
			if what == "defragment 2" {
				down(3)(&s.facts)
			}
			return nil
		}, "defragment 2", "m3: it is not responding", false},
		{"the call fails, and the member answers", func(*scripted, string) error { return errors.New("no root") }, "defragment 2", "no root", false},
		{"the call fails, and the member does not answer", func(s *scripted, _ string) error {
			down(2)(&s.facts)
			return errors.New("connection lost")
		}, "defragment 2", "connection lost, and m2 has not responded since", true},
		{"the lock is released by someone else", func(s *scripted, _ string) error {
			s.lost = true
			return nil
		}, "defragment 2", "was released by someone else", false},
		{"cancelled", func(*scripted, string) error {
			cancel()
			return nil
		}, "defragment 2", "canceled", false},
	} {
		s := &scripted{facts: healthy(3)}
		if c.before != nil {
			s.before = func(what string) error { return c.before(s, what) }
		}
		o := Defragment{}
		r := runner{client: s, timeouts: Timeouts{Check: 20 * time.Millisecond, Settle: 20 * time.Millisecond}}
		if strings.HasSuffix(c.name, "answers") {
			r.timeouts.Settle = time.Minute
		}
		result, err := r.run(ctx, o, o.Plan(s.facts))
		if did := strings.Join(s.did, ", "); did != c.did {
			t.Errorf("%s: calls %q, want %q (%v)", c.name, did, c.did, err)
		}
		if (err == nil) != (c.failed == "") || err != nil && !strings.Contains(err.Error(), c.failed) {
			t.Errorf("%s: the error is %v", c.name, err)
		}
		if s.locked != c.locked || (err == nil) != (result.State == Done) {
			t.Errorf("%s: locked %t, state %s", c.name, s.locked, result.State)
		}
	}
}

// TestRunStopsWhenAllowedHoursEnd: no member is defragmented after the allowed hours, although the
// operation began before their end.
func TestRunStopsWhenAllowedHoursEnd(t *testing.T) {
	hours, err := config.ParseHours("11:00-13:00")
	if err != nil {
		t.Fatal(err)
	}
	s := &scripted{facts: healthy(3)}
	s.before = func(string) error { s.facts.Now = s.facts.Now.Add(time.Hour); return nil }
	o := Defragment{Hours: hours}
	r := runner{client: s}
	_, err = r.run(t.Context(), o, o.Plan(s.facts))
	if did := strings.Join(s.did, ", "); did != "defragment 2" || err == nil || !strings.Contains(err.Error(), "outside the allowed hours") {
		t.Errorf("calls %q: %v", did, err)
	}
}

// TestRunFailsIfLockCannotBeReleased: a lock that remains is a failure, even after a cancellation.
func TestRunFailsIfLockCannotBeReleased(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s := &scripted{facts: healthy(3), stuck: true, before: func(string) error { cancel(); return nil }}
	r := runner{client: s}
	result, _ := r.run(ctx, Defragment{}, Defragment{}.Plan(s.facts))
	if result.State != Failed || !strings.Contains(result.Error, "cancelled") || !strings.Contains(result.Error, "no quorum") {
		t.Errorf("%s: %s", result.State, result.Error)
	}
}

// TestRunTransfersLeadershipAfterSlowDefrag: a leader that was not planned to hand over the leadership does
// so if the other members took longer than expected.
func TestRunTransfersLeadershipAfterSlowDefrag(t *testing.T) {
	for slowest, want := range map[float64]string{0.2: "defragment 1", 20: "lead 2, defragment 1"} {
		s := &scripted{facts: healthy(3, small)}
		r := runner{client: s, lock: s, result: Result{Steps: []StepResult{{OwnClients: &slowest}}}}
		p := Defragment{Members: []string{"m1"}}.Plan(s.facts)
		if err := r.do(t.Context(), stepHandlers[Defrag], &s.facts, &p.Steps[0]); err != nil {
			t.Fatal(err)
		}
		if did := strings.Join(s.did, ", "); did != want {
			t.Errorf("after %v s: %q, want %q", slowest, did, want)
		}
	}
}

// TestRunSkipsAlreadyDefragmentedMembers: a plan from before another defragmentation does not defragment the
// members again.
func TestRunSkipsAlreadyDefragmentedMembers(t *testing.T) {
	s := &scripted{facts: healthy(3)}
	o := Defragment{MinGain: 64 << 20}
	p := o.Plan(s.facts)
	for i := range s.facts.Members {
		s.facts.Members[i].Status.DBSize.V = 201 << 20
	}
	r := runner{client: s}
	result, err := r.run(t.Context(), o, p)
	if err != nil || len(s.did) > 0 || len(result.Steps) != 4 || result.Steps[3].State != Needless {
		t.Errorf("calls %q: %+v, %v", s.did, result, err)
	}
}

// TestRetryableAcceptsOnlyTransientErrors: a lock must not remain because its release was attempted during an
// election, or while a member was catching up.
func TestRetryableAcceptsOnlyTransientErrors(t *testing.T) {
	for err, want := range map[error]bool{
		rpctypes.ErrGRPCTimeout: true, rpctypes.ErrGRPCLeaderChanged: true, rpctypes.ErrGRPCRequestTooManyRequests: true,
		rpctypes.ErrGRPCAuthOldRevision: true, status.Error(codes.Unknown, "raft proposal dropped"): true,
		rpctypes.ErrGRPCNoSpace: false, rpctypes.ErrGRPCPermissionDenied: false, status.Error(codes.Unknown, "something else"): false,
	} {
		if retryable(err) != want {
			t.Errorf("%v: again is %t", err, !want)
		}
	}
}
