package config

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
)

// An alias is a local address at which we reach a member whose certificate is valid only for its advertised URL.
// Unlike tls.server_name, it says nothing about the other members, whose certificates have their own names.

// WithAlias returns c with the certificate at the URL local verified for the host of the URL advertised.
func WithAlias(c Cluster, local, advertised string) Cluster {
	aliases := map[string]string{local: advertised}
	maps.Copy(aliases, c.aliases)
	c.aliases = aliases
	return c
}

// ServerName returns the name for which the certificate at a URL must be valid, or "" if that is the URL's own host.
func ServerName(c Cluster, endpoint string) string {
	advertised, err := url.Parse(c.aliases[endpoint])
	if c.TLS.ServerName != "" || err != nil {
		return c.TLS.ServerName
	}
	return advertised.Hostname()
}

// Unaliased returns the URL at which another program can verify the member that we reach at an endpoint.
func Unaliased(c Cluster, endpoint string) string {
	if c.TLS.ServerName != "" || c.TLS.InsecureSkipVerify {
		return endpoint
	}
	return cmp.Or(c.aliases[endpoint], endpoint)
}

// WithoutAliases returns c as flags can express it. A server name applies to every member, so it takes the place of an
// alias only if a single member is contacted. The local address is better then, because the name may not resolve here.
func WithoutAliases(c Cluster, singleMember bool) Cluster {
	if singleMember && len(c.Endpoints) == 1 {
		c.TLS.ServerName = ServerName(c, c.Endpoints[0])
	}

	c.Endpoints = slices.Clone(c.Endpoints)
	for i, endpoint := range c.Endpoints {
		c.Endpoints[i] = Unaliased(c, endpoint)
	}
	return c
}
