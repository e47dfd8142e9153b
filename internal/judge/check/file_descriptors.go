package check

import (
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// FileDescriptorsNearLimit is the ID of the check for a member's open files.
const FileDescriptorsNearLimit ID = "file_descriptors_near_limit"

// maxOpenFraction is the fraction of its file descriptors that a member may use, as in the bundled rules.
const maxOpenFraction = 0.8

var fileDescriptorsNearLimit = Check{
	ID: FileDescriptorsNearLimit, Meaning: "A member is running out of file descriptors.", Needs: []Source{MemberMetrics},
	Limits: fmt.Sprintf("Reported above %.0f %% of its limit.", 100*maxOpenFraction), Alert: "EtcdFileDescriptorsNearLimit",
}

func findFewFileDescriptors(s *detectorRun, m *cluster.Member) {
	open, limit := s.Digests[m.ID].Value(cluster.DigestOpenFDs).Or(0), s.Digests[m.ID].Value(cluster.DigestMaxFDs).Or(0)
	if limit > 0 && open > maxOpenFraction*limit {
		s.add(FileDescriptorsNearLimit, cluster.Warning, m.Label,
			"Member %s is using %.0f of its %.0f file descriptors. At the limit, it will reject connections.", m.Label, open, limit)
	}
}
