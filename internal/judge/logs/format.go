package logs

import (
	"fmt"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// maxTextBytes is the maximum number of bytes kept from a key, a name or an error.
const maxTextBytes = 256

// truncateText returns a copy of text, truncated to maxTextBytes bytes.
func truncateText(text []byte) string { return display.Truncate(text, maxTextBytes, "...") }

var lineBreaks = strings.NewReplacer("\n", `\u000a`, "\t", `\u0009`)

// printable escapes log text so that it cannot control a terminal or start a new line.
func printable(text string) string { return lineBreaks.Replace(textfile.Visible(text)) }

func capitalised(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

// textList collects the notes or the parts of a sentence that apply.
type textList []string

func (l *textList) addIf(applies bool, text string) {
	if applies {
		*l = append(*l, text)
	}
}

// describeWithMax formats the count and the longest duration, for example "3 syncs of up to 1.5 s".
func (t tally) describeWithMax(noun string) string {
	if t.longest == 0 {
		return display.Count(t.n, noun) + " of unknown length"
	}
	if t.n == 1 {
		return display.Count(1, noun) + " of " + display.Seconds(t.longest.Seconds())
	}
	return display.Count(t.n, noun) + " of up to " + display.Seconds(t.longest.Seconds())
}

// Describe summarises how many lines of the log were recognised, skipped or truncated.
func (in Input) Describe() string {
	c := in.Lines
	text := fmt.Sprintf("%s: %s from etcd, %s from other programs, %s not understood",
		display.Count(c.Total(), "line"), humanize.Comma(c.Etcd), humanize.Comma(c.OtherPrograms), humanize.Comma(c.NotUnderstood))
	if c.FirstNotUnderstood > 0 {
		text += fmt.Sprintf(" (the first is line %d)", c.FirstNotUnderstood)
	}
	if c.TooLong > 0 {
		text += ", " + humanize.Comma(c.TooLong) + " skipped as too long"
	}
	if c.CutOff > 0 {
		text += "; " + humanize.Comma(c.CutOff) + " from etcd cut off"
	}
	return text
}
