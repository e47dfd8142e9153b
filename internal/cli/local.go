package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// LocalHelp is the help text for the --local flag.
const LocalHelp = "Use the etcd on this host. Its endpoint, certificates and platform are detected from its unit, manifest or process, " +
	"which usually requires root."

// OverriddenByLocal is the variable that a command must hide from the configuration if --local is given. It is often
// set for a whole shell, and our own steps export it for etcdctl before they run ctl --local.
const OverriddenByLocal = "ETCDCTL_ENDPOINTS"

// LocalMembers implements --local. It returns the configuration with its clusters replaced by those that have a member
// on this host, the host with the local members of each cluster by name, and a one-line summary of what was found.
// addsLogin says that the caller will add a password or a token that the configuration lacks.
func LocalMembers(
	ctx context.Context, file *config.File, addsLogin bool,
) (_ *config.File, _ map[string]*host.Host, found string, _ error) {
	if file.HasExplicitEndpoints() {
		return nil, nil, "", UsageError(errors.New("--local cannot be combined with endpoints from a flag, an ETCD_MONITOR_* variable or the configuration"))
	}

	here := local.Look(ctx)
	hosts := Clusters(ctx, here)
	if len(hosts) == 0 {
		return nil, nil, "", fmt.Errorf("--local: %w", NoMemberError(here))
	}

	clusters := host.ClusterConfigs(hosts, file.Clusters()[0])
	byName := map[string]*host.Host{}
	for i, h := range hosts {
		m := h.Members[0]
		byName[clusters[i].Name] = h
		clusters[i] = h.WithPeerHosts(clusters[i])
		if strings.HasPrefix(m.Connection.Endpoint, "http:") && m.InContainer { // Plain HTTP does not need the container's TLS files, which only this process can open.
			clusters[i].TLS = file.Clusters()[0].TLS
		}

		switch {
		case m.Connection.Denied != "" && clusters[i].TLS.CertFile == "", m.Connection.Endpoint == "" && len(h.Denied) > 0:
			return nil, nil, "", fmt.Errorf("--local: permission denied reading the files of %s: use sudo", m.Describe())
		case m.Connection.Endpoint == "" && m.Voters().Or(0) < 2:
			return nil, nil, "", fmt.Errorf("--local: no reachable address is configured for %s: run etcd-monitor diagnose", m.Describe())
		case m.Foreign, strings.HasPrefix(clusters[i].TLS.CAFile, host.OwnFDPrefix):
			return nil, nil, "", fmt.Errorf("--local: no systemd unit or manifest was found for %s: to connect to it anyway, use --endpoints=%s", m.Describe(), m.Connection.Endpoint)
		}

		var withheld string
		if clusters[i], withheld = WithoutUnlistedPeers(clusters[i], h, addsLogin); withheld != "" {
			withheld = " " + withheld
		}
		found = strings.TrimSpace(found + " " + h.Summary(clusters[i]) + withheld + Doubts(h))
	}

	if os.Getenv(OverriddenByLocal) != "" {
		found += " --local overrides " + OverriddenByLocal + "."
	}
	return file.WithClusters(clusters), byName, found, nil
}

// WithoutUnlistedPeers keeps a password from the endpoints that no member list confirms, because they may belong to
// strangers by now. It returns c without them, and a sentence about them if there were any. For addsLogin, see
// [LocalMembers].
func WithoutUnlistedPeers(c config.Cluster, h *host.Host, addsLogin bool) (_ config.Cluster, note string) {
	unlisted := h.EndpointsFromSettings()
	hasLogin := addsLogin || c.Auth.Enabled() || c.Operations.Username != ""
	if !hasLogin || len(unlisted) == 0 {
		return c, ""
	}

	c.Endpoints = lists.Filter(c.Endpoints, func(e string) bool { return !slices.Contains(unlisted, e) })
	return c, "Hosts that only etcd's settings name get no password: if they are still members, " +
		"connect with --endpoints=" + strings.Join(unlisted, ",") + "."
}

// Clusters returns one Host for each cluster that has a member on this host. If no etcd is listening at the
// default endpoint, it sets DefaultSilent on each of them.
func Clusters(ctx context.Context, here *host.Host) []*host.Host {
	hosts, silent := here.Clusters(), here.MemberAt(host.DefaultSocket) == nil

	// A container with its own network may be exposed at the default endpoint by a proxy or a firewall rule.
	for _, h := range hosts {
		if m := h.Members[0]; silent && m.OwnNetwork {
			silent = !DefaultEndpointResponds(ctx, strings.HasPrefix(m.Connection.Endpoint, "https:"))
		}
	}

	for _, h := range hosts {
		h.DefaultSilent = silent
	}
	return hosts
}

// Doubts returns warnings that the detected cluster may not be the intended one. Each sentence is preceded by
// a space.
func Doubts(h *host.Host) (text string) {
	for _, d := range h.Doubts() {
		text += " " + d.Text
	}
	return text
}

// NoMemberError returns an error that explains why no usable member was found on this host.
func NoMemberError(here *host.Host) error {
	switch {
	case len(here.Denied) > 0:
		return fmt.Errorf("permission denied reading %s: use sudo", here.Denied[0])
	case here.NoEtcd != "":
		return errors.New(strings.TrimSuffix(here.NoEtcd, "."))
	}
	return errors.New(strings.TrimSuffix(strings.Join(append([]string{"no member was found on this host."}, here.Notes...), " "), "."))
}

// LocalHint returns a hint about --local if no endpoint is configured and the default endpoint is not
// responding. Otherwise it returns "". encrypted means that the caller uses TLS regardless of the
// configuration.
func LocalHint(ctx context.Context, file *config.File, encrypted bool) string {
	if file.HasExplicitEndpoints() || DefaultEndpointResponds(ctx, encrypted || file.Clusters()[0].TLS.Enabled) {
		return ""
	}
	return "No etcd is responding at the default endpoint, " + config.DefaultEndpoint +
		". Set --endpoints, or add --local to use the etcd on this host."
}

// defaultProbeTimeout is the timeout for probing the default endpoint. It is long enough for one round trip
// through a tunnel, and short enough for diagnose to report a member that fails to start within one second.
const defaultProbeTimeout = 500 * time.Millisecond

// DefaultEndpointResponds reports whether a gRPC server is listening at the default endpoint. If encrypted is true,
// any server that accepts the TCP connection counts.
func DefaultEndpointResponds(ctx context.Context, encrypted bool) bool {
	ctx, cancel := context.WithTimeout(ctx, defaultProbeTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", config.DefaultEndpoint)
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close() }()
	if encrypted {
		return true
	}

	// Each side of an HTTP/2 connection begins with a SETTINGS frame (RFC 9113, section 3.4).
	settings := []byte{0, 0, 0, 4, 0, 0, 0, 0, 0}
	deadline, _ := ctx.Deadline()
	if conn.SetDeadline(deadline) != nil {
		return false
	}
	if _, err := conn.Write(slices.Concat([]byte("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), settings)); err != nil {
		return false
	}

	header := make([]byte, len(settings))
	_, err = io.ReadFull(conn, header)
	return err == nil && header[0] == 0 && header[3] == settings[3]
}
