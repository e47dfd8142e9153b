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

// Replay is a repair that lets etcd start from a damaged data directory by replaying its write-ahead log.
type Replay struct {
	From, To uint64 // raft indexes of the starting snapshot and of the last WAL entry

	// These fields select what is moved aside: files in member/snap, WAL files, and member/snap/db.
	Snapshots, Logs []string
	DropsDatabase   bool
	Backup          string // the backup that replaces the database, or ""
	BackupSHA256    string

	// LastLog is the WAL file in which the log ends, at offset End. SHA256 is the hash of its first
	// [Replay.Hashed] bytes.
	LastLog, SHA256 string
	End             int64
	// Cuts is true if the WAL is damaged after End and must be truncated, which may lose acknowledged writes.
	Cuts   bool
	Record []byte // a record to append to the WAL at End

	// LegacyEntries is true if the replay includes entries that etcd 3.5 or earlier wrote before an upgrade.
	LegacyEntries bool
}

// LegacyEntriesText says which releases cannot carry out a [Replay] with LegacyEntries.
const LegacyEntriesText = "The log has entries from etcd 3.5 or earlier, on which 3.7.0 to 3.7.3 panic."

// Hashed returns how many leading bytes of LastLog the SHA256 field covers. The range extends past End, where
// etcd appends as soon as it runs, so that the hash changes if etcd has run since the repair was planned. The
// rest of the file is preallocated space.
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

	text := fmt.Sprintf("The commands %s. etcd then replays its write-ahead log from raft entry %d to %d.", strings.Join(does, ", then "), r.From, r.To)
	if r.LegacyEntries {
		text += " " + LegacyEntriesText + " If the member has one of those, first install 3.7.4 or later."
	}
	return text
}

// Commands returns a single script that stops the member, repairs its data and starts it again.
func (r *Replay) Commands(site platform.Site) []string {
	return platform.Script(append(ReplayLines(r, site, nil), site.Start()...)...)
}

// Repair returns a script that copies the data and then repairs it. No process may be using the data.
func (r *Replay) Repair(site platform.Site) []string {
	return platform.Script(slices.Concat(r.requireDiskSpace(site), RepairLines(r, site))...)
}

// UnchangedCondition is true, in a script with [ReplayLines], if the files are the ones for which the repair was planned.
const UnchangedCondition = "is_unchanged"

// ReplayLines returns the lines of [Replay.Commands] up to the member's start, with the lines in guard inserted
// before the member is stopped. If the script is run a second time, it exits before stopping anything.
func ReplayLines(r *Replay, site platform.Site, guard []string) []string {
	unused := []string{platform.Call("require_unused", site.Data())}
	return slices.Concat(r.requireUnchanged(site), r.requireDiskSpace(site), guard, site.Stop(), unused, RepairLines(r, site))
}

// RepairLines returns the lines of [Replay.Repair], for a [platform.Script] that has already checked the free
// disk space.
func RepairLines(r *Replay, site platform.Site) []string {
	data := site.Data()
	db := data + "/member/snap/db"
	log := display.ShellQuote(logDir(site) + r.LastLog)

	commands := slices.Concat(r.requireUnchanged(site), platform.KeepCopy(data+"/member", data+".before-replay"))
	if site.WALDir != "" {
		commands = append(commands, platform.KeepCopy(site.WALDir, data+".log-before-replay")...)
	}

	if r.DropsDatabase { // A failed start can create or delete the database file.
		commands = append(commands, platform.MoveToNewDirectory(db, data+".aside")...)
	}
	if r.Backup != "" {
		install := platform.Call("install -m 600", r.Backup, db)
		commands = append(commands, platform.RemoveOnFailure(display.ShellQuote(db), install, platform.Call("chown --reference="+log, db))...)
	}
	if files := r.filesToMoveAside(site); len(files) > 0 {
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

// requireDiskSpace returns the lines that abort the script unless there is enough disk space for the copies.
func (r *Replay) requireDiskSpace(site platform.Site) []string {
	sizeOf := func(file string) string { return "$(" + platform.Call("size_of", file) + ")" }
	data, above := site.Data(), path.Dir(site.Data())

	lines := []string{"needed=" + sizeOf(data+"/member")}
	if site.WALDir != "" {
		lines = append(lines, "needed=$((needed + "+sizeOf(site.WALDir)+"))")
	}
	if r.DropsDatabase { // Moving the database to another disk makes a second copy.
		db := platform.Call("used_bytes", data+"/member/snap/db")
		lines = append(lines, platform.Call("same_disk", data, above)+" || needed=$((needed + $("+db+")))")
	}

	if r.Backup == "" {
		return append(lines, platform.Call("require_room", above)+` "$needed"`)
	}
	return append(lines, platform.Call("require_room_around", data)+` "`+sizeOf(r.Backup)+`" "$needed"`)
}

// requireUnchanged returns the lines that abort the script unless the files are the ones for which the repair
// was planned.
func (r *Replay) requireUnchanged(site platform.Site) []string {
	var tests []string
	if files := r.filesToMoveAside(site); len(files) > 0 {
		tests = append(tests, "[ -e "+files[0]+" ] || return 1")
	}

	log := display.ShellQuote(logDir(site) + r.LastLog)
	tests = append(tests, fmt.Sprintf("head -c %d %s | sha256sum |", r.Hashed(), log), "  grep -q "+r.SHA256)
	lines := []string{
		display.Function(UnchangedCondition, tests...),
		display.Require(UnchangedCondition, "These are not the files that were examined. Check the machine, or print new steps."),
	}
	return append(lines, platform.Backup{File: r.Backup, SHA256: r.BackupSHA256}.Require(site)...)
}

// filesToMoveAside returns the shell-quoted paths of the files to move aside.
func (r *Replay) filesToMoveAside(site platform.Site) (files []string) {
	for _, name := range r.Snapshots {
		files = append(files, display.ShellQuote(site.Data()+"/member/snap/"+name))
	}
	for _, name := range r.Logs {
		files = append(files, display.ShellQuote(logDir(site)+name))
	}
	return files
}

func logDir(site platform.Site) string { return cmp.Or(site.WALDir, site.Data()+"/member/wal") + "/" }
