package local

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// The test itself holds the port and the database of a member that is not running.
func TestTransientPortOrLockHolderIsNotAConflict(t *testing.T) {
	self := &process{pid: os.Getpid()}
	for name, c := range map[string]struct {
		started  []*process
		releases bool
		conflict bool
	}{
		"another program":             {conflict: true},
		"the member has just started": {started: []*process{self}},
		"the member was exiting":      {releases: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			address, release := holdPortAndDatabase(t, dir)

			member := &host.Member{Data: host.Data{Path: host.Path{OnHost: dir}, LockedBy: self.pid}}
			m := &machine{Members: []*host.Member{member}, sockets: listeningSockets("/proc/self")}
			m.attributeSockets(self)
			if c.releases {
				release()
			}

			m.dropTransientHolders(c.started)
			m.listSockets()
			if _, held := m.Holder(address); held != c.conflict || (member.Data.LockedBy != 0) != c.conflict {
				t.Errorf("the port is held: %t; the database is locked by %d", held, member.Data.LockedBy)
			}
		})
	}
}

func holdPortAndDatabase(t *testing.T, dir string) (_ netip.AddrPort, release func()) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	must(os.MkdirAll(filepath.Join(dir, "member/snap"), 0o700))
	database, err := os.Create(filepath.Join(dir, "member/snap/db"))
	must(err)
	must(syscall.Flock(int(database.Fd()), syscall.LOCK_EX))

	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(err)

	release = func() {
		_ = listener.Close()
		_ = database.Close()
	}
	t.Cleanup(release)
	return netip.MustParseAddrPort(listener.Addr().String()), release
}

func TestMemberListFromBeforeJoinIsDropped(t *testing.T) {
	founder := []cluster.ListedMember{{ID: 1}}
	for name, c := range map[string]struct {
		stored host.Stored
		want   int
	}{
		"the founder":         {stored: host.Stored{ID: 1, Members: founder}, want: 1},
		"a member that joins": {stored: host.Stored{ID: 2, Members: founder}},
		"a removed member":    {stored: host.Stored{ID: 2, Members: founder, Removed: true}, want: 1},
	} {
		if got := dropPreJoinMemberList(c.stored).Members; len(got) != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
