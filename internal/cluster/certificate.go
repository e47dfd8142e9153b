package cluster

import "time"

// Certificate is one that an endpoint presented in its last handshake, or one from
// our own certificate files.
type Certificate struct {
	Endpoint string // empty for a file
	File     string // empty for one that an endpoint presented
	Kind     string // server, server_chain, peer, peer_chain, client, ca
	Subject  string
	NotAfter time.Time
	KeyID    string // the first bytes, in hexadecimal; empty if it has none

	// The rest is known only for the kinds server and peer.
	Names                        string // its subject alternative names, as a list for people
	MissingName                  string // the host at which it was presented, if it is not valid for it
	NotForServers, NotForClients bool   // its extended key usage excludes that
	Issuer, IssuerKeyID          string // of the last certificate in its chain
	SelfSigned                   bool
	Trusted, Foreign             bool // a CA in our file has issued it, or none has; neither if that is unknown
}
