package etcdlog

import (
	"bytes"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// parseTextLine parses a line that is not in a zap format: either etcd 3.4's text format, or a message about etcd
// from the Go runtime, systemd or the kernel.
func (r *reader) parseTextLine(line []byte, depth int) lineKind {
	e := &r.entry
	e.fields, e.Level = e.fields[:0], Info

	if beginsInQuotes(line) {
		return notUnderstood
	}
	if at, level, message, ok := cutCapnslog(line); ok {
		if head := bytes.Index(line, []byte(" | ")); head > 1 {
			r.setSourceFromPrefix(line[:head])
		}
		e.Level = level
		if known := r.translate(message); !known && bytes.Contains(message, slowRequestMarker) {
			return notUnderstood // This slow request warning matched no pattern, because an export has altered its quotes.
		}
		return r.emit(at, false)
	}
	if at, message, ok := cutRaft(line); ok {
		e.Message = message
		return r.emit(at, false)
	}

	// An unrecognised log collector may have added a prefix, so look for an entry later in the line.
	if start := bytes.Index(line, entryStart); start > 0 && depth < maxWrapperDepth {
		r.setSourceFromPrefix(line[:start])
		return r.unwrap(line[start:], maxWrapperDepth)
	}
	if isKlogOrLogrus(line) {
		stamp, _, _ := bytes.Cut(bytes.TrimPrefix(line, []byte(`time="`)), []byte(`"`))
		return r.parseOtherProgramLine(line, stamp)
	}

	if hasShape(line, plainTimeShape) {
		r.wrapper.zonelessTime = line[:len(plainTimeShape)]
	}
	if o, found := r.parseAfterPrefix(line, depth); found {
		return o
	}
	e.fields, e.Level = e.fields[:0], Info
	return r.parseBareLine(line)
}

// parseOtherProgramLine handles a line from another program, and emits it only if it mentions an etcd alarm. The member
// itself logs an alarm only when it is raised, which may be long before the log begins.
func (r *reader) parseOtherProgramLine(line, stamp []byte) lineKind {
	for _, alarm := range []string{"alarm:NOSPACE", "mvcc: database space exceeded", "alarm:CORRUPT"} {
		if start := bytes.Index(line, []byte(alarm)); start >= 0 {
			e := &r.entry
			e.fields, e.Level, e.Message = e.fields[:0], Warn, line[start:start+len(alarm)]
			r.wrapper.program = nil // Any client can report an alarm, so this program need not run etcd.
			return r.emit(parseTime(stamp), true)
		}
	}
	return fromOther
}

// parseBareLine parses a message that has no timestamp or level, such as those that etcd 3.4 sends to the journal.
func (r *reader) parseBareLine(line []byte) lineKind {
	e, program := &r.entry, r.wrapper.program
	e.NoLevel = true
	ofEtcd := isNamedLikeServer(program)

	switch {
	case string(program) == "systemd", string(program) == "kernel", bytes.Contains(line, []byte("Killed process ")):
		if !etcdExitLine.Match(line) {
			return fromOther
		}
		e.Level, e.Message = Fatal, line
	case r.translate(line):
	case ofEtcd && bytes.Contains(line, slowRequestMarker):
		return notUnderstood
	case hasAnyPrefix(line, "panic: ", "fatal error: ", "unexpected fault address", "SIGQUIT: quit", "SIGABRT: abort",
		"flag provided but not defined", "flag needs an argument", "bad flag syntax", "invalid value ", "invalid boolean "):
		if !r.mayBeServer() {
			return fromOther
		}
		e.Level = Fatal
	case r.inTrace && traceOrUsageLine.Match(line):
		return fromEtcd
	case ofEtcd, grpcLine.Match(line), bytes.HasPrefix(line, []byte("[WARNING] Deprecated")):
	case len(program) > 0:
		return fromOther
	default:
		return notUnderstood
	}
	return r.emit(time.Time{}, false)
}

var (
	etcdExitLine     = lazyregexp.New(`Killed process \d+ \(etcd\)|^etcd(\d*|-member|-server|@\S+)(\.service)?: ([Mm]ain process exited, code=\w+, status=(1|2|6|9|11|2\d\d)/|Failed with result 'oom-kill')`)
	grpcLine         = lazyregexp.New(`^([A-Z]+: )?\d{4}/\d\d/\d\d \S+ ([A-Z]+: )?(grpc|\[core\])`)
	traceOrUsageLine = lazyregexp.New(`^(goroutine \d|created by |PC=0x|\w{2,6} +0x[\da-f]+$|\[signal |panic\(|(main|runtime)\.|\S+/\S+\.\S+|\S+\.(go|s):\d|Usage:|etcd |(Start|Show|Run|Path to) )`)
)

// slowRequestMarker is a part of etcd 3.4's slow request warning that contains no quotes, and so survives escaping.
var slowRequestMarker = []byte(" took too long (")

// cutCapnslog reads "2026-12-26 12:23:20.443082 W | package: message".
func cutCapnslog(line []byte) (at time.Time, level Level, message []byte, ok bool) {
	head, message, found := bytes.Cut(line, []byte(" | "))
	if !found || len(head) == 0 {
		return at, level, nil, false
	}
	level, ok = parseLevel(head[len(head)-1:])

	// Check only the end of head, because an unknown prefix may precede the timestamp.
	const shape = "0000-00-00 00:00:00.000000 "
	stamp := head[max(0, len(head)-len(shape)-1) : len(head)-1]
	if !ok || len(head) > 1 && !hasShape(stamp, shape) {
		return at, level, nil, false
	}
	at, _ = time.Parse(time.DateTime, string(bytes.TrimSpace(stamp))) // It is zero after an error.

	if name, rest := cutWord(message); bytes.HasSuffix(name, []byte(":")) {
		message = rest
	}
	return validUTC(at), level, message, true
}

// cutRaft reads "raft2026/12/26 12:23:20 INFO: message".
func cutRaft(line []byte) (at time.Time, message []byte, ok bool) {
	if !hasShape(line, raftStampShape) {
		return at, nil, false
	}
	at, _ = time.Parse("raft2006/01/02 15:04:05 ", string(line[:len(raftStampShape)])) // It is zero after an error.
	return validUTC(at), bytes.TrimPrefix(line[len(raftStampShape):], []byte("INFO: ")), true
}

func isKlogOrLogrus(line []byte) bool {
	return hasAnyPrefix(line, `time="`, "level=", "Trace[") ||
		strings.IndexByte("IWEF", line[0]) >= 0 && hasShape(line[1:], "0000 00:00:00") || hasShape(line[min(4, len(line)):], "[0000]")
}

func hasAnyPrefix(line []byte, prefixes ...string) bool {
	for _, prefix := range prefixes {
		if len(line) >= len(prefix) && string(line[:len(prefix)]) == prefix {
			return true
		}
	}
	return false
}

// translation maps a message in the text format to the equivalent zap message and fields.
type translation struct {
	message         []byte // empty to keep the original message
	literals, names [][]byte
}

// textMessages are tried in order. {name} captures a field, and a pattern can match anywhere in a line.
var textMessages = [][2]string{
	{`request "{request}" with result "{response}" took too long ({took})`, "apply request took too long"},
	{`request "{request}" took too long ({took})`, "apply request took too long"},
	{"apply entries took too long [{took} for", "apply request took too long"},
	{"sync duration of {took}, expected less than", "slow fdatasync"},
	{"failed to send out heartbeat on time (exceeded the {} timeout for {exceeded-duration},", "leader failed to send out heartbeat on time"},
	{"failed to send out heartbeat on time (exceeded the {} timeout for {exceeded-duration})", "leader failed to send out heartbeat on time"},
	{"failed to send out heartbeat on time (deadline exceeded for {exceeded-duration})", "leader failed to send out heartbeat on time"},
	{"timed out waiting for read index response", "timed out waiting for read index response"},
	{"finished scheduled compaction at {compact-revision} (took {took})", "finished scheduled compaction"},
	{"starting to defragment the storage backend", "defragmenting"},
	{"finished defragmenting the storage backend", "finished defragmenting directory"},
	{"etcd Version: {etcd-version}", "starting an etcd server"},
	{"starting member {local-member-id} in cluster", "starting local member"},
	{"published {{Name:{name} ", "published local member to cluster through raft"},
	{"ready to serve client requests", "ready to serve client requests"},
	{"received {signal} signal, shutting down", "received signal; shutting down"},
	{"the clock difference against peer {remote-peer-id} is too high [{clock-drift} >", "prober found high clock drift"},
	{"health check for peer {remote-peer-id} could not connect: {error}", "prober detected unhealthy status"},
	{"lost the TCP streaming connection with peer {remote-peer-id} ", "lost TCP streaming connection with remote peer"},
	{"peer {peer-id} became inactive", "peer became inactive"},
	{"failed to dial {peer-id} on {} ({error}", "peer became inactive"},
	{"failed to read {peer-id} on {} ({error}", "peer became inactive"},
	{"failed to write {peer-id} on {} ({error}", "peer became inactive"},
	{"dropped internal raft message to {remote-peer-id} since", "dropped internal Raft message since sending buffer is full"},
	{`rejected connection from "{remote-addr}" (error "{error}", ServerName "{server-name}"`, "rejected connection"},
	{`rejected connection from "{remote-addr}" (error "{error}", ServerName`, "rejected connection"},
	{"alarm {alarm} raised by peer", "alarm raised"},
	{"added member {added-peer-id} [", "added member"},
	{"removed member {removed-remote-peer-id} from cluster", "removed member"},
	{"start to send database snapshot", "sending database snapshot"},
	{"finished applying incoming snapshot", "applied snapshot"},
	{"server is likely overloaded", ""},
	{"waiting for ReadIndex response took too long", ""},
	{"raft.node: ", ""},
	{" is starting a new election at term ", ""},
	{" became leader at term ", ""},
	{" sent MsgVote request to ", ""},
	{" sent MsgPreVote request to ", ""},
	{"cluster ID mismatch", ""},
	{"cannot access data directory", ""},
	{"conflicting environment variable", ""},
	{"error verifying flags", ""},
	{"walpb: crc mismatch", ""},
	{"failed to find database snapshot file", ""},
	{"recovering backend from snapshot error", ""},
	{"data-dir used by this member must be removed", ""},
	{"permanently removed from the cluster", ""},
	{"has already been bootstrapped", ""},
	{"database space exceeded", ""},
}

var translations = sync.OnceValue(func() []translation { return compileTranslations(textMessages) })

func compileTranslations(patterns [][2]string) []translation {
	placeholder := regexp.MustCompile(`\{([a-z-]*)\}`)
	all := make([]translation, len(patterns))
	for i, p := range patterns {
		pattern := strings.ReplaceAll(p[0], "{{", "{")
		all[i].message = []byte(p[1])
		for _, literal := range placeholder.Split(pattern, -1) {
			all[i].literals = append(all[i].literals, []byte(literal))
		}
		for _, name := range placeholder.FindAllStringSubmatch(pattern, -1) {
			all[i].names = append(all[i].names, []byte(name[1]))
		}
	}
	return all
}

// translate sets the message and the fields of the entry, and reports whether the message is known.
func (r *reader) translate(message []byte) bool {
	e := &r.entry
	e.Message = message
	all := translations()
	for i := range all {
		t := &all[i]
		var ok bool
		e.fields, ok = t.match(message, e.fields[:0])
		if !ok {
			continue
		}

		if len(t.message) > 0 {
			e.Message = t.message
		}
		return true
	}
	e.fields = e.fields[:0]

	// A slow request line that matched no pattern has lost its end, which holds the size and duration.
	if hasAnyPrefix(message, `read-only range request "`, `request "header:`) {
		e.Message, e.CutOff = []byte("apply request took too long"), true
	}
	return e.CutOff
}

func (t *translation) match(message []byte, fields []field) (_ []field, ok bool) {
	_, rest, ok := bytes.Cut(message, t.literals[0])
	for i := 0; ok && i < len(t.names); i++ {
		value := rest
		if end := t.literals[i+1]; len(end) > 0 {
			value, rest, ok = bytes.Cut(rest, end)
		}

		if ok && bytes.IndexByte(value, '\\') >= 0 { // etcd has printed it with %q.
			if text, err := strconv.Unquote(`"` + string(value) + `"`); err == nil {
				value = []byte(text)
			}
		}
		fields = append(fields, field{name: t.names[i], value: value})
	}
	return fields, ok
}
