package datadir

import (
	"fmt"
	"os"
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// onEveryRelease runs a test with a cluster of one member.
func onEveryRelease(t *testing.T, test func(*testing.T, *etcdtest.Cluster)) {
	t.Parallel()
	for _, release := range []string{"3.4", "3.5", "3.6", "3.7"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			o := etcdtest.Options{Members: 1}
			if release != "3.7" {
				o.Binary = etcdtest.Binary(t, release)
			}
			test(t, etcdtest.New(t, o))
		})
	}
}

func do(t *testing.T, client *clientv3.Client, ops ...clientv3.Op) {
	t.Helper()
	for _, op := range ops {
		_, err := client.Do(t.Context(), op)
		etcdtest.OK(t, err)
	}
}

// saved returns the directory of the running member, with a copy of its database.
func saved(t *testing.T, c *etcdtest.Cluster) Directory {
	t.Helper()
	_, err := c.Client(t).Defragment(t.Context(), c.Endpoints()[0]) // It saves the database.
	etcdtest.OK(t, err)
	d, err := ReadWithLog(c.Member(0).DataDir(), "", t.TempDir())
	if err != nil || d.Damage != "" {
		t.Fatalf("%+v, %v", d, err)
	}
	return d
}

func TestDataDirShowsWritesSentToRealEtcd(t *testing.T) {
	suite.Integration(t)
	onEveryRelease(t, func(t *testing.T, c *etcdtest.Cluster) {
		ctx, client, m := t.Context(), c.Client(t), c.Member(0)
		id := cluster.ID(m.ID())
		nested := clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpPut("b", "1")}, nil)
		txn := clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpGet("read"), nested}, []clientv3.Op{clientv3.OpDelete("c")})
		do(t, client, clientv3.OpPut("a", "1"), txn, clientv3.OpDelete("a"))

		_, err := client.Grant(ctx, 600)
		etcdtest.OK(t, err)
		_, err = client.RoleAdd(ctx, "reader")
		etcdtest.OK(t, err)
		_, err = client.Compact(ctx, 4, clientv3.WithCompactPhysical())
		etcdtest.OK(t, err)
		etcdtest.OK(t, c.RaiseAlarm(ctx, pb.AlarmType_NOSPACE, m.ID()))

		d := saved(t, c)
		if db := d.Database; db.Revision != 4 || db.Compacted != 4 || !slices.Equal(db.Alarms, []cluster.Alarm{{Member: id, Type: cluster.NoSpace}}) {
			t.Errorf("the database has %+v", db)
		}

		// Without a database, all writes are only in the log.
		etcdtest.OK(t, m.Stop(ctx))
		etcdtest.OK(t, os.Remove(d.DatabaseFile()))
		d, err = ReadWithLog(d.Path, "", t.TempDir())
		etcdtest.OK(t, err)

		var keys [][]string
		for _, w := range d.Log.Writes {
			keys = append(keys, w.Keys)
		}
		if fmt.Sprint(keys) != "[[] [a] [c b] [a] [] []]" || d.Log.Writes[0].Member != id || !d.Log.Writes[0].IsVoter {
			t.Errorf("the log has %+v", d.Log.Writes)
		}
	})
}

func TestDivergentRevisionIsFound(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	ours, twin := etcdtest.New(t, etcdtest.Options{Members: 1}), etcdtest.New(t, etcdtest.Options{Members: 1})
	do(t, twin.Client(t), clientv3.OpPut("a", "1"), clientv3.OpPut("b", "other"))
	other := saved(t, twin).Database

	client := ours.Client(t)
	do(t, client, clientv3.OpPut("a", "1"), clientv3.OpPut("b", "1"))
	early := saved(t, ours).Database
	do(t, client, clientv3.OpPut("a", "2"), clientv3.OpPut("c", "1"))
	_, err := client.Compact(t.Context(), 5, clientv3.WithCompactPhysical())
	etcdtest.OK(t, err)
	late := saved(t, ours).Database

	lossy := *late
	lossy.Compacted = 0
	for name, c := range map[string]struct {
		a, b *Database
		want int64
	}{
		"the same file":    {early, early, 0},
		"one history":      {early, late, 0},
		"another history":  {other, late, 3},
		"a missing change": {&lossy, early, 2},
	} {
		if got, err := Difference(c.a, c.b); got != c.want || err != nil {
			t.Errorf("%s: revision %d, %v; want %d", name, got, err, c.want)
		}
	}
}

// FuzzWrite: an entry is at most one write, whatever it contains.
func FuzzWrite(f *testing.F) {
	f.Add(uint64(0), []byte{50, 7, 18, 5, 18, 3, 10, 1, 'a'})
	f.Fuzz(func(t *testing.T, entryType uint64, request []byte) {
		if writes := appendWrite(nil, 1, entryType, request); len(writes) > 1 {
			t.Error(writes)
		}
	})
}
