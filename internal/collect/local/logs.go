package local

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// LogLimit is the maximum number of lines and bytes to read from the end of a log.
type LogLimit struct {
	lines, bytes int64
}

// The limits that can be passed to ReadLog.
var (
	// LastStart covers several failed starts with their stack traces, and takes about 0.1 s to read.
	LastStart = LogLimit{lines: 1000, bytes: 1 << 20}
	// LastMinutes covers the last few minutes of a running member's log, and takes about a second to read. A
	// member with failing peers can log this much within one minute.
	LastMinutes = LogLimit{lines: 10_000, bytes: 4 << 20}
	// Recent covers several hours of an unhealthy member's log.
	Recent = LogLimit{lines: 100_000, bytes: 64 << 20}
)

// findLog adds the log files that etcd is configured to write, or the file to which its standard error is redirected.
func (c *candidate) findLog(mayRead func(file string) bool) {
	for _, name := range logFilesOf(c.InUse()) {
		if file := c.resolvePath(name); exists(file) && mayRead(file) {
			c.Log.Files = append(c.Log.Files, file)
		}
	}

	if c.Definition == "" && len(c.Log.Files) == 0 {
		if file, err := os.Readlink(c.process.path("fd/2")); err == nil && strings.HasPrefix(file, "/") && !strings.HasPrefix(file, "/dev/") {
			c.Log.Files = []string{file}
		}
	}
}

var dockerID = lazyregexp.New(`docker[-/]([0-9a-f]{64})`)

// findInDocker finds the member's Docker log files and restart count. It ignores other users' processes,
// because users can choose the names of their cgroups.
func (c *candidate) findInDocker() {
	id := dockerID.FindStringSubmatch(c.process.readProcFile("cgroup"))
	if id == nil || c.Foreign {
		return
	}

	dir := dockerContainersDir() + "/" + id[1]
	c.Log.Files = glob(dir + "/*-json.log")

	var container dockerContainer
	if readJSON(dir+"/config.v2.json", &container) {
		c.State = describeRestarts("Docker", container.RestartCount)
	}
}

// Excerpt is the end of a log.
type Excerpt struct {
	Name string
	Text []byte

	written time.Time // when the file was last modified
}

// ReadLog returns the end of a member's log files and of its journal, oldest first. If some sources cannot be
// read, it returns the others along with an error.
func ReadLog(ctx context.Context, m *host.Member, amount LogLimit) (excerpts []Excerpt, err error) {
	for _, file := range m.Log.Files {
		excerpt, failure := runWithTimeout(ctx, stageTimeout, func() (Excerpt, error) { return tail(file, amount.bytes) })
		if failure != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", file, textfile.Reason(failure)))
		} else if len(excerpt.Text) > 0 {
			excerpts = append(excerpts, excerpt)
		}
	}
	slices.SortStableFunc(excerpts, func(a, b Excerpt) int { return a.written.Compare(b.written) })
	if m.Log.Unit == "" {
		return excerpts, err
	}

	text, failure := runSystemdTool(ctx, amount.bytes, "journalctl", "--unit="+m.Log.Unit, fmt.Sprint("--lines=", amount.lines),
		"--output=short-iso-precise", "--all", "--quiet", "--no-pager")
	text = unwrapK0sLines(text)
	if len(excerpts) > 0 {
		text = journalAfter(excerpts[len(excerpts)-1], text)
	}
	if len(text) > 0 {
		excerpts = append(excerpts, Excerpt{Name: "the journal of " + m.Log.Unit, Text: text})
	}
	return excerpts, errors.Join(err, failure)
}

// journalAfter returns the part of the journal that follows a log file. Only the journal has panics, exit
// statuses, and the errors of a start that fails before etcd opens the file.
func journalAfter(file Excerpt, journal []byte) []byte {
	// etcd may write each line to both.
	text := bytes.TrimSpace(file.Text)
	lastLine := text[bytes.LastIndexByte(text, '\n')+1:]
	if i := bytes.LastIndex(journal, lastLine); i >= 0 {
		_, journal, _ = bytes.Cut(journal[i:], []byte("\n"))
	}

	since := file.written.Truncate(time.Second)
	for len(journal) > 0 && journalTime(journal).Before(since) {
		_, journal, _ = bytes.Cut(journal, []byte("\n"))
	}
	return journal
}

// journalTime returns the time with which a line begins, or the zero time. Depending on its version, systemd
// writes the zone with or without a colon.
func journalTime(line []byte) time.Time {
	stamp, _, _ := bytes.Cut(line, []byte(" "))
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05-0700"} {
		if at, err := time.Parse(layout, string(stamp)); err == nil {
			return at
		}
	}
	return time.Time{}
}

var k0sLine = lazyregexp.New(`(?m)k0s(\[\d+\]: )time="[^"]*" level=\w+ msg="(.*)" (?:chunk=\d+ )?component=etcd\b.*$`)

// unwrapK0sLines extracts etcd's log lines from the k0s log lines that wrap them.
func unwrapK0sLines(text []byte) []byte {
	unquote := strings.NewReplacer(`\\`, `\`, `\"`, `"`)
	return k0sLine.ReplaceAllFunc(text, func(line []byte) []byte {
		parts := k0sLine.FindSubmatch(line)
		return []byte("etcd" + string(parts[1]) + unquote.Replace(string(parts[2])))
	})
}

// tail returns the last whole lines of a file.
func tail(file string, limit int64) (Excerpt, error) {
	f, info, err := open(file)
	if err != nil {
		return Excerpt{}, err
	}
	defer func() { _ = f.Close() }()

	start := max(info.Size()-limit, 0)
	text, err := io.ReadAll(io.NewSectionReader(f, start, limit))
	if start > 0 {
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	return Excerpt{Name: file, Text: text, written: info.ModTime()}, err
}

// runSystemdTool runs a systemd tool from a standard system directory, ignoring PATH, and returns the end of its
// output. If the tool is not installed, it returns no output and no error.
func runSystemdTool(ctx context.Context, limit int64, program string, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, stageTimeout)
	defer cancel()

	for _, dir := range []string{"/usr/bin/", "/bin/", "/run/current-system/sw/bin/"} {
		if !exists(dir + program) {
			continue
		}

		out := &tailBuffer{limit: int(limit)}
		cmd := exec.CommandContext(ctx, dir+program, args...)
		cmd.Env, cmd.Stdout, cmd.WaitDelay = []string{"LC_ALL=C", "PATH=/usr/bin:/bin"}, out, time.Second
		if err := cmd.Run(); err != nil {
			return out.text, fmt.Errorf("%s: %w", program, err)
		}
		return out.text, nil
	}
	return nil, nil
}

// tailBuffer is a writer that keeps only the most recent lines, at most 2*limit bytes.
type tailBuffer struct {
	limit int
	text  []byte
}

// Write implements io.Writer.
func (l *tailBuffer) Write(p []byte) (int, error) {
	if l.text = append(l.text, p...); len(l.text) > 2*l.limit {
		_, rest, _ := bytes.Cut(l.text[len(l.text)-l.limit:], []byte("\n"))
		l.text = append(l.text[:0], rest...)
	}
	return len(p), nil
}

// unitStatus is the status of a unit as reported by systemd.
type unitStatus struct {
	text           string
	startRequested bool // systemd has been asked to start the unit, so its state is not "inactive"
	active         bool
	outdated       bool // the unit files have changed since systemd loaded them
}

func unitState(ctx context.Context, name string) unitStatus {
	if name == "" || !exists("/run/systemd/system") { // See sd_booted(3).
		return unitStatus{}
	}

	ctx, cancel := context.WithTimeout(ctx, systemdTimeout)
	defer cancel()
	out, err := runSystemdTool(ctx, maxFileSize, "systemctl", "show", "--property=ActiveState,Result,ExecMainStatus,NRestarts,NeedDaemonReload", "--", name+".service")
	if err != nil {
		return unitStatus{text: "The state of its unit is unknown: " + err.Error()}
	}

	properties := variables(lists.Map(strings.Fields(string(out)), func(line string) host.Word { return host.Word{Text: line} }))
	active := properties.value("ActiveState")
	s := unitStatus{startRequested: active != "inactive" && active != "", active: active == "active"}
	s.outdated = properties.value("NeedDaemonReload") == "yes"
	if active != "" {
		s.text = "Its unit is " + active + describeUnitExit(properties)
	}
	return s
}

// describeUnitExit describes how a unit's process last exited and how often systemd has restarted it.
func describeUnitExit(properties variables) (text string) {
	status := properties.value("ExecMainStatus")
	switch result := properties.value("Result"); result {
	case "", "success":
	case "signal", "core-dump":
		text = " and last exited with signal " + status
	default:
		text = " and last exited with " + result + ", status " + status
	}

	if restarts := properties.value("NRestarts"); restarts != "" && restarts != "0" {
		text += "; restarts by systemd: " + restarts
	}
	return text
}
