package main

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// runTwiceAtOnce starts a second run while the first is half way. The second may be refused, but must not
// disturb the first.
func runTwiceAtOnce(c *cell) result {
	first := c.startAndHold()

	// The second run may also wait for the first, which must then be allowed to continue.
	resume := time.AfterFunc(2*time.Second, func() { first.cmd.Process.Signal(syscall.SIGCONT) })
	second := c.run(c.line())
	resume.Stop()

	got := first.finish()
	overtaken := second.code == cli.ExitOK && got.code == c.repeated
	if got.code != cli.ExitOK && !overtaken {
		c.t.Errorf("the second run made the first fail: %+v", got)
	}
	c.checkNothingLost(second)
	return got
}

// runWithFreeSpace runs the command on a disk that has only the given number of bytes free.
func runWithFreeSpace(c *cell, free int64) result {
	var disk syscall.Statfs_t
	c.ok(syscall.Statfs(c.dir, &disk))
	used := int64(disk.Blocks-disk.Bfree) * int64(os.Getpagesize())

	c.mountDisk(used+free, syscall.MS_REMOUNT)
	defer c.mountDisk(diskBytes, syscall.MS_REMOUNT)
	return c.run(c.line())
}

// yearOfTimestamp matches the start of a timestamp in a backup's name or record. The group follows the year.
var yearOfTimestamp = regexp.MustCompile(`\b20\d\d(-?\d\d-?\d\dT)`)

// runWithFilesFromTheFuture dates all files and records ahead, as they appear after the clock has stepped back.
func runWithFilesFromTheFuture(c *cell) result {
	postdate := func(text string) string { return yearOfTimestamp.ReplaceAllString(text, "2096$1") }
	future := time.Date(2096, time.June, 1, 0, 0, 0, 0, time.UTC)

	for name, content := range c.files() {
		if strings.HasSuffix(name, ".db.json") {
			c.write(name, postdate(content))
		}
		c.ok(os.Chtimes(c.path(name), future, future))
		c.ok(os.Rename(c.path(name), c.path(postdate(name))))
	}
	c.protectFiles()

	return c.run(c.line())
}

// runWithOldLock runs the command while a lock from years ago is held. Only unlock may release it.
func runWithOldLock(c *cell) result {
	leaveOldLock(c)
	got := c.run(c.line())
	if got.code != cli.ExitFailed || !locked(c) || !strings.Contains(got.out+got.errs, "unlock") {
		c.t.Errorf("the lock was not respected: %+v", got)
	}

	c.mustRun("ctl unlock --yes")
	return got
}

// runWithObstacle runs the command while somebody else's file has a name that the command may want.
func runWithObstacle(c *cell) result {
	const foreign = `{"tool": "another one", "size": "2 MB", "ticket": 17}` + "\n"
	original := c.read(c.obstacle)
	c.write(c.obstacle, foreign)

	got := c.run(c.line())
	if c.read(c.obstacle) != foreign {
		c.t.Errorf("%s was overwritten", c.obstacle)
	}

	// The command has to work around the file, unless a flag tells it to use that very file.
	if strings.Contains(c.args, "="+c.obstacle) {
		c.checkFailsBecauseOf(c.obstacle, got)
		c.write(c.obstacle, original)
	} else {
		c.protected[c.obstacle] = foreign
	}
	return got
}

func (c *cell) checkFailsBecauseOf(file string, got result) {
	if got.code != cli.ExitFailed || !strings.Contains(got.errs, file) {
		c.t.Errorf("exit code %d, want an error that names %s: %.300s", got.code, file, got.errs)
	}
}

// runWithDamagedPage runs the command on a database in which a page has been zeroed.
func runWithDamagedPage(c *cell) result {
	if c.database == fromMember {
		return runWithDamagedFollower(c)
	}

	before := c.files()
	switch c.database {
	case "in.db":
		c.write(c.database, damagedBackup(c))
	case "in.db.gz":
		c.write(c.database, gzipped(c, damagedBackup(c)))
	default: // The first page of the history holds its schema, and all the others hold tables.
		history := []byte(c.read(c.database))
		clear(history[4096:])
		c.write(c.database, string(history))
	}
	c.ok(os.RemoveAll(c.path(c.database + ".json"))) // The record would give the damage away.

	got := c.run(c.line())
	c.checkFailsBecauseOf(c.database, got)

	// The verdict on the damaged file goes with it.
	c.ok(os.RemoveAll(c.path("." + c.database + ".json")))
	for name, content := range before {
		c.write(name, content)
	}
	return got
}

// damagedBackup returns what a damaged member would have sent instead of in.db, so its hash is correct.
func damagedBackup(c *cell) string {
	database := []byte(c.read("in.db"))
	database = database[:len(database)-sha256.Size]
	for _, offset := range pagesWith(database, shopKey(shopKeys/2)) {
		clear(database[offset:][:os.Getpagesize()])
	}

	hash := sha256.Sum256(database)
	return string(database) + string(hash[:])
}

// runWithDamagedFollower moves the cell to a cluster whose follower, the preferred source of snapshots, is damaged.
func runWithDamagedFollower(c *cell) result {
	c.cluster = newShopCluster(c.t, etcdtest.Options{Members: 2, ElectionTimeout: 3 * time.Second})
	c.client = c.cluster.Client(c.t)
	c.put("/mode", "blue")
	for _, old := range c.backups() { // Only a backup of the new cluster counts.
		c.ok(errors.Join(os.Remove(old), os.Remove(old+".json")))
	}

	leader, err := c.cluster.WaitLeader(c.t.Context())
	c.ok(err)
	follower := c.cluster.Member(1 - leader)
	c.ok(follower.Read(c.t.Context()))
	_, err = c.client.Defragment(c.t.Context(), follower.ClientURL()) // Afterwards, all keys are in the file.
	c.ok(err)

	name := filepath.Join(follower.DataDir(), "member", "snap", "db")
	database, err := os.ReadFile(name)
	c.ok(err)
	file, err := os.OpenFile(name, os.O_WRONLY, 0)
	c.ok(err)
	defer file.Close()

	offset := pagesWith(database, shopKey(shopKeys/2))[0]
	setPage := func(content []byte) {
		_, err := file.WriteAt(content[:os.Getpagesize()], int64(offset))
		c.ok(err)
	}
	setPage(make([]byte, os.Getpagesize()))
	defer setPage(database[offset:])
	return c.run(c.line())
}

// pagesWith returns the offsets of the pages that contain a key.
func pagesWith(database []byte, key string) (offsets []int) {
	offset := 0
	for page := range slices.Chunk(database, os.Getpagesize()) {
		if bytes.Contains(page, []byte(key)) {
			offsets = append(offsets, offset)
		}
		offset += len(page)
	}
	return offsets
}
