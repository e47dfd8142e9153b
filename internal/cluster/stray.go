package cluster

import (
	"slices"
)

// StrayEndpoints returns the configured endpoints that do not answer although every member does.
// Each is an outdated address, or a member that was meant to be there: one that never joined, or
// was removed. etcd itself misses no such member, so only the configuration can show it.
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
