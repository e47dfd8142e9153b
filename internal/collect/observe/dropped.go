package observe

// Service discovery often lists only the members that are running, so a member loses its endpoint just when it
// fails. This file keeps watching each member's last address until the member leaves etcd's member list.
//
// That address may belong to somebody else by now. It never gets a password or a token, and only failures
// and certificates that we trust are used, so nothing that responds there can look like a second cluster.

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// dropGrace is how long a member that is shutting down may outlive its endpoint. One that responds for longer
// was unlisted on purpose, and our way to it may be closed next.
const dropGrace = 5 * time.Minute

// lastAddress is what we know about a configured endpoint that has led to a member. The observer's mu guards it.
type lastAddress struct {
	cluster      cluster.ID
	clientURLs   []string  // as the member advertised them
	configuredAt time.Time // when a round last used the endpoint for the member
	taken        bool      // the endpoint is still configured, but leads elsewhere

	// failure is the latest one: no response, unless the member has identified itself since, or a read that is
	// not served.
	failure *cluster.Answer
	// downSince is when the endpoint began to fail. It is zero unless it was still configured then.
	downSince time.Time
	// doubtful is true if the failure counts only with the confirmation of the member's peers.
	doubtful bool

	checking              bool // a background check is in progress
	checkedAt, answeredAt time.Time
}

// isDown reports whether nobody responded at the endpoint.
func isDown(a cluster.Answer) bool {
	return a.StatusFailure != nil && a.StatusFailure.Reason.Down() && !a.Answered()
}

// isLeaderless reports whether voters have responded, but none of them has a leader. Failed reads would not show
// that, because the cluster may merely be slow.
func isLeaderless(members []cluster.Member) bool {
	reports := func(hasLeader bool) bool {
		return slices.ContainsFunc(members, func(m cluster.Member) bool { return m.HasLeader == cluster.Known(hasLeader) })
	}
	return reports(false) && !reports(true)
}

// ownerOf returns the member against which a failure at the endpoint counts, or the zero value. The caller must
// hold o.mu.
func (o *Observer) ownerOf(e *endpoint) cluster.Identity {
	behind := e.destination()
	if behind.Kind == cluster.UnknownDestination { // The member may have been down since before we started.
		return cmp.Or(o.recalled.memberAt(e.URL), cluster.Identity{Cluster: o.peersCluster, Member: cluster.Advertiser(o.peers, e.URL)})
	}
	return behind.Member
}

// rememberAddress records an endpoint's responses in the round that began at the given time. The caller must
// hold o.mu.
func (o *Observer) rememberAddress(e *endpoint, a cluster.Answer, at time.Time) {
	owner := o.ownerOf(e)
	for key, last := range o.lastAddresses {
		hasWorkingEndpoint := key.member == owner.Member && a.Identity() == owner
		changedHands := key.member != owner.Member && key.url == e.URL && !e.Advertised
		switch {
		case hasWorkingEndpoint && o.isDropped(key, last), changedHands && (last.failure == nil || last.failure.NotServing):
			delete(o.lastAddresses, key)
		case changedHands:
			last.taken, last.doubtful = true, true
		}
	}

	key := memberURL{owner.Member, e.URL}
	isNew := o.lastAddresses[key] == nil
	if e.Advertised || owner.Member == 0 || isNew && len(o.lastAddresses) >= maxMembers {
		return
	}
	if isNew {
		o.lastAddresses[key] = &lastAddress{}
	}

	last := o.lastAddresses[key]
	downSince := cmp.Or(last.downSince, at)
	*last = lastAddress{cluster: owner.Cluster, clientURLs: cluster.FindMember(o.peers, owner.Member).ClientURLs, configuredAt: at}
	if isDown(a) {
		last.failure, last.downSince = new(a), downSince
	}
}

// forgetLastAddresses forgets the members that have left the confirmed member list, and those that have since
// advertised other URLs, for which they must have been running elsewhere. The caller must hold o.mu.
func (o *Observer) forgetLastAddresses() {
	maps.DeleteFunc(o.lastAddresses, func(key memberURL, last *lastAddress) bool {
		listed := cluster.FindMember(o.list, key.member)
		return last.cluster != o.peersCluster || listed.ID == 0 || !slices.Equal(listed.ClientURLs, last.clientURLs)
	})
}

// isDropped reports whether rounds no longer ask for the member at the address. The caller must hold o.mu.
func (o *Observer) isDropped(key memberURL, last *lastAddress) bool {
	return last.taken || !slices.ContainsFunc(o.endpoints, func(e *endpoint) bool { return !e.Advertised && e.URL == key.url })
}

// droppedAnswers returns the failures for cluster.Observation.Dropped. The caller must hold o.mu.
func (o *Observer) droppedAnswers() (answers []cluster.Answer) {
	for key, last := range o.lastAddresses {
		if last.failure == nil || !o.isDropped(key, last) || !last.failure.NotServing && o.mayBeRunning(key.member, last) {
			continue
		}

		answers = append(answers, cluster.Answer{
			Endpoint: key.url, Wanted: key.member, Last: cluster.Identity{Cluster: last.cluster, Member: key.member}, Reached: true,
			StatusFailure: last.failure.StatusFailure, Read: last.failure.Read, NotServing: last.failure.NotServing,
		})
	}

	slices.SortFunc(answers, func(a, b cluster.Answer) int {
		return cmp.Or(cmp.Compare(a.Wanted, b.Wanted), cmp.Compare(a.Endpoint, b.Endpoint))
	})
	return answers
}

// droppedURLs returns the last addresses that are no endpoint's URL. Their certificates still count, because the
// members will return with them. Those that are out of sight do not: we would never see their renewal.
func (o *Observer) droppedURLs() (all, outOfSight []string) {
	o.mu.Lock()
	defer o.mu.Unlock()

	for key, last := range o.lastAddresses {
		if slices.ContainsFunc(o.endpoints, func(e *endpoint) bool { return e.URL == key.url }) {
			continue
		}

		all = append(all, key.url)
		if last.taken || last.failure != nil && !last.failure.NotServing && o.mayBeRunning(key.member, last) {
			outOfSight = append(outOfSight, key.url)
		}
	}
	return all, outOfSight
}

// mayBeRunning reports whether the failure at a dropped address may mean only that our way to the member has
// closed. Its peers know best. Without them, a load balancer is a reason for doubt, because direct access often
// ends when one is introduced. The caller must hold o.mu.
func (o *Observer) mayBeRunning(member cluster.ID, last *lastAddress) bool {
	var heard cluster.Opt[bool]
	if o.opts.HeardByPeers != nil {
		heard = o.opts.HeardByPeers(member, last.downSince, o.leaderless)
	}

	hasBalancer := slices.ContainsFunc(o.endpoints, func(e *endpoint) bool { return e.destination().Kind == cluster.SeveralMembers })
	return heard.Or(last.doubtful || hasBalancer)
}

// checkDroppedAddresses starts the checks that are due. They run in the background, because an address that has
// been closed for good would otherwise delay every scrape. The caller must hold o.mu.
func (o *Observer) checkDroppedAddresses() {
	for key, last := range o.lastAddresses {
		isDue := !last.checking && time.Since(last.checkedAt) >= searchInterval
		if isDue && !last.taken && o.isDropped(key, last) {
			last.checking = o.background.Go(func() { o.checkDroppedAddress(key, last) })
		}
	}
}

func (o *Observer) checkDroppedAddress(key memberURL, last *lastAddress) {
	a, certificates, err := o.askWithoutLogin(key.url)

	o.mu.Lock()
	defer o.mu.Unlock()
	last.checking, last.checkedAt = false, time.Now()
	isMember := a.Identity() == cluster.Identity{Cluster: last.cluster, Member: key.member}
	if last.failure != nil && last.failure.NotServing {
		last.failure = nil
	}
	if isMember || a.Status == nil && a.Answered() { // Even a rejection follows a handshake that we have verified.
		o.dialer.SetCertificates(key.url, certificates)
	}

	switch {
	case err != nil:
		o.opts.Logger.Warn("failed to check a member's last address", "cluster", o.opts.Cluster.Name, "endpoint", key.url, "err", err)
	case isDown(a):
		last.failure, last.doubtful = &a, last.answeredAt.Sub(last.configuredAt) > dropGrace
	case a.Status != nil && !isMember: // A stranger tells us nothing about the member.
	case a.Answered() && a.Read.SuggestsQuorumLoss():
		last.answeredAt, last.failure = time.Now(), &cluster.Answer{NotServing: true, Read: a.Read}
	case isMember:
		last.answeredAt, last.failure, last.downSince = time.Now(), nil, time.Time{}
	default: // A rejection may come from a stranger, or from a member whose disk hangs.
		last.answeredAt, last.doubtful = time.Now(), true
	}
}

// askWithoutLogin requests the Status and a read at the URL, through a dialer of its own that knows no credentials. It also
// returns the certificates that this dialer has seen.
func (o *Observer) askWithoutLogin(url string) (cluster.Answer, []cluster.Certificate, error) {
	anonymous := o.opts.Cluster
	anonymous.Auth = config.Auth{}
	dialer, err := o.opts.newDialer(anonymous)
	if err != nil {
		return cluster.Answer{}, nil, err
	}
	defer dialer.Close()

	conn, err := dialer.Dial(etcd.Address{URL: url})
	if err != nil {
		return cluster.Answer{}, nil, err
	}
	defer conn.Close()

	// The long timeout spares a slow member, and lets a failure count as evidence against a quorum.
	ctx, cancel := context.WithTimeout(o.ctx, o.opts.LinearizableTimeout)
	defer cancel()
	var a cluster.Answer
	a.Status, a.StatusFailure = conn.StatusUntil(ctx)
	if f := a.StatusFailure; !a.Answered() {
		a.Read = cluster.Read{Outcome: cluster.ReadFailed, Failure: *f, Took: f.After}
		return a, nil, nil
	}

	// etcd checks for a leader, and waits for its quorum, before it rejects a read without a login.
	a.Read = conn.ConfirmingRead(clientv3.WithRequireLeader(ctx))
	return a, dialer.Certificates(), nil
}
