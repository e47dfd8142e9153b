package ctl

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// All commands that count a backup find the keys and the revision that etcd reports.
func TestBackupKeyCountAndRevisionMatchEtcd(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	t.Run("3.7", func(t *testing.T) { countThroughHistory(t, "") })
	t.Run("3.4", func(t *testing.T) { countThroughHistory(t, etcdtest.Binary(t, "3.4")) })
}

func countThroughHistory(t *testing.T, binary string) {
	ctx, c := t.Context(), etcdtest.New(t, etcdtest.Options{Members: 1, Binary: binary})
	compareCounts(t, c, "without a write")

	client := c.Client(t)
	for _, key := range []string{"pear", "pear", "plum", "\x00"} {
		_, err := client.Put(ctx, key, "")
		etcdtest.OK(t, err)
	}
	deleted, err := client.Delete(ctx, "plum")
	etcdtest.OK(t, err)
	compareCounts(t, c, "after a deletion")

	_, err = client.Compact(ctx, deleted.Header.Revision, clientv3.WithCompactPhysical())
	etcdtest.OK(t, err)
	file := compareCounts(t, c, "after a compaction at a deletion")

	etcdtest.OK(t, c.RestoreBumped(ctx, file, 1000, 0))
	compareCounts(t, c, "after a restore with --bump-revision")
}

// compareCounts saves and counts a backup, and returns its file.
func compareCounts(t *testing.T, c *etcdtest.Cluster, when string) string {
	t.Helper()
	all, err := c.Client(t).Get(t.Context(), "", clientv3.WithPrefix(), clientv3.WithCountOnly())
	etcdtest.OK(t, err)

	file := filepath.Join(t.TempDir(), "a.db")
	for _, args := range [][]string{
		{"snapshot", "save", file, "--endpoints=" + c.Endpoints()[0]},
		{"snapshot", "check", file},
		{"snapshot", "status", file},
		{"snapshot", "diff", file, file},
		{"census", file},
	} {
		_, out, errs := runArgs(t, append(args, "-w", "json")...)
		for field, want := range map[string]int64{"keys|totalKey": all.Count, "revision": all.Header.Revision} {
			got := regexp.MustCompile(`"(?:` + field + `)": ?(\d+)`).FindStringSubmatch(out)
			if got == nil || got[1] != fmt.Sprint(want) {
				t.Errorf("%s, %s prints %q, but etcd has %d: %s", when, args[:2], got, want, errs)
			}
		}
	}
	return file
}

// A backup's time and cluster are reported as facts only if they come from the backup's own record.
func TestBackupTimeAndClusterComeOnlyFromOwnRecord(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	file, other := filepath.Join(savedBackup(t), "a.db"), filepath.Join(savedBackup(t), "a.db")
	replaced, err := backup.Describe(t.Context(), file)
	etcdtest.OK(t, err)
	etcdtest.OK(t, os.Rename(other, file))

	code, out, errs := runArgs(t, "census", file, "-w", "json")
	if code != cli.ExitOK || strings.Contains(out, replaced.ClusterID) {
		t.Errorf("the census names the cluster of the backup that was overwritten: %.200s%s", out, errs)
	}

	etcdtest.OK(t, os.Remove(file+backup.RecordSuffix))
	if _, out, errs := runArgs(t, "snapshot", "check", file); !strings.Contains(out, "judging by") {
		t.Errorf("the time of the file passes for that of the backup: %s%s", out, errs)
	}
}
