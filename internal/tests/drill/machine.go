package drill

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// Machine is the host of one member. In commands run on it, /var/lib/etcd and the systemd unit etcd refer to
// that member.
type Machine struct {
	*etcdtest.Member
	site *Site
}

// Machine returns the machine of member n, counted from 1. The runbooks refer to it as 10.0.0.n.
func (s *Site) Machine(n int) *Machine { return &Machine{s.Cluster.Member(n - 1), s} }

// Machines returns all machines.
func (s *Site) Machines() []*Machine {
	var all []*Machine
	for _, member := range s.Cluster.Members() {
		all = append(all, &Machine{member, s})
	}
	return all
}

// HexID returns the member's ID as etcdctl prints it.
func (m *Machine) HexID() string { return fmt.Sprintf("%x", m.ID()) }

// Crash kills the member.
func (m *Machine) Crash() {
	m.site.T.Helper()
	etcdtest.OK(m.site.T, m.Kill())
}

// KillAndWipe kills the member and empties its data directory.
func (m *Machine) KillAndWipe() {
	m.site.T.Helper()
	m.Crash()
	etcdtest.OK(m.site.T, os.RemoveAll(filepath.Join(m.DataDir(), "member")))
}

// MakeLeader makes the member the leader.
func (m *Machine) MakeLeader() {
	s := m.site
	s.T.Helper()
	s.Eventually(m.Name()+" leads", func(ctx context.Context) error {
		leader, err := s.Cluster.Leader(ctx)
		if err != nil || leader == m.Index() {
			return err
		}

		client, err := s.Cluster.Dial(ctx, s.Cluster.Member(leader).ClientURL())
		if err != nil {
			return err
		}
		defer client.Close()
		_, err = client.MoveLeader(ctx, m.ID())
		return err
	})
}

// examplePattern matches the example addresses and absolute paths that a reader has to replace.
var examplePattern = regexp.MustCompile(`(https://)?10\.0\.0\.(\d)(?:([: ])(2379|2380))?|` +
	`(^|[\s='"])(/(?:etc|var|srv|mnt|usr/local)/[\w./-]*|` + platform.Parked + `\b[\w./-]*)`)

// replaceExamples replaces the placeholders, example addresses and paths in text with the site's real values. Paths are
// redirected so that commands do not touch the test host's own files.
func (m *Machine) replaceExamples(text string) string {
	for placeholder, value := range m.site.placeholders {
		text = regexp.MustCompile(`\b`+regexp.QuoteMeta(placeholder)+`\b`).ReplaceAllLiteralString(text, value)
	}

	return examplePattern.ReplaceAllStringFunc(text, func(found string) string {
		match := examplePattern.FindStringSubmatch(found)
		if path := match[6]; path != "" {
			return match[5] + m.realPath(path)
		}
		return m.site.realAddress(match[1], int(match[2][0]-'1'), match[3], match[4])
	})
}

// realAddress returns a member's real address in the same format as the example address it replaces.
func (s *Site) realAddress(scheme string, index int, separator, port string) string {
	members := s.Cluster.Members()
	member := members[min(index, len(members)-1)] // the examples have three members, the site may have fewer
	address := member.ClientURL()
	if port == "2380" {
		address = member.PeerURL()
	}
	if scheme != "" {
		return address
	}

	parsed, err := url.Parse(address)
	etcdtest.OK(s.T, err)
	if port == "" {
		return parsed.Hostname()
	}
	return parsed.Hostname() + separator + parsed.Port()
}

func (m *Machine) realPath(path string) string {
	const dataDir, pki = "/var/lib/etcd", "/etc/kubernetes/pki/etcd/"
	c := m.site.Cluster
	switch {
	case strings.HasPrefix(path, os.TempDir()): // already a real path, printed by an earlier command
		return path
	case strings.HasPrefix(path, dataDir):
		return m.DataDir() + strings.TrimPrefix(path, dataDir)
	case strings.HasPrefix(path, manifestDir), path == platform.Parked, filepath.Dir(path) == platform.Parked:
		return filepath.Join(m.site.Dir, "host-"+m.Name(), path)
	case strings.HasPrefix(path, platform.Parked): // Leave other paths under /root alone: the test's binaries may be cached there.
		return path
	case path == pki+"ca.crt" && c.CA() != nil:
		return c.CA().File
	case path == pki+"server.crt" && c.CA() != nil:
		return c.ClientCert().CertFile
	case path == pki+"server.key" && c.CA() != nil:
		return c.ClientCert().KeyFile
	}
	return filepath.Join(m.site.Dir, path)
}
