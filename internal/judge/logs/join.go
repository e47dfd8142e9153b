package logs

import (
	"bytes"
	"time"
)

const (
	// joinWindow is how far apart the lines about a request can be. etcd writes them one after the other.
	joinWindow = 250 * time.Millisecond
	// maxRecent limits the requests of a member that wait for further lines.
	maxRecent = 128
	// After sampledFrom equal messages in a second, etcd logs only one of sampledEvery. The source is
	// DefaultZapLoggerConfig in its client/pkg/logutil/zap.go.
	sampledFrom, sampledEvery = 100, 100
	// probeKey is what our probes read, and etcdctl endpoint health.
	probeKey = "health"
)

// recentRequests is a queue of the requests of a member about which more lines may follow.
type recentRequests struct {
	ring       [maxRecent]request
	first, len int

	second   int64
	inSecond [statsLine + 1]int // lines of each kind
}

func (q *recentRequests) at(i int) *request { return &q.ring[(q.first+i)%maxRecent] }

// join adds a line to the request that it is about. The lines have no common ID, so they are joined
// by key, time and duration.
func (a *Analysis) join(m *member, line *request) {
	q := &m.recent
	if second := line.end.Unix(); second != q.second {
		q.second, q.inSecond = second, [statsLine + 1]int{}
	}
	q.inSecond[line.lines]++
	if q.inSecond[line.lines] >= sampledFrom && !line.end.IsZero() {
		a.sampled = true
		if line.sampleable && q.inSecond[line.lines] > sampledFrom {
			line.unlogged = sampledEvery - 1
		}
	}

	for q.len > 0 && (q.len == maxRecent || line.end.Sub(q.at(0).end).Abs() > joinWindow) {
		a.finishOldest(m)
	}

	line.key, line.caller = line.key[:min(len(line.key), maxText)], line.caller[:min(len(line.caller), maxAddress)]
	for i := q.len - 1; i >= 0; i-- {
		if r := q.at(i); r.continuesWith(line) {
			r.merge(line)
			return
		}
	}

	r := q.at(q.len)
	q.len++
	key, caller := append(r.key[:0], line.key...), append(r.caller[:0], line.caller...)
	*r = *line
	r.key, r.caller = key, caller
}

func (r *request) continuesWith(line *request) bool {
	if r.lines&line.lines != 0 || r.isTxn != line.isTxn || (r.op == opRead) != (line.op == opRead) {
		return false
	}

	// The trace of a transaction has no key.
	keyless := r.isTxn && (r.lines == traceLine || line.lines == traceLine)
	if !keyless && !bytes.Equal(r.key, line.key) {
		return false
	}

	// The apply of a write is only a part of it.
	if r.lines == applyLine && r.applying > 0 {
		return line.took >= r.took
	}
	return (r.took - line.took).Abs() <= joinWindow
}

func (r *request) merge(line *request) {
	// A trace has no size, and either of the other lines is enough.
	if line.lines != traceLine {
		r.sizeLost = line.sizeLost && (r.sizeLost || r.lines == traceLine)
	}

	r.lines, r.failed = r.lines|line.lines, r.failed || line.failed
	r.took, r.applying = max(r.took, line.took), max(r.applying, line.applying)
	r.bytes, r.keys, r.revision = max(r.bytes, line.bytes), max(r.keys, line.keys), max(r.revision, line.revision)

	if len(r.key) == 0 {
		r.key, r.op = append(r.key, line.key...), line.op
	}
	switch line.lines {
	case traceLine:
		r.steps, r.stepsLost, r.unlogged = line.steps, line.stepsLost, line.unlogged
	case statsLine:
		r.caller = append(r.caller[:0], line.caller...)
	case applyLine:
	}
}

// finishOldest counts the request that has waited longest for further lines.
func (a *Analysis) finishOldest(m *member) {
	q := &m.recent
	r := q.at(0)
	q.first, q.len = (q.first+1)%maxRecent, q.len-1
	if r.failed && r.op == opRead && string(r.key) == probeKey {
		return // It has waited for as long as the probe let it, which says nothing about the member.
	}

	g := a.groups.add(r)
	a.periods.at(m, r.end).addRequest(r, g.name)
}
