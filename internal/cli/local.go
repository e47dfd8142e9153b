package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// LocalHelp is the help of the flag --local.
const LocalHelp = "Use the etcd on this host. Its endpoint, certificates and platform are detected from its unit, manifest or process, " +
	"which usually requires root."

// Local returns the configuration with the clusters that have a member on this host, for --local, and a line that
// says what was found.
func Local(ctx context.Context, file *config.File) (_ *config.File, found string, _ error) {
	file, _, found, err := LocalMembers(ctx, file)
	return file, found, err
}

// LocalMembers is Local, and also returns a member of each cluster by the cluster's name.
func LocalMembers(ctx context.Context, file *config.File) (_ *config.File, _ map[string]*host.Member, found string, _ error) {
	if file.NamesEndpoints() {
		return nil, nil, "", UsageError(errors.New("--local cannot be combined with endpoints from a flag, an environment variable or the configuration"))
	}

	here := local.Look(ctx)
	hosts := Clusters(ctx, here)
	if len(hosts) == 0 {
		return nil, nil, "", fmt.Errorf("--local: %w", NoMember(here))
	}

	clusters := host.Reach(hosts, file.Clusters()[0])
	members := map[string]*host.Member{}
	for i, h := range hosts {
		m := h.Members[0]
		members[clusters[i].Name] = m
		if strings.HasPrefix(m.Connection.Endpoint, "http:") && m.InContainer { // Its files are open only in this process, and it needs none.
			clusters[i].TLS = file.Clusters()[0].TLS
		}

		switch {
		case m.Connection.Denied != "" && clusters[i].TLS.CertFile == "", m.Connection.Endpoint == "" && len(h.Denied) > 0:
			return nil, nil, "", fmt.Errorf("--local: permission denied reading the files of %s: use sudo", m.Describe())
		case m.Connection.Endpoint == "" && m.Voters().Or(0) < 2:
			return nil, nil, "", fmt.Errorf("--local: no reachable address is configured for %s: run etcd-monitor diagnose", m.Describe())
		case m.Foreign, strings.HasPrefix(clusters[i].TLS.CAFile, host.Pinned):
			return nil, nil, "", fmt.Errorf("--local: no systemd unit or manifest was found for %s: to connect to it anyway, use --endpoints=%s", m.Describe(), m.Connection.Endpoint)
		}
		found = strings.TrimSpace(found + " " + h.Summary(clusters[i]) + Doubts(h))
	}
	return file.WithClusters(clusters), members, found, nil
}

// Clusters returns the clusters of this host, each of which knows whether an etcd is at the default endpoint.
func Clusters(ctx context.Context, here *host.Host) []*host.Host {
	hosts, silent := here.Clusters(), here.MemberAt(host.DefaultSocket) == nil

	// A container with its own network may be published there, by a proxy or by a rule of the firewall.
	for _, h := range hosts {
		if m := h.Members[0]; silent && m.OwnNetwork {
			silent = !DefaultAnswers(ctx, strings.HasPrefix(m.Connection.Endpoint, "https:"))
		}
	}

	for _, h := range hosts {
		h.DefaultSilent = silent
	}
	return hosts
}

// Doubts returns the sentences that warn of a cluster which may not be the one that is meant, each after a space.
func Doubts(h *host.Host) (text string) {
	for _, d := range h.Doubts() {
		text += " " + d.Text
	}
	return text
}

// NoMember says why a look at the host has found no member to use.
func NoMember(here *host.Host) error {
	switch {
	case len(here.Denied) > 0:
		return fmt.Errorf("permission denied reading %s: use sudo", here.Denied[0])
	case here.NoEtcd != "":
		return errors.New(strings.TrimSuffix(here.NoEtcd, "."))
	}
	return errors.New(strings.TrimSuffix(strings.Join(append([]string{"no member was found on this host."}, here.Notes...), " "), "."))
}

// LocalHint returns a sentence on --local if nothing has named an endpoint, and the default does not answer.
// encrypted says that the caller uses TLS, whatever the configuration says.
func LocalHint(ctx context.Context, file *config.File, encrypted bool) string {
	if file.NamesEndpoints() || DefaultAnswers(ctx, encrypted || file.Clusters()[0].TLS.Enabled) {
		return ""
	}
	return "No etcd is responding at the default endpoint, " + config.DefaultEndpoint +
		". Set --endpoints, or add --local to use the etcd on this host."
}

// answerLimit is enough for one round trip through a tunnel, and leaves half of the second in which diagnose
// answers for a member that does not start.
const answerLimit = 500 * time.Millisecond

// DefaultAnswers reports whether a server of gRPC is at the default endpoint. With TLS, any server counts.
func DefaultAnswers(ctx context.Context, encrypted bool) bool {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", config.DefaultEndpoint)
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close() }()
	if encrypted {
		return true
	}

	// Each side of HTTP/2 begins with a frame of settings (RFC 9113, section 3.4).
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
