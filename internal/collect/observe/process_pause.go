package observe

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// minProcessPause is the shortest pause of this process that is subtracted from a timeout. Shorter
// pauses are normal on a busy machine and must not hide a hanging member.
const minProcessPause = time.Second

// subtractProcessPause reduces a timeout's recorded duration if the deadline passed while this
// process was paused, because the response may have arrived during the pause. Earlier pauses are
// ignored, because we had time to read the response afterwards.
func (r *round) subtractProcessPause(f *cluster.Failure) {
	if f == nil || f.Reason != cluster.ReasonTimeout {
		return
	}

	now := time.Now()
	if paused := r.pauses.Overlapping(now.Add(-background.PauseCheckInterval), now); paused >= minProcessPause {
		f.After = max(f.After-paused, 0)
	}
}
