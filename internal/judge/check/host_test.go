package check_test

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

// hostCase is a host on which a check must find something, or a near miss.
type hostCase struct {
	name  string
	given hostChange
	finds cluster.Severity // empty for a near miss
	says  string           // a part of the text, the figures or the steps of that finding
	also  string           // severities and IDs of the other findings, with commas, besides that the member is stopped
}

type hostCases map[check.ID][]hostCase

func hostCasesOf(id check.ID) []hostCase {
	return slices.Concat(verdictCases[id], settingCases[id], valueCases[id], fileCases[id], addressCases[id], dataCases[id],
		leftoverCases[id], identityCases[id])
}

const (
	critical = cluster.Critical
	warning  = cluster.Warning
	info     = cluster.Info

	// secret is a value that no finding may show.
	secret = "hunter2"
)

func TestHostChecksDetectTheirFaults(t *testing.T) {
	for _, entry := range check.All() {
		for _, c := range hostCasesOf(entry.ID) {
			t.Run(string(entry.ID)+"/"+c.name, func(t *testing.T) { c.run(t, entry.ID) })
		}
	}
}

func (c hostCase) run(t *testing.T, id check.ID) {
	s := newScene(t, c.given)
	var want []string
	if c.finds != "" {
		want = append(want, fmt.Sprint(c.finds, " ", id))
	}
	if c.also != "" {
		want = append(want, strings.Split(c.also, ", ")...)
	}
	if s.stopped != "" && id != check.MemberStopped {
		want = append(want, fmt.Sprint(s.stopped, " ", check.MemberStopped))
	}

	var got, texts []string
	for _, f := range s.findings() {
		text := fmt.Sprint(f.Text, f.Figures, f.Steps)
		got, texts = append(got, fmt.Sprint(f.Severity, " ", f.ID)), append(texts, text)

		switch {
		case strings.Contains(text, secret), strings.Contains(text, "%!"):
			t.Errorf("a secret or a wrong format in: %s", text)
		case f.ID == id && (!strings.Contains(text, c.says) || len(f.Steps) == 0):
			t.Errorf("want %q and a step in: %s", c.says, text)
		case !slices.Contains(f.ID.Check().Needs, f.Source):
			t.Errorf("the catalogue lacks the source %s of %s", f.Source, f.ID)
		}
	}

	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q:\n%s", got, want, strings.Join(texts, "\n"))
	}
}

// scene is a host with the member m1, and what its cluster answers.
type scene struct {
	*host.Member

	t       *testing.T
	here    *host.Host
	cluster Cluster
	logged  []check.Finding
	stopped cluster.Severity // of the finding that m1 does not run; empty if there must be none

	args, variables []string
	keys            []host.Setting
}

type hostChange func(*scene)

const (
	ownPID    = 100
	clientURL = "https://192.0.2.1:2379"
	peerURL   = "https://192.0.2.1:2380"
	twoPeers  = ",m2=https://192.0.2.2:2380,m3=https://192.0.2.3:2380"
)

// newScene applies a change to a member of three that has TLS and data. Nothing is wrong, but all three are stopped.
func newScene(t *testing.T, change hostChange) *scene {
	m := &host.Member{
		Site: platform.Site{Name: platform.Systemd, Unit: "etcd"}, Definition: "etcd.service", Wanted: true, Version: "3.6.4",
		Files: map[string]host.File{}, Connection: host.Connection{Endpoint: clientURL},
		Data: host.Data{
			Path:   host.Path{Name: "/var/lib/etcd", OnHost: "/var/lib/etcd", Mode: fs.ModeDir | 0o700},
			WALDir: "/var/lib/etcd/member/wal", HasMember: true, HasLog: true,
			Disk: cluster.Known(host.Disk{MountPoint: "/var", Type: "ext4", Free: GiB}),
			Stored: cluster.Known(host.Stored{ID: 1, ClusterID: 0xc1, Version: "3.6.0", Members: []cluster.ListedMember{
				{ID: 1, Name: "m1", PeerURLs: []string{peerURL}}, {ID: 2, Name: "m2"}, {ID: 3, Name: "m3"},
			}}),
		},
	}
	here := &host.Host{Members: []*host.Member{m}, Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}}
	s := &scene{Member: m, t: t, here: here, stopped: critical}

	flags("--name=m1", "--data-dir=/var/lib/etcd", "--listen-client-urls="+clientURL, "--advertise-client-urls="+clientURL,
		"--listen-peer-urls="+peerURL, "--initial-advertise-peer-urls="+peerURL, "--initial-cluster=m1="+peerURL+twoPeers)(s)
	for _, side := range []string{"", "peer-"} {
		certificate(side+"cert-file", ourCA, func(*x509.Certificate) {})(s)
		file(side+"key-file", func(*host.File) {})(s)
		file(side+"trusted-ca-file", func(f *host.File) { f.Certificates = []*x509.Certificate{ourCA.certificate()} })(s)
	}

	all(silent(cluster.ReasonRefused), change)(s)
	return s
}

func (s *scene) judged() (check.Health, *check.Evidence) {
	view := s.cluster.CheckedView()
	e := view.Evidence(Now)
	return view.Health.OnHost(s.here, e, s.logged, s.Voters()), e
}

// findings returns those of the host and of the log, with their steps.
func (s *scene) findings() []check.Finding {
	health, e := s.judged()
	advised := check.Advise(health.Findings, check.Situation{Evidence: *e, Host: s.here})
	return slices.DeleteFunc(advised, func(f check.Finding) bool { return f.Source != check.Host && f.Source != check.Log })
}

// parse works out the settings of the next start. Each argument and variable has a line of its own.
func (s *scene) parse() {
	lines := func(file string, texts []string) (words []host.Word) {
		for i, text := range texts {
			origin := host.Origin{File: file, Line: i + 1}
			words = append(words, host.Word{Text: text, Origin: origin, Unresolved: strings.Contains(text, "$")})
		}
		return words
	}

	s.Settings = host.NewSettings(lines("etcd.service", s.args), lines("etcd.env", s.variables))
	s.Settings.All = append(s.Settings.All, s.keys...)
}

// all makes changes in this order.
func all(changes ...hostChange) hostChange {
	return func(s *scene) {
		for _, change := range changes {
			change(s)
		}
	}
}

// flags appends arguments, which override earlier ones. One with a $ is known only at the start.
func flags(args ...string) hostChange {
	return func(s *scene) {
		s.args = append(s.args, args...)
		s.parse()
	}
}

func without(flag string) hostChange {
	return func(s *scene) {
		s.args = slices.DeleteFunc(s.args, func(arg string) bool { return strings.HasPrefix(arg, "--"+flag+"=") })
		delete(s.Files, flag)
		s.parse()
	}
}

func variables(texts ...string) hostChange {
	return func(s *scene) {
		s.variables = texts
		s.parse()
	}
}

// configFile replaces all flags with a file that has the name of the member, and then this text.
func configFile(text string) hostChange {
	return func(s *scene) {
		keys, err := host.Keys("/etc/etcd/config-file", []byte("name: m1\n"+text))
		s.args, s.keys, s.Files = nil, keys, map[string]host.File{}
		file("config-file", func(f *host.File) {
			if err != nil {
				f.Invalid = err.Error()
			}
		})(s)
	}
}

// file sets a flag to a file of the same name in /etc/etcd, and changes what was seen of that file.
func file(flag string, change func(*host.File)) hostChange {
	return func(s *scene) {
		f := s.Files[flag]
		f.Path = cmp.Or(f.Path, host.Path{Name: "/etc/etcd/" + flag, OnHost: "/etc/etcd/" + flag, Mode: 0o600})
		change(&f)
		s.Files[flag] = f
		flags("--" + flag + "=" + f.Name)(s)
	}
}

func release(version string) hostChange { return func(s *scene) { s.Version = version } }

func prepared(s *scene) { s.Prepared = true }

func neverStarted(s *scene) { s.Data = host.Data{Path: s.Data.Path, Disk: s.Data.Disk, Empty: true} }

// running starts the whole cluster. Later changes of settings are only in the files.
func running(s *scene) {
	s.Process, s.stopped = &host.Process{PID: ownPID, Settings: s.Settings, Version: s.Version}, ""
	s.Data.Stored = cluster.Opt[host.Stored]{}
	all(listener("192.0.2.1:2379", ownPID), listener("192.0.2.1:2380", ownPID), answers(Healthy, Healthy, Healthy))(s)
}

func listener(address string, pid int) hostChange {
	return func(s *scene) {
		l := host.Listener{Address: netip.MustParseAddrPort(address), PID: pid, Program: "server"}
		s.here.Listeners = append(s.here.Listeners, l)
	}
}

func answers(m1 Member, others ...Member) hostChange {
	here := func(a *cluster.Answer, l *cluster.ListedMember) {
		l.PeerURLs = []string{peerURL}
		m1(a, l)
	}
	return func(s *scene) { s.cluster = Of(append([]Member{here}, others...)...) }
}

// silent lets the only endpoint fail, so that there is no member list.
func silent(why cluster.Reason) hostChange {
	return func(s *scene) {
		o := Observed(FailsWith(why))
		o.Remembered, o.Answers[0].Last = nil, cluster.Identity{}
		s.cluster = From(o)
	}
}
