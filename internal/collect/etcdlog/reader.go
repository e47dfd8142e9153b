package etcdlog

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"regexp"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// MaxLine is the size of the longest line that is read, in bytes. etcd does not log values, so its
// own lines are much shorter.
const MaxLine = 1 << 20

// Counts says what became of the lines of a log. Empty lines are not counted.
type Counts struct {
	Etcd          int64 `json:"etcd"`
	OtherPrograms int64 `json:"other_programs"`
	NotUnderstood int64 `json:"not_understood"`
	TooLong       int64 `json:"too_long"`

	CutOff      int64 `json:"cut_off"`            // lines of etcd whose end is missing
	WithoutZone int64 `json:"without_zone"`       // lines of etcd whose time was taken for UTC
	Exported    int64 `json:"exported,omitempty"` // lines taken from an export without their labels
	Missed      int64 `json:"missed,omitempty"`   // lines that were not understood, and look like warnings or errors

	FirstNotUnderstood int64 `json:"first_not_understood,omitempty"` // the number of that line
}

// Total returns the number of lines.
func (c Counts) Total() int64 { return c.Etcd + c.OtherPrograms + c.NotUnderstood + c.TooLong }

// DamagedError means that the input could be read only in part.
type DamagedError struct{ error }

// Unwrap returns the reason.
func (e DamagedError) Unwrap() error { return e.error }

// origin is who wrote a line.
type origin int

const (
	notUnderstood origin = iota
	fromEtcd
	fromOther
	nothing // an empty line, or a part of a line whose rest follows
	tooLong
)

// reader holds what lasts from one line to the next, and the buffers that are reused.
type reader struct {
	now    time.Time
	visit  func(*Entry)
	other  func(line, message []byte) bool
	counts Counts
	number int64 // of the line

	entry   Entry
	wrapper wrapper
	last    time.Time
	inTrace bool // a stack trace or the usage text may follow

	knownTime  time.Time // of the last line that had both an exact time and one of syslog
	knownStamp []byte

	parts     []byte // the beginning of a line that a container runtime has split
	partsLost bool   // that line is too long

	decoder jsontext.Decoder
	buffer  bytes.Buffer
}

// Read calls visit for every line of etcd in r. now supplies the year that syslog leaves out. After
// a DamagedError, the counts and entries cover the readable part.
func Read(r io.Reader, now time.Time, visit func(*Entry)) (Counts, error) {
	return ReadAll(r, now, visit, func(_, _ []byte) bool { return false })
}

// ReadAll is like Read, and passes the remaining lines to other, which reports whether it understands one.
// message is the line without the host and the program that syslog or the journal have added.
func ReadAll(r io.Reader, now time.Time, visit func(*Entry), other func(line, message []byte) bool) (Counts, error) {
	text, release, err := decompress(r)
	if err != nil {
		return Counts{}, err
	}
	defer release()

	in := bufio.NewReaderSize(textfile.NewReader(text), MaxLine)
	state := reader{now: now, visit: visit, other: other}
	for state.number = 1; err == nil; state.number++ {
		var line []byte
		line, err = in.ReadSlice('\n')
		if !errors.Is(err, bufio.ErrBufferFull) {
			state.physicalLine(line)
			continue
		}

		for errors.Is(err, bufio.ErrBufferFull) {
			_, err = in.ReadSlice('\n')
		}
		state.count(tooLong)
	}
	state.number-- // What is left began in the last line, or before it.
	state.count(state.joinParts(nil))

	switch {
	case errors.Is(err, io.EOF):
		return state.counts, nil
	case state.counts.Total() == 0:
		return state.counts, err
	}
	return state.counts, DamagedError{err}
}

func (r *reader) count(o origin) {
	switch o {
	case fromEtcd:
		r.counts.Etcd++
	case fromOther:
		r.counts.OtherPrograms++
	case tooLong:
		r.counts.TooLong++
	case notUnderstood:
		r.counts.NotUnderstood++
		if r.counts.FirstNotUnderstood == 0 {
			r.counts.FirstNotUnderstood = r.number
		}
	case nothing:
	}
}

var colours = regexp.MustCompile("\x1b\\[[0-9;]*[mK]")

// line reads one line of the input.
func (r *reader) line(line []byte) origin {
	line = bytes.TrimRight(line, "\r\n")
	r.wrapper = wrapper{}
	r.entry.unescaped, r.entry.Bare, r.entry.CutOff = r.entry.unescaped[:0], false, false
	return r.unwrap(line, 0)
}

// emit completes the entry and passes it on.
func (r *reader) emit(at time.Time, zoned bool) origin {
	if zoned && !at.IsZero() && r.wrapper.syslogTime != nil {
		r.knownTime, r.knownStamp = at, append(r.knownStamp[:0], r.wrapper.syslogTime...)
	}
	if at.IsZero() || !zoned && r.wrapper.zoned() {
		at, zoned = r.wrapperTime()
	}
	if at.IsZero() {
		at, zoned = r.last, true
	} else {
		r.entry.NoZone = !zoned
	}
	if !zoned {
		r.counts.WithoutZone++
	}

	if r.entry.CutOff {
		r.counts.CutOff++
	}
	if r.wrapper.unlabelled && r.wrapper.source == nil {
		r.counts.Exported++
	}

	r.entry.Time, r.entry.Source = at, r.wrapper.source
	r.last, r.inTrace = at, r.entry.Level == Fatal
	r.visit(&r.entry)
	return fromEtcd
}

// wrapperTime returns the time in the prefix of the line. Syslog has neither zone nor year, so they
// are taken from an earlier line if possible: a panic must not be hours apart from its cause.
func (r *reader) wrapperTime() (at time.Time, zoned bool) {
	at, zoned = r.wrapper.time(r.now)
	if zoned || at.IsZero() || r.knownStamp == nil || r.wrapper.syslogTime == nil {
		return at, zoned
	}

	known, _ := (&wrapper{syslogTime: r.knownStamp}).time(r.now)
	if known.IsZero() {
		return at, false
	}
	return plausible(at.Add(r.knownTime.Sub(known).Round(15 * time.Minute))), true
}
