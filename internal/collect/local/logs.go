package local

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// Amount is how much of the end of a log is read.
type Amount struct {
	lines, bytes int64
}

// The amounts of a log.
var (
	// LastStart has several failed starts, with their stack traces, and is read in a tenth of a second.
	LastStart = Amount{lines: 1000, bytes: 1 << 20}
	// LastMinutes is for a member that runs. Peers that fail can fill it in a minute, and it is read in a second.
	LastMinutes = Amount{lines: 10_000, bytes: 4 << 20}
	// Recent has hours of a member in trouble.
	Recent = Amount{lines: 100_000, bytes: 64 << 20}
)

// findLog adds the files to which etcd itself logs, or to which its process has been redirected.
func (c *candidate) findLog(mayRead func(file string) bool) {
	for _, name := range logFilesOf(c.InUse()) {
		if file := c.at(name); exists(file) && mayRead(file) {
			c.Log.Files = append(c.Log.Files, file)
		}
	}

	if c.Definition == "" && len(c.Log.Files) == 0 {
		if file, err := os.Readlink(c.process.path("fd/2")); err == nil && strings.HasPrefix(file, "/") && !strings.HasPrefix(file, "/dev/") {
			c.Log.Files = []string{file}
		}
	}
}

var dockerID = regexp.MustCompile(`docker[-/]([0-9a-f]{64})`)

// findInDocker finds the log and the restarts that Docker keeps. Users can name their control groups, so only root's count.
func (c *candidate) findInDocker() {
	id := dockerID.FindStringSubmatch(c.process.text("cgroup"))
	if id == nil || c.Foreign {
		return
	}

	dir := dockerContainers() + "/" + id[1]
	c.Log.Files = glob(dir + "/*-json.log")

	var container dockerContainer
	if readJSON(dir+"/config.v2.json", &container) {
		c.State = restartedBy("Docker", container.RestartCount)
	}
}

// Excerpt is the end of a log.
type Excerpt struct {
	Name string
	Text []byte
}

// ReadLog returns what there is of the log of a member. The error is about the rest.
func ReadLog(ctx context.Context, m *host.Member, amount Amount) (excerpts []Excerpt, err error) {
	for _, file := range m.Log.Files {
		text, failure := within(ctx, lookLimit, func() ([]byte, error) { return tail(file, amount.bytes) })
		if failure != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", file, textfile.Reason(failure)))
		} else if len(text) > 0 {
			excerpts = append(excerpts, Excerpt{Name: file, Text: text})
		}
	}

	// If etcd has a file, the journal would repeat it, and only adds what etcd printed before it opened that.
	if m.Log.Unit == "" || len(excerpts) > 0 {
		return excerpts, err
	}
	text, failure := system(ctx, amount.bytes, "journalctl", "--unit="+m.Log.Unit, fmt.Sprint("--lines=", amount.lines),
		"--output=short-iso-precise", "--all", "--quiet", "--no-pager")
	if len(text) > 0 {
		excerpts = append(excerpts, Excerpt{Name: "the journal of " + m.Log.Unit, Text: withoutK0s(text)})
	}
	return excerpts, errors.Join(err, failure)
}

var k0sLine = regexp.MustCompile(`(?m)k0s(\[\d+\]: )time="[^"]*" level=\w+ msg="(.*)" (?:chunk=\d+ )?component=etcd\b.*$`)

// withoutK0s takes etcd's lines out of those in which k0s quotes them.
func withoutK0s(text []byte) []byte {
	unquote := strings.NewReplacer(`\\`, `\`, `\"`, `"`)
	return k0sLine.ReplaceAllFunc(text, func(line []byte) []byte {
		parts := k0sLine.FindSubmatch(line)
		return []byte("etcd" + string(parts[1]) + unquote.Replace(string(parts[2])))
	})
}

// tail returns the last whole lines of a file.
func tail(file string, limit int64) ([]byte, error) {
	f, info, err := open(file)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()

	start := max(info.Size()-limit, 0)
	text, err := io.ReadAll(io.NewSectionReader(f, start, limit))
	if start > 0 {
		_, text, _ = bytes.Cut(text, []byte("\n"))
	}
	return text, err
}

// system runs a program of systemd from the directories of the system, whatever PATH says, and returns the end
// of its output. Without the program, there is none.
func system(ctx context.Context, limit int64, program string, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, lookLimit)
	defer cancel()

	for _, dir := range []string{"/usr/bin/", "/bin/", "/run/current-system/sw/bin/"} {
		if !exists(dir + program) {
			continue
		}

		out := &lastBytes{limit: int(limit)}
		cmd := exec.CommandContext(ctx, dir+program, args...)
		cmd.Env, cmd.Stdout, cmd.WaitDelay = []string{"LC_ALL=C", "PATH=/usr/bin:/bin"}, out, time.Second
		if err := cmd.Run(); err != nil {
			return out.text, fmt.Errorf("%s: %w", program, err)
		}
		return out.text, nil
	}
	return nil, nil
}

// lastBytes keeps the last lines that were written, which take at most twice the limit.
type lastBytes struct {
	limit int
	text  []byte
}

// Write implements io.Writer.
func (l *lastBytes) Write(p []byte) (int, error) {
	if l.text = append(l.text, p...); len(l.text) > 2*l.limit {
		_, rest, _ := bytes.Cut(l.text[len(l.text)-l.limit:], []byte("\n"))
		l.text = append(l.text[:0], rest...)
	}
	return len(p), nil
}

// state is what systemd says about a unit.
type state struct {
	text     string
	tried    bool // somebody wants it to run
	active   bool
	outdated bool // its files have changed since systemd has read them
}

func unitState(ctx context.Context, name string) state {
	if name == "" || !exists("/run/systemd/system") { // See sd_booted(3).
		return state{}
	}

	ctx, cancel := context.WithTimeout(ctx, systemdLimit)
	defer cancel()
	out, err := system(ctx, maxFile, "systemctl", "show", "--property=ActiveState,Result,ExecMainStatus,NRestarts,NeedDaemonReload", "--", name+".service")
	if err != nil {
		return state{text: "The state of its unit is unknown: " + err.Error()}
	}

	var properties variables
	for line := range strings.FieldsSeq(string(out)) {
		properties = append(properties, host.Word{Text: line})
	}
	active := properties.value("ActiveState")
	s := state{tried: active != "inactive" && active != "", active: active == "active"}
	s.outdated = properties.value("NeedDaemonReload") == "yes"
	if active != "" {
		s.text = "Its unit is " + active + lastEnd(properties)
	}
	return s
}

// lastEnd says how the process of a unit has last ended, and how often systemd has restarted it.
func lastEnd(properties variables) (text string) {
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
