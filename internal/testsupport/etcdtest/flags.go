package etcdtest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// flags returns the command line of a member, with flags that etcd 3.4 to 3.7
// support.
func (c *Cluster) flags(m *Member) []string {
	f := []string{
		"--name=" + m.name,
		"--data-dir=" + m.dataDir,
		"--listen-client-urls=" + c.clientScheme() + m.clientAddr,
		"--advertise-client-urls=" + m.ClientURL(),
		"--listen-peer-urls=" + c.peerScheme() + m.peerAddr,
		"--initial-advertise-peer-urls=" + m.PeerURL(),
		"--initial-cluster=" + c.initialCluster(),
		"--initial-cluster-token=" + c.token,
		"--initial-cluster-state=" + m.initialState,
		"--heartbeat-interval=" + milliseconds(c.opts.HeartbeatInterval),
		"--election-timeout=" + milliseconds(c.opts.ElectionTimeout),
		"--logger=zap",
		"--log-outputs=stderr",
		"--log-level=" + c.opts.LogLevel,
		// Use the cheapest password hash, because the default cost makes every login slow.
		"--bcrypt-cost=4",
	}
	if c.opts.QuotaBytes != 0 {
		f = append(f, "--quota-backend-bytes="+strconv.FormatInt(c.opts.QuotaBytes, 10))
	}
	if !c.opts.Fsync && m.version != "3.4" {
		f = append(f, "--unsafe-no-fsync")
	}
	if c.opts.Learners > 1 {
		f = append(f, "--max-learners="+strconv.Itoa(c.opts.Learners))
	}
	if m.metricsAddr != "" {
		f = append(f, "--listen-metrics-urls=http://"+m.metricsAddr)
	}
	return slices.Concat(f, c.tlsFlags(), c.opts.ExtraFlags, optionForMember(c.opts.MemberFlags, m.index), m.joinFlags)
}

// initialCluster returns the value of --initial-cluster for a member that starts for the first time. It must
// list the current members, because etcd compares it with the running cluster's member list.
func (c *Cluster) initialCluster() string {
	var pairs []string
	for _, m := range c.Members() {
		if !m.removed.Load() {
			pairs = append(pairs, m.name+"="+m.PeerURL())
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, u := range c.unstarted {
		pairs = append(pairs, fmt.Sprintf("unstarted%d=%s", i, u.peerURL))
	}
	return strings.Join(pairs, ",")
}

func (c *Cluster) clientScheme() string { return scheme(c.opts.TLS.Client) }

func (c *Cluster) peerScheme() string { return scheme(c.opts.TLS.Peer) }

func scheme(secure bool) string {
	if secure {
		return "https://"
	}
	return "http://"
}

func milliseconds(d time.Duration) string {
	return strconv.FormatInt(d.Milliseconds(), 10)
}
