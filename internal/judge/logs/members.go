package logs

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

// maxMembers limits the members that are told apart. The lines of further ones count for the last.
const maxMembers = 64

// maxID is the length of the ID of a member, in hexadecimal digits.
const maxID = 16

// unnamed is the label of a member about which nothing is known.
const unnamed = "the member"

// someMember stands for the writer of a line in a log in which members cannot be told apart.
const someMember = "a member"

// member is the writer of some lines.
type member struct {
	id, name, version string // empty until a line has them
	clusterID         string
	paths             [2]string // of its data and its certificate
	voters            int       // the most in any configuration; 0 if it has logged none
	source, file      string    // source is in the prefix of its lines
	same              *member   // set if it has turned out to be an earlier one, as with rotated logs
	label             string    // set when all logs have been read

	mixed  bool // lines of other members may have been taken for its own
	parted bool // since the last line with its ID, the log of another process may have begun

	lines     int64
	lastAt    time.Time // of its last line
	startedAt moment
	readyAt   moment // when it last began to serve clients
	serving   bool   // its process has served clients, and has not ended since
	fatalAt   moment
	lastWords lastWords
	forced    *forcedStart // nil if it has logged none
	shutdown  *shutdown    // nil unless its last process has begun one
	recent    recentRequests
	defrag    moment // when a defragmentation began that has not ended

	plainCalls   [2]time.Time           // the last connections without TLS at its peer port
	dialFailures map[string]dialFailure // by the ID of the peer
}

// resolved returns the member under which the lines of m are reported.
func (m *member) resolved() *member {
	if m.same != nil {
		return m.same.resolved()
	}
	return m
}

// members finds out who wrote a line. Few lines name their member, so a line belongs to the same
// member as the previous one with that prefix in that file, until another ID appears.
type members struct {
	all      []*member
	file     string
	bySource map[string]*member // in the current file
	files    int
	overflow bool
}

func (ms *members) open(file string) {
	ms.file, ms.bySource = file, map[string]*member{}
	ms.files++
}

func (ms *members) of(e *etcdlog.Entry) *member {
	source := e.Source[:min(len(e.Source), maxText)]
	m := ms.bySource[string(source)]
	if m == nil {
		m = ms.bySourceOrNew(string(source))
		ms.assign(source, m)
	}

	// Logs that were joined go back in time, or have a gap.
	gap := e.Time.Sub(m.lastAt)
	m.parted = m.parted || beginsProcess(e) || e.Time.IsZero() || gap < -time.Second || gap > 30*time.Second

	if name := nameAtStart(e); name != "" && m.name != "" && m.name != name {
		m = ms.create(string(source))
		ms.assign(source, m)
	}
	if id := e.Text("local-member-id"); len(id) > 1 && len(id) <= maxID {
		if string(id) != m.id {
			m = ms.identify(m, string(id))
			ms.assign(source, m)
		}
		m.parted = false
	}

	m.learn(e)
	m.lines++
	m.lastAt = e.Time
	return m
}

func (ms *members) assign(source []byte, m *member) {
	if len(ms.bySource) < maxMembers || ms.bySource[string(source)] != nil {
		ms.bySource[string(source)] = m
	}
}

// bySourceOrNew continues with the member that had this prefix in an earlier file.
func (ms *members) bySourceOrNew(source string) *member {
	for _, m := range ms.all {
		if source != "" && m.source == source {
			return m.resolved()
		}
	}
	return ms.create(source)
}

func (ms *members) create(source string) *member {
	if len(ms.all) == maxMembers {
		ms.overflow = true
		return ms.all[maxMembers-1].resolved()
	}
	m := &member{source: source, file: ms.file, dialFailures: map[string]dialFailure{}}
	ms.all = append(ms.all, m)
	return m
}

// identify returns the member with that ID, which has appeared among the lines of current.
func (ms *members) identify(current *member, id string) *member {
	// Two members take turns under one prefix, so a line without an ID may be of either.
	mixed := current.mixed || current.id != "" && !current.parted
	current.mixed = mixed

	if known := ms.withID(id); known != nil {
		known.mixed = known.mixed || mixed
		if current.id == "" && !ms.overflow {
			current.same = known
			known.name, known.version = cmp.Or(known.name, current.name), cmp.Or(current.version, known.version)
			known.voters = cmp.Or(known.voters, current.voters)
			known.lines += current.lines
			if current.startedAt.sequence > 0 || current.shutdown != nil {
				known.shutdown = current.shutdown
			}
		}
		return known
	}

	if current.id != "" {
		current = ms.create(current.source)
	}
	current.id, current.mixed = cmp.Or(current.id, id), mixed
	return current
}

func (ms *members) withID(id string) *member {
	for _, m := range ms.all {
		if m.id == id {
			return m
		}
	}
	return nil
}

func (ms *members) distinct() []*member {
	return slices.DeleteFunc(slices.Clone(ms.all), func(m *member) bool { return m.same != nil })
}

// labelled gives every member a label of its own, and returns those that are reported.
func (ms *members) labelled() []*member {
	distinct := ms.distinct()
	uses := map[string]int{}
	for _, m := range distinct {
		file, _, _ := strings.Cut(filepath.Base(m.file), ".log")
		if m.file == StandardInput || ms.files == 1 && len(distinct) == 1 {
			file = ""
		}
		if m.name == "default" { // That is etcd's name for a member without one.
			m.name = ""
		}
		m.label = cmp.Or(m.name, m.source, file, m.id, unnamed)
		uses[m.label]++
	}

	for _, m := range distinct {
		if uses[m.label] > 1 {
			m.label += " (" + cmp.Or(m.id, m.file) + ")"
		}
		m.label = printable(m.label)
	}
	return distinct
}

// peer returns the label of the member with that ID, or the ID if its log is not among the inputs.
func (ms *members) peer(id string) string {
	if m := ms.withID(id); m != nil && id != "" {
		return m.label
	}
	return printable(id)
}

// shown returns the label under which the lines of a member are quoted.
func (m *member) shown() string {
	if m.mixed {
		return someMember
	}
	return m.label
}

// identity returns the member of a finding; "" if the log does not identify it.
func (m *member) identity() string {
	if m.mixed || m.label == unnamed {
		return ""
	}
	return m.label
}

// called returns how a sentence refers to a member.
func (m *member) called() string {
	if m.identity() == "" {
		return m.shown()
	}
	return "member " + m.label
}

// sentence begins a sentence with a member.
func (m *member) sentence(rest string) string { return capitalised(m.called()) + " " + rest }
