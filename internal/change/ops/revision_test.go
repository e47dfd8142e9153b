package ops

import (
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// A revision finding stays active for an hour. Repairs are made during that hour, so the finding must not block them.
func TestRevisionFindingDoesNotBlockReplace(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	ctx := t.Context()
	c := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	ours := open(t, c, "alice")
	findings := func(n int) {
		t.Helper()
		etcdtest.Eventually(t, time.Minute, "the findings", func() bool {
			f, err := ours.Observe(ctx)
			mark := ours.looker.Observer.Mark()
			return err == nil && len(f.MemberProblems()) == 0 && len(mark.Read) == 3 && len(mark.Findings) == n
		})
	}

	etcdtest.OK(t, c.Put(ctx, 50, 1))
	findings(0)
	etcdtest.OK(t, c.Rewind(ctx, "", 0))
	findings(1)
	etcdtest.OK(t, c.Put(ctx, 20, 1))
	etcdtest.OK(t, c.Member(2).DropRevisions(ctx, 10))
	findings(2)

	replace(t, c, ours, "m2")
	findings(1)
}
