package cluster

// NewConnections records whether each member accepts new connections. The value is nil if it does,
// and the failure if it does not. Members that are down, or for which the result is unknown, have
// no entry.
type NewConnections = map[ID]*EndpointFailure

// AcceptsConnections reports whether a new client can connect to any voter, as seen from here.
//
// The result is true if any voter accepts connections. It is false if at least one voter refuses
// them and all other voters are down or refuse them too. Otherwise it is unknown. Learners are
// ignored, because clients cannot write through them.
func AcceptsConnections(v *Verdict, connections NewConnections) Opt[bool] {
	refusingVoters, unavailableVoters := 0, 0
	for m := range v.EachMember {
		if !m.Listed || m.Learner {
			continue
		}

		failure, known := connections[m.ID]
		switch {
		case known && failure == nil:
			return Known(true)
		case known:
			refusingVoters++
		case IsFalse(m.Up), !m.Started, HandshakeFails(m):
			unavailableVoters++
		}
	}

	return KnownIf(false, refusingVoters > 0 && v.Voters == Known(refusingVoters+unavailableVoters))
}

// HandshakeFails reports whether we have no connection to the member because the TLS handshake
// fails.
func HandshakeFails(m *Member) bool {
	return !m.Up.OK && m.Failure != nil && m.Failure.Reason.TLS()
}
