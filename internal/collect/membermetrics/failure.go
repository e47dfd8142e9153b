package membermetrics

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// statusError is a response with another status than 200.
type statusError struct {
	reason cluster.Reason
	text   string
}

func (e statusError) Error() string { return e.text }

// statusReasons has the statuses that do not mean an invalid answer. etcd does not restrict access
// to its metrics, but a proxy in front of it may.
var statusReasons = map[int]cluster.Reason{
	http.StatusUnauthorized:         cluster.ReasonAuth,
	http.StatusForbidden:            cluster.ReasonDenied,
	http.StatusNotFound:             cluster.ReasonUnimplemented,
	http.StatusMethodNotAllowed:     cluster.ReasonUnimplemented,
	http.StatusUnsupportedMediaType: cluster.ReasonUnimplemented, // from a port that serves only gRPC
	http.StatusNotImplemented:       cluster.ReasonUnimplemented,
	http.StatusTooManyRequests:      cluster.ReasonOverloaded,
	http.StatusBadGateway:           cluster.ReasonUnreachable,
	http.StatusServiceUnavailable:   cluster.ReasonUnreachable,
	http.StatusGatewayTimeout:       cluster.ReasonTimeout,
}

// rejection returns the error for a response with another status than 200.
func rejection(url string, resp *http.Response) error {
	e := statusError{cmp.Or(statusReasons[resp.StatusCode], cluster.ReasonInvalid), fmt.Sprintf("GET %s: %s", url, resp.Status)}
	if resp.StatusCode != http.StatusBadRequest {
		return e
	}

	// Servers written in Go answer in plain text if they expected TLS.
	text, err := io.ReadAll(io.LimitReader(resp.Body, 100))
	if err == nil && strings.Contains(string(text), "HTTPS server") {
		e.reason, e.text = cluster.ReasonTLS, e.text+": the port expects https"
	}
	return e
}

// failureOf classifies why metrics could not be read.
func failureOf(err error, after time.Duration) *cluster.Failure {
	f := etcd.FailureOf(err, nil, after)
	rejected, isRejected := errors.AsType[statusError](err)
	switch {
	case isRejected:
		f.Reason = rejected.reason
	case errors.Is(err, errTooLong):
		f.Reason = cluster.ReasonTooLarge
	case errors.Is(err, errOtherMember), errors.Is(err, errSeveralMembers):
		f.Reason = cluster.ReasonWrongMember
	case errors.Is(err, http.ErrSchemeMismatch):
		f.Reason = cluster.ReasonTLS
	case errors.Is(err, io.ErrUnexpectedEOF), strings.Contains(f.Text, "server closed idle connection"):
		f.Reason = cluster.ReasonUnreachable
	case f.Reason == cluster.ReasonOther, f.Reason == cluster.ReasonDenied: // a denial without a response comes from this host
		f.Reason = etcd.ConnectionReason(err)
	}

	if f.Reason == cluster.ReasonOther { // the connection works, but carries neither HTTP nor metrics
		f.Reason = cluster.ReasonInvalid
	}
	return f
}
