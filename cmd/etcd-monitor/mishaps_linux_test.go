package main

import (
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// mishapRow is a command that writes files or changes etcd. Its fields decide which mishaps apply to it.
type mishapRow struct {
	name string
	args string // follows the name; file names are relative to the cell's own small disk

	prepare func(*cell)      // creates what the command needs, and what it could destroy
	halfway func(*cell) bool // reports that the command is in the middle of its work
	done    func(*cell) bool // reports that the work is complete; nil if the command only prints
	intact  func(*cell) bool // reports that the files that it writes are usable, whether old or new

	locks    bool   // it takes the cluster's lock
	writes   string // regular expression for the files that it may create or change
	database string // the database file that it reads, or fromMember
	obstacle string // a file name that it may want, and that somebody else may have taken
	// repeated is the exit code if the work has already been done.
	repeated int
}

const (
	fromMember    = "a member's database"
	onlyTemporary = "^$" // matches no file, because none may remain
)

var mishapRows = []mishapRow{
	{name: "ctl compaction", args: "--keep-revisions=0 --yes", locks: true, halfway: locked, done: compacted},
	{name: "ctl defrag", args: "--min-gain=0 --min-quota-share=0 --allow-outage --yes", locks: true, prepare: fragment, halfway: locked, done: defragmented},
	{name: "ctl repair nospace", args: "--allow-outage --yes", locks: true, prepare: raiseNoSpace, halfway: locked, done: noAlarm},
	{name: "ctl member add", args: "new --peer-urls=$PEER --yes", locks: true, prepare: removeLearner, halfway: locked, done: hasLearner, repeated: 1},
	{name: "ctl member remove", args: "$PEER --yes", locks: true, prepare: addLearner, halfway: locked, done: noLearner, repeated: 1},
	{name: "ctl batch", args: "batch.txt", locks: true, prepare: writeBatch, halfway: batchBegun, done: swapped},
	{name: "ctl unlock", args: "--yes", prepare: leaveOldLock, halfway: unlocked, done: unlocked},
	{name: "ctl cas", args: "/mode blue green", halfway: swapped, done: swapped, repeated: 3},
	{
		name: "ctl undelete", args: "/mode --from=in.db.gz --min-free=0 --yes", locks: true, writes: onlyTemporary,
		database: "in.db.gz", obstacle: "in.db.gz.json", prepare: deleteAfterBackup, halfway: locked, done: undeleted,
	},

	{
		name: "ctl snapshot save", args: "backups/ --keep=1 --min-free=0", writes: `^backups/default-\d.*Z\.db(\.json)?$`,
		database: fromMember, prepare: runEarlier, halfway: writing, done: savedAndPruned, intact: hasBackup,
	},
	{
		name: "ctl snapshot save", args: "backups/a.db --min-free=0", writes: `^backups/a\.db$|a\.db.*\.json$`,
		obstacle: "backups/a.db.json", prepare: runEarlier, halfway: writing, done: savedAndPruned, intact: hasBackup,
	},
	{
		name: "ctl snapshot check", args: "in.db --min-free=0", writes: `in\.db.*\.json$`,
		database: "in.db", obstacle: "in.db.json", prepare: saveProvenBackup, halfway: writing, intact: stillProven,
	},
	{name: "ctl snapshot status", args: "in.db.gz --min-free=0", writes: onlyTemporary, database: "in.db.gz", obstacle: "in.db", prepare: saveBackup, halfway: writing},
	{name: "ctl snapshot diff", args: "in.db in.db.gz --min-free=0", writes: onlyTemporary, database: "in.db.gz", obstacle: "in.db.json", prepare: saveBackup, halfway: writing},
	{name: "ctl snapshot restore", args: "in.db", database: "in.db", obstacle: "in.db.json", prepare: copyBackup, halfway: printing},
	{name: "ctl census", args: "in.db.gz --min-free=0", writes: onlyTemporary, database: "in.db.gz", obstacle: "in.db.gz.json", prepare: saveBackup, halfway: writing},
	{name: "ctl census", args: "--min-free=0", writes: onlyTemporary, database: fromMember, halfway: downloading},

	{name: "export", args: "--storage.path=h.db", writes: `^h\.db`, database: "h.db", obstacle: "h.db", prepare: importOldHistory, halfway: printing, intact: hasOldHistory},
	{
		name: "import", args: "--storage.path=h.db new.jsonl", writes: `^h\.db`,
		database: "h.db", obstacle: "h.db", prepare: importOldHistory, halfway: writing, done: hasNewHistory, intact: hasOldHistory,
	},

	{name: "render all", args: "--out=site", writes: `^site/[^.]*(\.[a-z]+)+$`, prepare: renderEarlier, halfway: writing, done: allRendered, intact: noneTruncated},
	{name: "render dashboards", args: "--out=site", writes: `^site/[^.]*\.json$`, prepare: renderEarlier, halfway: writing, done: allRendered, intact: noneTruncated},
	{
		name: "render alertmanager", args: "--out=site --config.file=monitor.yml", writes: `^site/[^.]*(\.[a-z]+)*$`,
		prepare: renderEarlier, halfway: writing, done: allRendered, intact: noneTruncated,
	},
	{name: "token", args: "new --file=tokens", writes: `^tokens$`, obstacle: "tokens", prepare: writeTokens, halfway: writing, done: hasNewToken, intact: hasOldToken, repeated: 1},

	{
		name: "benchmark write", args: "--ops=50 --rate=100 --connections=1 --output=report.json", writes: `^report\.json$`,
		prepare: writeOldReport, halfway: benchmarkBegun, done: hasNewReport, intact: hasReport,
	},
	{name: "serve", args: "--run-benchmark --config.file=monitor.yml", prepare: configureSlowBenchmark, halfway: benchmarkBegun},
}

// withoutMishapRow says why the other commands of ctl need no row.
var withoutMishapRow = map[string]string{
	"downgrade enable": "it differs from member add only in its steps",
	"member promote":   "it differs from member add only in its steps",
	"member replace":   "it differs from member add only in its steps",
	"member update":    "it differs from member add only in its steps",
	"ok-to-stop":       "it stores nothing, and the tests of package ctl interrupt its handover",
	"repair corrupt":   "it differs from repair nospace only in its steps",
	"repair quorum":    "it only prints commands",
	"snapshot remove":  "it removes files as snapshot save --keep does",
	"step":             "the tests of package runner, and the drills, kill and hinder each step",
}

// mishapColumn is something that goes wrong while a command runs.
type mishapColumn struct {
	name string
	// happen runs the command under the mishap. It then removes the cause, but none of the effects.
	happen func(*cell) result
	// appliesTo is nil if the mishap applies to every command. whyNot describes the commands that it rejects.
	appliesTo func(mishapRow) bool
	whyNot    string
}

var mishapColumns = []mishapColumn{
	{name: "killed", happen: func(c *cell) result {
		c.killed = true
		return c.startAndHold().signal(syscall.SIGKILL).finish()
	}},
	{name: "SIGHUP", happen: func(c *cell) result {
		return c.startAndHold().signal(syscall.SIGHUP).finish()
	}},
	{name: "closed pipe", happen: func(c *cell) result {
		return c.startAndHold().closePipes().finish()
	}},
	{name: "second run", happen: runTwiceAtOnce},
	{
		name: "full disk", happen: func(c *cell) result { return runWithFreeSpace(c, 0) },
		appliesTo: writesFiles, whyNot: "it writes no files",
	},
	{
		name: "disk fills up", happen: func(c *cell) result { return runWithFreeSpace(c, 3*databaseBytes/2) },
		appliesTo: writesFiles, whyNot: "it writes no files",
	},
	{
		name: "clock stepped back", happen: runWithFilesFromTheFuture,
		appliesTo: writesFiles, whyNot: "it writes no files",
	},
	{
		name: "clock stepped forward", happen: runWithOldLock,
		appliesTo: func(r mishapRow) bool { return r.locks }, whyNot: "it takes no lock that could seem to have expired",
	},
	{
		name: "damaged page", happen: runWithDamagedPage,
		appliesTo: func(r mishapRow) bool { return r.database != "" }, whyNot: "it reads no database, or the same one as the row above",
	},
	{
		name: "file in the way", happen: runWithObstacle,
		appliesTo: func(r mishapRow) bool { return r.obstacle != "" }, whyNot: "it uses only unique names and files that it is told to replace",
	},
}

func writesFiles(r mishapRow) bool { return r.writes != "" }

// TestMishapsLoseNothing tries every mishap on every command. With -v, it lists the cells that do not apply.
func TestMishapsLoseNothing(t *testing.T) {
	suite.Alone(t)
	if os.Geteuid() != 0 {
		t.Skip("*** NOT TESTED: only root can mount a small disk ***")
	}
	program := realProgram(t)

	// The rows mostly wait, so more of them run at once than t.Parallel would allow on a small machine.
	var rows sync.WaitGroup
	slots := make(chan struct{}, 6)
	for _, row := range mishapRows {
		slots <- struct{}{}
		rows.Go(func() {
			defer func() { <-slots }()
			t.Run(row.name, func(t *testing.T) { tryMishaps(t, program, row) })
		})
	}
	rows.Wait()
}

func tryMishaps(t *testing.T, program string, row mishapRow) {
	cluster := newShopCluster(t, etcdtest.Options{Members: 1})
	for _, mishap := range mishapColumns {
		if mishap.appliesTo != nil && !mishap.appliesTo(row) {
			t.Logf("%s does not apply: %s", mishap.name, mishap.whyNot)
			continue
		}

		t.Run(mishap.name, func(t *testing.T) {
			c := newCell(t, program, cluster, row)
			c.checkNothingLost(mishap.happen(c))
			if c.killed {
				c.cleanUpAfterKill()
			} else {
				c.checkNoLeftovers("the mishap")
			}

			c.checkNextRunWorks()
			c.checkNoLeftovers("the next run")
		})
	}
}

// checkNothingLost checks that what was good is still there, and that the command did not crash or claim a
// false success.
func (c *cell) checkNothingLost(got result) {
	if strings.Contains(got.errs, "\ngoroutine ") {
		c.t.Errorf("the command crashed: %.300s", got.errs)
	}
	if got.code == cli.ExitOK && c.done != nil && !c.done(c) {
		c.t.Errorf("success was reported, but the work is not done: %+v", got)
	}

	now := c.files()
	for name, content := range c.protected {
		if now[name] != content {
			c.t.Errorf("%s was changed or removed", name)
		}
	}
	if c.intact != nil && !c.intact(c) {
		c.t.Errorf("a good file was spoilt: %+v", got)
	}
	if n := c.count("/shop/"); n != shopKeys {
		c.t.Errorf("%d of the application's %d keys are left", n, shopKeys)
	}
}

// cleanUpAfterKill removes the two things that no later run may remove, because it cannot tell whether their
// owner is still at work on another host: the lock, and a benchmark's keys.
func (c *cell) cleanUpAfterKill() {
	if locked(c) {
		c.mustRun("ctl unlock --yes")
	}
	c.deletePrefix(benchmarkPrefix)
}

func (c *cell) checkNextRunWorks() {
	wasDone := c.done != nil && c.done(c)
	got := c.run(c.line())

	refusedRepeat := wasDone && got.code == c.repeated
	if got.code != cli.ExitOK && !refusedRepeat {
		c.t.Errorf("the next run fails: %+v", got)
	}
	c.checkNothingLost(got)
}

func (c *cell) checkNoLeftovers(after string) {
	for name := range c.files() {
		if _, old := c.protected[name]; !old && !c.mayWrite(name) {
			c.t.Errorf("%s is left after %s", name, after)
		}
	}
	if locked(c) {
		c.t.Errorf("the cluster is locked after %s", after)
	}
	if n := c.count(benchmarkPrefix); n > 0 {
		c.t.Errorf("%d of the benchmark's keys are left after %s", n, after)
	}
}

func TestMishapTableCoversCtl(t *testing.T) {
	for _, name := range ownCommandsOfCtl() {
		hasRow := slices.ContainsFunc(mishapRows, func(r mishapRow) bool { return r.name == "ctl "+name })
		if _, excused := withoutMishapRow[name]; hasRow == excused {
			t.Errorf("ctl %s must be either in mishapRows or in withoutMishapRow", name)
		}
	}
}
