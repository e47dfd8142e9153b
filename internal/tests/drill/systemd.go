package drill

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

// fakeCommands defines shell functions that fake the systemd, Kubernetes and Compose commands. The fake systemctl
// forwards its arguments to the test, which owns the processes. The other fakes keep commands from reaching a
// real node or cluster.
const fakeCommands = `
systemctl() {
	local answer
	[[ $1 != show ]] || { ! systemctl status etcd > /dev/null || echo ActiveState=active; return; }
	exec 9<>"/dev/tcp/${DRILL_SYSTEMD/://}" && echo "$DRILL_MACHINE $*" >&9 && answer=$(cat <&9) || return
	echo "${answer#* }"
	return "${answer%% *}"
}
journalctl() { tail -n 300 "$DRILL_LOG"; }
crictl() {
	[[ $1$2 != ps-q ]] || { systemctl sync-pods > /dev/null; return; }
	echo "there are no containers on this machine" >&2; return 1
}
docker() {
	case $2 in
	up) systemctl start --no-block etcd ;;
	ps) systemctl show | grep -w active ;;
	*) systemctl "$2" etcd ;;
	esac
}
kubectl() { crictl; }
kubeadm() { crictl; }
`

// installFakeCommands writes the fake commands to dir as executables. The steps of a plan need them,
// because they run in another program.
func installFakeCommands(dir string) error {
	const program = "#!/usr/bin/env bash" + fakeCommands + `"${0##*/}" "$@"`
	for _, name := range []string{"systemctl", "crictl", "docker", "kubectl", "kubeadm"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(program), 0o700); err != nil {
			return fmt.Errorf("install a stand-in: %w", err)
		}
	}
	return nil
}

// systemd fakes the service manager on every machine.
type systemd struct {
	site    *Site
	address string
	kubelet kubelet

	mu       sync.Mutex                    // guards the fields below
	flags    map[*etcdtest.Member][]string // flags that the operator added to the etcd unit
	envFlags map[*etcdtest.Member][]string // variables from `set-environment`, converted to flags
}

func newSystemd(s *Site) *systemd {
	listener, err := freeport.Listen()
	etcdtest.OK(s.T, err)
	d := &systemd{site: s, address: listener.Addr().String(), flags: map[*etcdtest.Member][]string{}, envFlags: map[*etcdtest.Member][]string{}}

	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return // the test has ended
			}
			serving.Go(func() { d.serve(conn) })
		}
	})
	s.T.Cleanup(func() {
		_ = listener.Close()
		serving.Wait()
	})
	return d
}

// env returns the environment variables that tell the fake commands which machine they are running on.
func (d *systemd) env(m *Machine) []string {
	return []string{"DRILL_SYSTEMD=" + d.address, "DRILL_MACHINE=" + strconv.Itoa(m.Index()+1), "DRILL_LOG=" + m.LogFile()}
}

// serve handles one systemctl call and replies with the exit code and output.
func (d *systemd) serve(conn net.Conn) {
	defer conn.Close()
	line, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		return // the shell was killed
	}

	number, args, _ := strings.Cut(strings.TrimSpace(line), " ")
	n, err := strconv.Atoi(number)
	if err == nil {
		err = d.systemctl(d.site.Machine(n), args)
	}
	if err != nil {
		_, _ = fmt.Fprintf(conn, "1 %v", err)
		return
	}
	_, _ = fmt.Fprint(conn, "0 ")
}

var errInactive = errors.New("inactive (dead)")

func (d *systemd) systemctl(m *Machine, args string) error {
	ctx, cancel := context.WithTimeout(d.site.T.Context(), waitTimeout)
	defer cancel()

	switch args {
	case "status etcd-backup.timer etcd-backup.service":
		return errInactive
	case "status etcd":
		if !m.Running() {
			return errInactive
		}
		return nil
	case "stop etcd":
		return m.Stop(ctx)
	case "start --no-block etcd":
		return d.launch(m)
	case "start etcd":
		return errors.Join(d.launch(m), m.awaitReady(ctx))
	case "restart etcd":
		return errors.Join(m.Stop(ctx), d.launch(m), m.awaitReady(ctx))
	case "set-environment ETCD_FORCE_NEW_CLUSTER=true":
		d.setEnvironment(m, "--force-new-cluster")
		return nil
	case "unset-environment ETCD_FORCE_NEW_CLUSTER":
		d.setEnvironment(m)
		return nil
	case "sync-pods":
		return d.kubelet.sync(ctx, m)
	case "daemon-reload":
		return nil
	}
	return d.site.controlExporterUnit(args)
}

func (d *systemd) setEnvironment(m *Machine, flags ...string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.envFlags[m.Member] = flags
}

func (d *systemd) launch(m *Machine) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if m.Running() {
		return nil
	}
	return m.Launch(slices.Concat(d.flags[m.Member], d.envFlags[m.Member])...)
}

// awaitReady waits until the member has joined a cluster with a quorum, as systemd does for an etcd unit with Type=notify.
func (m *Machine) awaitReady(ctx context.Context) error {
	for ctx.Err() == nil {
		if !m.Running() {
			log, err := os.ReadFile(m.LogFile())
			return errors.Join(fmt.Errorf("etcd has ended: %s", log[max(0, len(log)-2000):]), err)
		}
		if status, err := m.Status(ctx); err == nil && status.Leader != 0 {
			return nil
		}
		pause(ctx)
	}
	return fmt.Errorf("etcd has not become ready: %w", ctx.Err())
}

// Configure adds flags to the member's etcd unit, as an operator would by editing the unit file.
func (m *Machine) Configure(flags ...string) {
	d := m.site.systemd
	d.mu.Lock()
	defer d.mu.Unlock()
	d.flags[m.Member] = append(d.flags[m.Member], flags...)
}

// joinSetting matches a setting for a new member, printed as a flag by `ctl` or as an environment variable by
// etcdctl.
var joinSetting = regexp.MustCompile(`(?:--|ETCD_)((?i:name|initial[-_][a-z_-]+))=['"]?([^\s'"]+)`)

// ConfigureAsPrinted adds the settings printed by `member add` or `member replace` to the member's etcd unit.
func (m *Machine) ConfigureAsPrinted(output string) {
	m.site.T.Helper()
	settings := joinSetting.FindAllStringSubmatch(output, -1)
	if len(settings) == 0 {
		m.site.T.Fatalf("the output has no settings for a new member:\n%s", output)
	}

	for _, setting := range settings {
		m.Configure("--" + strings.ToLower(strings.ReplaceAll(setting[1], "_", "-")) + "=" + setting[2])
	}
}

// Join runs a command that adds this machine's member and then waits for it to start. While the command is
// waiting, Join configures the member with the printed flags and runs the start commands. It returns the
// output of the first command.
func (m *Machine) Join(command string, start ...string) string {
	m.site.T.Helper()
	adding := m.Start(command)
	m.ConfigureAsPrinted(adding.Await("waiting for you"))
	m.Run(start...)
	return adding.Wait()
}
