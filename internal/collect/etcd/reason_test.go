package etcd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Error texts of the different etcd versions, and the reasons they stand for. The
// texts come from real members.
func TestServerErrorsAreClassified(t *testing.T) {
	for _, test := range []struct {
		code codes.Code
		text string
		want cluster.Reason
	}{
		{codes.InvalidArgument, "etcdserver: user name is empty", cluster.ReasonAuth},
		{codes.InvalidArgument, "etcdserver: authentication failed, invalid user ID or password", cluster.ReasonAuth},
		{codes.Unauthenticated, "etcdserver: invalid auth token", cluster.ReasonAuth},
		{codes.InvalidArgument, "etcdserver: revision of auth store is old", cluster.ReasonAuth},
		{codes.PermissionDenied, "etcdserver: permission denied", cluster.ReasonDenied},
		{codes.Unknown, "auth: permission denied", cluster.ReasonDenied}, // 3.4 and 3.5
		{codes.Unknown, "auth: user not found", cluster.ReasonAuth},      // 3.5, for the name in a certificate
		{codes.Unavailable, "dial tcp 192.0.2.1:2379: connect: permission denied", cluster.ReasonUnreachable},
		{codes.Unavailable, "etcdserver: no leader", cluster.ReasonNoLeader},
		{codes.Unavailable, "etcdserver: request timed out", cluster.ReasonTimeout},
		{codes.Unavailable, "etcdserver: request timed out, possibly due to previous leader failure", cluster.ReasonTimeout},
		{codes.Unknown, "context deadline exceeded", cluster.ReasonTimeout}, // 3.4
		{codes.DeadlineExceeded, "received context error while waiting for new LB policy update", cluster.ReasonTimeout},
		{codes.ResourceExhausted, "etcdserver: mvcc: database space exceeded", cluster.ReasonNoSpace},
		{codes.ResourceExhausted, "grpc: received message larger than max (5000000 vs. 4194304)", cluster.ReasonTooLarge},
		{codes.Unimplemented, "unknown service etcdserverpb.Maintenance", cluster.ReasonUnimplemented},
		{codes.Internal, "grpc: failed to unmarshal the received message", cluster.ReasonInvalid},
		{codes.Unavailable, "error reading from server: EOF", cluster.ReasonUnreachable},
		// It is chance whether a call sees the first or the second if a server sends noise.
		{codes.Unavailable, "http2: frame too large", cluster.ReasonUnreachable},
		{codes.Unavailable, errClosed.Error(), cluster.ReasonUnreachable},
		{codes.Aborted, "what a later etcd may say", cluster.ReasonOther},
	} {
		if got := FailureOf(status.Error(test.code, test.text), nil, time.Second); got.Reason != test.want {
			t.Errorf("%v %q is %q, want %q", test.code, test.text, got.Reason, test.want)
		}
	}
}

// The reason why a connection failed is determined by the type of the error.
func TestConnectionErrorsAreClassified(t *testing.T) {
	dial := func(err error) error { return &net.OpError{Op: "dial", Net: "tcp", Err: err} }
	for _, test := range []struct {
		err  error
		want cluster.Reason
	}{
		{dial(&net.DNSError{Err: "no such host", Name: "etcd.example", IsNotFound: true}), cluster.ReasonDNS},
		{dial(&net.DNSError{Err: "server misbehaving", Name: "etcd.example", IsTimeout: true}), cluster.ReasonDNS},
		{dial(syscall.ECONNREFUSED), cluster.ReasonRefused},
		{dial(syscall.EHOSTUNREACH), cluster.ReasonUnreachable},
		{dial(syscall.EACCES), cluster.ReasonUnreachable},
		{dial(syscall.EPERM), cluster.ReasonUnreachable},
		{dial(syscall.ETIMEDOUT), cluster.ReasonTimeout},
		{dial(os.NewSyscallError("connectex", syscall.Errno(10061))), cluster.ReasonRefused}, // Windows
		{dial(os.NewSyscallError("connectex", syscall.Errno(10060))), cluster.ReasonTimeout},
		{context.DeadlineExceeded, cluster.ReasonTimeout},
		{fmt.Errorf("%w: %w", errUnusable, io.EOF), cluster.ReasonUnreachable},
		{&tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}}, cluster.ReasonTLSUnknownCA},
		{x509.HostnameError{Certificate: &x509.Certificate{}, Host: "etcd.example"}, cluster.ReasonTLSNameMismatch},
		{x509.CertificateInvalidError{Reason: x509.Expired}, cluster.ReasonTLSExpired},
		{x509.CertificateInvalidError{Reason: x509.IncompatibleUsage}, cluster.ReasonTLS},
		{dial(tls.AlertError(42)), cluster.ReasonTLSClientCertRejected},  // bad certificate
		{dial(tls.AlertError(45)), cluster.ReasonTLSClientCertRejected},  // expired certificate
		{dial(tls.AlertError(48)), cluster.ReasonTLSClientCertRejected},  // unknown CA
		{dial(tls.AlertError(116)), cluster.ReasonTLSClientCertRejected}, // certificate required
		{dial(tls.AlertError(40)), cluster.ReasonTLS},                    // handshake failure
		{tls.RecordHeaderError{Msg: "first record does not look like a TLS handshake"}, cluster.ReasonTLS},
		{errHTTP1, cluster.ReasonInvalid},
		{errTLSPort, cluster.ReasonTLS},
		{errors.New("what a later Go may say"), cluster.ReasonUnreachable},
	} {
		err := status.Error(codes.Unavailable, "last connection error: whatever gRPC makes of it")
		got := FailureOf(err, test.err, time.Second)
		if got.Reason != test.want || got.Text != test.err.Error() {
			t.Errorf("%v is %q %q, want %q", test.err, got.Reason, got.Text, test.want)
		}
	}
}

// A server may send any text of any length, and it ends up in logs and on the
// status page.
func TestFailureTextIsBounded(t *testing.T) {
	f := FailureOf(status.Error(codes.Internal, "\xff"+strings.Repeat("x", 1<<20)), nil, 0)
	if len(f.Text) > maxText+10 || strings.ToValidUTF8(f.Text, "") != f.Text {
		t.Errorf("text of %d bytes: %q", len(f.Text), f.Text[:10])
	}
}

// Windows has its own error numbers for a connection closed by the server.
func TestConnectionResetIsRecognisedOnEveryOS(t *testing.T) {
	for _, no := range []syscall.Errno{syscall.ECONNRESET, 10054} {
		if err := (&net.OpError{Op: "read", Net: "tcp", Err: os.NewSyscallError("wsarecv", no)}); !hungUp(err) {
			t.Errorf("%v is not recognized as a connection closed by the server", err)
		}
	}
}
