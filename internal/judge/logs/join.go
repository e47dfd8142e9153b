package logs

import (
	"bytes"
	"time"
)

const (
	// joinWindow is the maximum time between the lines about one request. etcd writes them in quick succession.
	joinWindow = 250 * time.Millisecond
	// maxRecentRequests is the maximum number of requests per member that are held while waiting for further lines.
	maxRecentRequests = 128
	// After samplingThreshold identical messages in a second, etcd logs only one in every samplingInterval. See
	// DefaultZapLoggerConfig in etcd's client/pkg/logutil/zap.go.
	samplingThreshold, samplingInterval = 100, 100
	// probeKey is the key read by our probes and by etcdctl endpoint health.
	probeKey = "health"
)

// recentRequests is a queue of a member's requests for which more log lines may follow.
type recentRequests struct {
	ring       [maxRecentRequests]request
	first, len int

	currentSecond   int64
	linesThisSecond [statsLine + 1]int // the number of lines of each kind logged in the current second
}

func (q *recentRequests) at(i int) *request { return &q.ring[(q.first+i)%maxRecentRequests] }

// joinRequestLine adds a line to the request that it is about. The lines have no common ID, so they are joined
// by key, time and duration.
func (a *Analysis) joinRequestLine(m *member, line *request) {
	q := &m.pendingRequests
	if second := line.end.Unix(); second != q.currentSecond {
		q.currentSecond, q.linesThisSecond = second, [statsLine + 1]int{}
	}
	q.linesThisSecond[line.lines]++
	sharesMessage := line.lines != traceLine || line.sampleable
	if sharesMessage && q.linesThisSecond[line.lines] >= samplingThreshold && !line.end.IsZero() {
		a.sampled = true
		if line.sampleable && q.linesThisSecond[line.lines] > samplingThreshold {
			line.droppedBySampling = samplingInterval - 1
		}
	}

	for q.len > 0 && (q.len == maxRecentRequests || line.end.Sub(q.at(0).end).Abs() > joinWindow) {
		a.flushOldestRequest(m)
	}

	line.key, line.caller = line.key[:min(len(line.key), maxTextBytes)], line.caller[:min(len(line.caller), maxAddressBytes)]
	for i := q.len - 1; i >= 0; i-- {
		if r := q.at(i); r.matchesLine(line) {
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

func (r *request) matchesLine(line *request) bool {
	if r.lines&line.lines != 0 || r.isTxn != line.isTxn || (r.op == opRead) != (line.op == opRead) {
		return false
	}

	// The trace line of a transaction has no key, so keys cannot be compared in that case.
	keyless := r.isTxn && (r.lines == traceLine || line.lines == traceLine)
	if !keyless && !bytes.Equal(r.key, line.key) {
		return false
	}

	// The apply is only part of a write, so the other lines report at least as long a duration.
	if r.lines == applyLine && r.applyTime > 0 {
		return line.took >= r.took
	}
	return (r.took - line.took).Abs() <= joinWindow
}

func (r *request) merge(line *request) {
	// A trace does not include the size, but either of the other two lines provides it.
	if line.lines != traceLine {
		r.sizeLost = line.sizeLost && (r.sizeLost || r.lines == traceLine)
	}

	r.lines, r.failed = r.lines|line.lines, r.failed || line.failed
	r.took, r.applyTime = max(r.took, line.took), max(r.applyTime, line.applyTime)
	r.bytes, r.keys, r.revision = max(r.bytes, line.bytes), max(r.keys, line.keys), max(r.revision, line.revision)

	if len(r.key) == 0 {
		r.key, r.op = append(r.key, line.key...), line.op
	}
	switch line.lines {
	case traceLine:
		r.steps, r.stepsLost, r.droppedBySampling = line.steps, line.stepsLost, line.droppedBySampling
	case statsLine:
		r.caller = append(r.caller[:0], line.caller...)
	case applyLine:
	}
}

// flushOldestRequest removes the oldest request from the member's queue and adds it to the statistics.
func (a *Analysis) flushOldestRequest(m *member) {
	q := &m.pendingRequests
	r := q.at(0)
	q.first, q.len = (q.first+1)%maxRecentRequests, q.len-1
	if r.failed && r.op == opRead && string(r.key) == probeKey {
		return // Ignore a failed health probe: its duration is only the probe's timeout.
	}

	g := a.groups.add(r)
	a.periods.at(m, r.end).addRequest(r, g.name)
}
