package fleet

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// TestRelevantCertificatesOmitUnneededCAs: expiring certificates are reported unless they are no
// longer needed.
func TestRelevantCertificatesOmitUnneededCAs(t *testing.T) {
	now := time.Now()
	of := func(file, kind, subject string, left time.Duration) cluster.Certificate {
		return cluster.Certificate{File: file, Kind: kind, Subject: subject, NotAfter: now.Add(left)}
	}
	certificates := []cluster.Certificate{
		of("client.pem", "client", "expired", -time.Hour),
		of("", "server", "expired server", -time.Hour),
		of("rotated.pem", "ca", "old", -time.Hour),
		of("rotated.pem", "ca", "new", time.Hour),
		of("forgotten.pem", "ca", "forgotten", -time.Hour),
	}
	for i := range maxCAs + 1 {
		certificates = append(certificates, of("/etc/ssl/certs/ca-certificates.crt", "ca", fmt.Sprint("public ", i), time.Minute))
	}
	var got []string
	for _, c := range relevantCertificates(certificates, now) {
		got = append(got, c.Subject)
	}
	if want := []string{"expired", "expired server", "new", "forgotten"}; !slices.Equal(got, want) {
		t.Errorf("relevant certificates %q, want %q", got, want)
	}
}

// TestLeafDoesNotSucceedAnExpiredCA: on RKE2, the CA file also holds the node's own certificate.
func TestLeafDoesNotSucceedAnExpiredCA(t *testing.T) {
	now := time.Now()
	certificates := []cluster.Certificate{
		{Kind: "ca", File: "client.crt", Subject: "CA", NotAfter: now.Add(-time.Hour)},
		{Kind: "ca", File: "client.crt", Subject: "node", NotAfter: now.Add(time.Hour), IsLeaf: true},
	}

	if got := relevantCertificates(certificates, now); got[0].Subject != "CA" {
		t.Errorf("relevant certificates %+v, want the expired CA among them", got)
	}
}
