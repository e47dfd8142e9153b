package recovery

import (
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// Before stopping a member, the steps check for disk space by adding up the bytes that they will write inside
// and next to the data directory.

// survivorSpaceCheck returns the commands that abort the survivor's step unless there is enough disk space for all
// the copies that it makes.
func (p *planner) survivorSpaceCheck() []string {
	moved := shellAdd("beside", platform.Call("size_to_move", p.DataDir))
	lines := []string{"data=" + p.quotedDataPath("/member"), "inside=-$(" + platform.Call("spare_bytes", p.DataDir) + ")", "beside=0"}
	if p.chosenIsOutsideDataDir() {
		source := "data=" + display.ShellQuote(p.chosen.dir.Path)
		lines = append(lines, display.If(p.otherDirectoryCondition(), source, shellAdd("inside", `size_of "$data"`), moved)...)
	}

	if p.chosen.method == restoreOwnDatabase {
		restored := fmt.Sprintf(`inside=$((inside + %d + $(stat -Lc %%s "$data/snap/db")))`, platform.RestoreOverhead)
		lines = append(lines, restored, moved)
	} else {
		lines = append(lines, `beside=$((beside - $(spare_bytes "$(parent_of "$data")") + $(size_of "$data")))`)
	}
	if r := p.chosen.replay; r != nil && r.Backup != "" {
		lines = append(lines, shellAdd("inside", platform.Call("size_of", r.Backup)))
	}
	return append(lines, "require_room_around "+p.quotedDataPath("")+` "$inside" "$beside"`)
}

// minDatabaseSize returns a lower bound for the size of the chosen database in bytes, or 0 if the size is unknown.
func (p *planner) minDatabaseSize() int64 {
	if m := p.Facts.Member(p.chosen.id); m != nil {
		return m.DBSize().Or(0)
	}
	return 0
}

// shellAdd returns a shell statement that adds the output of command to variable. The statement fails if command
// prints nothing.
func shellAdd(variable, command string) string {
	return fmt.Sprintf("%[1]s=$((%[1]s + $(%s)))", variable, command)
}
