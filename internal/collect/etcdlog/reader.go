package etcdlog

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"io"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// MaxLineBytes is the size of the longest line that is read, in bytes. etcd does not log values, so its
// own lines are much shorter.
const MaxLineBytes = 1 << 20

// Counts breaks down the lines of a log by how they were classified. Empty lines are not counted.
type Counts struct {
	Etcd          int64 `json:"etcd"`
	OtherPrograms int64 `json:"other_programs"`
	NotUnderstood int64 `json:"not_understood"`
	TooLong       int64 `json:"too_long"`

	CutOff      int64 `json:"cut_off"`            // etcd lines that were truncated
	WithoutZone int64 `json:"without_zone"`       // etcd lines without a time zone, interpreted as UTC
	Exported    int64 `json:"exported,omitempty"` // lines taken from an export without their labels
	Missed      int64 `json:"missed,omitempty"`   // unparsed lines that look like warnings or errors

	FirstNotUnderstood int64 `json:"first_not_understood,omitempty"` // line number of the first unparsed line
}

// Total returns the number of lines.
func (c Counts) Total() int64 { return c.Etcd + c.OtherPrograms + c.NotUnderstood + c.TooLong }

// DamagedError means that the input could be read only in part.
type DamagedError struct{ error }

// Unwrap returns the underlying read error.
func (e DamagedError) Unwrap() error { return e.error }

// lineKind classifies a line by the program that wrote it, or by why it was not parsed.
type lineKind int

const (
	notUnderstood lineKind = iota
	fromEtcd
	fromOther
	noEntry // an empty line, or a fragment that continues on the next line
	tooLong
)

// reader holds the parser state that carries over between lines, and reusable buffers.
type reader struct {
	now         time.Time
	visit       func(*Entry)
	handleOther func(line, message []byte) bool
	counts      Counts
	lineNumber  int64 // current line number, starting at 1

	entry    Entry
	wrapper  wrapper
	lastTime time.Time
	inTrace  bool // the next lines may be a stack trace or etcd's usage text

	serverPrograms []string // the names in syslog, other than etcd's, under which its lines have appeared
	serverPID      []byte   // the process ID of the latest line under etcd's name

	lastZonedTime   time.Time // last zoned time seen next to a syslog timestamp; used to infer syslog's zone and year
	lastSyslogStamp []byte

	fragments        []byte // the fragments so far of a line that a container runtime has split
	fragmentsTooLong bool   // the split line exceeds MaxLineBytes

	decoder jsontext.Decoder
	buffer  bytes.Buffer
}

// Read calls visit for every etcd log line in r. now supplies the year, which syslog timestamps omit. After a
// DamagedError, the counts and entries cover the readable part.
//
// It passes the lines that are not from etcd to other, which reports whether it recognised the line. message is
// the line without the host and program prefix from syslog or the journal.
func Read(r io.Reader, now time.Time, visit func(*Entry), other func(line, message []byte) bool) (Counts, error) {
	text, release, err := decompress(r)
	if err != nil {
		return Counts{}, err
	}
	defer release()

	in := bufio.NewReaderSize(textfile.NewReader(text), MaxLineBytes)
	state := reader{now: now, visit: visit, handleOther: other}
	for state.lineNumber = 1; err == nil; state.lineNumber++ {
		var line []byte
		line, err = in.ReadSlice('\n')
		if !errors.Is(err, bufio.ErrBufferFull) {
			state.parseInputLine(line)
			continue
		}

		for errors.Is(err, bufio.ErrBufferFull) {
			_, err = in.ReadSlice('\n')
		}
		state.count(tooLong)
	}
	state.lineNumber-- // Attribute any leftover fragment to the last line.
	state.count(state.joinFragments(nil))

	switch {
	case errors.Is(err, io.EOF):
		return state.counts, nil
	case state.counts.Total() == 0:
		return state.counts, err
	}
	return state.counts, DamagedError{err}
}

func (r *reader) count(o lineKind) {
	switch o {
	case fromEtcd:
		r.counts.Etcd++
	case fromOther:
		r.counts.OtherPrograms++
	case tooLong:
		r.counts.TooLong++
	case notUnderstood:
		r.counts.NotUnderstood++
		r.counts.FirstNotUnderstood = cmp.Or(r.counts.FirstNotUnderstood, r.lineNumber)
	case noEntry:
	}
}

var ansiEscapes = lazyregexp.New("\x1b\\[[0-9;]*[mK]")

// parseLine resets the per-line state and parses one log line.
func (r *reader) parseLine(line []byte) lineKind {
	line = bytes.TrimRight(line, "\r\n")
	r.wrapper = wrapper{}
	r.entry.unescaped, r.entry.NoLevel, r.entry.CutOff = r.entry.unescaped[:0], false, false
	return r.unwrap(line, 0)
}

// emit sets the entry's time and source, updates the counts and passes the entry to r.visit.
func (r *reader) emit(at time.Time, zoned bool) lineKind {
	if zoned && !at.IsZero() && r.wrapper.syslogTime != nil {
		r.lastZonedTime, r.lastSyslogStamp = at, append(r.lastSyslogStamp[:0], r.wrapper.syslogTime...)
	}
	if at.IsZero() || !zoned && r.wrapper.hasTimeZone() {
		at, zoned = r.wrapperTime()
		if at.Equal(r.lastTime.Truncate(time.Second)) { // Syslog rounds down, which would put a panic before the previous line.
			at = r.lastTime
		}
	}
	if at.IsZero() {
		at, zoned = r.lastTime, true
	} else {
		r.entry.NoZone = !zoned
	}
	if !zoned {
		r.counts.WithoutZone++
	}

	if r.entry.CutOff {
		r.counts.CutOff++
	}
	if r.wrapper.hasShipperLabels && r.wrapper.source == nil {
		r.counts.Exported++
	}

	r.rememberProgram()

	r.entry.Time, r.entry.Source = at, r.wrapper.source
	r.lastTime, r.inTrace = at, r.entry.Level == Fatal
	r.visit(&r.entry)
	return fromEtcd
}

// wrapperTime returns the timestamp from the line's prefix. Syslog timestamps have no zone or year, so these
// are inferred from an earlier line if possible. Otherwise a panic could appear hours away from its cause.
func (r *reader) wrapperTime() (at time.Time, zoned bool) {
	at, zoned = r.wrapper.time(r.now)
	if zoned || at.IsZero() || r.lastSyslogStamp == nil || r.wrapper.syslogTime == nil {
		return at, zoned
	}

	known, _ := (&wrapper{syslogTime: r.lastSyslogStamp}).time(r.now)
	if known.IsZero() {
		return at, false
	}
	return validUTC(at.Add(r.lastZonedTime.Sub(known).Round(15 * time.Minute))), true
}
