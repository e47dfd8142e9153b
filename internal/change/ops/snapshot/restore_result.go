package snapshot

import (
	"crypto/sha1"
	"encoding/binary"
	"net/url"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// ClusterID returns the ID of the restored cluster, or "" if etcdutl would reject a peer URL. It follows
// computeMemberID and genID in etcd's server/etcdserver/api/membership, which are the same in 3.5 to 3.7.
func (r Restore) ClusterID() string {
	var ids []uint64
	for _, m := range r.Members {
		var urls []string
		for _, text := range m.PeerURLs {
			u, err := url.Parse(strings.TrimSpace(text))
			if err != nil {
				return ""
			}
			urls = append(urls, u.String())
		}

		slices.Sort(urls)
		ids = append(ids, hashToID([]byte(strings.Join(urls, "")+r.Token)))
	}
	slices.Sort(ids)

	var all []byte
	for _, id := range ids {
		all = binary.BigEndian.AppendUint64(all, id)
	}
	return cluster.ID(hashToID(all)).String()
}

func hashToID(data []byte) uint64 {
	sum := sha1.Sum(data)
	return binary.BigEndian.Uint64(sum[:])
}

// Planned returns the members in the form that steps need.
func Planned(members []backup.Member) []step.Member {
	return lists.Map(members, func(m backup.Member) step.Member { return step.Member{Name: m.Name, PeerURLs: m.PeerURLs} })
}
