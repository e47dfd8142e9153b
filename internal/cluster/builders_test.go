package cluster

import (
	"fmt"
	"slices"
	"time"
)

// Helpers for the test tables. A round consists of a member list and the
// replies of the endpoints. Unless a row says otherwise, each member has its
// own endpoint, where it has answered before.

const (
	c1, c2             ID = 0xc1, 0xc2
	m1, m2, m3, m4, m5 ID = 0xa1, 0xa2, 0xa3, 0xa4, 0xa5
	m6, m7             ID = 0xa6, 0xa7
)

var (
	one   = started(m1)
	three = started(m1, m2, m3)
	five  = started(m1, m2, m3, m4, m5)
	// noList: no member was asked for the member list, or none returned it.
	noList list
)

// list is a member list under construction.
type list []ListedMember

func nameOf(m ID) string { return fmt.Sprintf("m%d", uint64(m-m1)+1) }

func urlOf(m ID) string { return "http://" + nameOf(m) + ":2379" }

func started(ms ...ID) list { return list{}.started(ms...) }

func (l list) started(ms ...ID) list {
	for _, m := range ms {
		l = append(slices.Clip(l), ListedMember{ID: m, Name: nameOf(m), ClientURLs: []string{urlOf(m)}})
	}
	return l
}

// unstarted voters were added but have never run, so etcd does not know their
// names.
func (l list) unstarted(ms ...ID) list {
	for _, m := range ms {
		l = append(slices.Clip(l), ListedMember{ID: m})
	}
	return l
}

func (l list) learners(ms ...ID) list {
	for _, m := range ms {
		l = append(l.started(), ListedMember{ID: m, Name: nameOf(m), ClientURLs: []string{urlOf(m)}, IsLearner: true})
	}
	return l
}

// returnedBy is the list as returned by that member.
func (l list) returnedBy(m ID) MemberList {
	return MemberList{Endpoint: urlOf(m), Cluster: c1, From: m, Members: l}
}

// reply is the result for one endpoint.
type reply struct{ Answer }

// up: Status answered and the read was served.
func up(m ID) reply {
	labelOrID := Identity{c1, m}
	return reply{Answer{
		Endpoint: urlOf(m), Configured: true, Last: labelOrID,
		Status: &Status{
			ClusterID: c1, MemberID: m, Version: "3.6.16",
			RaftIndex: Known[uint64](100), Applied: Known[uint64](100), Revision: Known[int64](50),
		},
		Read: Read{Outcome: ReadServed, From: labelOrID, Revision: Known[int64](50)},
	}}
}

// down: the endpoint did not answer.
func down(m ID, why Reason) reply {
	s := reply{Answer{Endpoint: urlOf(m), Configured: true, Last: Identity{c1, m}}}
	return s.noStatus(why).read(why)
}

func killed(m ID) reply { return down(m, ReasonRefused) }
func frozen(m ID) reply { return down(m, ReasonTimeout) }

// learner: Status succeeds, everything else is rejected.
func learner(m ID) reply {
	s := up(m).status(func(st *Status) { st.IsLearner = true })
	s.Read = Read{Outcome: ReadNotApplicable}
	return s
}

func (s reply) status(change func(*Status)) reply {
	st := *s.Status
	change(&st)
	s.Status = &st
	return s
}

// follows sets the leader and term that the member reports.
func (s reply) follows(leader ID, term uint64) reply {
	s = s.status(func(st *Status) { st.Leader, st.Term = leader, term })
	if s.Read.Outcome == ReadServed {
		s.Read.Term = term
	}
	return s
}

func (s reply) leads(term uint64) reply { return s.follows(s.Status.MemberID, term) }

// leaderless: it has lost its leader, and its read times out.
func (s reply) leaderless(term uint64) reply { return s.follows(0, term).hangs() }

// hangs: its read times out after the whole deadline.
func (s reply) hangs() reply { return s.read(ReasonTimeout) }

func (s reply) hangsFor(d time.Duration) reply {
	s = s.hangs()
	s.Read.Failure.After = d
	return s
}

func (s reply) read(why Reason) reply {
	s.Read = Read{Outcome: ReadFailed, Failure: failure(why)}
	return s
}

// denied: PermissionDenied, which comes without a header.
func (s reply) denied() reply {
	s.Read = Read{Outcome: ReadDenied}
	return s
}

// servedBy makes the read come from a different member than the Status.
func (s reply) servedBy(m ID) reply {
	s.Read = up(m).Read
	return s
}

func (s reply) noStatus(why Reason) reply {
	f := failure(why)
	s.Status, s.StatusFailure = nil, &f
	return s
}

func (s reply) noMemberList(why Reason) reply {
	f := failure(why)
	s.ListFailure = &f
	return s
}

func failure(why Reason) Failure {
	f := Failure{Reason: why, After: 5 * time.Millisecond}
	if why == ReasonTimeout {
		f.After = 5 * time.Second
	}
	return f
}

// on sets an endpoint other than the member's own.
func (s reply) on(endpoint string) reply {
	s.Endpoint = endpoint
	return s
}

// neverSeen: no member has answered at the endpoint before.
func (s reply) neverSeen() reply {
	s.Last = Identity{}
	return s
}

// balanced: different members have answered at the endpoint.
func (s reply) balanced() reply {
	s.Balanced = true
	return s.neverSeen()
}

// discovered: not configured, but dialled as that member's advertised URL.
func (s reply) discovered() reply {
	s.Configured, s.Wanted = false, s.Last.Member
	return s.neverSeen()
}

// reached: the member has answered before at one of its advertised URLs.
func (s reply) reached() reply {
	s.Reached = true
	return s
}

// scattered: each call may reach another member.
func (s reply) scattered() reply {
	s.Scattered = true
	return s.balanced()
}

// after: another cluster answered at this endpoint before.
func (s reply) after(c ID) reply {
	s.Former = c
	return s
}

// in moves the member to another cluster.
func (s reply) in(c ID) reply {
	s.Last.Cluster = c
	if s.Status != nil {
		s = s.status(func(st *Status) { st.ClusterID = c })
	}
	if s.Read.From.Cluster != 0 {
		s.Read.From.Cluster = c
	}
	return s
}

func (s reply) revision(r int64) reply {
	s.Read.Revision = Known(r)
	return s
}

func (s reply) applied(a uint64) reply {
	return s.status(func(st *Status) {
		st.Applied, st.RaftIndex, st.Revision = Known(a), Known(a), Known(int64(a)-50)
	})
}

func (s reply) alarm(kind string, ms ...ID) reply {
	return s.status(func(st *Status) {
		for _, m := range ms {
			st.Alarms = append(slices.Clip(st.Alarms), Alarm{m, kind})
		}
	})
}

// round is an observation under construction.
type round struct{ Observation }

// round returns the observation of these replies. The list comes from a
// confirmed member or, if there is none, from any voter that answers.
func (l list) round(replies ...reply) round {
	r := round{Observation{Cluster: "test", Start: time.Unix(1000, 0), End: time.Unix(1001, 0)}}
	lister := -1
	for i, s := range replies {
		r.Answers = append(r.Answers, s.Answer)
		if s.Status == nil || s.Read.Outcome == ReadNotApplicable {
			continue
		}
		if lister < 0 || s.confirmed() && !replies[lister].confirmed() {
			lister = i
		}
	}
	if l != nil && lister >= 0 {
		st := replies[lister].Status
		returned := l.returnedBy(st.MemberID)
		returned.Cluster, returned.Endpoint = st.ClusterID, replies[lister].Endpoint
		r.Lists = []MemberList{returned}
	}
	return r
}

// lists replaces the member lists that were returned.
func (r round) lists(ls ...MemberList) round {
	r.Lists = ls
	return r
}

// secondPass adds the second pass, with these replies for the endpoints that it must
// query.
func (r round) secondPass(replies ...reply) round {
	ask := EndpointsToRecheck(r.Observation)
	for _, s := range replies {
		if slices.Contains(ask, s.Endpoint) {
			r.Second = append(r.Second, s.Answer)
		}
	}
	return r
}

// repeated: the second pass has the same replies as the first.
func (r round) repeated() round {
	for _, a := range r.Answers {
		r = r.secondPass(reply{a})
	}
	return r
}

// rivals: these clusters answered at the same time in an earlier round.
func (r round) rivals(ids ...ID) round {
	r.Rivals = ids
	return r
}

// remembers sets the member list of an earlier round.
func (r round) remembers(l list) round {
	r.Remembered = l
	return r
}
