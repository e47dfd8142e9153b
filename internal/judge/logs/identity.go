package logs

import (
	"bytes"
	"cmp"
	"encoding/json"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcdlog"
)

// recordIdentity records the name, version, paths and cluster details that a member logs about itself.
func (m *member) recordIdentity(e *etcdlog.Entry) {
	switch string(e.Message) {
	case "Running: ":
		m.name = cmp.Or(nameAtStart(e), m.name)
		if match := pathFlag.FindSubmatch(e.Raw("args")); match != nil {
			m.paths[1] = truncateText(match[1])
		}

	case "starting an etcd server":
		m.name, m.version = cmp.Or(nameAtStart(e), m.name), cmp.Or(truncateText(e.Text("etcd-version")), m.version)
		m.voters, m.paths[0] = cmp.Or(m.voters, countInitialMembers(e.Text("initial-cluster"))), truncateText(e.Text("data-dir"))
		m.peerURLs = advertisedPeerURLs(e)

	case "starting with client TLS":
		certificate, _, _ := bytes.Cut(bytes.TrimPrefix(e.Text("tls-info"), []byte("cert = ")), []byte(","))
		m.paths[1] = truncateText(certificate)

	case "published local member to cluster through raft":
		_, published, _ := bytes.Cut(e.Text("local-member-attributes"), []byte("Name:"))
		published, _, _ = bytes.Cut(published, []byte(" ClientURLs"))
		m.name = cmp.Or(truncateText(e.Text("name")), truncateText(published), m.name)
	}

	if id := e.Text("cluster-id"); len(id) > 1 && len(id) <= maxIDLength && string(id) != m.clusterID {
		m.clusterID = string(id)
	}
}

var (
	nameFlag = lazyregexp.New(`"--?name(?:=|", ?")([^"]+)"`)
	pathFlag = lazyregexp.New(`"--?(?:cert|config)-file(?:=|", ?")([^"]+)"`)
)

// nameAtStart returns the member name in a startup entry, or "" for any other entry. It also checks the
// command line, which etcd logs first and which is the only source if etcd rejects its settings.
func nameAtStart(e *etcdlog.Entry) string {
	if !beginsProcess(e) {
		return ""
	}
	if match := nameFlag.FindSubmatch(e.Raw("args")); match != nil {
		return truncateText(match[1])
	}
	return truncateText(e.Text("name"))
}

// advertisedPeerURLs returns the peer URLs in a startup entry, or "" if they are incomplete.
func advertisedPeerURLs(e *etcdlog.Entry) string {
	var urls []string
	if list := e.Raw("initial-advertise-peer-urls"); len(list) > maxTextBytes || json.Unmarshal(list, &urls) != nil {
		return ""
	}
	return strings.Join(urls, ",")
}

// countInitialMembers counts the names in a value of --initial-cluster.
func countInitialMembers(initial []byte) int {
	names := map[string]bool{}
	for entry := range strings.SplitSeq(string(initial), ",") {
		if name, _, ok := strings.Cut(entry, "="); ok {
			names[name] = true
		}
	}
	return len(names)
}

// recordRaftIdentity extracts the number of voters from a raft message, and the member ID if it is still unknown.
// The message may be truncated, so a value is used only if its closing delimiter is present.
func (ms *memberTracker) recordRaftIdentity(m *member, message []byte) {
	if _, rest, ok := bytes.Cut(message, []byte(" switched to configuration voters=(")); ok {
		if voters, _, whole := bytes.Cut(rest, []byte(")")); whole {
			m.voters = max(m.voters, len(bytes.Fields(voters))) // A restart replays the additions one at a time.
		}
	}

	rest, ok := bytes.CutPrefix(message, []byte("raft.node: "))
	id, _, whole := bytes.Cut(rest, []byte(" "))
	if ok && whole && m.id == "" && len(id) <= maxIDLength && ms.withID(string(id)) == nil {
		m.id = string(id)
	}
}

// voters returns the largest number of voters that any member logged. Smaller numbers are ignored because a
// member that stops while replaying its WAL has seen only the first few members.
func (ms *memberTracker) voters() cluster.Opt[int] {
	most := 0
	for _, m := range ms.distinct() {
		most = max(most, m.voters)
	}
	return cluster.Opt[int]{V: most, OK: most > 0}
}
