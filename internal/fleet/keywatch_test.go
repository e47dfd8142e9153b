package fleet

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
)

// The first change is reported at once. A flood of further ones is reported every
// ten seconds, with only a few of their keys.
func TestKeyChangesAreBatchedEveryTenSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		changes := make(chan []observe.KeyChange)
		began := time.Now()
		var summaries []string
		go batchKeyChanges(t.Context(), changes, func(k keyChanges) {
			summaries = append(summaries, fmt.Sprintf("%v: %d puts, %d deletes, %d names", time.Since(began), k.puts, k.deletes, len(k.keys)))
		})
		changes <- []observe.KeyChange{{Key: "a"}}

		// No change may arrive at the instant a batch ends, because it could then go into either batch.
		const gap = 101 * time.Millisecond
		for i := range 100 {
			time.Sleep(gap)
			changes <- []observe.KeyChange{{Key: fmt.Sprint(i % 50)}, {Key: "a", Deleted: true}}
		}
		time.Sleep(time.Minute)
		changes <- []observe.KeyChange{{Key: "b", Deleted: true}}
		synctest.Wait()

		want := []string{"0s: 1 puts, 0 deletes, 1 names", "10s: 99 puts, 99 deletes, 5 names", "20s: 1 puts, 1 deletes, 2 names", "1m10.1s: 0 puts, 1 deletes, 1 names"}
		if fmt.Sprint(summaries) != fmt.Sprint(want) {
			t.Errorf("got  %q\nwant %q", summaries, want)
		}
	})
}
