package check

// The values of Finding.Claim. They appear in JSON, so they never change.
const (
	// These claims apply to MemberDown.
	NothingListens = "nothing_listens"
	StillLeads     = "still_leads"

	// These claims describe how a problem found on the host affects its member.
	CannotStart        = "cannot_start"
	MayNotStart        = "may_not_start"
	WillNotRestart     = "will_not_restart"
	MayUseWrongData    = "may_use_wrong_data"
	CannotServeClients = "cannot_serve_clients"
	MayFailClients     = "may_fail_clients"
	CannotReachPeers   = "cannot_reach_peers"
	MayLosePeers       = "may_lose_peers"
)

// claimPhrases maps each claim to the phrase that expresses it in a finding's text.
var claimPhrases = map[string]string{
	NothingListens: " Nothing is listening at its address.",
	StillLeads:     " It is running, since the others follow it as leader, but we cannot reach its client port.",

	CannotStart:        " cannot start",
	MayNotStart:        " may be kept from starting",
	WillNotRestart:     " will fail at its next start",
	MayUseWrongData:    " may start with the wrong data",
	CannotServeClients: " cannot serve its clients",
	MayFailClients:     " may fail when a client next connects",
	CannotReachPeers:   " cannot talk to its peers",
	MayLosePeers:       " may lose its peers at the next restart or reconnect",
}
