package fleet

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// maxCAs is the maximum number of CAs in a file that was made for etcd. A longer one
// is a bundle of public CAs, and their expiry does not matter here.
const maxCAs = 8

// relevant returns the certificates whose expiry is a problem. An expired CA is not a
// problem if its file also has a valid one: it was left behind by a rotation.
func relevant(certificates []cluster.Certificate, now time.Time) []cluster.Certificate {
	all, valid := map[string]int{}, map[string]int{}
	for _, c := range certificates {
		if c.Kind == "ca" {
			all[c.File]++
			if c.NotAfter.After(now) {
				valid[c.File]++
			}
		}
	}
	return slices.DeleteFunc(certificates, func(c cluster.Certificate) bool {
		return c.Kind == "ca" && (all[c.File] > maxCAs || valid[c.File] > 0 && !c.NotAfter.After(now))
	})
}
