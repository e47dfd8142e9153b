package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/etcdutl/v3/etcdutl"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/steptest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// runEtcdutl runs etcdutl if this binary is called by that name.
func runEtcdutl() {
	if filepath.Base(os.Args[0]) != "etcdutl" {
		return
	}
	cmd := &cobra.Command{Use: "etcdutl"}
	cmd.AddCommand(etcdutl.NewSnapshotCommand())
	cmd.PersistentFlags().StringP("write-out", "w", "simple", "")
	if err := cmd.Execute(); err != nil {
		os.Exit(1)
	}
	os.Exit(0)
}

// systemctl is what it does with the unit of etcd on a machine, which is the current
// directory. It restarts etcd if that fails, as most units do. If the test cannot stop the
// unit, it ends by itself.
//
// The stand-in of package drill cannot replace it: there, all machines share a working directory,
// no path has a space, and a member that fails is not restarted. These tests need the opposite, to
// prove that the printed commands are quoted, name the right machine and survive a restart.
const systemctl = `#!/usr/bin/env bash
case $1 in
stop)
	touch stopped
	[[ -e pid ]] || exit 0
	kill "$(<pid)" && while kill -0 "$(<pid)" 2> /dev/null; do sleep .05; done
	rm pid ;;
start)
	rm -f stopped
	for _ in {1..20}; do
		env $(cat unit.env) timeout 300 "$ETCD" --data-dir 'data of etcd' &
		echo $! > pid
		wait $!
		[[ -e stopped ]] && break
		sleep .5
	done >> log 2>&1 &
	[[ $2 == --no-block ]] || until etcd-monitor ctl --endpoints="$(<url)" get x > /dev/null 2>&1; do kill -0 $! && sleep .1 || exit 1; done ;;
esac
`

// site is a cluster on three machines, which are directories.
type site struct {
	t    *testing.T
	dir  string
	env  []string
	urls [3]string
}

func newSite(t *testing.T, etcd string) *site {
	s := &site{t: t, dir: filepath.Join(t.TempDir(), "the site")}
	bin := filepath.Join(s.dir, "bin")
	etcdtest.OK(t, os.MkdirAll(bin, 0o700))
	self, err := os.Executable()
	etcdtest.OK(t, err)
	etcdtest.OK(t, errors.Join(
		os.WriteFile(filepath.Join(bin, "systemctl"), []byte(systemctl), 0o700),
		os.Symlink(self, filepath.Join(bin, "etcd-monitor")),
	))
	s.env = append(os.Environ(), "RUN_AS_PROGRAM=1", "ETCD_MONITOR_PLATFORM=systemd", "ETCD="+etcd, "PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	var peers [3]string
	var members []string
	for i := range peers {
		peer, err := freeport.Addr()
		etcdtest.OK(t, err)
		client, err := freeport.Addr()
		etcdtest.OK(t, err)
		peers[i], s.urls[i] = "http://"+peer, "http://"+client
		members = append(members, "m"+strconv.Itoa(i+1)+"="+peers[i])
	}
	for i, url := range s.urls {
		etcdtest.OK(t, os.Mkdir(s.machine(i), 0o700))
		s.unit(i, "NAME=m"+strconv.Itoa(i+1), "LISTEN_CLIENT_URLS="+url, "ADVERTISE_CLIENT_URLS="+url, "LISTEN_PEER_URLS="+peers[i],
			"INITIAL_ADVERTISE_PEER_URLS="+peers[i], "INITIAL_CLUSTER="+strings.Join(members, ","), "INITIAL_CLUSTER_TOKEN=old")
		etcdtest.OK(t, os.WriteFile(filepath.Join(s.machine(i), "url"), []byte(url), 0o600))
		s.run(i, "systemctl start --no-block etcd")
	}
	t.Cleanup(func() {
		for i := range s.urls {
			s.run(i, "systemctl stop etcd")
		}
	})
	return s
}

func (s *site) machine(i int) string { return filepath.Join(s.dir, "machine "+strconv.Itoa(i+1)) }

// unit adds settings to the unit of etcd on a machine.
func (s *site) unit(i int, settings ...string) {
	f, err := os.OpenFile(filepath.Join(s.machine(i), "unit.env"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	etcdtest.OK(s.t, err)
	_, err = f.WriteString("ETCD_" + strings.Join(settings, "\nETCD_") + "\n")
	etcdtest.OK(s.t, errors.Join(err, f.Close()))
}

// run runs a command on a machine, in a shell.
func (s *site) run(i int, command string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute) // also in a clean-up
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", command)
	cmd.WaitDelay = time.Second
	cmd.Dir, cmd.Env = s.machine(i), s.env
	out, err := cmd.CombinedOutput()
	if err != nil {
		log, _ := os.ReadFile(filepath.Join(s.machine(i), "log"))
		s.t.Fatalf("on machine %d, %s: %v\n%s\n%s", i+1, command, err, out, log[max(0, len(log)-3000):])
	}
	return string(out)
}

func (s *site) client(i int) *clientv3.Client {
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{s.urls[i]}, DialTimeout: 10 * time.Second})
	etcdtest.OK(s.t, err)
	s.t.Cleanup(func() { _ = c.Close() })
	return c
}

// fill writes keys, of which one has a lease, and returns the revision.
func (s *site) fill() int64 {
	c := s.client(0)
	etcdtest.Eventually(s.t, time.Minute, "the cluster serves", func() bool {
		_, err := c.Get(s.t.Context(), "x")
		return err == nil
	})
	lease, err := c.Grant(s.t.Context(), 3600)
	etcdtest.OK(s.t, err)
	put, err := c.Put(s.t.Context(), "lock", "held", clientv3.WithLease(lease.ID))
	etcdtest.OK(s.t, err)
	for i := range 20 {
		var puts []clientv3.Op
		for j := range 100 {
			puts = append(puts, clientv3.OpPut("app/"+strconv.Itoa(100*i+j), "a value"))
		}
		txn, err := c.Txn(s.t.Context()).Then(puts...).Commit()
		etcdtest.OK(s.t, err)
		put.Header = txn.Header
	}
	return put.Header.Revision
}

// lose replaces the disks of machines with new ones, which have an empty ext4 file system.
func (s *site) lose(machines ...int) {
	for _, i := range machines {
		s.run(i, "systemctl stop etcd; rm -r 'data of etcd'; mkdir -m 700 'data of etcd' 'data of etcd/lost+found'")
	}
}

// check checks that all members have the data, and that the revision is at least that.
func (s *site) check(revision int64) {
	s.t.Helper()
	for i := range s.urls {
		c := s.client(i)
		var got *clientv3.GetResponse
		etcdtest.Eventually(s.t, time.Minute, "the member serves", func() (ok bool) {
			var err error
			got, err = c.Get(s.t.Context(), "", clientv3.WithPrefix(), clientv3.WithCountOnly())
			return err == nil
		})
		list, err := c.MemberList(s.t.Context())
		etcdtest.OK(s.t, err)
		if got.Count != 2001 || got.Header.Revision < revision || len(list.Members) != 3 {
			s.t.Errorf("member %d has %d keys at revision %d, and lists %d members; want 2001 keys at %d or later", i+1, got.Count, got.Header.Revision, len(list.Members), revision)
		}
	}
	if leases, err := s.client(0).Leases(s.t.Context()); err != nil || len(leases.Leases) != 1 {
		s.t.Errorf("leases: %v, %v", leases, err)
	}
}

// printedStep is a step of an operator, as printed.
type printedStep struct {
	text     string
	commands []string // for systemd
}

func steps(printed string) []printedStep {
	var all []printedStep
	for _, part := range regexp.MustCompile(`(?m)^# \d+\. `).Split(printed, -1)[1:] {
		text, block, _ := strings.Cut(strings.TrimSpace(part), "\n")
		all = append(all, printedStep{text, []string{block}})
	}
	return all
}

// A cluster that has lost two of three machines works again after somebody has copied
// the printed commands to the machines that the text names.
func TestRecoverQuorumFromSurvivingMember(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	s := newSite(t, etcdtest.Binary(t, "3.5"))
	revision := s.fill()
	s.lose(1, 2)
	repair := "etcd-monitor ctl --endpoints=" + strings.Join(s.urls[:], ",") + " repair quorum --member-data-dir='data of etcd'"
	s.kubeadm(s.run(0, repair+" --platform=kubeadm"))
	if words := s.run(0, "ETCD_MONITOR_PLATFORM= "+repair); strings.Contains(words, "systemctl") || !strings.Contains(words, "# Stop etcd") {
		t.Errorf("for an unknown platform:\n%s", words)
	}
	s.recoverFromFirst(s.run(0, repair))
	s.check(revision)
}

// The log of a member that has crashed does not record its last entry as committed. etcd 3.4 comes without etcdutl.
func TestRecoverQuorumFromCrashedOrRunningMember(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for name, crashed := range map[string]bool{"crashed": true, "running": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, etcdtest.Binary(t, "3.4"))
			revision := s.fill()
			_, err := s.client(0).Defragment(t.Context(), s.urls[0]) // It saves the database.
			etcdtest.OK(t, err)

			repair := "etcd-monitor ctl --endpoints=" + s.urls[0] + " repair quorum --member-data-dir='data of etcd'"
			if crashed {
				s.crash(0)
				repair += " --data-dir='data of etcd'"
			}
			s.crash(1, 2)

			s.recoverFromFirst(s.run(0, repair))
			s.check(revision + 1_000_000_000)
		})
	}
}

// crash kills etcd on machines. The process of the unit is timeout, which leads a group of its own.
func (s *site) crash(machines ...int) {
	for _, i := range machines {
		s.run(i, `touch stopped; kill -KILL -- "-$(<pid)" && rm pid`)
	}
}

// recoverFromFirst carries out the steps of a recovery whose survivor is on the first machine.
func (s *site) recoverFromFirst(printed string) {
	s.t.Helper()
	for _, each := range steps(printed) {
		for _, command := range each.commands {
			if name := regexp.MustCompile(`.* member add m(\d) .*`).FindStringSubmatch(command); name != nil {
				s.add(int(name[1][0]-'1'), name[0])
			} else if strings.HasPrefix(each.text, "On every other machine") {
				s.run(1, command)
				s.run(2, command)
			} else {
				s.run(0, command)
			}
		}
	}
}

// kubeadm checks that the survivor's step stops and starts etcd through the manifest of a static pod.
func (s *site) kubeadm(printed string) {
	s.t.Helper()
	found := lists.First(steptest.In(s.t, printed), func(planned step.Step) bool { return planned.Do == step.Found })
	if found.Site.Manifest != "/etc/kubernetes/manifests/etcd.yaml" {
		s.t.Errorf("for kubeadm:\n%s", printed)
	}
}

// add runs a command that adds a member, and starts the member as the command says.
func (s *site) add(machine int, command string) {
	s.t.Helper()
	plan := s.run(0, steptest.In(s.t, command)[0].Commands[0]+" --dry-run")
	var settings []string
	for _, flag := range regexp.MustCompile(`--(\S+?)=(\S+)`).FindAllStringSubmatch(plan, -1) {
		settings = append(settings, strings.ToUpper(strings.ReplaceAll(flag[1], "-", "_"))+"="+flag[2])
	}
	s.unit(machine, settings...)
	s.run(0, command+` --yes > added & until grep -q 'waiting for you' added; do kill -0 $! && sleep .1 || break; done
		(cd '`+s.machine(machine)+`' && rm 'data of etcd/member' && systemctl start --no-block etcd); wait $!`)
}

// The same from each kind of backup, if no member has its data.
func TestRecoverFromBackup(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	s := newSite(t, etcdtest.Binary(t, "3.6"))
	revision := s.fill()
	s.run(0, "etcd-monitor ctl --endpoints="+s.urls[0]+" snapshot save 'a backup.db' && gzip -k 'a backup.db'")
	s.run(0, "systemctl stop etcd && cp 'data of etcd/member/snap/db' 'a copy' && rm *.json") // the members are also in the backup
	repair := "etcd-monitor ctl --endpoints=" + s.urls[0] + " repair quorum --member-data-dir='data of etcd' --snapshot="
	raised := 1_000_000_000 + revision
	for command, least := range map[string]int64{
		repair + "'a backup.db'": raised, repair + "'a copy' --kubernetes=no": revision,
		"etcd-monitor ctl --platform=systemd snapshot restore 'a backup.db.gz' --data-dir='data of etcd'": raised,
	} {
		s.lose(0, 1, 2)
		printed := s.run(0, command)
		for _, each := range steps(printed) {
			machines := []int{0, 1, 2}
			if name := regexp.MustCompile(`machine of m(\d)`).FindStringSubmatch(each.text); name != nil {
				machines = []int{int(name[1][0] - '1')}
			} else if strings.HasPrefix(each.text, "Unpack") || strings.HasPrefix(each.text, "Count") {
				machines = machines[:1]
			}
			for _, i := range machines {
				for _, command := range each.commands {
					if strings.Contains(command, `"do":"prepare"`) && i > 0 {
						s.run(0, "cp a* '"+s.machine(i)+"'")
					}
					s.run(i, "export ETCDCTL_ENDPOINTS="+s.urls[0]+"\n"+command)
				}
			}
		}
		s.check(least)
		if went := strings.Contains(printed, "Then restart every program"); went != (least == revision) {
			t.Errorf("%s: the warning about revisions is wrong: %s", command, printed)
		}
	}
}
