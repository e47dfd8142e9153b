package etcdtest

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
)

// certs holds the certificates of one cluster.
type certs struct {
	ca                   *CA
	server, peer, client KeyPair

	forClients *tls.Config // for clients of the cluster
	forPeers   *tls.Config // for peers, as server and client
}

func newCerts(dir string, o TLS) (certs, error) {
	local := []string{"127.0.0.1", "localhost"}
	hosts := o.ServerHosts
	if len(hosts) == 0 {
		hosts = local
	}
	ca, err := NewCA(dir, "ca")
	if err != nil {
		return certs{}, err
	}
	cs := certs{ca: ca}
	for _, want := range []struct {
		pair *KeyPair
		cert Cert
	}{
		{&cs.server, Cert{Name: "server", Hosts: hosts, NotAfter: o.ServerNotAfter}},
		{&cs.peer, Cert{Name: "peer", Hosts: local}},
		{&cs.client, Cert{Name: "client"}},
	} {
		if *want.pair, err = ca.Issue(want.cert); err != nil {
			return certs{}, err
		}
	}
	if cs.forClients, err = ca.Config(cs.client); err != nil {
		return certs{}, err
	}
	if cs.forPeers, err = ca.Config(cs.peer); err != nil {
		return certs{}, err
	}
	// If the test asked for a server certificate with custom hosts or expiry, it may be invalid, so this
	// package's clients skip verification. Setting ServerName to match the certificate would not work,
	// because gRPC verifies the dialled name.
	cs.forClients.InsecureSkipVerify = len(o.ServerHosts) > 0 || !o.ServerNotAfter.IsZero()
	cs.forPeers.ServerName = local[0]
	return cs, nil
}

// Config returns a TLS configuration that presents the given certificate and trusts this CA. It works for
// both servers and clients.
func (ca *CA) Config(own KeyPair) (*tls.Config, error) {
	cert, err := tls.LoadX509KeyPair(own.CertFile, own.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("load certificate: %w", err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(ca.signer.Leaf)
	return &tls.Config{
		MinVersion:   tls.VersionTLS12,
		Certificates: []tls.Certificate{cert},
		RootCAs:      pool,
		ClientCAs:    pool,
	}, nil
}

func (c *Cluster) tlsFlags() []string {
	var f []string
	if c.opts.TLS.Client {
		f = append(f, "--cert-file="+c.certs.server.CertFile, "--key-file="+c.certs.server.KeyFile)
	}
	if c.opts.TLS.ClientAuth {
		f = append(f, "--client-cert-auth", "--trusted-ca-file="+c.certs.ca.File)
	}
	if c.opts.TLS.Peer {
		f = append(f,
			"--peer-cert-file="+c.certs.peer.CertFile, "--peer-key-file="+c.certs.peer.KeyFile,
			"--peer-client-cert-auth", "--peer-trusted-ca-file="+c.certs.ca.File)
	}
	return f
}

// CA returns the certificate authority of the cluster, which can issue more
// certificates. It is nil without TLS.
func (c *Cluster) CA() *CA { return c.certs.ca }

// ReplaceServerCert moves the files over those of the members, which present the certificate from their next
// handshake on.
func (c *Cluster) ReplaceServerCert(pair KeyPair) error {
	return errors.Join(os.Rename(pair.CertFile, c.certs.server.CertFile), os.Rename(pair.KeyFile, c.certs.server.KeyFile))
}

// ClientCert returns a client certificate that the members accept. It is empty
// without TLS.
func (c *Cluster) ClientCert() KeyPair { return c.certs.client }

// TLSConfig returns the configuration for clients of the cluster. It works even
// if the members' certificate is wrong on purpose. It is nil if clients use
// plain HTTP.
func (c *Cluster) TLSConfig() *tls.Config {
	if !c.opts.TLS.Client {
		return nil
	}
	return c.certs.forClients.Clone()
}
