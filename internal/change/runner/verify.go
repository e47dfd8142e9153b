package runner

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// ErrNotConfirmed is the failure of a last step that could not read from the cluster, or not from all of its members.
var ErrNotConfirmed = errors.New("the result is NOT CONFIRMED")

// verifyTime is how long the last step waits for etcd: for the kubelet to notice a manifest, and for an election.
const verifyTime = 30 * time.Second

// finding is what the last step has seen of a cluster.
type finding struct {
	ops.Agreement
	// silence says why the cluster has served no read. It is nil if it has.
	silence error
	// keys is the count at the planned revision. Clients may have written since, and may have compacted it.
	keys cluster.Opt[int64]
	// oldMajority names the former members that have a leader.
	oldMajority []string
	// doubts are what else keeps the cluster from being called usable.
	doubts []string
}

// verify is the last step of a plan. It changes nothing.
func (r *run) verify() error {
	flags, err := r.flagsForVerify()
	if err != nil {
		return err
	}
	if r.DryRun {
		return nil
	}

	seen := r.examine(flags)
	if doubt := r.doubtAboutID(); doubt != "" {
		seen.doubts = append(seen.doubts, "it is unknown whether this is the planned data, because "+doubt+".")
	}

	remarks, verdict := judge(r.Expected, seen)
	for _, remark := range remarks {
		r.say("%s", remark)
	}
	return cmp.Or(r.ctx.Err(), verdict)
}

func (r *run) flagsForVerify() ([]string, error) {
	switch {
	case r.Ctl != "":
		return r.ctlFlags(r.Ctl)
	case os.Getenv("ETCDCTL_ENDPOINTS") != "":
		return nil, nil
	}

	// Among several clusters on this host, --local could not choose.
	r.host, r.Machines.Own = r.look(r.ctx), r.Expected.Members
	own := r.findEtcd()
	if len(r.host.Members) < 2 || own == nil || own.Connection.Endpoint == "" || !own.GetsLogin() {
		return []string{"--local"}, nil
	}

	c := own.Connection
	flags := []string{"--endpoints=" + c.Endpoint, "--cacert=" + c.CA, "--cert=" + c.Cert, "--key=" + c.Key, "--tls-server-name=" + c.ServerName}
	return slices.DeleteFunc(flags, func(flag string) bool { return strings.HasSuffix(flag, "=") }), nil
}

// connect waits until the cluster has a quorum, or says that it needs a login. c is nil if ctl cannot connect at all.
func (r *run) connect(flags []string) (c *ops.Cluster, facts ops.Facts, err error) {
	r.await(verifyTime, func() bool {
		if c != nil {
			c.Close()
		}
		if c, facts, err = r.OpenCluster(r.ctx, flags); err != nil {
			c = nil
		}
		return cluster.IsTrue(facts.HasQuorum) || cli.IsUsageError(err) || strings.Contains(facts.PrependFailures(""), "user name is empty")
	})
	return c, facts, err
}

// connectToAll is like connect, and adds the members that ctl has left out because it sends no password to an address
// that it has only discovered. The operator has read the hosts of the planned members.
func (r *run) connectToAll(flags []string) (*ops.Cluster, ops.Facts, error) {
	c, facts, err := r.connect(flags)
	if err != nil || !cluster.IsTrue(facts.HasQuorum) {
		return c, facts, err
	}

	var more []string
	for _, listed := range facts.List {
		if m := facts.Member(listed.ID); m != nil && m.Unreached {
			more = append(more, lists.Filter(listed.ClientURLs, r.isOnPlannedHost)...)
		}
	}
	if len(more) == 0 {
		return c, facts, nil
	}

	c.Close()
	if flags, err = r.ctlFlags(facts.Ctl(slices.Concat(facts.Connection.Endpoints, more))); err != nil {
		return nil, facts, err
	}
	return r.connect(flags)
}

// awaitMembers is like connectToAll, and also waits for the planned members that start after the quorum has formed.
func (r *run) awaitMembers(flags []string) (c *ops.Cluster, facts ops.Facts, err error) {
	r.await(verifyTime, func() bool {
		if c != nil {
			c.Close()
		}
		c, facts, err = r.connectToAll(flags)
		canWaitingHelp := err == nil && cluster.IsTrue(facts.HasQuorum) && len(facts.List) > 0 // A proxy hides the list.
		return !canWaitingHelp || facts.VotersConfirmed.Or(0) >= len(r.Expected.Members)
	})
	return c, facts, err
}

func (r *run) isOnPlannedHost(url string) bool {
	u, err := host.ParseURL(url)
	return err == nil && slices.Contains(peerHosts(r.Expected.Members), u.Host)
}

func (r *run) examine(flags []string) (seen finding) {
	c, facts, err := r.awaitMembers(flags)
	if err == nil {
		defer c.Close()
		err = r.requireNoBystander(&facts)
	}
	r.askFormerMembers(&facts, &seen)
	if seen.silence = err; err != nil {
		return seen
	}

	if agreement := c.Plan(r.ctx, ops.RepairCorrupt{}, facts, func(error) {}).Agreement; agreement != nil {
		seen.Agreement = *agreement
	}
	if !cluster.IsTrue(facts.HasQuorum) {
		seen.silence = errors.New(facts.PrependFailures("no member has served a read"))
		return seen
	}

	now, revision, err := c.CountKeys(r.ctx, 0)
	if count, isKnown := now.Get(); err == nil && isKnown {
		fmt.Fprintf(r.Stdout, "\"Revision\" : %d\n\"Count\" : %d\n", revision, count)
		seen.Revision = max(seen.Revision, revision)
	}
	if err == nil && r.Expected.Keys != nil && revision >= r.Expected.Revision {
		seen.keys, _, err = c.CountKeys(r.ctx, max(r.Expected.Revision, 1))
	}
	if err != nil {
		seen.doubts = append(seen.doubts, fmt.Sprintf("the keys could not be counted: %v.", err))
	}

	if r.showStatus(flags, &facts) != nil {
		seen.doubts = append(seen.doubts, "not all members respond at the client URLs in the member list. Run: etcd-monitor diagnose")
	}

	switch holders, err := c.Holders(r.ctx); {
	case err != nil:
		seen.doubts = append(seen.doubts, fmt.Sprintf("it is unknown whether the cluster is locked for maintenance: %v.", err))
	case len(holders) > 0:
		seen.doubts = append(seen.doubts, fmt.Sprintf("operations and remedies are blocked by the lock of %s, which a backup can contain. "+
			"If that operation is no longer running, release the lock with: %s unlock", holders[0], facts.Ctl(nil)))
	}
	return seen
}

// requireNoBystander fails if the step has reached the cluster that the plan leaves alone, which says nothing of the result.
func (r *run) requireNoBystander(facts *ops.Facts) error {
	if !slices.ContainsFunc(facts.List, func(m cluster.ListedMember) bool { return step.ID(m.ID) == r.Expected.Bystander }) {
		return nil
	}
	return fmt.Errorf("the endpoints lead to cluster %s, which this plan leaves alone. "+
		"Set ETCDCTL_ENDPOINTS to those of the restored cluster, or run the step on one of its hosts", facts.MainCluster)
}

// showStatus prints the status of the members at their listed client URLs. With a login, it leaves out those that the
// operator has neither given nor read in the plan, because etcdctl sends the password to each of them.
func (r *run) showStatus(flags []string, facts *ops.Facts) error {
	if !facts.Connection.Auth.Enabled() {
		return r.RunCtl(r.ctx, append(flags, "endpoint", "status", "--cluster"))
	}

	var urls []string
	for _, listed := range facts.List {
		for _, url := range listed.ClientURLs {
			isGiven := slices.ContainsFunc(facts.Connection.Endpoints, func(e string) bool { return cluster.SameEndpoint(e, url) })
			if isGiven || r.isOnPlannedHost(url) {
				urls = append(urls, url)
			} else {
				r.say("%s is not asked for its status, because its host is not in the plan.", cluster.SafeEndpoint(url))
			}
		}
	}

	if len(urls) > 0 {
		var err error
		if flags, err = r.ctlFlags(facts.Ctl(urls)); err != nil {
			return err
		}
	}
	return r.RunCtl(r.ctx, append(flags, "endpoint", "status"))
}

// doubtAboutID says why the cluster's ID does not prove the result, or returns "".
func (r *run) doubtAboutID() string {
	switch {
	case r.Expected.ClusterID == "":
		return "the plan cannot know the ID of the cluster. Check some of your keys"
	case !r.Expected.IsAmbiguous:
		return ""
	}

	if r.readRecord() == nil && r.record.Stage >= changed && r.isMarked(r.record.Site.DataDir) && r.isInUse(r.record.Site.DataDir) {
		return ""
	}
	return "the old cluster may have the same token and ID. Repeat this step as root on the host of a member"
}

// judge compares a cluster with the plan. It fails on evidence that other data is served, and unless all planned
// members were compared. It only warns of everything else: a platform's own procedure chooses an ID that the plan
// cannot know, and an alarm or a lock is part of the planned data.
func judge(want step.Expected, seen finding) (remarks []string, verdict error) {
	warnings := slices.Clone(seen.Warnings)
	isComplete := false
	switch seen.Data {
	case "same":
		compared := fmt.Sprint(len(seen.Compared))
		if len(want.Members) > 0 {
			compared += fmt.Sprintf(" of %d planned", len(want.Members))
		}
		remarks = append(remarks, "The members have the same data. Compared "+compared+" members.")

		missing := missingMembers(want.Members, seen.Compared)
		warnings = append(warnings, missing...)
		if len(want.Members) > 0 && len(want.Members)-len(missing) != len(seen.Compared) {
			warnings = append(warnings, "the cluster has members that are not in the plan.")
		}
		isComplete = len(missing) == 0 && len(seen.Compared) >= len(want.Members)
	case "different":
	default:
		warnings = append(warnings, "it is unknown whether all members agree. Repeat this step when all of them respond, "+
			"without a gRPC proxy in between, and with the root role if etcd needs a login.")
	}

	warnings = append(warnings, seen.doubts...)
	for _, warning := range warnings {
		remarks = append(remarks, "Warning: "+warning)
	}

	switch other := otherData(want, seen); {
	case other != "":
		return remarks, fmt.Errorf("OTHER DATA IS SERVED: %s If you have skipped a step, do it now. Otherwise, keep clients away, "+
			"and keep the old data. After a restore, replace no member: write one new plan for the data directory that etcd uses, "+
			"and follow it on all machines, with the same file", other)
	case seen.silence != nil:
		return remarks, explainSilence(want, seen.silence)
	case !isComplete:
		return remarks, fmt.Errorf("the cluster serves reads, but not all planned members were compared, so %w", ErrNotConfirmed)
	case len(warnings) > 0:
		return remarks, outcome("The cluster serves reads, but is NOT CONFIRMED AS USABLE. See the warnings above.")
	}
	return remarks, outcome("The step has succeeded. The cluster is usable, and has the planned ID, " + want.ClusterID + ".")
}

// missingMembers returns a warning for each planned member that was not compared. A member may have got another name
// or address, but not both.
func missingMembers(planned []step.Member, compared []string) (warnings []string) {
	for _, m := range planned {
		url := cmp.Or(m.PeerURLs...)
		if !slices.ContainsFunc(compared, func(c string) bool { return strings.HasPrefix(c, m.Name+"=") || strings.HasSuffix(c, "="+url) }) {
			warnings = append(warnings, "missing from the comparison: "+m.Name+"="+url+". "+
				"Finish its steps of this plan, or run etcd-monitor diagnose there. If it has lost its data, use ctl member replace.")
		}
	}
	return warnings
}

// otherData returns the evidence that the cluster does not have the planned data, or "".
func otherData(want step.Expected, seen finding) string {
	if len(seen.oldMajority) > 0 {
		return "the old cluster still has a leader, and accepts writes through " + display.List(seen.oldMajority) + ". " +
			"Stop etcd there for good."
	}

	for _, id := range seen.ClusterIDs {
		if want.ClusterID != "" && id != want.ClusterID {
			return fmt.Sprintf("a member of cluster %s responds, not of %s. It has its old data, followed another plan, "+
				"or starts from another data directory than the restored one.", id, want.ClusterID)
		}
	}

	switch keys, areCounted := seen.keys.Get(); {
	case seen.Data == "different":
		return "THE MEMBERS DIFFER."
	case seen.Revision > 0 && seen.Revision < want.Revision:
		return fmt.Sprintf("the revision is %d, not %d or later.", seen.Revision, want.Revision)
	case areCounted && want.Keys != nil && keys != int64(*want.Keys):
		return fmt.Sprintf("revision %d has %d keys, not %d.", want.Revision, keys, *want.Keys)
	}
	return ""
}

func explainSilence(want step.Expected, silence error) error {
	hint := "Check it with your own client, or run: etcd-monitor diagnose"
	if len(want.Members) > 1 && !cli.IsUsageError(silence) {
		hint += "\nIf each machine followed a plan of its own, they form no cluster: follow one new plan on all"
	}

	// silence is not wrapped, because its own exit code must not replace ours.
	return fmt.Errorf("the data could not be read back from here, so %w: %s\n%s", ErrNotConfirmed, silence.Error(), hint)
}
