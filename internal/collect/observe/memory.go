package observe

// This file lets an Observer go on where the previous process stopped. A memory only says where to ask, and whose
// failure it is if nobody responds there. Answers replace it piece by piece.
//
// The configured endpoints are always asked first. The remembered member list is used only if they return none, and
// then passes through the same checks as any other, so it leads no credentials anywhere that a list could not.

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// recollection is the part of a memory that no answer has replaced yet. The zero value is empty. Rounds share it,
// so its slice and its map are never modified.
type recollection struct {
	cluster cluster.ID
	list    []cluster.ListedMember // nil once a member with a quorum has returned a list
	// addresses has those at which the member has not identified itself to this process.
	addresses map[memberURL]addressState
	// isProvisional is true until the cluster has responded at a configured endpoint. Until then, only memory says
	// that it is the one to monitor.
	isProvisional bool
}

type addressState int

const (
	notRecalled addressState = iota
	expected                 // a failure here counts against the member
	lost                     // the memory has proved wrong, so only a member list can lead here again
	suspended                // like lost, but without proof, so the next process will ask here again
)

func (r *recollection) expects(key memberURL) bool { return r.addresses[key] == expected }

// memberAt returns the member that is expected at an address, or the zero value.
func (r *recollection) memberAt(url string) cluster.Identity {
	for key, state := range r.addresses {
		if key.url == url && state == expected {
			return cluster.Identity{Cluster: r.cluster, Member: key.member}
		}
	}
	return cluster.Identity{}
}

// membersToAsk returns the remembered list for discovery, with the client URLs at which the members have responded.
// It returns nothing if main, the cluster that responds at the configured endpoints, is another one.
func (r *recollection) membersToAsk(main cluster.ID) []cluster.ListedMember {
	if main != 0 && main != r.cluster {
		return nil
	}

	return lists.Map(r.list, func(m cluster.ListedMember) cluster.ListedMember {
		var urls []string
		for key, state := range r.addresses {
			if key.member == m.ID && state == expected && m.Advertises(key.url) {
				urls = append(urls, key.url)
			}
		}
		m.ClientURLs = slices.Sorted(slices.Values(urls))
		return m
	})
}

// isRefutedBy reports whether another cluster than the provisional one has responded at a configured endpoint.
func (r *recollection) isRefutedBy(a cluster.Answer) bool {
	id := a.Identity().Cluster
	return r.isProvisional && a.Configured && id != 0 && id != r.cluster
}

func (r *recollection) isFromCluster(a cluster.Answer) bool { return a.Identity().Cluster == r.cluster }

// isRejection reports whether a server has rejected our credentials, or we do not trust it. It then does not say
// who it is.
func isRejection(a cluster.Answer) bool {
	f := a.StatusFailure
	if f == nil || a.Identity().Member != 0 {
		return false
	}
	return (f.Reason == cluster.ReasonAuth && f.Login == 0) || (f.Reason.TLS() && f.Reason != cluster.ReasonTLSExpired)
}

// blamesOurCredentials reports whether several servers reject us, and no member accepts us. One rejection is more
// likely to come from a stranger, who must not hide that no member responds.
func (r *recollection) blamesOurCredentials(answers []cluster.Answer) bool {
	return lists.Count(answers, isRejection) > 1 && !slices.ContainsFunc(answers, r.isFromCluster)
}

// isFromStranger reports whether somebody else has responded at a remembered address that is not configured. A
// rejection counts only while memory is the reason to ask. Once a member list leads there, the user must learn of it.
func (r *recollection) isFromStranger(a cluster.Answer, blamesOurCredentials bool) bool {
	state := r.addresses[memberURL{a.Wanted, a.Endpoint}]
	switch {
	case state == notRecalled:
		return false
	case isRejection(a):
		return state == expected && !blamesOurCredentials
	case a.Identity().Member != 0:
		return !r.isFromCluster(a)
	}
	return a.StatusFailure != nil && a.StatusFailure.Reason == cluster.ReasonWrongMember
}

// applyTo adds what is remembered to an observation, and removes the answers to which memory has wrongly led.
func (r *recollection) applyTo(obs cluster.Observation) cluster.Observation {
	if r.cluster == 0 {
		return obs
	}

	if slices.ContainsFunc(obs.Answers, r.isRefutedBy) {
		obs.Answers = slices.DeleteFunc(obs.Answers, func(a cluster.Answer) bool {
			isSilentAndRemembered := a.Identity().Cluster == 0 && r.expects(memberURL{a.Wanted, a.Endpoint})
			belongsToIt := cmp.Or(a.Identity().Cluster, a.Last.Cluster) == r.cluster
			return !a.Configured && (belongsToIt || isSilentAndRemembered)
		})
		return obs
	}

	if obs.Remembered == nil {
		obs.Remembered = r.list
	}
	blamesOurCredentials := r.blamesOurCredentials(obs.Answers)
	obs.Answers = slices.DeleteFunc(obs.Answers, func(a cluster.Answer) bool { return r.isFromStranger(a, blamesOurCredentials) })
	for i := range obs.Answers {
		a := &obs.Answers[i]
		if isUnidentified := a.Last.Member == 0 && a.Identity().Member == 0 && !a.Balanced; isUnidentified {
			a.Last = r.memberAt(a.Endpoint)
		}
	}
	return obs
}

// Recall makes the next rounds use a memory, unless they have already found another cluster. A database may take
// longer to open than the first rounds, so whatever these have learnt is kept.
func (o *Observer) Recall(m cluster.Memory) {
	o.mu.Lock()
	defer o.mu.Unlock()
	hasList := o.peers != nil
	if len(m.Members) == 0 || (hasList && o.peersCluster != m.Cluster) {
		return
	}

	o.recalled = recollection{cluster: m.Cluster, list: m.List(), addresses: map[memberURL]addressState{}, isProvisional: !hasList}
	if !hasList {
		o.peers, o.peersCluster = o.recalled.list, m.Cluster
	}

	var urls []string
	for _, member := range m.Members {
		for _, u := range slices.Concat(member.Configured, member.Advertised) {
			o.expectAt(memberURL{member.ID, u})
			urls = append(urls, u)
		}
		if usesServiceDiscovery := len(o.opts.Cluster.Endpoints) == 0; usesServiceDiscovery {
			o.watchLastAddresses(m.Cluster, &member)
		}
	}

	// While service discovery returns nothing, the addresses that it has led to say what may be dialled.
	if len(o.endpoints) == 0 {
		o.allowAddressesLike(urls)
		o.secure.Store(o.secure.Load() || o.opts.Cluster.TLS.Enabled)
	}
}

// expectAt makes a failure at an address count against its member, also if a round has already tried it. The caller
// must hold o.mu, and no round may have o.recalled yet.
func (o *Observer) expectAt(key memberURL) {
	o.recalled.addresses[key] = expected
	for _, e := range o.endpoints {
		if e.expectedMember == key.member && e.URL == key.url {
			e.mu.Lock()
			e.search.found, e.search.failure = true, nil
			e.mu.Unlock()
		}
	}
}

// watchLastAddresses keeps asking where service discovery has led to a member, because it may list only those that
// are running. See dropped.go. The caller must hold o.mu.
func (o *Observer) watchLastAddresses(id cluster.ID, member *cluster.RememberedMember) {
	for _, u := range member.Configured {
		if key := (memberURL{member.ID, u}); o.lastAddresses[key] == nil {
			o.lastAddresses[key] = &lastAddress{cluster: id, clientURLs: member.ClientURLs, configuredAt: time.Now()}
		}
	}
}

// DropMemory forgets whatever is known only from Recall.
func (o *Observer) DropMemory() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.dropMemory()
}

// dropMemory implements DropMemory. The caller must hold o.mu.
func (o *Observer) dropMemory() {
	for key := range o.recalled.addresses {
		o.stopAsking(key)
		delete(o.lastAddresses, key)
	}
	if o.recalled.isProvisional {
		for _, e := range slices.Clone(o.endpoints) {
			if e.Advertised && e.destination().Member.Cluster == o.recalled.cluster {
				o.stopAsking(memberURL{e.expectedMember, e.URL})
			}
		}
		if o.peersCluster == o.recalled.cluster {
			o.list, o.peers, o.peersCluster = nil, nil, 0
		}
	}
	o.recalled = recollection{}
}

// stopAsking closes the discovered endpoint for an address, and forgets that the member has responded there.
// The caller must hold o.mu.
func (o *Observer) stopAsking(key memberURL) {
	delete(o.searches, key)
	o.endpoints = slices.DeleteFunc(o.endpoints, func(e *endpoint) bool {
		matches := e.expectedMember == key.member && e.URL == key.url
		if matches {
			o.retire(e)
		}
		return matches
	})
}

// updateRecollection drops what a round's answers have replaced. The caller must hold r.mu and o.mu.
func (o *Observer) updateRecollection(r *round, m cluster.Membership) {
	if o.recalled.cluster == 0 {
		return
	}

	answers := lists.Map(r.queries, func(q *query) cluster.Answer { return q.answer })
	wasReplaced := m.Confirmed && m.Main != o.recalled.cluster
	if wasReplaced || slices.ContainsFunc(answers, o.recalled.isRefutedBy) {
		o.dropMemory()
		return
	}

	next, blamesOurCredentials := o.recalled, o.recalled.blamesOurCredentials(answers)
	next.addresses = maps.Clone(next.addresses)
	for _, a := range answers {
		if a.Configured && o.recalled.isFromCluster(a) {
			next.isProvisional = false
		}

		key, isStranger := memberURL{a.Wanted, a.Endpoint}, o.recalled.isFromStranger(a, blamesOurCredentials)
		switch {
		case o.recalled.expects(key) && (isStranger || o.isOnlyOutOfReach(a)):
			next.addresses[key] = lost
			if isRejection(a) {
				next.addresses[key] = suspended
			}
			o.stopAsking(key)
		case !isStranger && (a.Identity().Member != 0 || a.Balanced):
			maps.DeleteFunc(next.addresses, func(other memberURL, _ addressState) bool { return other.url == a.Endpoint })
		}
	}

	if m.Confirmed {
		next.list = nil
		maps.DeleteFunc(next.addresses, func(key memberURL, _ addressState) bool { return cluster.FindMember(m.List, key.member).ID == 0 })
	}
	o.recalled = next
}

// isOnlyOutOfReach reports whether nobody responds at a member's address although its peers hear from it. We may
// now run in another network. The caller must hold o.mu.
func (o *Observer) isOnlyOutOfReach(a cluster.Answer) bool {
	return isDown(a) && o.opts.HeardByPeers != nil && cluster.IsTrue(o.opts.HeardByPeers(a.Wanted, time.Time{}, o.leaderless))
}

// RecalledEndpoints returns the addresses of the members that have not responded to this process yet.
func (o *Observer) RecalledEndpoints() map[cluster.ID]string {
	o.mu.Lock()
	defer o.mu.Unlock()

	urls := map[cluster.ID]string{}
	for _, e := range slices.Backward(o.endpoints) { // A configured endpoint comes first, and so wins.
		if id := o.recalled.memberAt(e.URL).Member; id != 0 {
			urls[id] = e.URL
		}
	}
	return urls
}

// recalledAndDown returns the endpoints of the members that have been down since before this process started.
func (o *Observer) recalledAndDown() []*endpoint {
	o.mu.Lock()
	defer o.mu.Unlock()
	return lists.Filter(o.endpoints, func(e *endpoint) bool {
		e.mu.Lock()
		defer e.mu.Unlock()
		return e.search.down && o.recalled.memberAt(e.URL).Member != 0
	})
}

// joinRecalled returns the endpoints at remembered addresses that an overlapping round has opened since this one
// began. Without them, the first scrape after a start could miss members. The round must release them.
func (r *round) joinRecalled(m cluster.Membership) []*endpoint {
	r.mu.Lock()
	defer r.mu.Unlock()
	o := r.observer
	o.mu.Lock()
	defer o.mu.Unlock()

	missing := lists.Filter(o.endpoints, func(e *endpoint) bool {
		isQueried := slices.ContainsFunc(r.queries, func(q *query) bool { return q.endpoint == e })
		return r.recalled.expects(memberURL{e.expectedMember, e.URL}) && !isQueried && !e.standby && !m.Covers(e.expectedMember)
	})
	for _, e := range missing {
		e.activeRounds++
	}
	return missing
}

// Memory returns the cluster's ID, its members, and the addresses at which they have responded.
func (o *Observer) Memory() cluster.Memory {
	o.mu.Lock()
	defer o.mu.Unlock()

	configured := map[memberURL]bool{} // for each address, whether it was configured
	for key, state := range o.recalled.addresses {
		if state != lost {
			configured[key] = false
		}
	}
	for key, search := range o.searches {
		if search.found {
			configured[key] = false
		}
	}
	for key, last := range o.lastAddresses {
		if last.cluster == o.peersCluster && !last.taken && !last.doubtful {
			configured[key] = true
		}
	}

	m := cluster.Memory{Cluster: o.peersCluster, Members: lists.Map(o.peers, cluster.RememberMember)}
	for key, isConfigured := range configured {
		i := slices.IndexFunc(o.peers, func(l cluster.ListedMember) bool { return l.ID == key.member })
		if i < 0 {
			continue
		}

		urls := &m.Members[i].Advertised
		if isConfigured {
			urls = &m.Members[i].Configured
		}
		*urls = append(*urls, key.url)
		slices.Sort(*urls)
	}
	return m
}
