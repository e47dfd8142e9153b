package fake

import (
	"fmt"
	"strings"
)

// Healthy reports whether etcd's /health would pass: the member is running, has a leader, and sees no alarm.
func (s *Server) Healthy() bool {
	v := s.cluster.viewOf(s.ID)
	s.cluster.mu.Lock()
	defer s.cluster.mu.Unlock()
	return s.condition.leaderLostAt.IsZero() && !v.noSpace
}

// ReportPeers makes each member serve the metrics about its peers, instead of the text of SetMetricsText.
func (c *Cluster) ReportPeers() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.received = map[[2]uint64]int{}
}

// peerMetrics returns a member's metrics about its peers, or "" without ReportPeers. As in etcd, followers
// exchange no messages while there is a leader, and a frozen peer still counts as active.
func (c *Cluster) peerMetrics(s *Server) string {
	leader := c.viewOf(s.ID).leader
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.received == nil {
		return ""
	}

	var text strings.Builder
	flag := map[bool]int{true: 1}
	fmt.Fprintf(&text, "etcd_server_id{server_id=\"%x\"} 1\netcd_server_is_leader %d\n", c.reportedID(s.ID), flag[leader == s.ID])
	for _, peer := range c.servers {
		if peer == s {
			continue
		}

		active := !peer.condition.dead && !peer.condition.isolated && !s.condition.isolated
		if active && !peer.condition.frozen {
			c.received[[2]uint64{s.ID, 0}]++ // the heartbeats of the connection
			if leader == 0 || leader == s.ID || leader == peer.ID {
				c.received[[2]uint64{s.ID, peer.ID}]++
			}
		}
		fmt.Fprintf(&text, "etcd_network_active_peers{Remote=\"%x\"} %d\n", c.reportedID(peer.ID), flag[active])
		fmt.Fprintf(&text, "etcd_network_peer_received_bytes_total{From=\"%x\"} %d\n", c.reportedID(peer.ID), c.received[[2]uint64{s.ID, peer.ID}])
	}
	fmt.Fprintf(&text, "etcd_network_peer_received_bytes_total{From=\"0\"} %d\n", c.received[[2]uint64{s.ID, 0}])
	return text.String()
}
