package snapshot

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

func TestRestoreCommandsQuoteMembersAndPaths(t *testing.T) {
	r := Restore{
		File: "/backup/a b.db", Token: "t1", Site: platform.Site{DataDir: "/var/lib/etcd"},
		Members: []backup.Member{{Name: "m1", PeerURLs: []string{"https://a:2380", "https://[::1]:2380"}}, {Name: "it's; rm", PeerURLs: []string{"https://b:2380"}}},
	}
	got, err := r.Commands()
	if err != nil {
		t.Fatal(err)
	}
	const initial = `'m1=https://a:2380,m1=https://[::1]:2380,it'\''s; rm=https://b:2380'`
	want := []string{
		`etcdutl snapshot restore '/backup/a b.db' --name m1 --initial-cluster ` + initial + ` --initial-cluster-token t1 --initial-advertise-peer-urls 'https://a:2380,https://[::1]:2380' --data-dir /var/lib/etcd`,
		`etcdutl snapshot restore '/backup/a b.db' --name 'it'\''s; rm' --initial-cluster ` + initial + ` --initial-cluster-token t1 --initial-advertise-peer-urls https://b:2380 --data-dir /var/lib/etcd`,
	}
	for i := range want {
		if got[i] != want[i] {
			t.Errorf("got  %s\nwant %s", got[i], want[i])
		}
	}
	r.Bump = FixedBump
	if got, _ := r.Commands(); !strings.HasSuffix(got[0], " --bump-revision 1000000000 --mark-compacted") {
		t.Errorf("for Kubernetes: %s", got[0])
	}
	r.Members = append(r.Members, backup.Member{Name: "m3"})
	if _, err := r.Commands(); err == nil {
		t.Error("a member without an address was accepted")
	}
}

func TestUnpackCommand(t *testing.T) {
	layers := func(l ...backup.Layer) Contents { return Contents{Packing: l} }
	gzip := backup.Layer{Form: "gzip"}
	for _, c := range []struct {
		contents       Contents
		file, want, to string
	}{
		{layers(), "/b/a.db", "", "/b/a.db"},
		{layers(gzip), "/b/a b.db.gz", "gzip -dc '/b/a b.db.gz'", "/b/a b-unpacked.db"},
		{layers(gzip), "a.db", "gzip -dc a.db", "a-unpacked.db"},
		{layers(backup.Layer{Form: "zip", Path: "x/etcd-snapshot"}), "etcd-snapshot-1.zip", "unzip -p etcd-snapshot-1.zip x/etcd-snapshot", "etcd-snapshot-1-unpacked.db"},
		{layers(gzip, backup.Layer{Form: "tar", Path: "etcd.db"}), "all.tar.gz", "gzip -dc all.tar.gz | tar -xOf - etcd.db", "all-unpacked.db"},
		{layers(backup.Layer{Form: "tar", Path: "e.zst"}, backup.Layer{Form: "zstd"}), "all.tar", "tar -xOf all.tar e.zst | zstd -dc", "all-unpacked.db"},
	} {
		if got, to := c.contents.UnpackCommand(t.Context(), c.file); got != c.want || to != c.to {
			t.Errorf("%s: %s, to %s\nwant %s", c.file, got, to, c.want)
		}
	}
}

func TestEveryRestoreEndsAboveTheOneBefore(t *testing.T) {
	const early, writesPerMinute = 500, 1_000_000
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

	reached := int64(early + FixedBump)
	for i, isFresh := range []bool{false, false, true, false} {
		revision := int64(early)
		if isFresh {
			revision = reached - 10
		}

		restored := revision + BumpAt(now, revision)
		if restored <= reached {
			t.Errorf("restore %d goes from revision %d back to %d", i+1, reached, restored)
		}
		reached, now = restored+writesPerMinute, now.Add(time.Minute)
	}

	if bump := BumpAt(time.Unix(0, 0), early); bump != FixedBump {
		t.Errorf("the bump with an unset clock is %d", bump)
	}
}

func TestEndpointsFollowTheMembersToNewHosts(t *testing.T) {
	on := func(hosts ...string) (members []backup.Member) {
		for _, name := range hosts {
			members = append(members, backup.Member{PeerURLs: []string{"https://" + name + ":2380"}})
		}
		return members
	}

	for _, c := range []struct {
		endpoints string
		planned   []backup.Member
		want      string
	}{
		{endpoints: "https://a:2379 https://b:2379", planned: on("a", "b")},
		{endpoints: "https://x:2379 https://balancer:443 unix:///run/etcd", planned: on("x", "y")},
		{endpoints: "https://a:2379 https://b:2379", planned: on("x", "[::1]"), want: "https://x:2379 https://[::1]:2379"},
		{endpoints: "http://a:1 http://b:1", planned: on("a"), want: "http://a:1"},
	} {
		if got := strings.Join(EndpointsAfter(strings.Fields(c.endpoints), on("a", "b"), c.planned), " "); got != c.want {
			t.Errorf("%s on %v: got %q, want %q", c.endpoints, c.planned, got, c.want)
		}
	}
}
