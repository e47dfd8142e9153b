package etcdtest

import (
	"context"
	"fmt"
	"net"
	"path/filepath"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

// Gateway starts etcd's TCP gateway in front of all members and returns its
// address, as host:port. Each connection may reach a different member.
func (c *Cluster) Gateway(ctx context.Context) (string, error) {
	// Shorten the retry delay. By default, the gateway ignores a member for a minute after finding it down,
	// so a few restarts would leave it with no members to use.
	return c.startSubcommand(ctx, "gateway", []string{"--retry-delay=500ms"})
}

// GRPCProxy starts etcd's gRPC proxy in front of all members and returns its address as host:port. The proxy
// does not use TLS for its clients, and answers MemberList with its own list instead of the cluster's.
func (c *Cluster) GRPCProxy(ctx context.Context) (string, error) {
	var flags []string
	if c.opts.TLS.Client {
		flags = []string{
			"--cacert=" + c.certs.ca.File,
			"--cert=" + c.certs.client.CertFile, "--key=" + c.certs.client.KeyFile,
		}
	}
	return c.startSubcommand(ctx, "grpc-proxy", flags)
}

// startSubcommand starts an etcd subcommand and waits until it listens.
func (c *Cluster) startSubcommand(ctx context.Context, kind string, flags []string) (string, error) {
	addr, err := freeport.Addr()
	if err != nil {
		return "", err
	}
	var members []string
	for _, m := range c.Members() {
		members = append(members, m.Endpoint())
	}
	args := append([]string{kind, "start", "--listen-addr=" + addr, "--endpoints=" + strings.Join(members, ",")}, flags...)
	if kind == "grpc-proxy" { // In etcd 3.5, it serves no metrics until it has reached itself at this address.
		args = append(args, "--advertise-client-url="+addr)
	}
	log := filepath.Join(c.dir, kind+".log")
	p, err := c.launch(c.opts.Binary, args, log)
	if err != nil {
		return "", err
	}
	for {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", addr)
		switch {
		case err == nil:
			return addr, conn.Close()
		case !p.running():
			return "", fmt.Errorf("start etcd %s: %w", kind, p.exitError())
		case pause(ctx) != nil:
			return "", fmt.Errorf("wait for etcd %s: %w; its log ends with:\n%s", kind, err, logTail(log))
		}
	}
}
