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
	"time"

	"github.com/etcd-monitor/etcd-monitor/collector"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// proxy forwards the metrics of a member. It uses the credentials of etcd-monitor, so
// Prometheus needs no credentials for etcd. Member and cluster must be known;
// etcd-monitor never connects to an address from the URL.
func (a *api) proxy(w http.ResponseWriter, r *http.Request) error {
	q := r.URL.Query()
	name, nameErr := requiredParam(q, "cluster")
	id, idErr := requiredParam(q, "member")
	if err := errors.Join(nameErr, idErr); err != nil {
		return newProblem(http.StatusBadRequest, "", "%s", err)
	}
	member, err := strconv.ParseUint(id, 16, 64)
	if err != nil {
		return newProblem(http.StatusBadRequest, "", "parameter member is not a hexadecimal member ID")
	}

	ctx, cancel := context.WithTimeout(r.Context(), collector.ScrapeTime(r.Header, a.ScrapeCap()))
	defer cancel()
	body, err := a.memberMetrics(r.WithContext(ctx), name, cluster.ID(member))
	switch {
	case errors.Is(err, fleet.ErrUnknownCluster):
		return a.unknownTarget()
	case errors.Is(err, fleet.ErrUnknownMember):
		return newProblem(http.StatusNotFound, "", "%s", err)
	case errors.Is(err, errBusy):
		return newProblem(http.StatusServiceUnavailable, "", "%s", err).withRetryAfter(time.Second)
	case err != nil:
		a.Logger.Debug("cannot proxy member metrics", "cluster", name, "member_id", id, "err", err)
		return newProblem(proxyStatus(err), "", "cannot read the member's metrics")
	}

	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	body.Send(w)
	return nil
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
