package cluster

import "time"

// Certificate describes a TLS certificate that an endpoint presented in its last handshake, or that
// was loaded from a configured file.
type Certificate struct {
	Endpoint string // empty if the certificate was loaded from a file
	File     string // empty if an endpoint presented the certificate
	Kind     string // server, server_chain, peer, peer_chain, client, ca
	Subject  string
	NotAfter time.Time
	// KeyID holds the first bytes of the key ID in hexadecimal. It may be empty.
	KeyID string
	// IsLeaf is true unless the certificate is a CA or has issued itself. A CA file may hold leaves too, as on RKE2.
	IsLeaf bool
	// CommonName is set only for our client certificate. Without a password, etcd takes it as the user name.
	CommonName string

	// The remaining fields are set only for server and peer certificates.
	Names string // the subject alternative names, formatted for display
	// MissingName is the host that we dialled. It is set only if the certificate does not cover it.
	MissingName string
	// These are true if the extended key usage rules out server or client authentication,
	// respectively.
	NotForServers, NotForClients bool
	Issuer, IssuerKeyID          string // taken from the last certificate in the chain
	SelfSigned                   bool
	// Trusted is true if a CA in our CA file issued the certificate, and Foreign is true if none did.
	// Both are false if that is unknown.
	Trusted, Foreign bool
}
