package look

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Standing is what a member says of itself.
type Standing struct {
	ID                   cluster.ID
	HasLeader, IsLearner bool
}

// standingTimeout limits each of the two ways to ask.
const standingTimeout = 3 * time.Second

// AskStanding asks the member at a URL without a login, which would need a quorum. The result is unknown after any
// failure. The member's metrics serve if it refuses a status to strangers, or is blocked by a defragmentation.
func AskStanding(ctx context.Context, tls config.TLS, url string) cluster.Opt[Standing] {
	canonical, err := config.ParseEndpoints([]string{url}, tls.Enabled)
	if err != nil || len(canonical) != 1 {
		return cluster.Opt[Standing]{}
	}
	address := etcd.Address{URL: canonical[0], Advertised: !cluster.IsLocal(canonical[0]), Loopback: true}

	dialer, err := etcd.NewDialer(etcd.Options{Cluster: config.Cluster{TLS: tls, DialTimeout: standingTimeout}})
	if err != nil {
		return cluster.Opt[Standing]{}
	}
	defer dialer.Close()

	conn, err := dialer.Dial(address)
	if err != nil {
		return cluster.Opt[Standing]{}
	}
	defer conn.Close()

	status, _ := conn.Status(ctx)
	switch {
	case status != nil:
		return cluster.Known(Standing{ID: status.MemberID, HasLeader: status.Leader != 0, IsLearner: status.IsLearner})
	case !conn.Connected():
		return cluster.Opt[Standing]{}
	}
	return standingInMetrics(ctx, dialer, address)
}

// Accepts reports whether anything accepts a connection at a URL from a member list.
func Accepts(ctx context.Context, url string) bool {
	canonical, err := config.ParseEndpoints([]string{url}, false)
	if err != nil || len(canonical) != 1 {
		return false
	}
	at := etcd.Address{URL: canonical[0], Advertised: !cluster.IsLocal(canonical[0]), Loopback: true}

	ctx, cancel := context.WithTimeout(ctx, standingTimeout)
	defer cancel()
	conn, err := dial(ctx, at)
	if err != nil {
		return false
	}
	_ = conn.Close() // Nothing was sent.
	return true
}

func dial(ctx context.Context, at etcd.Address) (net.Conn, error) {
	network, address := etcd.Network(at.URL)
	return etcd.DialHost(ctx, nil, &net.Dialer{ControlContext: at.Control()}, network, address)
}

func standingInMetrics(ctx context.Context, dialer *etcd.Dialer, at etcd.Address) (unknown cluster.Opt[Standing]) {
	transport := &http.Transport{
		TLSClientConfig: dialer.TLSConfig(at.URL), DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx, at) },
	}

	ctx, cancel := context.WithTimeout(ctx, standingTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, etcd.HTTP(at.URL)+"/metrics", nil)
	if err != nil {
		return unknown
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return unknown
	}
	defer response.Body.Close()
	return parseStanding(response.Body)
}

func parseStanding(metrics io.Reader) cluster.Opt[Standing] {
	var s Standing
	saysLeader := false

	for lines := bufio.NewScanner(metrics); lines.Scan(); {
		series, value, _ := strings.Cut(lines.Text(), " ")
		switch label, isID := strings.CutPrefix(series, `etcd_server_id{server_id="`); {
		case isID:
			id, _ := strconv.ParseUint(strings.TrimSuffix(label, `"}`), 16, 64) // No member has the ID 0.
			s.ID = cluster.ID(id)
		case series == "etcd_server_has_leader":
			s.HasLeader, saysLeader = value == "1", true
		case series == "etcd_server_is_learner":
			s.IsLearner = value == "1"
		}
	}

	if !saysLeader || s.ID == 0 {
		return cluster.Opt[Standing]{}
	}
	return cluster.Known(s)
}
