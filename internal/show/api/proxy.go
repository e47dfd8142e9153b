package api

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/collector"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// proxy forwards the metrics of a member. It uses the credentials of etcd-monitor, so
// Prometheus needs no credentials for etcd. Member and cluster must be known;
// etcd-monitor never connects to an address from the URL.
func (a *api) proxy(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	name, err := requiredParam(q, "cluster")
	id, idErr := requiredParam(q, "member")
	err = errors.Join(err, idErr)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	member, err := strconv.ParseUint(id, 16, 64)
	if err != nil {
		http.Error(w, "parameter member is not a hexadecimal member ID", http.StatusBadRequest)
		return
	}

	ctx, cancel := context.WithTimeout(r.Context(), collector.ScrapeTime(r.Header, a.ScrapeCap()))
	defer cancel()
	body, err := a.memberMetrics(r.WithContext(ctx), name, cluster.ID(member))
	switch {
	case errors.Is(err, fleet.ErrUnknownCluster):
		a.sendUnknownCluster(w)
	case errors.Is(err, fleet.ErrUnknownMember):
		http.Error(w, err.Error(), http.StatusNotFound)
	case errors.Is(err, errBusy):
		w.Header().Set("Retry-After", "1")
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	case err != nil:
		a.Logger.Debug("cannot proxy member metrics", "cluster", name, "member_id", id, "err", err)
		http.Error(w, "cannot read the member's metrics", proxyStatus(err))
	default:
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		body.Send(w)
	}
}

// memberMetrics waits for a free proxy slot, then reads a member's metrics into a buffer of limited size.
// Buffering releases the slot before the response is sent, so a slow client cannot hold it.
func (a *api) memberMetrics(r *http.Request, name string, member cluster.ID) (*httpserver.Body, error) {
	if !slices.Contains(a.Fleet.Names(), name) {
		return nil, fleet.ErrUnknownCluster
	}
	turn, err := a.proxySlots.awaitTurn(r.Context(), name)
	if err != nil {
		return nil, err
	}
	defer turn.end()

	metrics, err := a.Fleet.MemberMetrics(r.Context(), name, member)
	if err != nil {
		return nil, err
	}
	defer func() { _ = metrics.Close() }()
	head, err := io.ReadAll(io.LimitReader(metrics, proxyHeadBytes))
	if err != nil {
		return nil, err
	}

	if err := turn.awaitBuffer(r.Context()); err != nil {
		return nil, err
	}
	return httpserver.ReadBody(r, io.MultiReader(bytes.NewReader(head), metrics))
}

// proxyStatus returns 504 for a timeout, otherwise 502.
func proxyStatus(err error) int {
	var netErr net.Error
	if errors.Is(err, context.DeadlineExceeded) || errors.As(err, &netErr) && netErr.Timeout() {
		return http.StatusGatewayTimeout
	}
	return http.StatusBadGateway
}
