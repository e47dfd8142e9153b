package observe

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// minPause is the shortest pause of our own that can excuse a member. Shorter ones are usual on a
// busy machine, where a member that hangs must still be found.
const minPause = time.Second

// withoutOurPause shortens a timeout by the pause of this process in which its deadline has passed, because the
// answer may have been waiting for us. An earlier pause does not count: we had the time to read the answer.
func (r *round) withoutOurPause(f *cluster.Failure) {
	if f == nil || f.Reason != cluster.ReasonTimeout {
		return
	}

	now := time.Now()
	if paused := r.pauses.Overlapping(now.Add(-background.Beat), now); paused >= minPause {
		f.After = max(f.After-paused, 0)
	}
}
