package etcdtest

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

// SlowDisk delays each of the member's disk syncs. A zero delay or a restart removes the delay. It works only
// on Linux, for members that use the etcd linked into this binary and sync to disk (Options.Fsync).
func (m *Member) SlowDisk(delay time.Duration) error {
	p := m.process.Load()
	switch {
	case !m.c.opts.Fsync:
		return fmt.Errorf("slow down the disk of %s: the cluster was started without Options.Fsync", m.name)
	case m.binary != "":
		return fmt.Errorf("slow down the disk of %s: another etcd runs there: %w", m.name, errors.ErrUnsupported)
	case !p.running():
		return fmt.Errorf("slow down the disk of %s: it does not run", m.name)
	}
	before := delayAcks(m.log)
	if _, err := fmt.Fprintln(p.pipe, delay); err != nil {
		return fmt.Errorf("slow down the disk of %s: %w", m.name, err)
	}
	for end := time.Now().Add(startTimeout); time.Now().Before(end) && p.running(); time.Sleep(pollInterval) {
		all := delayAcks(m.log)
		if len(all) == len(before) {
			continue
		}
		if _, why, failed := strings.Cut(all[len(all)-1], "cannot: "); failed {
			return fmt.Errorf("slow down the disk of %s: %s", m.name, why)
		}
		return nil
	}
	return fmt.Errorf("slow down the disk of %s: no answer; its log ends with:\n%s", m.name, logTail(m.log))
}

// delayAckPrefix is the prefix of the log line with which a member acknowledges SlowDisk.
const delayAckPrefix = "etcdtest: fdatasync delay "

// delayAcks returns the lines in a member's log that acknowledge SlowDisk calls.
func delayAcks(log string) []string {
	text, err := os.ReadFile(log)
	if err != nil {
		return nil // the log does not exist yet
	}
	var all []string
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, delayAckPrefix) && strings.HasSuffix(line, "\n") {
			all = append(all, strings.TrimSpace(line))
		}
	}
	return all
}

// serveParentPipe runs in the member process. It reads disk delays from the pipe and applies them, and exits the process
// when the pipe is closed. The kernel closes the pipe when the parent dies, so this prevents orphans on every
// operating system.
func serveParentPipe(pipe io.Reader) {
	var d disk
	for lines := bufio.NewScanner(pipe); lines.Scan(); {
		delay, err := time.ParseDuration(lines.Text())
		if err == nil {
			err = d.slow(delay)
		}
		if err != nil {
			fmt.Fprintf(os.Stderr, "%s%s cannot: %v\n", delayAckPrefix, lines.Text(), err)
			continue
		}
		fmt.Fprintf(os.Stderr, "%s%v\n", delayAckPrefix, delay)
	}
	os.Exit(3)
}
