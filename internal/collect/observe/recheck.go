package observe

import (
	"reflect"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// unhealthyRefresh is how often certificates and advertised URLs are checked while a member is
// unhealthy.
const unhealthyRefresh = 30 * time.Second

// recheckState is the cluster state that Recheck watches for changes.
type recheckState struct {
	at        time.Time
	connected time.Time // when the newest connection to a member was opened
	list      []cluster.ListedMember
	unhealthy []memberState
}

func (s recheckState) memberDown() bool {
	return slices.ContainsFunc(s.unhealthy, func(m memberState) bool { return m.down })
}

// Recheck expires the cached results of RefreshCertificates and RefreshAdvertised if a member has
// restarted, failed or recovered, if the member list has changed, or if maxAge has passed. It
// reports whether the members' configuration may have changed.
//
// A new connection is treated as a restart, because a restart between two rounds leaves no other
// trace.
func (o *Observer) Recheck(v *cluster.Verdict, maxAge time.Duration) (reconfigured bool) {
	state := recheckState{at: time.Now()}
	for _, e := range o.memberEndpoints() {
		if since := e.ConnectedSince(); since.After(state.connected) {
			state.connected = since
		}
	}
	for m := range v.EachMember {
		if m.Troubled() {
			state.unhealthy = append(state.unhealthy, memberStateOf(m))
		}
	}
	if len(state.unhealthy) > 0 || !v.Up {
		maxAge = min(maxAge, unhealthyRefresh)
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	state.list = o.peers
	before := o.lastRecheck
	if before.at.IsZero() {
		o.lastRecheck = state
		return false
	}

	reconfigured = state.connected.After(before.connected) || !reflect.DeepEqual(state.list, before.list)
	changed := reconfigured || !slices.Equal(state.unhealthy, before.unhealthy)
	if changed || state.at.Sub(before.at) >= maxAge {
		o.lastRecheck, o.advertisedAt = state, time.Time{}
		o.dialer.ExpireCertificates(v.Up && !state.memberDown())
	}
	return reconfigured
}
