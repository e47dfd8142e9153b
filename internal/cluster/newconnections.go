package cluster

// NewConnections has, by member, why new connections fail although an older one has worked. The value
// is nil for a member that accepts them. A member is missing if it is down, or if that is unknown.
type NewConnections = map[ID]*EndpointFailure

// AcceptsConnections reports whether a new client can connect to any voter, as seen from here.
//
// One voter that accepts connections proves it. The opposite takes at least one voter that refuses
// them, while all others are known to be down or to refuse them too. Learners do not count, because
// their clients cannot write.
func AcceptsConnections(v *Verdict, connections NewConnections) Opt[bool] {
	refusing, unavailable := 0, 0
	for i := range v.Members {
		m := &v.Members[i]
		if !m.Listed || m.Learner {
			continue
		}

		failure, known := connections[m.ID]
		switch {
		case known && failure == nil:
			return Known(true)
		case known:
			refusing++
		case IsFalse(m.Up), !m.Started, HandshakeFails(m):
			unavailable++
		}
	}

	if refusing > 0 && v.Voters == Known(refusing+unavailable) {
		return Known(false)
	}
	return Opt[bool]{}
}

// HandshakeFails reports whether TLS keeps us from having any connection to the member.
func HandshakeFails(m *Member) bool {
	return !m.Up.OK && m.Failure != nil && m.Failure.Reason.TLS()
}
