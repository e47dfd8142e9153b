// Package diskbench measures whether a disk is fast enough for etcd. It writes as etcd's
// write-ahead log (WAL) does: it preallocates a segment, appends to it, and syncs after every
// record, with the same system calls.
package diskbench

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/fileutil"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// Default values for the fields of Config.
const (
	DefaultDuration = 30 * time.Second
	DefaultTimeout  = 5 * time.Second
	DefaultP99      = 10 * time.Millisecond // what etcd recommends
)

const (
	// pollInterval is how often the writer is checked for a hung system call.
	pollInterval = 100 * time.Millisecond
	// interruptGrace is how long the writer gets to remove its segment after an interrupt.
	interruptGrace = time.Second
)

// Config holds the settings for a benchmark run. All durations must be positive.
type Config struct {
	Dir      string
	Duration time.Duration
	Timeout  time.Duration // per system call; exceeding it ends the run
	P99      time.Duration // highest p99 sync latency that still passes
	Force    bool          // run even on the disk of a running member

	Warn     func(text string)                        // is called before the first write
	Progress func(syncs int64, elapsed time.Duration) // is called ten times a second

	sync func(*os.File) error // replaces fdatasync in tests
}

// Run benchmarks the disk that holds c.Dir. If the run is interrupted or a system call fails, it returns the
// partial results along with the error. The report's Schema is empty if the measurement never started.
func Run(ctx context.Context, c Config) (Report, error) {
	r, err := c.measure(ctx)
	r.setOutcome(ctx, err)
	return r, err
}

func (c Config) measure(ctx context.Context) (Report, error) {
	if c.sync == nil {
		c.sync = fileutil.Fdatasync
	}

	target, err := textfile.Await(ctx, func() (volume, error) {
		return textfile.WithTimeout(c.Dir, func() (volume, error) { return inspectDir(c.Dir) })
	})
	if err != nil {
		return Report{}, err
	}

	// The search for running members has no time limit, because it takes seconds on a host with many open files.
	found, err := textfile.Await(ctx, func() (nearbyMembers, error) { return findMembers(c.Dir), nil })
	if err != nil {
		return Report{}, err
	}
	warnings, err := c.checkSafeToRun(target, found)
	if err != nil {
		return Report{}, err
	}

	files, warning := newSegments(c.Dir, target)
	if warning != "" {
		warnings = append(warnings, warning)
	}
	for _, text := range warnings {
		c.Warn(text)
	}

	w := newWriter(c, files)
	err = w.supervise(ctx)
	r := w.report()
	if err != nil && r.Sync.Count == 0 && r.Unfinished == nil {
		return Report{}, err
	}

	r.FileSystem, r.InMemory, r.Warnings = target.fileSystem, target.inMemory, warnings
	if err != nil {
		r.Interrupted, r.Stopped = ctx.Err() != nil, err.Error()
	}
	r.setVerdict(c.P99)
	return r, err
}

// volume describes the file system that holds the benchmark directory.
type volume struct {
	fileSystem string // file system type; empty if unknown
	inMemory   bool   // true if syncs never reach a disk
}

// inspectDir checks that a benchmark can run in the directory.
func inspectDir(dir string) (volume, error) {
	info, err := os.Stat(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return volume{}, fmt.Errorf("%q does not exist: specify a directory on the disk that you want to measure", dir)
	case err != nil:
		return volume{}, err
	case !info.IsDir():
		return volume{}, fmt.Errorf("%q is not a directory: specify a directory on the disk that you want to measure", dir)
	}

	// Check write access first, so that a user who lacks it is not advised to add --force.
	if err := disk.CheckWritable(dir + "/.etcd-monitor-benchmark"); err != nil {
		return volume{}, fmt.Errorf("cannot write to the directory: %w", err)
	}
	return volumeOf(dir), nil
}

// nearbyMembers is the result of searching for running etcd members that use the benchmarked disk.
type nearbyMembers struct {
	onSameDisk   []string // descriptions of the members on the same disk
	onOtherDisks []string // descriptions of this host's members on other disks
	unchecked    []string // reasons why the search may have missed members
}

// checkSafeToRun returns the warnings to show before a run, or an error if the run could harm an etcd member.
func (c Config) checkSafeToRun(target volume, found nearbyMembers) ([]string, error) {
	const risk = "The benchmark would slow the member down and could cause elections. " +
		"Stop the member first, or add --force if it is not the leader and the other members are healthy"
	warnings := []string{}

	if len(found.onSameDisk) > 0 {
		text := fmt.Sprintf("a running etcd member uses the disk of %q: %s", c.Dir, joinFirstFew(found.onSameDisk))
		if !c.Force {
			return nil, fmt.Errorf("%s\n%s", text, risk)
		}
		warnings = append(warnings, text+"; the member and the benchmark will slow each other down")
	}

	if len(found.onSameDisk) == 0 && len(found.onOtherDisks) > 0 {
		warnings = append(warnings, fmt.Sprintf("%q is not on the disk that the running etcd member uses, so the result does not apply to that member: %s",
			c.Dir, joinFirstFew(found.onOtherDisks)))
	}
	if len(found.onSameDisk) == 0 && len(found.unchecked) > 0 {
		text := fmt.Sprintf("could not check whether a running etcd member uses the disk of %q: %s", c.Dir, joinFirstFew(found.unchecked))
		if wal := enclosingWALDir(c.Dir); wal != "" && !c.Force {
			return nil, fmt.Errorf("%s\n%q is the WAL of a member that may be running. %s", text, wal, risk)
		}
		warnings = append(warnings, text)
	}

	switch {
	case target.inMemory:
		warnings = append(warnings, fmt.Sprintf("%q is in memory (%s): syncs never reach a disk, and etcd would lose its data in a crash", c.Dir, target.fileSystem))
	case target.fileSystem == "":
		warnings = append(warnings, fmt.Sprintf("could not check whether %q is in memory: its file system is unknown", c.Dir))
	}
	return warnings, nil
}

// enclosingWALDir returns the WAL directory of the etcd data directory that is or contains dir, or "" if there is none.
func enclosingWALDir(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	for {
		wal := filepath.Join(dir, "member", "wal")
		if _, err := os.Stat(wal); err == nil {
			return wal
		}
		if dir == filepath.Dir(dir) {
			return ""
		}
		dir = filepath.Dir(dir)
	}
}

// joinFirstFew joins the first three texts and appends a count of the rest.
func joinFirstFew(texts []string) string {
	const shown = 3
	if len(texts) <= shown {
		return strings.Join(texts, "; ")
	}
	return fmt.Sprintf("%s; and %d more", strings.Join(texts[:shown], "; "), len(texts)-shown)
}
