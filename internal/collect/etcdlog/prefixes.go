package etcdlog

import "bytes"

const (
	maxPrefixBytes       = 2048 // longest unrecognised prefix, in bytes
	maxEntryStarts       = 4    // possible entry starts to try in each line
	maxTimeAndLevelBytes = 64   // longest timestamp plus level, in bytes

	plainTimeShape = "0000-00-00 00:00:00"
	raftStampShape = "raft0000/00/00 00:00:00 "
)

// parseAfterPrefix searches for an entry after a prefix in an unknown format, and parses it. found is false if
// there is none.
func (r *reader) parseAfterPrefix(line []byte, depth int) (_ lineKind, found bool) {
	before := r.wrapper
	if before.prefixStripped {
		return notUnderstood, false
	}

	for i, tries := 1, 0; i < min(len(line), maxPrefixBytes) && tries < maxEntryStarts; i++ {
		if c := line[i]; (c != '{' && c != '2' && c != 'r') || !beginsEntry(line[i:]) {
			continue
		}

		tries++
		r.wrapper.prefixStripped = true
		r.setSourceFromPrefix(line[:i])
		if o := r.unwrap(line[i:], depth+1); o != notUnderstood && o != fromOther {
			return o, true
		}
		r.wrapper = before
	}
	return notUnderstood, false
}

// beginsEntry reports whether text starts like a JSON object, a zap console line or an etcd 3.4 text line.
func beginsEntry(text []byte) bool {
	if isISOTime(text) {
		_, rest := cutWord(text[:min(len(text), maxTimeAndLevelBytes)])
		word, _ := cutWord(rest)
		_, ok := parseLevel(word)
		return ok
	}
	return bytes.HasPrefix(text, []byte(`{"`)) || isTextEntry(text)
}

// isTextEntry reports whether text begins like a line of etcd 3.4.
func isTextEntry(text []byte) bool {
	const stamp = plainTimeShape + ".000000 "
	return hasShape(text, raftStampShape) || (hasShape(text, stamp) && hasShape(text[min(len(stamp)+1, len(text)):], " | "))
}
