package etcdlog

import (
	"bytes"
	"encoding/json/jsontext"
	"time"
)

// maxFields limits how many fields of an entry are parsed. etcd's longest line has about sixty.
const maxFields = 128

// lenientJSON makes the JSON decoder accept everything that zap can write, including duplicate field names.
var lenientJSON = []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}

// readObject parses a JSON object into the entry's fields. If the object is truncated, it keeps the fields
// before the cut and returns false.
func (r *reader) readObject(object []byte) (complete bool) {
	r.entry.fields = r.entry.fields[:0]
	r.buffer = *bytes.NewBuffer(object) // The decoder reads from a bytes.Buffer without a copy.
	d := &r.decoder
	d.Reset(&r.buffer, lenientJSON...)
	if _, err := d.ReadToken(); err != nil {
		return false
	}

	// A value from the decoder is valid only until its next read, so next returns the same bytes as a slice
	// of the input.
	next := func() []byte {
		value, err := d.ReadValue()
		if err != nil {
			return nil
		}
		end := int(d.InputOffset())
		return object[end-len(value) : end]
	}
	for len(r.entry.fields) < maxFields {
		name := next()
		if name == nil {
			return bytes.HasPrefix(bytes.TrimSpace(object[d.InputOffset():]), []byte("}"))
		}
		value := next()
		if value == nil {
			r.keepTruncatedText(name[1:len(name)-1], object[d.InputOffset():])
			return false
		}
		if isDigit(value[len(value)-1]) && int(d.InputOffset()) == len(object) {
			return false // The input ends in a number, which may have been truncated.
		}

		r.entry.fields = append(r.entry.fields, field{name: name[1 : len(name)-1], value: value, isJSON: true})
		if end := int(d.InputOffset()); end < len(object) && object[end] == '}' {
			break
		}
	}
	return true
}

// keepTruncatedText keeps the start of a truncated msg or error field. Other truncated fields are dropped, because
// a partial number would be wrong.
func (r *reader) keepTruncatedText(name, rest []byte) {
	rest = bytes.TrimLeft(rest, ": ")
	if (string(name) == "msg" || string(name) == "error") && len(rest) > 1 && rest[0] == '"' {
		text, _ := jsontext.AppendUnquote(nil, rest) // On a truncated string, this fails but returns the text so far.
		r.entry.fields = append(r.entry.fields, field{name: name, value: text})
	}
}

// parseJSONLine parses a JSON line written by zap or by a log collector.
func (r *reader) parseJSONLine(line []byte, depth int) lineKind {
	complete := r.readObject(line)
	e := &r.entry
	e.Message = e.Text("msg")
	if e.Message == nil {
		return r.parseNonZapObject(line, depth)
	}

	level := e.Text("level")
	if level == nil {
		level = e.Text("talos-level")
	}
	e.Level, _ = parseLevel(level)
	ofServer := e.Level == Fatal && bytes.Contains(e.Raw("stacktrace"), []byte("go.etcd.io/etcd/server/"))
	ofServer = ofServer || e.Raw("local-member-id") != nil // Only the server logs this field, which helps if an export has dropped the caller.
	if !ofServer && !r.isFromEtcdServer(e.Text("logger"), e.Text("caller"), e.Message) {
		return r.parseOtherProgramLine(line, e.Text("ts"))
	}

	e.CutOff = !complete
	r.setSourceFromFields()
	at := e.Text("ts")
	if at == nil {
		at = e.Text("talos-time")
	}
	return r.emit(parseTime(at), true)
}

// parseNonZapObject parses a JSON object without zap's msg field. Such an object either wraps a log line or
// holds the labels for the text that follows it.
func (r *reader) parseNonZapObject(line []byte, depth int) lineKind {
	end := min(int(r.decoder.InputOffset())+1, len(line))
	o := r.parseCollectorObject(line, depth)
	if o != notUnderstood || !bytes.HasSuffix(line[:end], []byte("}")) {
		return o
	}

	r.setSourceFromPrefix(line[:end])
	if o = r.unwrap(line[end:], depth+1); o == noEntry {
		return notUnderstood
	}
	return o
}

// parseConsoleLine parses the text after the level in zap's console format: an optional logger name, the caller,
// the message and the fields as JSON. It accepts spaces as separators, because pasting a log turns tabs into
// spaces.
func (r *reader) parseConsoleLine(at time.Time, level Level, rest []byte) lineKind {
	var logger []byte
	caller, rest := cutWord(rest)
	if !bytes.Contains(caller, []byte(".go:")) {
		logger = caller
		caller, rest = cutWord(rest)
	}

	e := &r.entry
	e.fields = e.fields[:0]
	complete := true
	if start := bytes.Index(rest, []byte(`{"`)); start >= 0 {
		complete = r.readObject(rest[start:])
		rest = rest[:start]
	}
	e.Level, e.Message = level, bytes.TrimSpace(rest)

	if !r.isFromEtcdServer(logger, caller, e.Message) {
		return fromOther
	}
	e.CutOff = !complete
	r.emit(at, true)
	r.inTrace = level >= Warn // This format puts stack traces on lines of their own.
	return fromEtcd
}

// isFromEtcdServer reports whether the etcd server wrote an entry, as opposed to the etcd client or another zap user,
// such as the components that k3s runs in the same process. It checks only the caller's directory, because
// file names and line numbers change.
func (r *reader) isFromEtcdServer(logger, caller, message []byte) bool {
	switch {
	case bytes.Contains(logger, []byte("client")):
		return false
	case string(logger) == "raft":
		return true
	}

	directory := caller[:max(0, bytes.LastIndexByte(caller, '/'))]
	directory = directory[bytes.LastIndexByte(directory, '/')+1:]
	switch string(directory) {
	case "etcdserver", "traceutil", "v3rpc", "mvcc", "wal", "snap", "rafthttp", "etcdmain", "embed", "etcdhttp",
		"v3compactor", "v3alarm", "v3discovery", "v2discovery", "v2store", "v2http", "cindex":
		return true

	// Other programs have packages with these names too.
	case "txn", "apply", "read", "backend", "raft", "membership", "lease", "auth", "api", "version", "schema", "storage", "fileutil",
		"netutil", "osutil", "flags", "transport", "zapgrpc", "grpclog", "schedule", "featuregate":
		if r.counts.Etcd > 0 && r.mayBeServer() {
			return true
		}
	}

	for _, phrase := range []string{
		"apply request took too long", "ReadIndex response", "slow fdatasync", "request stats", "trace[", "raft.node: ", " at term ", "etcd server",
		"defragmenting", "invalid downgrade", "failed to open database", "backend quota", "recognized and used environment variable", "conflicting environment variable",
	} {
		if bytes.Contains(message, []byte(phrase)) {
			return true
		}
	}
	return bytes.HasPrefix(directory, []byte("bbolt"))
}
