package snapshot

import (
	"fmt"
	"path"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// memberReserve is the number of bytes that a step leaves to a running member: its next file of the write-ahead
// log, as much again for its database, and a third such file that etcdutl holds for a moment.
const memberReserve = 3 * 64_000_000

// requireRoom returns the commands that end a step unless the restore fits once the old data has moved.
func (r Restore) requireRoom() []string {
	return []string{
		"needed=$(" + platform.Call("restored_size", r.File) + ")",
		platform.Call("require_room_to_restore", r.DataDir) + ` "$needed"`,
	}
}

// fitsBesideMember returns the condition, after [Restore.requireRoom], that the member can go on running meanwhile.
func (r Restore) fitsBesideMember() string {
	return fmt.Sprintf(`[ "$(%s)" -ge $((needed + %d)) ]`, platform.Call("free_bytes", r.DataDir), memberReserve)
}

// verify returns the commands that check, without writing, that this machine's etcdutl can restore its copy of the backup.
func (r Restore) verify() (commands []string) {
	if !r.Copied {
		commands = append(commands, platform.Call("require_intact", r.File))
	}
	commands = append(commands, platform.Call("etcdutl", "snapshot", "status", r.File))
	if r.Bump {
		help := platform.Call("etcdutl", "help", "snapshot", "restore")
		commands = append(commands, help+" 2>&1 | grep -q mark-compacted || fail 'This version of etcdutl is too old.'")
	}
	return commands
}

// writing surrounds a command that writes the database to a file, which may be on the disk of a running member.
func (r Restore) writing(file, command string) []string {
	dir := path.Dir(file)
	return []string{
		fmt.Sprintf("needed=%d", r.Size),
		"if " + platform.Call("same_disk", dir, r.DataDir) + " && ! " + platform.Call("is_unused", r.DataDir) + "; then",
		fmt.Sprintf("  needed=$((needed + %d)) # for the running member", memberReserve),
		"fi",
		platform.Call("require_room", dir) + ` "$needed"`,
		platform.Call("begin_copy", file),
		command,
		"end_copy",
	}
}
