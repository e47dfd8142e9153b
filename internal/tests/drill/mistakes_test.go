package drill

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// failing is a test that records its first failure instead of reporting it.
type failing struct {
	testing.TB
	failure string
}

func (f *failing) Errorf(format string, args ...any) { f.Fatalf(format, args...) }
func (f *failing) Fatal(args ...any)                 { f.Fatalf("%s", fmt.Sprint(args...)) }
func (f *failing) Fatalf(format string, args ...any) {
	f.failure = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

// A drill is only worth something if a mistake in its runbook fails it.
func TestWrongRunbookCommandFailsTheDrill(t *testing.T) {
	suite.Integration(t)
	for name, c := range map[string]struct{ drill, right, wrong, failure string }{
		"a wrong flag in a command that may fail": {
			"a member has crashed", "member list -w table", "member list --table", "unknown flag: --table",
		},
		"a missing step": {
			"a member has crashed", "systemctl start etcd\netcdctl", "etcdctl", "unhealthy cluster",
		},
		"a step that only shows later": {
			"a member is replaced with etcdctl", "   etcdctl member promote NEW_MEMBER_ID\n   ```\n", "   etcdctl member list\n   ```\n", "want 3",
		},
	} {
		t.Run(name, func(t *testing.T) {
			if c.failure == "want 3" && !everything() {
				t.Skip("it waits for two minutes: make drills runs it")
			}
			t.Parallel()
			d := all[slices.IndexFunc(all, func(d Drill) bool { return d.Name == c.drill })]
			d.editRunbook = func(page string) string { return strings.Replace(page, c.right, c.wrong, 1) }

			f, ended := &failing{TB: t}, make(chan struct{})
			go func() {
				defer close(ended)
				d.Perform(f, "3.6")
			}()
			<-ended

			if !t.Skipped() && !strings.Contains(f.failure, c.failure) {
				t.Errorf("the drill has not failed with %q, but with %q", c.failure, f.failure)
			}
		})
	}
}
