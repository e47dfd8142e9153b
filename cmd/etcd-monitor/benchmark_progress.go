package main

import (
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// longPreparation is the remaining time from which a preparation is announced without a terminal.
const longPreparation = 5 * time.Second

// progress is a status line on a terminal. Without a terminal, it only announces long preparations.
type progress struct {
	terminal, log io.Writer // at least one of them is io.Discard

	width int // length of the current line
	// announced is how long the current preparation was said to take in total, or 0 if it was not announced.
	announced time.Duration
}

func newProgress(w io.Writer, quiet bool) *progress {
	switch {
	case quiet:
		return &progress{terminal: io.Discard, log: io.Discard}
	case cli.IsTerminal(w):
		return &progress{terminal: cli.Direct(w), log: io.Discard}
	}
	return &progress{terminal: io.Discard, log: w}
}

// sharesStream reports whether stdout and stderr end up in one file or pipe. They also do for the main process
// of a container, because the runtime merges them in its log.
func sharesStream(stdout, stderr io.Writer) bool {
	return os.Getpid() == 1 || cli.SameFile(cli.Direct(stdout), cli.Direct(stderr))
}

func (p *progress) show(s benchmark.Progress) {
	p.announce(s)

	line := s.Phase
	if s.Total > 0 {
		line += fmt.Sprintf(" %d of %d", s.Done, s.Total)
	}
	if s.Elapsed > 0 {
		line += fmt.Sprintf("  %.0f/s", s.Rate)
		if !math.IsNaN(s.P99) {
			line += fmt.Sprintf("  p99 %.2f ms", 1000*s.P99)
		}
		line += fmt.Sprintf("  %d errors  %s", s.Errors, s.Elapsed.Round(time.Second))
	}
	if s.Left >= 0 {
		line += fmt.Sprintf("  %s left", timeLeft(s))
	}
	p.write(line)
}

// announce prints how long a long preparation will take. A log should stay short, so it repeats the
// line only if the estimate has doubled.
func (p *progress) announce(s benchmark.Progress) {
	if s.Phase != "populate" {
		p.announced = 0
		return
	}

	left := timeLeft(s)
	total := s.Elapsed + left
	if left < longPreparation || total < 2*p.announced {
		return
	}

	p.announced = total
	fmt.Fprintf(p.log, "etcd-monitor: writing %s before the measurement, which will take about %s\n", display.Count(s.Total-s.Done, "key"), left)
}

func timeLeft(s benchmark.Progress) time.Duration {
	return time.Duration(s.Left * float64(time.Second)).Round(time.Second)
}

func (p *progress) write(line string) {
	fmt.Fprintf(p.terminal, "\r%s%s", line, strings.Repeat(" ", max(0, p.width-len(line))))
	p.width = len(line)
}

func (p *progress) clear() {
	if p.width > 0 {
		p.write("")
		fmt.Fprint(p.terminal, "\r")
	}
}
