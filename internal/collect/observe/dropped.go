package observe

// Service discovery often lists only the members that are running, so a member loses its endpoint just when it
// fails. This file keeps watching each member's last address until the member leaves etcd's member list.
//
// That address may belong to somebody else by now. It never gets a password or a token, and only its failures
// are used, so nothing that responds there can look like a second cluster.

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// lastAddress is the configured endpoint that led to a member most recently. The observer's mu guards it.
type lastAddress struct {
	url        string
	clientURLs []string        // as the member advertised them at that time
	failure    *cluster.Answer // of the latest attempt; nil if the member may be running
	// downSince is when the endpoint began to fail. It is zero unless it was still configured then.
	downSince time.Time

	checking  bool // a background check is in progress
	checkedAt time.Time
}

// isDown reports whether nobody responded at the endpoint.
func isDown(a cluster.Answer) bool {
	return a.StatusFailure != nil && a.StatusFailure.Reason.Down() && !a.Answered()
}

// rememberAddress updates the last address of the member behind an endpoint, with the responses in the round
// that began at the given time. The caller must hold o.mu.
func (o *Observer) rememberAddress(e *endpoint, a cluster.Answer, at time.Time) {
	isHere := func(_ cluster.Identity, last *lastAddress) bool { return last.url == e.URL }
	behind := e.destination()
	id := behind.Member
	switch behind.Kind {
	case cluster.OneMember:
	case cluster.SeveralMembers:
		maps.DeleteFunc(o.lastAddresses, isHere)
		return
	case cluster.UnknownDestination: // The member may have been down since before we started.
		id = cluster.Identity{Cluster: o.peersCluster, Member: cluster.Advertiser(o.peers, e.URL)}
	}

	last, responded := o.lastAddresses[id], a.Identity() == id
	switch {
	case id.Member == 0:
		return
	case e.Advertised:
		if responded { // Rounds will ask there for as long as the member advertises it.
			delete(o.lastAddresses, id)
		}
		return
	case last == nil, last.url != e.URL && responded:
		maps.DeleteFunc(o.lastAddresses, isHere) // An address belongs to one member at a time.
		last = &lastAddress{url: e.URL}
		o.lastAddresses[id] = last
	case last.url != e.URL:
		return
	}

	last.clientURLs = cluster.FindMember(o.peers, id.Member).ClientURLs
	switch {
	case !isDown(a):
		last.failure, last.downSince = nil, time.Time{}
	case last.failure == nil:
		last.failure, last.downSince = new(a), at
	default:
		last.failure = new(a)
	}
}

// forgetLastAddresses forgets the members that have left the confirmed member list, and those that have since
// advertised other URLs, for which they must have been running elsewhere. The caller must hold o.mu.
func (o *Observer) forgetLastAddresses() {
	maps.DeleteFunc(o.lastAddresses, func(id cluster.Identity, last *lastAddress) bool {
		listed := cluster.FindMember(o.list, id.Member)
		return id.Cluster != o.peersCluster || listed.ID == 0 || !slices.Equal(listed.ClientURLs, last.clientURLs)
	})
}

// isDropped reports whether the address is no longer configured. The caller must hold o.mu.
func (o *Observer) isDropped(last *lastAddress) bool {
	return !slices.ContainsFunc(o.endpoints, func(e *endpoint) bool { return !e.Advertised && e.URL == last.url })
}

// droppedAnswers returns the latest failures at dropped addresses, for cluster.Observation.Dropped. It omits the
// members that their peers still hear, since only our way to them has closed. The caller must hold o.mu.
func (o *Observer) droppedAnswers() (answers []cluster.Answer) {
	for id, last := range o.lastAddresses {
		if last.failure == nil || !o.isDropped(last) {
			continue
		}
		if heard := o.opts.HeardByPeers; heard != nil && heard(id.Member, last.downSince, o.hasQuorum) {
			continue
		}

		answers = append(answers, cluster.Answer{
			Endpoint: last.url, Wanted: id.Member, Last: id, Reached: true,
			StatusFailure: last.failure.StatusFailure, Read: last.failure.Read,
		})
	}

	slices.SortFunc(answers, func(a, b cluster.Answer) int { return cmp.Compare(a.Wanted, b.Wanted) })
	return answers
}

// checkDroppedAddresses starts the checks that are due. They run in the background, because an address that has
// been closed for good would otherwise delay every scrape. The caller must hold o.mu.
func (o *Observer) checkDroppedAddresses() {
	for id, last := range o.lastAddresses {
		if last.checking || time.Since(last.checkedAt) < searchInterval || !o.isDropped(last) {
			continue
		}
		last.checking = o.background.Go(func() { o.checkDroppedAddress(id, last) })
	}
}

func (o *Observer) checkDroppedAddress(id cluster.Identity, last *lastAddress) {
	a, err := o.askWithoutLogin(last.url)

	o.mu.Lock()
	defer o.mu.Unlock()
	last.checking, last.checkedAt = false, time.Now()
	switch {
	case err != nil:
		o.opts.Logger.Warn("failed to check a member's last address", "cluster", o.opts.Cluster.Name, "endpoint", last.url, "err", err)
	case isDown(a):
		last.failure = &a
	case a.Status == nil, a.Identity() == id: // Another server at the address would say nothing new about the member.
		last.failure, last.downSince = nil, time.Time{}
	}
}

// askWithoutLogin requests the Status at the URL, through a dialer of its own that knows no credentials. The
// certificates that it sees are not reported either.
func (o *Observer) askWithoutLogin(url string) (cluster.Answer, error) {
	anonymous := o.opts.Cluster
	anonymous.Auth = config.Auth{}
	dialer, err := o.opts.newDialer(anonymous)
	if err != nil {
		return cluster.Answer{}, err
	}
	defer dialer.Close()

	conn, err := dialer.Dial(etcd.Address{URL: url})
	if err != nil {
		return cluster.Answer{}, err
	}
	defer conn.Close()

	// The long timeout spares a slow member, and lets a failure count as evidence against a quorum.
	ctx, cancel := context.WithTimeout(o.ctx, o.opts.LinearizableTimeout)
	defer cancel()
	status, failure := conn.StatusUntil(ctx)
	if failure == nil {
		return cluster.Answer{Status: status}, nil
	}
	return cluster.Answer{StatusFailure: failure, Read: cluster.Read{Outcome: cluster.ReadFailed, Failure: *failure}}, nil
}
