package explain

import (
	"fmt"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

// maxText limits the bytes that are kept of a key, a name or an error.
const maxText = 256

// clip returns a copy of text from a log that is short enough to keep.
func clip(text []byte) string {
	if len(text) > maxText {
		return string(text[:maxText]) + "..."
	}
	return string(text)
}

var lineBreaks = strings.NewReplacer("\n", `\u000a`, "\t", `\u0009`)

// printable returns text from a log so that it can neither control a terminal nor begin a line.
func printable(text string) string { return lineBreaks.Replace(textfile.Visible(text)) }

// count returns "1 line" or "1,200 lines".
func count(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return humanize.Comma(n) + " " + noun + "s"
}

func duration(d time.Duration) string { return seconds(d.Seconds()) }

func seconds(s float64) string {
	switch {
	case s < 0.001:
		return "under 1 ms"
	case s < 1:
		return fmt.Sprintf("%.0f ms", s*1000)
	case s < 100:
		return fmt.Sprintf("%.1f s", s)
	}
	return humanize.Comma(int64(s)) + " s"
}

func size(bytes int64) string { return humanize.IBytes(uint64(max(0, bytes))) }

// upTo returns "3 syncs, up to 1.5 s".
func (t tally) upTo(noun string) string {
	if t.longest == 0 {
		return count(t.n, noun) + " of unknown length"
	}
	if t.n == 1 {
		return count(1, noun) + " of " + duration(t.longest)
	}
	return count(t.n, noun) + " of up to " + duration(t.longest)
}

func describeLines(c etcdlog.Counts) string {
	text := fmt.Sprintf("%s: %s of etcd, %s of other programs, %s not understood",
		count(c.Total(), "line"), humanize.Comma(c.Etcd), humanize.Comma(c.OtherPrograms), humanize.Comma(c.NotUnderstood))
	if c.FirstNotUnderstood > 0 {
		text += fmt.Sprintf(" (the first is line %d)", c.FirstNotUnderstood)
	}
	if c.TooLong > 0 {
		text += ", " + humanize.Comma(c.TooLong) + " skipped as too long"
	}
	if c.CutOff > 0 {
		text += "; " + humanize.Comma(c.CutOff) + " of etcd's cut off"
	}
	return text
}
