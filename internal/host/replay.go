package host

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
)

// Replay is a repair after which etcd starts from a data directory, and applies its write-ahead log again.
type Replay struct {
	From, To uint64 // raft indexes: the snapshot at which etcd begins, and the last entry of the log

	// These are moved aside: files in member/snap, files of the log, and member/snap/db.
	Snapshots, Logs []string
	DropsDatabase   bool
	Backup          string // takes the place of the database; "" if none does
	BackupSHA256    string

	// LastLog is the file in which the log ends, after End bytes. SHA256 is that of its first [Replay.Hashed] bytes.
	LastLog, SHA256 string
	End             int64
	// Cuts says that the log is damaged after End, so that acknowledged writes may be lost.
	Cuts   bool
	Record []byte // is appended to the log at End
}

// Hashed reaches beyond the end of the log, where etcd writes as soon as it runs. The rest is reserved space.
func (r *Replay) Hashed() int64 { return r.End + 4096 }

// String describes the commands in a sentence or two.
func (r *Replay) String() string {
	does := []string{"keep a copy of the data"}
	for _, part := range []struct {
		needed bool
		text   string
	}{
		{needed: r.DropsDatabase, text: "set the database aside"},
		{needed: r.Backup != "", text: "put the backup in its place"},
		{needed: len(r.Snapshots) > 0, text: "move aside the .snap files that are ahead of the database"},
		{needed: len(r.Logs) > 0, text: "move the damaged part of the log aside"},
		{needed: r.Cuts, text: "cut the log off at the damage"},
		{needed: r.Record != nil, text: "repeat the record of an earlier snapshot at the end of the log, which etcd 3.7 and later need"},
	} {
		if part.needed {
			does = append(does, part.text)
		}
	}
	return fmt.Sprintf("The commands %s. etcd then replays its write-ahead log from raft entry %d to %d.", strings.Join(does, ", then "), r.From, r.To)
}

// Commands stop the member of a site, repair its data, and start it. They are one block.
func (r *Replay) Commands(site platform.Site) []string {
	return platform.Script(ReplayLines(r, site, nil)...)
}

// Repair returns the block that copies and changes the data, which no process may use.
func (r *Replay) Repair(site platform.Site) []string {
	return platform.Script(slices.Concat(r.requireRoom(site), RepairLines(r, site))...)
}

// ReplayLines returns the lines of [Replay.Commands], with a guard before the member stops. A second run ends before
// it stops anything.
func ReplayLines(r *Replay, site platform.Site, guard []string) []string {
	unused := []string{platform.Call("require_unused", site.Data())}
	return slices.Concat(r.requireUnchanged(site), r.requireRoom(site), guard, site.Stop(), unused, RepairLines(r, site), site.Start())
}

// RepairLines returns the lines of [Replay.Repair], for a [platform.Script] that has checked the room.
func RepairLines(r *Replay, site platform.Site) []string {
	data := site.Data()
	db := data + "/member/snap/db"
	log := display.ShellQuote(logDir(site) + r.LastLog)

	commands := slices.Concat(r.requireUnchanged(site), platform.KeepCopy(data+"/member", data+".before-replay"))
	if site.WALDir != "" {
		commands = append(commands, platform.KeepCopy(site.WALDir, data+".log-before-replay")...)
	}

	if r.DropsDatabase { // A start that fails can create or delete it.
		commands = append(commands, platform.MoveToNew(db, data+".aside")...)
	}
	if r.Backup != "" {
		install := platform.Call("install -m 600", r.Backup, db)
		commands = append(commands, platform.Writing(display.ShellQuote(db), install, platform.Call("chown --reference="+log, db))...)
	}
	if files := r.aside(site); len(files) > 0 {
		commands = append(commands, "mv "+strings.Join(files, " ")+" "+platform.NewDirectory(data+".aside"))
	}

	if r.Cuts || r.Record != nil {
		commands = append(commands, fmt.Sprintf("truncate -s %d %s", r.End, log))
	}
	if r.Record != nil {
		var octal strings.Builder
		for _, b := range r.Record {
			fmt.Fprintf(&octal, `\%o`, b)
		}
		commands = append(commands, "printf '"+octal.String()+"' >> "+log)
	}
	return commands
}

// requireRoom returns the lines that end a block unless the copies of the repair fit.
func (r *Replay) requireRoom(site platform.Site) []string {
	sizeOf := func(file string) string { return "$(" + platform.Call("size_of", file) + ")" }
	data, above := site.Data(), path.Dir(site.Data())

	lines := []string{"needed=" + sizeOf(data+"/member")}
	if site.WALDir != "" {
		lines = append(lines, "needed=$((needed + "+sizeOf(site.WALDir)+"))")
	}
	if r.DropsDatabase { // It is copied a second time if it leaves its disk.
		db := platform.Call("used_bytes", data+"/member/snap/db")
		lines = append(lines, platform.Call("same_disk", data, above)+" || needed=$((needed + $("+db+")))")
	}

	if r.Backup == "" {
		return append(lines, platform.Call("require_room", above)+` "$needed"`)
	}
	return append(lines, platform.Call("require_room_around", data)+` "`+sizeOf(r.Backup)+`" "$needed"`)
}

// requireUnchanged returns the lines that end a block unless the machine has the files for which the repair was worked out.
func (r *Replay) requireUnchanged(site platform.Site) []string {
	var tests []string
	if files := r.aside(site); len(files) > 0 {
		tests = append(tests, "[ -e "+files[0]+" ] || return 1")
	}

	log := display.ShellQuote(logDir(site) + r.LastLog)
	tests = append(tests, fmt.Sprintf("head -c %d %s | sha256sum |", r.Hashed(), log), "  grep -q "+r.SHA256)
	lines := []string{
		display.Function("is_unchanged", tests...),
		display.Require("is_unchanged", "These are not the files that were examined. Check the machine, or print new steps."),
	}
	return append(lines, platform.Backup{File: r.Backup, SHA256: r.BackupSHA256}.Require(site)...)
}

// aside returns the paths of the files to move, quoted for a shell.
func (r *Replay) aside(site platform.Site) (files []string) {
	for _, name := range r.Snapshots {
		files = append(files, display.ShellQuote(site.Data()+"/member/snap/"+name))
	}
	for _, name := range r.Logs {
		files = append(files, display.ShellQuote(logDir(site)+name))
	}
	return files
}

func logDir(site platform.Site) string { return cmp.Or(site.WALDir, site.Data()+"/member/wal") + "/" }
