package logs

import (
	"fmt"
	"strings"
	"testing"
)

func TestPeerCertificateErrorIsReportedAsRootCause(t *testing.T) {
	begin := line(0, "info", "starting an etcd server", "")
	failure := func(message, err string) (log string) {
		for second := range 5 {
			log += line(float64(1+second), "warn", message, fmt.Sprintf(`,"error":%q`, err))
		}
		return log
	}
	refused := failure("rejected connection on peer endpoint", "remote error: tls: bad certificate")
	exit := line(6, "fatal", "discovery failed", `,"error":"cannot fetch cluster info from peer urls"`)
	var elections string
	for second := range 40 {
		elections += line(float64(6+second), "info", "aa is starting a new election at term 2", "")
	}
	elections += line(46, "warn", "rejected connection on peer endpoint", `,"error":"remote error: tls: bad certificate"`)

	for err, want := range map[string]string{
		`x509: certificate signed by unknown authority (possibly because of "crypto/rsa: verification error" while trying to verify candidate authority certificate "ca")`: "same name",
		"x509: certificate signed by unknown authority":                   "does not trust",
		"x509: certificate specifies an incompatible key usage":           "both server and client",
		"x509: certificate is valid for 10.0.0.1, ::1, not 10.0.0.3":      "of 10.0.0.3 is valid for 10.0.0.1, ::1",
		`tls: "10.0.0.3" does not match any of DNSNames ["a" "b"] (none)`: "of 10.0.0.3 is valid for the host names a, b",
		"client certificate authentication failed":                        "not allowed",
		"x509: certificate has expired or is not yet valid":               "expired",
	} {
		for _, end := range []string{exit, elections} {
			r := explain(t, begin+refused+failure("failed to get cluster response", err)+end)
			if len(r.Findings) != 1 || !strings.Contains(r.Summary, want) || strings.Contains(r.Summary, "cannot join") != (end == exit) {
				t.Errorf("%s: got %s: %s", err, ids(r), r.Summary)
			}
		}
	}

	client := failure("rejected connection on client endpoint", "remote error: tls: bad certificate")
	if r := explain(t, begin+client+exit); ids(r) != "join_peers_unreachable certificate_rejected" {
		t.Errorf("a client is blamed: %s", ids(r))
	}
}

func TestExpiredCertificateIsAttributed(t *testing.T) {
	const expired = `,"error":"tls: failed to verify certificate: x509: certificate has expired or is not yet valid"`
	for want, log := range map[string]string{
		"by the client at 10.0.0.9.": line(1, "warn", "rejected connection on client endpoint", `,"remote-addr":"10.0.0.9:4000"`+expired),
		"by the peer at 10.0.0.2.":   line(1, "warn", "rejected connection on peer endpoint", `,"remote-addr":"10.0.0.2:4000"`+expired),
		"by member bb.":              line(1, "warn", "prober detected unhealthy status", `,"remote-peer-id":"bb"`+expired),
		" itself.": line(1, "warn", "rejected connection on peer endpoint",
			`,"remote-addr":"10.0.0.2:4000","error":"remote error: tls: expired certificate"`),
	} {
		if r := explain(t, log); !strings.HasSuffix(r.Summary, want) {
			t.Errorf("got %q, want %q at its end", r.Summary, want)
		}
	}
}
