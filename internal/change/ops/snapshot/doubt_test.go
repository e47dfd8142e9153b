package snapshot

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestSaveAvoidsOrFlagsCorruptMember corrupts a member of a real cluster. The backup avoids that member if possible, and records
// any reason to distrust the member that it was taken from.
func TestSaveAvoidsOrFlagsCorruptMember(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	ctx, c, dir := t.Context(), etcdtest.New(t, etcdtest.Options{}), t.TempDir()
	all := c.Endpoints()
	var notices []string
	notice := func(text string) { notices = append(notices, text) }
	save := func(doubt string, endpoints ...string) backup.Record {
		t.Helper()
		notices = nil
		o := Options{Cluster: config.Cluster{Name: "east", DialTimeout: 10 * time.Second, Endpoints: endpoints}, Notice: notice}
		file := filepath.Join(dir, Name("east", time.Now()))
		_, err := Save(ctx, o, file)
		etcdtest.OK(t, err)

		r, err := backup.Describe(ctx, file)
		etcdtest.OK(t, err)
		if !strings.Contains(r.Doubt, doubt) || (r.Doubt == "") != (doubt == "") {
			t.Errorf("the doubt is %q, want %q; notices: %q", r.Doubt, doubt, notices)
		}
		return r
	}
	for range 5 {
		_, err := c.Client(t).Put(ctx, "/price", "RIGHT")
		etcdtest.OK(t, err)
	}
	save("", all...)
	etcdtest.OK(t, c.Member(0).CorruptValues(ctx, "RIGHT", "WRONG"))

	var latest backup.Record
	for _, named := range []uint64{0, c.Member(1).ID(), 0xdead} {
		etcdtest.OK(t, c.RaiseAlarm(ctx, pb.AlarmType_CORRUPT, named))
		if latest = save("a majority of the members has the same data", all...); latest.Endpoint == all[0] {
			t.Errorf("with an alarm for %x, the backup is from the damaged member", named)
		}
		save("no majority of the members was found", all[0], all[0])
		etcdtest.OK(t, c.DisarmNoSpace(ctx))
		for _, m := range c.Members() {
			etcdtest.OK(t, m.Read(ctx))
		}
	}

	etcdtest.OK(t, c.Member(0).DropRevisions(ctx, 2))
	if latest = save("", all...); latest.Endpoint == all[0] {
		t.Errorf("the backup is from %s, which lacks writes", latest.Endpoint)
	}
	save("not certain which data is right", all[0], all[1]) // One against one.

	etcdtest.OK(t, c.Member(1).DropRevisions(ctx, 2))
	if latest = save("not certain which data is right", all...); latest.Endpoint == all[2] {
		t.Errorf("the backup is from %s, which is ahead of the majority", latest.Endpoint)
	}
}
