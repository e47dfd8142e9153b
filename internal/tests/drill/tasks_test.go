package drill

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

const (
	upgrade      = "tasks#upgrade"
	grow         = "tasks#grow-from-one-member-to-three"
	newAddress   = "tasks#a-member-has-a-new-address"
	allMoved     = "tasks#all-members-have-new-addresses"
	v2Data       = "tasks#v2-api-data"
	lostPassword = "tasks#the-root-password-is-lost"
)

var taskDrills = []Drill{{
	Name:    "task: shrink to one member at localhost, and grow",
	Follows: []string{"tasks#shrink-a-cluster", "tasks#if-the-first-member-advertises-localhost", grow},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		for _, m := range s.Machines()[1:] {
			undo := m.InPlaceOf(3)
			m1.Follow("tasks#shrink-a-cluster")
			undo()
			m.KillAndWipe()
		}
		s.AwaitRecovery(1)

		m1.Run("etcdctl member update " + m1.HexID() + " --peer-urls=" + strings.Replace(m1.PeerURL(), "127.0.0.1", "localhost", 1))
		m1.Follow("tasks#if-the-first-member-advertises-localhost")
		for _, m := range s.Machines()[1:] {
			undo := m.InPlaceOf(2)
			m.Join(s.Commands(grow)[0], "systemctl start etcd")
			undo()
		}
		s.AwaitRecovery(3)
	},
}, {
	Name:    "task: one member has a new address, then all",
	Follows: []string{newAddress, allMoved},
	Run: func(s *Site) {
		readdress(s.Machine(3), "http://"+freeport.For(s.T))
		s.Machine(3).Follow(newAddress)
		s.AwaitRecovery(3)

		for _, m := range s.Machines() {
			url := "http://" + freeport.For(s.T)
			m.Run("systemctl stop etcd", "cp -a /var/lib/etcd copy-of-"+m.Name())
			readdress(m, url)
			s.Set(fmt.Sprintf("https://10.0.1.%d:2380", m.Index()+1), url)
		}
		carryOut(s, s.Machine(1).printPlan(allMoved))
		s.AwaitRecovery(3)
	},
}, {
	Name:    "task: a new address with two members, then with one",
	Follows: []string{"tasks#shrink-a-cluster", "tasks#in-a-cluster-of-one-or-two"},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		for left := 2; left > 0; left-- {
			undo := s.Machine(left + 1).InPlaceOf(3)
			m1.Follow("tasks#shrink-a-cluster")
			undo()
			s.Machine(left + 1).KillAndWipe()

			url := "http://" + freeport.For(s.T)
			readdress(m1, url)
			m1.Follow("tasks#in-a-cluster-of-one-or-two")
			s.AwaitRecovery(left)
			s.RequireOutput(m1.Run("etcdctl member list"), url)
		}
	},
}, {
	Name:    "task: restart each member while it leads",
	Follows: []string{RollingRestart},
	Quick:   true,
	Run: func(s *Site) {
		for _, m := range s.Machines() {
			m.MakeLeader()
			m.RestartAsPrinted(func() {
				if m.Running() {
					s.T.Errorf("%s was skipped", m.Name())
				}
			})
		}
		s.AwaitRecovery(3)
	},
}, {
	Name:         "task: v2 data keep 3.6 from starting",
	Follows:      []string{RollingRestart, v2Data, upgrade},
	OnlyReleases: []string{"3.5"},
	Run: func(s *Site) {
		m3, steps, checkV2 := s.Machine(3), s.Blocks(v2Data), s.Blocks(upgrade)[0][0]
		roll(s, "--enable-v2", "--snapshot-count=5")
		m3.Run("ETCDCTL_API=2 etcdctl set /coreos.com/network/config {}", "for i in $(seq 8); do etcdctl del /none; done")
		m3.Run(steps[0]...)

		// Deleting the keys is not enough.
		unconfigure(m3)
		m3.Run("systemctl stop etcd")
		s.RequireOutput(m3.RunExpectingFailure(checkV2), "detected custom")
		refusesToStart(m3, "3.6", "illegal v2store content")
		m3.Run("systemctl start etcd")

		for _, m := range s.Machines() {
			unconfigure(m)
			restart(m, "--snapshot-count=1")
		}
		m3.Run(steps[1]...)

		for _, m := range s.Machines() {
			unconfigure(m)
			m.RestartAsPrinted(func() {
				s.RequireOutput(m.Run(checkV2), "No custom content found")
				etcdtest.OK(s.T, m.SetBinary(etcdtest.Binary(s.T, "3.6")))
			})
		}
		m3.Run(s.Blocks(upgrade)[1]...)
		s.AwaitRecovery(3)
	},
}, {
	Name:         "task: an older etcd is started on newer data",
	OnlyReleases: []string{"3.6"},
	Run: func(s *Site) {
		m3 := s.Machine(3)
		m3.Run("systemctl stop etcd")
		refusesToStart(m3, "3.5", "invalid downgrade")
		m3.Run("systemctl start etcd")
		s.AwaitRecovery(3)
	},
}, {
	Name:    "task: measure and move the data directory",
	Follows: []string{"tasks#the-data-directory-is-large", "EtcdAlarmActive#a-disk-is-full", "tasks#move-the-data-directory"},
	Run: func(s *Site) {
		m3 := s.Machine(3)
		leftover := filepath.Join("member", "snap", "db.tmp.1")
		etcdtest.OK(s.T, os.WriteFile(filepath.Join(m3.DataDir(), leftover), nil, 0o600))
		m3.Inspect("tasks#the-data-directory-is-large", "snap/db", ".wal", leftover)
		m3.Inspect("EtcdAlarmActive#a-disk-is-full", leftover)
		m3.Run("test ! -e " + filepath.Join(m3.DataDir(), leftover))
		etcdtest.OK(s.T, os.WriteFile(filepath.Join(m3.DataDir(), leftover), nil, 0o600))

		m3.Run("mkdir /srv/")

		// Without the step that is only in words, etcd starts from the old directory, which must still have the data.
		m3.RunExpectingFailure(strings.Join(s.Commands("tasks#move-the-data-directory"), "\n"))
		s.AwaitRecovery(3)
		m3.Run("rm -r /srv/etcd")

		m3.Configure("--data-dir=" + m3.realPath("/srv/etcd"))
		m3.Follow("tasks#move-the-data-directory")
		s.AwaitRecovery(3)

		if s.Release == "3.7" { // It no longer deletes the file, so the manual leaves that to the operator.
			m3.Run("systemctl stop etcd", "rm /srv/etcd/"+leftover, "systemctl start etcd")
			s.AwaitRecovery(3)
		}
		m3.Run("test ! -e /srv/etcd/" + leftover)
	},
}, {
	Name:         "task: upgrade, with a rollback",
	Follows:      []string{RollingRestart},
	OnlyReleases: []string{"3.5"},
	Run: func(s *Site) {
		install(s, "3.6", s.Machines()[:2])
		s.RequireOutput(s.Machine(1).Run("etcdctl endpoint status --cluster -w table"), " 3.5.", " 3.6.")
		install(s, "3.5", s.Machines()[:2])
		install(s, "3.6", s.Machines())
		s.AwaitRecovery(3)
	},
}, {
	Name:         "task: downgrade",
	Follows:      []string{RollingRestart, "tasks#roll-back-an-upgrade"},
	OnlyReleases: []string{"3.6"},
	Run: func(s *Site) {
		// For some seconds after the first start, the data has the older format, and the command says to try again.
		s.Machine(1).Repeat(s.Commands("tasks#roll-back-an-upgrade")[0])
		install(s, "3.5", s.Machines())
		s.AwaitRecovery(3)
	},
}, {
	Name:    "task: turn on TLS for peers",
	Follows: []string{RollingRestart, newAddress},
	Run: func(s *Site) {
		ca, pair := authority(s, "peers")
		roll(s, "--peer-cert-file="+pair.CertFile, "--peer-key-file="+pair.KeyFile, "--peer-trusted-ca-file="+ca, "--peer-client-cert-auth")

		for _, m := range s.Machines() {
			s.Set("m3", m.Name())
			readdress(m, strings.Replace(m.PeerURL(), "http:", "https:", 1))
			m.Follow(newAddress)
			s.AwaitRecovery(3)
		}
	},
}, {
	Name:    "task: turn on TLS for clients",
	Follows: []string{RollingRestart},
	Run: func(s *Site) {
		ca, pair := authority(s, "clients")
		var urls []string
		for _, m := range s.Machines() {
			urls = append(urls, "https://"+freeport.For(s.T))
			restart(m, "--cert-file="+pair.CertFile, "--key-file="+pair.KeyFile, "--listen-client-urls="+m.ClientURL()+","+urls[m.Index()])
		}

		// One etcdctl cannot check http and https URLs together, so it is told which to check.
		s.Machine(1).Run("export ETCDCTL_ENDPOINTS=" + strings.Join(urls, ","))
		useCertificate(s, ca, pair)
		s.Set("health --cluster", "health")
		for i, m := range s.Machines() {
			restart(m, "--listen-client-urls="+urls[i], "--advertise-client-urls="+urls[i], "--client-cert-auth", "--trusted-ca-file="+ca)
		}
		s.RequireOutput(s.Machine(1).Run("etcdctl get /shop/1"), TestKeyValue)
	},
}, {
	Name:    "task: replace the certificate authority",
	Follows: []string{RollingRestart, "tasks#replace-the-certificate-authority"},
	Options: etcdtest.Options{TLS: secured.TLS},
	Run: func(s *Site) {
		m1, both := s.Machine(1), filepath.Join(s.Dir, "both-ca.crt")
		ca, pair := authority(s, "next")
		m1.Run("cp "+s.Cluster.CA().File+" old-ca.crt", "cp "+ca+" new-ca.crt")
		m1.Follow("tasks#replace-the-certificate-authority")
		useCertificate(s, both, s.Cluster.ClientCert())
		roll(s, "--trusted-ca-file="+both, "--peer-trusted-ca-file="+both)

		useCertificate(s, both, pair)
		roll(s, "--cert-file="+pair.CertFile, "--key-file="+pair.KeyFile, "--peer-cert-file="+pair.CertFile, "--peer-key-file="+pair.KeyFile)

		useCertificate(s, ca, pair)
		roll(s, "--trusted-ca-file="+ca, "--peer-trusted-ca-file="+ca)
		s.RequireOutput(m1.Run("etcdctl get /shop/1"), TestKeyValue)
	},
}, {
	Name:    "task: turn on authentication, and lose the password",
	Follows: []string{"tasks#turn-on-authentication", lostPassword},
	Run: func(s *Site) {
		m1 := s.Machine(1)
		s.WriteFile("root.password", "lost\n")
		s.WriteFile("shop.password", "shop\n")
		m1.Follow("tasks#turn-on-authentication")
		m1.RunExpectingFailure("etcdctl get /shop/1")
		s.RequireOutput(m1.Run("etcdctl --user=shop:shop get /shop/1"), TestKeyValue)

		url, root := "https://"+freeport.For(s.T), filepath.Join(s.Dir, "root")
		s.Set("https://127.0.0.1:2479", url)
		s.WriteFile("root.password", "new\n")
		m1.Run(s.Blocks(lostPassword)[0]...)
		m1.Configure("--client-cert-auth", "--cert-file="+root+".crt", "--trusted-ca-file="+root+".crt", "--key-file="+root+".key",
			"--listen-client-urls="+m1.ClientURL()+","+url)
		m1.Run("systemctl stop etcd", "systemctl start --no-block etcd")
		m1.Repeat(s.Blocks(lostPassword)[1][0])
		s.RequireOutput(m1.Repeat("etcdctl --user=root:new get /shop/1"), TestKeyValue)
	},
}, {
	Name: "task: explain knows etcd's refusals as it words them",
	Run: func(s *Site) {
		m1, m3 := s.Machine(1), s.Machine(3)
		says := func(m *Machine, command, message string) {
			var output string
			s.Eventually(message, func(context.Context) error { output = m.Try(command); return has(output, message) })
			explains(m, output, message)
		}
		says(m1, "head -c 1700000 /dev/zero | etcdctl put /large", "etcdserver: request is too large")
		says(m1, "head -c 3000000 /dev/zero | etcdctl put /large", "trying to send message larger than max")
		says(m1, `{ echo; seq -f 'put /k%g v' 129; echo; echo; } | etcdctl txn`, "too many operations in txn request")
		says(m1, "etcdctl member add m4 --learner --peer-urls="+m3.PeerURL(), "Peer URLs already exists")

		m3.KillAndWipe()
		says(m3, "systemctl start etcd", "has already been bootstrapped")
		says(m1, "etcdctl member add m4 --peer-urls=http://"+freeport.For(s.T), "unhealthy cluster")

		m1.Repeat("etcdctl member remove " + m3.HexID())
		m3.Configure("--initial-cluster-state=existing")
		says(m3, "systemctl start etcd", "member count is unequal")
		m1.Repeat("etcdctl member add m3 --learner --peer-urls=" + m3.PeerURL())
		says(m1, "etcdctl member add m4 --learner --peer-urls=http://"+freeport.For(s.T), "too many learner members")
	},
}}

// restart restarts a member with these additional flags, and waits until all are healthy.
func restart(m *Machine, flags ...string) { m.RestartAsPrinted(func() { m.Configure(flags...) }) }

// roll restarts one member after the other with these additional flags.
func roll(s *Site, flags ...string) {
	for _, m := range s.Machines() {
		restart(m, flags...)
	}
}

// install restarts one machine's member after the other with that release.
func install(s *Site, release string, machines []*Machine) {
	for _, m := range machines {
		etcdtest.OK(s.T, m.SetBinary(etcdtest.Binary(s.T, release)))
		restart(m)
	}
}

// findingOf has the finding that explain must make of each message with which etcd refuses something.
var findingOf = map[string]check.ID{
	"etcdserver: request is too large":       check.RequestTooLarge,
	"trying to send message larger than max": check.MessageTooLarge,
	"too many operations in txn request":     check.TooManyOperations,
	"Peer URLs already exists":               check.MemberExists,
	"has already been bootstrapped":          check.AlreadyBootstrapped,
	"unhealthy cluster":                      check.MemberChangeRejected,
	"member count is unequal":                check.JoinListDiffers,
	"too many learner members":               check.LearnerNotPromoted,
	"invalid downgrade":                      check.EtcdOlderThanData,
	"illegal v2store content":                check.V2Data,
}

// explains gives an output of etcd or etcdctl with that message to explain, as the manual says.
func explains(m *Machine, output, message string) {
	s, file := m.site, filepath.Join(m.site.T.TempDir(), "output.log")
	s.T.Helper()
	etcdtest.OK(s.T, os.WriteFile(file, []byte(output), 0o600))
	s.RequireOutput(m.Run("etcd-monitor explain "+file), "["+string(findingOf[message])+"]")
}

// refusesToStart expects a message, which explain must know, when a stopped member is started
// with that release. Then it installs the site's release again.
func refusesToStart(m *Machine, release, message string) {
	s := m.site
	etcdtest.OK(s.T, m.SetBinary(etcdtest.Binary(s.T, release)))
	m.RunExpectingFailure("systemctl start etcd")

	log := m.Run("journalctl -u etcd")
	s.RequireOutput(log, message)
	explains(m, log, message)
	etcdtest.OK(s.T, m.SetBinary(etcdtest.Binary(s.T, s.Release)))
}

// unconfigure removes the flags that were added to the unit of etcd.
func unconfigure(m *Machine) {
	d := m.site.systemd
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.flags, m.Member)
}

// readdress gives a member another peer URL from its next start on.
func readdress(m *Machine, url string) {
	m.Configure("--listen-peer-urls="+url, "--initial-advertise-peer-urls="+url)
	m.site.Set("NEW_PEER_URL", url)
}

// authority returns the file of a new CA, and a certificate from it that fits every machine.
func authority(s *Site, name string) (string, etcdtest.KeyPair) {
	ca, err := etcdtest.NewCA(s.T.TempDir(), name)
	etcdtest.OK(s.T, err)
	pair, err := ca.Issue(etcdtest.Cert{Name: name, Hosts: []string{"127.0.0.1"}})
	etcdtest.OK(s.T, err)
	return ca.File, pair
}

// useCertificate sets the certificates of the operator's commands.
func useCertificate(s *Site, ca string, pair etcdtest.KeyPair) {
	s.Machine(1).Run("export ETCDCTL_CACERT=" + ca + " ETCDCTL_CERT=" + pair.CertFile + " ETCDCTL_KEY=" + pair.KeyFile)
}
