package runner

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// A plan may have been printed on the wrong side of a partition, or before the quorum returned. So a step asks again
// before it stops a member:
//
//   - If a voting member has a leader, the step refuses.
//   - If the member itself repeatedly reports that it has no leader, the step continues.
//   - Otherwise the state is unknown, and the operator must confirm the step.

// looksForLeader is how often a member must deny a leader, a second apart. One answer could fall into an election.
const looksForLeader = 6

var errHasQuorum = errors.New("the cluster has a quorum, and needs no recovery. If you mean another, give its --endpoints. " +
	"Only if the etcd of this machine is not one of its members, stop it, and repeat this step")

// requireLostQuorum fails if the step might stop a working majority, or start a second cluster beside one.
func (r *run) requireLostQuorum() error {
	switch q := r.Quorum; {
	case q == nil:
		return nil
	case q.Idle > 0:
		return first(r.requireNoLeaders, r.requireNoMajority)
	case !r.isStopped():
		return first(r.requireNoLeaders, r.requireNoOwnLeader)
	case r.Do == step.Found, q.Survivor != 0 && ownerOfData(r.dir) == q.Survivor:
		return r.requireNoLeaders()
	case r.Do == step.Swap, r.Do == step.Empty, r.Do == step.Rejoin && len(r.Machines.Others) > 0:
		return r.requireNoOldLeader()
	}
	return nil
}

// requireNoOldLeader guards the data of a stopped member. By now, the new cluster may have a quorum. In a platform's
// own procedure, the survivor keeps its ID there, so the step's other machines do not count.
func (r *run) requireNoOldLeader() error {
	survivor := step.IDs(r.Machines.Others...)
	mustHaveLeft := func(m step.Witness) bool { return !m.IsLearner && !slices.Contains(survivor, m.ID) }

	said := r.askAll(r.urlsOf(mustHaveLeft))
	for _, m := range lists.Filter(r.Quorum.Members, mustHaveLeft) {
		if s, _ := said.of(m.ID); s.HasLeader && !s.IsLearner {
			// This has its own value: what an earlier step had confirmed for want of answers must not overrule an answer.
			doubt := "The old cluster has a quorum again: its member " + m.ID.String() +
				" has a leader. It needs no recovery: start this member, or replace it."
			return r.requireConfirmation(quorumIsLost, r.Plan+"-despite-leader", doubt, "the quorum is lost")
		}
	}
	return nil
}

func (r *run) confirmLostQuorum(doubt string) error {
	return r.requireConfirmation(quorumIsLost, r.Plan, doubt, "the quorum is lost")
}

const quorumIsUnknown = "Cannot find out whether etcd belongs to a working majority, which this step would destroy."

// answers holds what the members have said of themselves, by URL.
type answers map[string]look.Standing

func (r *run) askAll(urls []string) answers {
	q := r.Quorum
	return r.askWith(config.TLS{CAFile: q.CA, CertFile: q.Cert, KeyFile: q.Key, ServerName: q.ServerName, InsecureSkipVerify: q.SkipVerify}, urls)
}

func (r *run) askWith(tls config.TLS, urls []string) answers {
	found := make([]cluster.Opt[look.Standing], len(urls))
	var asking sync.WaitGroup
	for i, url := range urls {
		asking.Go(func() { found[i] = r.ask(r.ctx, tls, url) })
	}
	asking.Wait()

	all := answers{}
	for i, url := range urls {
		if standing, isKnown := found[i].Get(); isKnown {
			all[url] = standing
		}
	}
	return all
}

// of returns the answer of a member. That of any other at its address leaves it unknown.
func (a answers) of(id step.ID) (_ look.Standing, isKnown bool) {
	return lists.Find(slices.Collect(maps.Values(a)), func(s look.Standing) bool { return step.ID(s.ID) == id })
}

// urlsOf returns the URLs that may lead to the members that fit.
func (r *run) urlsOf(fits func(step.Witness) bool) []string {
	urls := slices.Clone(r.Quorum.Endpoints)
	for _, m := range lists.Filter(r.Quorum.Members, fits) {
		urls = append(urls, m.URLs...)
	}
	return urls
}

// askOwn asks the member whose data is on this machine.
func (r *run) askOwn(id step.ID) (_ look.Standing, isKnown bool) {
	return r.askAll(r.urlsOf(func(m step.Witness) bool { return m.ID == id })).of(id)
}

// requireNoLeaders fails at any sign of a quorum. Passing it does not prove that the quorum is lost.
func (r *run) requireNoLeaders() error {
	var strangers []string
	known := r.urlsOf(func(step.Witness) bool { return true })
	for url, s := range r.askAll(slices.Concat(known, r.Quorum.Peers)) {
		listed, isListed := lists.Find(r.Quorum.Members, func(m step.Witness) bool { return m.ID == step.ID(s.ID) })
		switch {
		case !s.HasLeader, s.IsLearner, listed.IsLearner: // A learner never campaigns, so it keeps reporting a leader that is gone.
		case isListed && slices.Contains(known, url):
			return errHasQuorum
		default:
			strangers = append(strangers, url)
		}
	}

	if len(strangers) == 0 {
		return nil
	}
	slices.Sort(strangers)
	return r.confirmLostQuorum("A cluster that has a quorum responds at " + strings.Join(strangers, " ") +
		". If it is this one, it needs no recovery: replace the failed member instead.")
}

func (r *run) requireNoOwnLeader() error {
	own := ownerOfData(r.dir)
	return r.eachSecond(func() (isSettled bool, _ error) {
		switch s, isKnown := r.askOwn(own); {
		case isKnown && s.HasLeader && !s.IsLearner: // A learner is part of no majority.
			return true, errHasQuorum
		case !isKnown && !r.isStopped():
			return true, r.confirmLostQuorum(quorumIsUnknown)
		}
		return false, nil
	})
}

// requireNoMajority guards a step that replaces all members from one machine. One answer is not enough there, because
// the members that do not respond may form a majority behind a partition.
func (r *run) requireNoMajority() error {
	counts := func(m step.Witness) bool { return m.Counts }
	return r.eachSecond(func() (isSettled bool, _ error) {
		said := r.askAll(r.urlsOf(counts))
		idle := lists.Count(r.Quorum.Members, func(m step.Witness) bool { return m.Counts && r.isIdle(m, said) })
		if idle < r.Quorum.Idle {
			return true, r.confirmLostQuorum(quorumIsUnknown)
		}
		return false, nil
	})
}

func (r *run) eachSecond(look func() (isSettled bool, _ error)) error {
	for i := range looksForLeader {
		if i > 0 && !background.Sleep(r.ctx, time.Second) {
			return r.ctx.Err()
		}
		if isSettled, err := look(); isSettled {
			return err
		}
	}
	return nil
}

var stoppedOnTalos = lazyregexp.New(`(?m)^STATE +(Waiting|Preparing|Finished|Failed) *$`)

// isIdle reports whether a member has no leader or is stopped. A refused connection proves neither, because a firewall
// can refuse too. Only Talos can report a stopped member to another machine.
func (r *run) isIdle(m step.Witness, said answers) bool {
	switch s, isKnown := said.of(m.ID); {
	case isKnown:
		return !s.HasLeader && !s.IsLearner
	case r.site.Name != platform.Talos:
		return ownerOfData(r.dir) == m.ID && r.isStopped()
	case m.Node == "":
		return false
	case stoppedOnTalos.MatchString(r.query("talosctl", "-n", m.Node, "service", "etcd")):
		return true
	}

	return slices.ContainsFunc(strings.Split(r.query("talosctl", "-n", m.Node, "etcd", "status"), "\n"), func(line string) bool {
		return strings.Contains(line, fmt.Sprintf("%016x ", uint64(m.ID))) && strings.Contains(line, "etcdserver: no leader")
	})
}
