package logs

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

// maxMembers is the maximum number of members tracked. Lines from any further members are attributed to the last one.
const maxMembers = 64

// maxIDLength is the maximum length of a member ID, in hexadecimal digits.
const maxIDLength = 16

// unnamedMemberLabel is the label of a member about which nothing is known.
const unnamedMemberLabel = "the member"

// ambiguousMemberLabel is the label used if a log mixes lines from members that cannot be distinguished.
const ambiguousMemberLabel = "a member"

// member holds what the logs reveal about one etcd member.
type member struct {
	processState

	id, name     string // empty until they appear in the log
	clusterID    string
	paths        [2]string // its data directory, and its certificate or configuration file
	voters       int       // the most voters in any logged raft configuration; 0 if none was logged
	source, file string    // source is the host or pod in the line prefix
	mergedInto   *member   // set if this is a duplicate of another member, as with rotated logs
	label        string    // the unique display name, assigned when all logs have been read

	hasMixedLines   bool // lines from other members may have been attributed to it
	mayHaveSwitched bool // another process's log may have begun since its ID last appeared

	lines           int64
	recentErrors    recentErrors
	forcedStart     *forcedStart // nil unless it logged a start with --force-new-cluster
	peerAddedAt     time.Time    // when it last logged a new member, other than in a replay
	peerReachedAt   logPosition  // when it last logged a new connection to a peer
	pendingRequests recentRequests

	plaintextConnTimes [2]time.Time           // the times of the last two non-TLS connections to its peer port
	dialFailures       map[string]dialFailure // keyed by peer ID
}

// canonical returns the member under which the lines of m are reported.
func (m *member) canonical() *member {
	if m.mergedInto != nil {
		return m.mergedInto.canonical()
	}
	return m
}

// memberTracker attributes log lines to members. Few lines name their member, so a line is attributed to the same
// member as the previous line with the same prefix in the same file, until a different ID appears.
type memberTracker struct {
	all            []*member
	file           string
	bySource       map[string]*member // keyed by line prefix, for the current file
	fileCount      int
	hitMemberLimit bool

	latest    *member // the member of the last line
	continued *member // the member whose log the current file continues, or nil
}

func (ms *memberTracker) open(file string) {
	ms.file, ms.bySource = file, map[string]*member{}
	ms.fileCount++
	ms.latest, ms.continued = nil, nil
}

// openSequel is like open, for a file that continues the previous one, perhaps with different line prefixes.
func (ms *memberTracker) openSequel(file string) {
	ms.file, ms.bySource = file, map[string]*member{}
	ms.continued = ms.latest
}

func (ms *memberTracker) memberFor(e *etcdlog.Entry) *member {
	source := e.Source[:min(len(e.Source), maxTextBytes)]
	m := ms.bySource[string(source)]
	if m == nil {
		m = ms.bySourceOrNew(string(source))
		ms.assign(source, m)
	}

	// A backward jump or a gap in the timestamps may mean that two logs were concatenated here.
	gap := e.Time.Sub(m.lastAt)
	m.mayHaveSwitched = m.mayHaveSwitched || beginsProcess(e) || e.Time.IsZero() || gap < -time.Second || gap > 30*time.Second

	if differ(nameAtStart(e), m.name) {
		m = ms.create(string(source))
		ms.assign(source, m)
	}
	if id := e.Text("local-member-id"); len(id) > 1 && len(id) <= maxIDLength {
		if string(id) != m.id {
			m = ms.identify(m, string(id))
			ms.assign(source, m)
		}
		m.mayHaveSwitched = false
	}

	m.recordIdentity(e)
	m.lines++
	m.lastAt = e.Time
	ms.latest = m
	return m
}

func (ms *memberTracker) assign(source []byte, m *member) {
	if len(ms.bySource) < maxMembers || ms.bySource[string(source)] != nil {
		ms.bySource[string(source)] = m
	}
}

// bySourceOrNew returns the member that had this line prefix in an earlier file, or creates a new member.
func (ms *memberTracker) bySourceOrNew(source string) *member {
	if ms.continued != nil {
		return ms.continued
	}

	if m := lists.First(ms.all, func(m *member) bool { return m.source == source }); m != nil && source != "" {
		return m.canonical()
	}
	return ms.create(source)
}

func (ms *memberTracker) create(source string) *member {
	if len(ms.all) == maxMembers {
		ms.hitMemberLimit = true
		return ms.all[maxMembers-1].canonical()
	}
	m := &member{source: source, file: ms.file, dialFailures: map[string]dialFailure{}}
	ms.all = append(ms.all, m)
	return m
}

// identify returns the member with the given ID, which appeared in a line attributed to current.
func (ms *memberTracker) identify(current *member, id string) *member {
	// If two members' lines are interleaved under one prefix, a line without an ID could come from either.
	mixed := current.hasMixedLines || current.id != "" && !current.mayHaveSwitched
	current.hasMixedLines = mixed

	if known := ms.withID(id); known != nil {
		known.hasMixedLines = known.hasMixedLines || mixed
		if current.id == "" && !ms.hitMemberLimit {
			current.mergedInto = known
			known.name = cmp.Or(known.name, current.name)
			known.voters = cmp.Or(known.voters, current.voters)
			known.lines += current.lines
			known.processState = known.followedBy(current.processState)
			current.defragStartedAt = logPosition{}
		}
		return known
	}

	if current.id != "" {
		current = ms.create(current.source)
	}
	current.id, current.hasMixedLines = cmp.Or(current.id, id), mixed
	return current
}

func (ms *memberTracker) withID(id string) *member {
	return lists.First(ms.all, func(m *member) bool { return m.id == id })
}

func (ms *memberTracker) distinct() []*member {
	return slices.DeleteFunc(slices.Clone(ms.all), func(m *member) bool { return m.mergedInto != nil })
}

// assignLabels assigns a unique label to each distinct member and returns those members.
func (ms *memberTracker) assignLabels() []*member {
	distinct := ms.distinct()
	uses := map[string]int{}
	for _, m := range distinct {
		file, _, _ := strings.Cut(filepath.Base(m.file), ".log")
		if m.file == StandardInput || ms.fileCount == 1 && len(distinct) == 1 {
			file = ""
		}
		if m.name == "default" { // etcd uses this name if none is configured.
			m.name = ""
		}
		m.label = cmp.Or(m.name, m.source, file, m.id, unnamedMemberLabel)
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

// peerLabel returns the label of the member with that ID, or the ID if its log is not among the inputs.
func (ms *memberTracker) peerLabel(id string) string {
	if m := ms.withID(id); m != nil && id != "" {
		return m.label
	}
	return printable(id)
}

// displayLabel returns the label under which the lines of a member are quoted.
func (m *member) displayLabel() string {
	if m.hasMixedLines {
		return ambiguousMemberLabel
	}
	return m.label
}

// identity returns the member's label for use in a finding, or "" if the log does not identify the member.
func (m *member) identity() string {
	if m.hasMixedLines || m.label == unnamedMemberLabel {
		return ""
	}
	return m.label
}

// nounPhrase returns the phrase that refers to the member in a sentence, such as "member m1".
func (m *member) nounPhrase() string {
	if m.identity() == "" {
		return m.displayLabel()
	}
	return "member " + m.label
}

// sentence returns a sentence with the member as its subject, followed by rest.
func (m *member) sentence(rest string) string { return capitalised(m.nounPhrase()) + " " + rest }
