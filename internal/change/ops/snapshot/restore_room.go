package snapshot

import (
	"fmt"
	"path"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// memberReserveBytes is the disk space, in bytes, that a step leaves free for a running member. It covers the
// member's next WAL file, the same amount for database growth, and a third WAL-sized file that etcdutl holds
// briefly.
const memberReserveBytes = 3 * 64_000_000

// lowSpaceMessage is the message printed when a restore is postponed for lack of disk space. It asks for 64 MB of
// free space, because etcd can start without room for its next WAL file but exits once it needs that file.
const lowSpaceMessage = "There is little room, so the restore waits until etcd has stopped. Make sure that 64 MB are free afterwards."

// measureBackup returns the shell line that sets $size to the size of the backup file, in bytes.
func (r Restore) measureBackup() string {
	return "size=$(" + platform.Call("stat -Lc %s", r.File) + ")"
}

// requireRoom returns the shell line that aborts a step unless the restore will fit once the old data has
// been moved aside. The line must run after [Restore.measureBackup].
func (r Restore) requireRoom() string {
	return r.requireRoomFor(fmt.Sprintf("$((size + %d))", platform.RestoreOverhead))
}

func (r Restore) requireRoomFor(bytes string) string {
	return platform.Call("require_room_to_replace", r.DataDir) + " " + bytes
}

// removeSpareWAL returns the shell line that deletes the preallocated WAL file that etcd leaves behind if it is
// killed. [Restore.requireRoom] assumes that this space becomes free.
func (r Restore) removeSpareWAL() string {
	return platform.Call("rm -f", r.DataDir+"/member/wal/") + "[01].tmp # An empty spare file, which etcd leaves only if it is killed."
}

// fitsBesideMember returns a shell condition that is true if there is enough disk space to restore while the
// member keeps running. It must be evaluated after [Restore.measureBackup].
func (r Restore) fitsBesideMember() string {
	return fmt.Sprintf(`[ "$(%s)" -ge $((size + %d)) ]`, platform.Call("free_bytes", r.DataDir), platform.RestoreOverhead+memberReserveBytes)
}

// requireIntact returns the shell lines that verify this machine's copy of the backup again before a
// postponed restore.
func (r Restore) requireIntact(site platform.Site) []string {
	if r.SHA256 == "" {
		return []string{r.statusCommand()}
	}
	return r.requireBackup(site)
}

func (r Restore) statusCommand() string {
	return platform.Call("etcdutl", "snapshot", "status", r.File)
}

// guardedWrite wraps commands that write the database to file in a free-space check and cleanup on failure. If a
// running member uses the same disk, the check also reserves space for that member, but never more than the
// restore will need anyway.
func (r Restore) guardedWrite(file string, commands ...string) []string {
	dir := path.Dir(file)
	require := func(bytes int64) []string { return []string{platform.Call("require_room", dir, fmt.Sprint(bytes))} }

	besideMember := "! " + platform.Call("is_unused", r.DataDir) + " && " + platform.Call("same_disk", dir, r.DataDir)
	lines := display.IfElse(besideMember, require(r.Size+min(r.Size, memberReserveBytes)), require(r.Size))
	return append(lines, platform.RemoveOnFailure(display.ShellQuote(file), commands...)...)
}
