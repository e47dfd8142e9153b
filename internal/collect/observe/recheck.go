package observe

import (
	"reflect"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// troubleRefresh is the maximum age of certificates and advertised URLs while a member is in trouble.
const troubleRefresh = 30 * time.Second

// situation is what the checks that are rarely repeated depend on.
type situation struct {
	at        time.Time
	connected time.Time // when the newest connection to a member was opened
	list      []cluster.ListedMember
	troubled  []memberState
}

func (s situation) memberDown() bool {
	return slices.ContainsFunc(s.troubled, func(m memberState) bool { return m.down })
}

// Recheck makes the next RefreshCertificates and RefreshAdvertised start over if a member has
// restarted, failed or recovered, if the member list has changed, or after maxAge. It reports
// whether members may have other settings now.
//
// A restart between two rounds shows only in that the connection is new.
func (c *Observer) Recheck(v *cluster.Verdict, maxAge time.Duration) (reconfigured bool) {
	now := situation{at: time.Now()}
	for _, e := range c.targets() {
		if since := e.ConnectedSince(); since.After(now.connected) {
			now.connected = since
		}
	}
	for i := range v.Members {
		if m := &v.Members[i]; m.Troubled() {
			now.troubled = append(now.troubled, memberStateOf(m))
		}
	}
	if len(now.troubled) > 0 || !v.Up {
		maxAge = min(maxAge, troubleRefresh)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	now.list = c.peers
	before := c.checked
	if before.at.IsZero() {
		c.checked = now
		return false
	}

	reconfigured = now.connected.After(before.connected) || !reflect.DeepEqual(now.list, before.list)
	changed := reconfigured || !slices.Equal(now.troubled, before.troubled)
	if changed || now.at.Sub(before.at) >= maxAge {
		c.checked, c.advertisedAt = now, time.Time{}
		c.dialer.ExpireCertificates(v.Up && !now.memberDown())
	}
	return reconfigured
}
