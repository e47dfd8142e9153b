package collector

import "github.com/etcd-monitor/etcd-monitor/internal/fleet"

var (
	hashMismatch = gauge("etcd_monitor_cluster_hash_mismatch",
		"Whether members had different data at the same revision in the last comparison. Absent until two members have been compared.", "cluster")
	hashTime = gauge("etcd_monitor_cluster_hash_timestamp_seconds",
		"When the members' data was last compared, as Unix time.", "cluster")
	hashMembers = gauge("etcd_monitor_cluster_hash_members",
		"Members that returned a hash in the last comparison.", "cluster")
)

var hashFamilies = []*family{hashMismatch, hashTime, hashMembers}

func collectHash(s *sink, view *fleet.View) {
	if view.Hash == nil {
		return
	}
	addOptionalBool(s, hashMismatch, view.Hash.Mismatch)
	s.add(hashTime, unixSeconds(view.Hash.At))
	s.add(hashMembers, float64(len(view.Hash.Hashes)))
}
