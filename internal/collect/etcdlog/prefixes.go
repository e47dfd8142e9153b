package etcdlog

import "bytes"

const (
	maxPrefix = 2048 // bytes of an unknown prefix
	maxTries  = 4    // places in a line at which an entry may begin
	maxStamp  = 64   // bytes of a time and a level

	plainTime = "0000-00-00 00:00:00"
	raftStamp = "raft0000/00/00 00:00:00 "
)

// afterPrefix reads the entry that follows a prefix of unknown layout. It reports whether there is one.
func (r *reader) afterPrefix(line []byte, depth int) (_ origin, found bool) {
	before := r.wrapper
	if before.searched {
		return notUnderstood, false
	}

	for i, tries := 1, 0; i < min(len(line), maxPrefix) && tries < maxTries; i++ {
		if c := line[i]; c != '{' && c != '2' || !beginsEntry(line[i:]) {
			continue
		}

		tries++
		r.wrapper.searched = true
		r.nameSource(line[:i])
		if o := r.unwrap(line[i:], depth+1); o != notUnderstood && o != fromOther {
			return o, true
		}
		r.wrapper = before
	}
	return notUnderstood, false
}

// beginsEntry reports whether text begins like JSON, zap's console format or the text of etcd 3.4.
func beginsEntry(text []byte) bool {
	if isISOTime(text) {
		_, rest := cutWord(text[:min(len(text), maxStamp)])
		word, _ := cutWord(rest)
		_, ok := levelOf(word)
		return ok
	}
	return bytes.HasPrefix(text, []byte(`{"`)) || isTextEntry(text)
}

// isTextEntry reports whether text begins like a line of etcd 3.4.
func isTextEntry(text []byte) bool {
	const stamp = plainTime + ".000000 "
	return hasShape(text, raftStamp) || (hasShape(text, stamp) && hasShape(text[min(len(stamp)+1, len(text)):], " | "))
}
