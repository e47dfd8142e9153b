package cluster

import (
	"slices"
)

// StrayEndpoints returns the configured endpoints that are down even though all members are up.
// Each is either an outdated address, or belongs to a member that never joined or was removed. etcd
// does not know about such a member, so only our configuration reveals that it is missing.
func (v *Verdict) StrayEndpoints() []string {
	missing := func(m Member) bool { return !IsTrue(m.Up) }
	if !IsFalse(v.MembershipStale) || v.Truncated || slices.ContainsFunc(v.Members, missing) {
		return nil
	}

	var stray []string
	for _, f := range v.Failed {
		if f.Member == "" && f.Failure.Reason.Down() {
			stray = append(stray, SafeEndpoint(f.Endpoint))
		}
	}
	slices.Sort(stray)
	return slices.Compact(stray)
}
