package etcd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"strings"
	"syscall"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// maxText is how many bytes of a remote error text are kept.
const maxText = 300

// FailureOf returns why a call failed, given the time it took. conn is the last
// error of the connection itself, or nil. Its type identifies the cause, so it
// takes precedence over gRPC's text, which varies from run to run for the same
// cause.
func FailureOf(err, conn error, after time.Duration) *cluster.Failure {
	f := &cluster.Failure{Reason: reasonOf(err), Text: shorten(err.Error()), After: after}
	if login, is := errors.AsType[unansweredLogin](err); is {
		f.Reason, f.Login = reasonOf(login.rejection), cluster.LoginUnanswered
	}
	if code := status.Code(err); conn != nil && (code == codes.Unavailable || code == codes.DeadlineExceeded) {
		f.Text = shorten(conn.Error())
		if r := ConnectionReason(conn); r != cluster.ReasonOther {
			f.Reason = r
		}
	}
	return f
}

func shorten(s string) string {
	return strings.ToValidUTF8(display.Truncate(s, maxText, "..."), "\uFFFD")
}

// reasonsByText maps etcd's error texts to reasons. The gRPC codes changed between
// versions (3.4 and 3.5 return Unknown, later ones PermissionDenied); the texts
// did not.
var reasonsByText = []struct {
	text   string
	reason cluster.Reason
}{
	{"permission denied", cluster.ReasonDenied},
	{"user name is empty", cluster.ReasonAuth},
	{"user name not found", cluster.ReasonAuth},
	{"auth: user not found", cluster.ReasonAuth},
	{"invalid auth token", cluster.ReasonAuth},
	{"authentication failed", cluster.ReasonAuth},
	{"revision of auth store is old", cluster.ReasonAuth},
	{"no leader", cluster.ReasonNoLeader},
	{"too many requests", cluster.ReasonOverloaded},
	{"database space exceeded", cluster.ReasonNoSpace},
	{"request timed out", cluster.ReasonTimeout},
	{"context deadline exceeded", cluster.ReasonTimeout},
	{"larger than max", cluster.ReasonTooLarge},
	{"no such host", cluster.ReasonDNS},
	{"connection refused", cluster.ReasonRefused},
	{"i/o timeout", cluster.ReasonTimeout},
}

func reasonOf(err error) cluster.Reason {
	text, code := err.Error(), status.Code(err)
	for _, s := range reasonsByText {
		if !strings.Contains(text, s.text) {
			continue
		}
		if s.reason == cluster.ReasonDenied && code == codes.Unavailable {
			continue // from the host or a firewall; etcd never uses this code for it
		}
		return s.reason
	}

	switch code {
	case codes.DeadlineExceeded:
		return cluster.ReasonTimeout
	case codes.Unauthenticated:
		return cluster.ReasonAuth
	case codes.PermissionDenied:
		return cluster.ReasonDenied
	case codes.Unimplemented:
		return cluster.ReasonUnimplemented
	case codes.ResourceExhausted:
		return cluster.ReasonTooLarge
	case codes.Internal, codes.DataLoss:
		return cluster.ReasonInvalid
	case codes.Unavailable:
		return cluster.ReasonUnreachable
	}
	return cluster.ReasonOther
}

// ConnectionReason returns why a dial, a handshake or a first read failed,
// judging by the type of the error.
func ConnectionReason(err error) cluster.Reason {
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	netErr, isNet := errors.AsType[net.Error](err)

	switch {
	case has[*net.DNSError](err), errors.Is(err, errResolving):
		return cluster.ReasonDNS
	case has[x509.HostnameError](err):
		return cluster.ReasonTLSNameMismatch
	case has[x509.UnknownAuthorityError](err):
		return cluster.ReasonTLSUnknownCA
	case isInvalid && invalid.Reason == x509.Expired:
		return cluster.ReasonTLSExpired
	case isInvalid:
		return cluster.ReasonTLS
	case has[tls.AlertError](err), strings.Contains(err.Error(), "remote error: tls:"):
		return alertReason(err.Error())
	case has[tls.RecordHeaderError](err), errors.Is(err, errTLSPort), errors.Is(err, errPlainPort):
		return cluster.ReasonTLS
	case errors.Is(err, errHTTP1):
		return cluster.ReasonInvalid
	case isErrno(err, syscall.ECONNREFUSED):
		return cluster.ReasonRefused
	case errors.Is(err, errAddressRefused):
		return cluster.ReasonWrongMember // whatever answers there cannot be that member
	case errors.Is(err, context.DeadlineExceeded), isNet && netErr.Timeout(), isErrno(err, syscall.ETIMEDOUT):
		return cluster.ReasonTimeout
	case isErrno(err, syscall.ECONNRESET, syscall.ECONNABORTED, syscall.EPIPE, syscall.EHOSTUNREACH, syscall.ENETUNREACH),
		isErrno(err, syscall.EACCES, syscall.EPERM), // a route or a policy on this host
		errors.Is(err, io.EOF), errors.Is(err, errUnusable):
		return cluster.ReasonUnreachable
	}
	return cluster.ReasonOther
}

// has reports whether err is, or wraps, an error of type E.
func has[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

// alertReason distinguishes alerts about our certificate from others.
func alertReason(text string) cluster.Reason {
	if strings.Contains(text, "certificate") || strings.Contains(text, "access denied") {
		return cluster.ReasonTLSClientCertRejected
	}
	return cluster.ReasonTLS
}
