package main

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// This file has the preparations and conditions that mishapRows refers to, in the order of the rows.

// lockRole is the prefix of the role that serves as the lock while etcd rejects writes.
const lockRole = "etcd-monitor-operation "

func locked(c *cell) bool {
	list, err := c.client.RoleList(c.t.Context())
	c.ok(err)
	asRole := slices.ContainsFunc(list.Roles, func(role string) bool { return strings.HasPrefix(role, lockRole) })
	return asRole || c.count("/etcd-monitor/operation") > 0
}

func unlocked(c *cell) bool { return !locked(c) }

func leaveOldLock(c *cell) {
	_, err := c.client.RoleAdd(c.t.Context(), lockRole+`{"id":"A","operation":"compact","by":"ann","host":"other","since":"2001-01-01T00:00:00Z"}`)
	c.ok(err)
}

func compacted(c *cell) bool {
	_, err := c.client.Get(c.t.Context(), "/mode", clientv3.WithRev(c.revision-1))
	return errors.Is(err, rpctypes.ErrCompacted)
}

func fragment(c *cell) {
	for range 4 {
		c.put("/mode", strings.Repeat("v", databaseBytes/2))
	}
	c.put("/mode", "blue")

	_, err := c.client.Compact(c.t.Context(), c.revision, clientv3.WithCompactPhysical())
	c.ok(err)
}

func defragmented(c *cell) bool {
	status, err := c.cluster.Member(0).Status(c.t.Context())
	c.ok(err)
	return status.DbSize < 2*databaseBytes
}

func raiseNoSpace(c *cell) {
	c.ok(c.cluster.RaiseAlarm(c.t.Context(), pb.AlarmType_NOSPACE, c.cluster.Member(0).ID()))
}

func noAlarm(c *cell) bool {
	list, err := c.client.AlarmList(c.t.Context())
	c.ok(err)
	return len(list.Alarms) == 0
}

func (c *cell) learners() []*pb.Member {
	list, err := c.client.MemberList(c.t.Context())
	c.ok(err)
	return slices.DeleteFunc(list.Members, func(m *pb.Member) bool { return !m.IsLearner })
}

func hasLearner(c *cell) bool { return len(c.learners()) == 1 }

func noLearner(c *cell) bool { return len(c.learners()) == 0 }

func removeLearner(c *cell) {
	for _, m := range c.learners() {
		_, err := c.client.MemberRemove(c.t.Context(), m.ID)
		c.ok(err)
	}
}

func addLearner(c *cell) {
	removeLearner(c)
	_, err := c.client.MemberAddAsLearner(c.t.Context(), []string{c.peerURL})
	c.ok(err)
}

func writeBatch(c *cell) {
	c.write("batch.txt", "compaction --keep-revisions=0 --yes\nput /mode green\n")
}

// batchBegun cannot wait for the lock alone, because a batch prints nothing while it holds it.
func batchBegun(c *cell) bool { return locked(c) || compacted(c) }

func swapped(c *cell) bool { return c.holds("/mode", "green") }

func deleteAfterBackup(c *cell) {
	saveBackup(c)
	c.deletePrefix("/mode")
}

func undeleted(c *cell) bool { return c.holds("/mode", "blue") }

// runEarlier runs the command, and then changes the cluster so that a new backup differs from this one.
func runEarlier(c *cell) {
	c.mustRun(c.line())
	c.put("/mode", "blue")
}

func (c *cell) backups() []string {
	names, err := filepath.Glob(c.path("backups/*.db"))
	c.ok(err)
	return names
}

// newestBackup returns the highest revision of any backup. It is 0 if there is none, or if one is damaged.
func (c *cell) newestBackup() (revision int64) {
	for _, name := range c.backups() {
		var status struct{ Revision int64 }
		code, out, _ := runCommand(c.t, "ctl", "snapshot", "status", "-w", "json", name)
		if code != cli.ExitOK {
			return 0
		}

		c.ok(json.Unmarshal([]byte(out), &status))
		revision = max(revision, status.Revision)
	}
	return revision
}

func hasBackup(c *cell) bool { return c.newestBackup() > 0 }

// savedAndPruned allows for one further backup, which may be newer than the run's own or seem so.
func savedAndPruned(c *cell) bool { return c.newestBackup() >= c.revision && len(c.backups()) <= 2 }

// saveBackup writes in.db with its record, and in.db.gz.
func saveBackup(c *cell) {
	c.mustRun("ctl snapshot save in.db --min-free=0 --no-proof")
	c.write("in.db.gz", gzipped(c, c.read("in.db")))
}

func saveProvenBackup(c *cell) { c.mustRun("ctl snapshot save in.db --min-free=0") }

// copyBackup writes in.db without a record, as other tools do.
func copyBackup(c *cell) { c.mustRun("ctl raw snapshot save in.db") }

func gzipped(c *cell, content string) string {
	var packed strings.Builder
	w := gzip.NewWriter(&packed)
	_, err := w.Write([]byte(content))
	c.ok(errors.Join(err, w.Close()))
	return packed.String()
}

func stillProven(c *cell) bool {
	_, foreign := c.protected["in.db.json"]
	return foreign || strings.Contains(c.read("in.db.json"), `"proven_at"`)
}

const historyPoints = 200

// importOldHistory creates a history of the cluster "old", and an export of the cluster "new".
func importOldHistory(c *cell) {
	now := time.Now().UTC()
	for _, cluster := range []string{"old", "new"} {
		var rows strings.Builder
		for i := range historyPoints {
			at := now.Add(time.Duration(i-historyPoints) * time.Minute).Format(time.RFC3339)
			fmt.Fprintf(&rows, `{"kind":"point","time":%q,"cluster":%q,"values":{"up":1}}`+"\n", at, cluster)
		}
		c.write(cluster+".jsonl", rows.String())
	}
	c.mustRun("import --storage.path=h.db old.jsonl")
}

func (c *cell) hasHistoryOf(cluster string) bool {
	points := 0
	for line := range strings.Lines(c.run("export --storage.path=h.db").out) {
		var row struct{ Kind, Cluster string }
		c.ok(json.Unmarshal([]byte(line), &row))
		if row.Kind == "point" && row.Cluster == cluster {
			points++
		}
	}
	return points == historyPoints
}

func hasOldHistory(c *cell) bool { return c.hasHistoryOf("old") }

func hasNewHistory(c *cell) bool { return c.hasHistoryOf("new") }

// earlierOutput stands for the result of an earlier run. It is short, so replacing it needs more space.
const earlierOutput = `{"written": "earlier"}`

func renderEarlier(c *cell) {
	c.write("monitor.yml", "alerts: {slack: {enabled: true, webhook_url: 'http://127.0.0.1:1/secret'}}\n")
	before := c.files()
	c.mustRun(c.line())

	c.rendered = c.files()
	maps.DeleteFunc(c.rendered, func(name, content string) bool { return before[name] == content })
	for name := range c.rendered {
		c.write(name, earlierOutput)
	}
}

// renderedOr reports whether each rendered file is complete, or has one of the other contents.
func (c *cell) renderedOr(others ...string) bool {
	for name, want := range c.rendered {
		if got := c.read(name); got != want && !slices.Contains(others, got) {
			return false
		}
	}
	return true
}

func allRendered(c *cell) bool { return c.renderedOr() }

func noneTruncated(c *cell) bool { return c.renderedOr(earlierOutput) }

// writeTokens writes a tokens file whose last block has room for only a part of another line.
func writeTokens(c *cell) {
	_, line, err := config.NewToken("old", nil)
	c.ok(err)
	comment := strings.Repeat("#", os.Getpagesize()-len(line)-20)
	c.write("tokens", comment+"\n"+line+"\n")
}

func (c *cell) hasToken(name string) bool {
	text := c.read("tokens")
	_, err := config.ParseTokens([]byte(text))
	return err == nil && slices.Contains(strings.Fields(text), name)
}

func hasOldToken(c *cell) bool { return c.hasToken("old") }

func hasNewToken(c *cell) bool { return c.hasToken("new") }

func writeOldReport(c *cell) { c.write("report.json", earlierOutput) }

// benchmarkBegun reports whether the benchmark has written more keys than its self-check does.
func benchmarkBegun(c *cell) bool {
	status, err := c.cluster.Member(0).Status(c.t.Context())
	c.ok(err)
	return status.Header.Revision > c.revision+25
}

func hasReport(c *cell) bool { return json.Valid([]byte(c.read("report.json"))) }

func hasNewReport(c *cell) bool { return hasReport(c) && c.read("report.json") != earlierOutput }

func configureSlowBenchmark(c *cell) {
	c.write("monitor.yml", "benchmark: {default: {type: write, total_operations: 80, rate_limit: 100, connections: 1}}\n")
}
