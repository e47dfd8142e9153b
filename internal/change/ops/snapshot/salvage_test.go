package snapshot

import (
	"context"
	"io/fs"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

type statResult struct {
	backup.Backend

	err error
}

func (s statResult) Stat(context.Context, string) (backup.File, error) { return backup.File{}, s.err }

func TestDamagedUploadNeedsANameThatIsCertainlyFree(t *testing.T) {
	for _, c := range []struct {
		name string
		err  error
		free bool
	}{
		{name: "latest.db"},
		{name: "latest.db", err: fs.ErrNotExist, free: true},
		{name: "latest.db", err: fs.ErrPermission},
		{name: "latest.db", err: context.DeadlineExceeded},
		{name: Name("east", time.Now()), err: fs.ErrPermission, free: true},
	} {
		if free := isFreeName(t.Context(), statResult{err: c.err}, c.name); free != c.free {
			t.Errorf("%s, %v: free is %t", c.name, c.err, free)
		}
	}
}
