package snapshot

import (
	"fmt"
	"path"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// memberReserve is the number of bytes that a step leaves to a running member: its next file of the write-ahead
// log, as much again for its database, and a third such file that etcdutl holds for a moment.
const memberReserve = 3 * 64_000_000

// littleRoom asks for more, because etcd can start without room for its next file of the write-ahead log, but ends when it needs that.
const littleRoom = "There is little room, so the restore waits until etcd has stopped. Make sure that 64 MB are free afterwards."

// measure returns the line that sets $size.
func (r Restore) measure() string { return "size=$(" + platform.Call("stat -Lc %s", r.File) + ")" }

// requireRoom returns the line, after [Restore.measure], that ends a step unless the restore fits once the old data has moved.
func (r Restore) requireRoom() string {
	return r.requireRoomFor(fmt.Sprintf("$((size + %d))", platform.RestoreOverhead))
}

func (r Restore) requireRoomFor(bytes string) string {
	return platform.Call("require_room_to_replace", r.DataDir) + " " + bytes
}

// releaseSpare returns the line that frees the room on which [Restore.requireRoom] has counted, in case etcd was killed.
func (r Restore) releaseSpare() string {
	return platform.Call("rm -f", r.DataDir+"/member/wal/") + "[01].tmp # An empty spare file, which etcd leaves only if it is killed."
}

// fitsBesideMember returns the condition, after [Restore.measure], that the member can go on running meanwhile.
func (r Restore) fitsBesideMember() string {
	return fmt.Sprintf(`[ "$(%s)" -ge $((size + %d)) ]`, platform.Call("free_bytes", r.DataDir), platform.RestoreOverhead+memberReserve)
}

// requireIntact returns the lines that check this machine's file again before a postponed restore.
func (r Restore) requireIntact(site platform.Site) []string {
	if r.SHA256 == "" {
		return []string{r.status()}
	}
	return r.requireBackup(site)
}

func (r Restore) status() string { return platform.Call("etcdutl", "snapshot", "status", r.File) }

// tryEtcdutl returns the lines that check without writing that this machine's etcdutl can do the restore.
func (r Restore) tryEtcdutl() []string {
	lines := []string{r.status()}
	if r.Bump {
		help := platform.Call("etcdutl", "help", "snapshot", "restore")
		lines = append(lines, display.Require(help+" 2>&1 | grep -q mark-compacted", "This version of etcdutl is too old."))
	}
	return lines
}

// writing surrounds a command that writes the database to a file, which may be on the disk of a running member. It leaves
// that member no more than the restore will need anyway.
func (r Restore) writing(file, command string) []string {
	dir := path.Dir(file)
	require := func(bytes int64) []string { return []string{platform.Call("require_room", dir, fmt.Sprint(bytes))} }

	besideMember := "! " + platform.Call("is_unused", r.DataDir) + " && " + platform.Call("same_disk", dir, r.DataDir)
	lines := display.IfElse(besideMember, require(r.Size+min(r.Size, memberReserve)), require(r.Size))
	return append(lines, platform.Writing(display.ShellQuote(file), command)...)
}
