package fleet

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// maxCAs is the most certificates that we expect in an etcd-specific CA file. A file with more is
// treated as a public CA bundle, and its expiry dates are ignored.
const maxCAs = 8

// relevantCertificates returns the certificates whose expiry matters. An expired CA is ignored if
// its file also contains a valid CA, because it is a leftover from a rotation.
func relevantCertificates(certificates []cluster.Certificate, now time.Time) []cluster.Certificate {
	caCount, validCACount := map[string]int{}, map[string]int{}
	for _, c := range certificates {
		if c.Kind == "ca" {
			caCount[c.File]++
			if !c.IsLeaf && c.NotAfter.After(now) {
				validCACount[c.File]++
			}
		}
	}
	return slices.DeleteFunc(certificates, func(c cluster.Certificate) bool {
		return c.Kind == "ca" && (caCount[c.File] > maxCAs || validCACount[c.File] > 0 && !c.NotAfter.After(now))
	})
}
