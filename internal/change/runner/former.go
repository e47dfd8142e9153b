package runner

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
)

// Former members are those of the old cluster that a plan does not restore. If they are a majority, they go on accepting
// writes beside the new cluster, and neither of the two notices the other.

// compareWithOldData says what this machine's data knows and the plan may not, because it was made elsewhere or earlier.
// The record keeps the former members for the last step.
func (r *run) compareWithOldData() {
	stored, err := datadir.Inspect(r.ctx, r.dir, r.dir+"/member/wal", datadir.Identity)
	if err != nil || len(stored.Members) == 0 { // A restore is often needed because the data is missing or damaged.
		if stored.DatabaseDamage != "" || (err != nil && !errors.Is(err, fs.ErrNotExist)) {
			r.say("The data here cannot be read, so it was not compared with the backup, and may list members that this plan does not restore.")
		}
		return
	}

	ofBackup := r.Member.IDs
	isInBackup := func(m cluster.ListedMember) bool { return slices.Contains(ofBackup, step.ID(m.ID)) }
	if len(ofBackup) > 0 && !slices.ContainsFunc(stored.Members, isInBackup) {
		r.say("Warning: the data here is of cluster %s, which has no member ID in common with the backup. "+
			"That is expected only after a rebuild or a restore. All of its keys will be replaced.", stored.ClusterID)
	}

	// The step of a planned member is named after it.
	stays := func(m step.Member) bool { return m.Step == m.Name }
	planned := slices.Concat(r.Machines.Own, lists.Filter(r.Machines.Others, stays))
	r.record.Former = snapshot.CompareMembers(stored.Members, planned, r.lookUp).Witnesses()
	if len(r.record.Former) > 0 {
		names := lists.Map(r.record.Former, func(m step.Witness) string { return m.Name })
		r.say("The data here also lists %s, which this plan does not restore. Run the step for %s there.",
			display.List(names), snapshot.FormerMembers)
	}
}

// requireNoBystanderHere keeps a rehearsal from replacing a running member of the cluster that its plan leaves alone.
// Addresses cannot tell, because the rehearsal may have other ports on the same host.
func (r *run) requireNoBystanderHere() error {
	dir := r.dirWithData()
	for _, m := range r.Machines.Others {
		if isBystander := m.Step == ""; isBystander && slices.Contains(m.IDs, ownerOfData(dir)) && r.isInUse(dir) {
			return r.confirmMachine(fmt.Sprintf("etcd is running on %s as %s, of the cluster that this plan leaves alone. "+
				"The next steps would stop it.", dir, m.Name))
		}
	}
	return nil
}

// formerMembers returns those of the plan, and those that this machine's old data has listed.
func (r *run) formerMembers() ([]step.Witness, error) {
	former := slices.Clone(r.Expected.Former)
	err := r.readRecord()
	for _, m := range r.record.Former {
		if !slices.ContainsFunc(former, func(other step.Witness) bool { return other.ID == m.ID }) {
			former = append(former, m)
		}
	}
	return former, err
}

// askFormerMembers adds what the former members say of themselves to the finding. facts are those of the new cluster.
func (r *run) askFormerMembers(facts *ops.Facts, seen *finding) {
	former, err := r.formerMembers()
	if isNeedless := r.Expected.WasCompared && errors.Is(err, errNeedsRoot); err != nil && !isNeedless {
		seen.doubts = append(seen.doubts, fmt.Sprintf("it is unknown whether the old data has listed other members: %v.", err))
	}

	// A platform's own procedure may give a machine its old ID again.
	former = lists.Filter(former, func(m step.Witness) bool { return cluster.FindMember(facts.List, cluster.ID(m.ID)).ID == 0 })
	var urls []string
	for _, m := range former {
		urls = append(urls, m.URLs...)
	}

	// They may be electing a leader, because the plan has stopped theirs.
	var said answers
	runs := func(m step.Witness) bool {
		_, isKnown := said.of(m.ID)
		return isKnown
	}
	hasLeader := func(m step.Witness) bool { // A learner keeps reporting a leader that is gone.
		s, _ := said.of(m.ID)
		return s.HasLeader && !s.IsLearner
	}
	_ = r.eachSecond(func() (isSettled bool, _ error) { // The only error is that of the context, which verify returns.
		said = r.askWith(facts.Connection.TLS, urls)
		return slices.ContainsFunc(former, hasLeader) || !slices.ContainsFunc(former, runs), nil
	})

	// A member that rejects our certificate, or whose certificate we reject, may well have a leader.
	hidesItself := func(url string) bool {
		_, hasAnswered := said[url]
		return !hasAnswered && r.accepts(r.ctx, url)
	}
	for _, m := range former {
		switch {
		case hasLeader(m):
			seen.oldMajority = append(seen.oldMajority, m.Name)
		case runs(m):
			seen.doubts = append(seen.doubts, "the former member "+m.Name+" still serves its old data. Stop it for good.")
		case slices.ContainsFunc(m.URLs, hidesItself):
			seen.doubts = append(seen.doubts, "something accepts connections at the address of the former member "+m.Name+
				", but does not say what it is. Make sure that etcd is stopped there.")
		case len(m.URLs) > 0:
			r.say("The former member %s does not respond at %s.", m.Name, strings.Join(lists.Map(m.URLs, cluster.SafeEndpoint), ","))
		}
	}
}
