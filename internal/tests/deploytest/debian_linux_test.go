package deploytest

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// debianPatience is for a fault to pass through scrapes, rules and Alertmanager on a busy machine.
const debianPatience = 6 * time.Minute

// debianFiles puts what our package would install beside Debian's, because a release takes minutes to build.
const debianFiles = `root=$1
cp -r "$2/." "$root"
cp "$3" "$root/usr/bin/etcd-monitor"
cp "$4" "$root/usr/bin/etcd"
cp "$5" "$root/usr/bin/node_exporter"
install -D deploy/package/preinstall.sh "$root/srv/preinstall.sh"
source <(sed -n '/^unit()/,/^}/p' tools/release.sh)
unit etcd-monitor.service >"$root/usr/lib/systemd/system/etcd-monitor.service"`

// debianSetup starts what the reader of the guide has. Debian has no Grafana, so an idle unit stands in for it.
const debianSetup = `/srv/preinstall.sh
chown -R root:etcd-monitor /etc/etcd-monitor
chmod 640 /etc/etcd-monitor/*
id prometheus || useradd --system prometheus
chown -R prometheus /var/lib/prometheus
echo 127.0.0.1 localhost >/etc/hosts
mkdir -p /etc/grafana/provisioning/dashboards
systemd-run --unit=grafana-server sleep infinity

pki=/etc/etcd-monitor
for n in 1 2 3; do
  ip address add 10.0.0.$n/32 dev lo
  systemd-run --unit=etcd$n etcd --name=m$n --data-dir=/var/lib/etcd$n --heartbeat-interval=500 --election-timeout=5000 \
    --initial-cluster=m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380 \
    --listen-peer-urls=http://10.0.0.$n:2380 --initial-advertise-peer-urls=http://10.0.0.$n:2380 \
    --listen-client-urls=https://10.0.0.$n:2379 --advertise-client-urls=https://10.0.0.$n:2379 \
    --client-cert-auth --trusted-ca-file=$pki/ca.pem --cert-file=$pki/client.pem --key-file=$pki/client-key.pem
done

# The root file system is an overlay, which node_exporter would skip.
systemd-run --unit=node-exporter node_exporter --collector.disable-defaults --collector.filesystem \
  --collector.filesystem.fs-types-exclude='^none$'
sed -i "s/'localhost:9100'/'10.0.0.1:9100', '10.0.0.2:9100', '10.0.0.3:9100'/" /etc/prometheus/prometheus.yml
systemctl start prometheus prometheus-alertmanager prometheus-pushgateway`

// debianServer is a machine with a network of its own, three members, and Debian 12's Prometheus,
// Alertmanager and Pushgateway with their units and configuration files.
type debianServer struct {
	t     *testing.T
	enter []string
	sinks *alerttest.Sinks
}

func startDebian(t *testing.T) debianServer {
	t.Helper()
	packages, err := buildtest.RunScript(t.Context(), "debian.sh")
	if err != nil {
		t.Skipf("*** NOT TESTED: %v ***", err)
	}

	root := t.TempDir()
	place := suite.Command(t, "bash", "-ec", debianFiles, "place", root, packages,
		buildtest.Program(t, buildtest.Exporter), etcdtest.Binary(t, "3.6"), buildtest.Tool(t, "node_exporter"))
	place.Dir = ".."
	if out, err := place.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	s := debianServer{t: t, enter: apart(t, []string{"/lib/systemd/systemd"}, "systemd.sh", root)}
	s.await("test -e /srv/preinstall.sh && systemctl is-active basic.target")

	ca, err := etcdtest.NewCA(t.TempDir(), "ca")
	etcdtest.OK(t, err)
	hosts := []string{"localhost", "10.0.0.1", "10.0.0.2", "10.0.0.3"}
	pair, err := ca.Issue(etcdtest.Cert{Name: "all", Hosts: hosts, NotAfter: nextYear()})
	etcdtest.OK(t, err)
	s.write("/etc/ssl/certs/mail.pem", string(read(t, ca.File)))
	for name, from := range map[string]string{"ca.pem": ca.File, "client.pem": pair.CertFile, "client-key.pem": pair.KeyFile} {
		s.write("/etc/etcd-monitor/"+name, string(read(t, from)))
	}

	// Debian's alertmanager.yml sends mail to this port, with TLS.
	config, err := ca.Config(pair)
	etcdtest.OK(t, err)
	s.inNetwork(func() {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:25")
		etcdtest.OK(t, err)
		s.sinks = alerttest.NewSinks(t)
		s.sinks.StartRelay(l, config)
	})

	s.sh(debianSetup)
	return s
}

// inNetwork lets listen open its sockets on the machine. After a failure, the thread stays locked and ends with the test.
func (s debianServer) inNetwork(listen func()) {
	runtime.LockOSThread()
	here, err := os.Open("/proc/thread-self/ns/net")
	etcdtest.OK(s.t, err)
	defer here.Close()
	there, err := os.Open(filepath.Join("/proc", strings.TrimPrefix(s.enter[1], "--target="), "ns/net"))
	etcdtest.OK(s.t, err)
	defer there.Close()

	etcdtest.OK(s.t, unix.Setns(int(there.Fd()), unix.CLONE_NEWNET))
	listen()
	etcdtest.OK(s.t, unix.Setns(int(here.Fd()), unix.CLONE_NEWNET))
	runtime.UnlockOSThread()
}

func (s debianServer) write(file, text string) {
	s.t.Helper()
	s.sh("install -D -m 644 /dev/stdin " + file + " <<'EOF'\n" + text + "\nEOF")
}

func (s debianServer) try(script string) (string, error) {
	cmd := suite.Command(s.t, s.enter[0], s.enter[1:]...)
	cmd.Args = append(cmd.Args, "sh", "-ec", script)
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin", "HOME=/root"}

	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", script, err, out)
	}
	return string(out), err
}

func (s debianServer) sh(script string) string {
	s.t.Helper()
	out, err := s.try(script)
	etcdtest.OK(s.t, err)
	return out
}

// await repeats a script until it succeeds. The pauses grow, because some scripts compute for a second.
func (s debianServer) await(script string) string {
	s.t.Helper()
	for began := time.Now(); ; time.Sleep(min(time.Since(began)/2, 5*time.Second)) {
		out, err := s.try(script)
		if err == nil {
			return out
		}
		if time.Since(began) > debianPatience {
			s.t.Fatal(err)
		}
	}
}

func (s debianServer) awaitSeries(query string) {
	s.t.Helper()
	s.await("promtool query instant http://localhost:9090 '" + query + "' | grep '=>'")
}

// awaitTitle waits for a message on a channel whose title has all the words.
func (s debianServer) awaitTitle(channel string, words ...string) {
	s.t.Helper()
	note := s.sinks.Await(s.t, debianPatience, fmt.Sprint(channel, words), func(n alerttest.Notification) bool {
		for _, word := range words {
			if !strings.Contains(n.Title, word) {
				return false
			}
		}
		return n.Channel == channel
	})
	s.t.Logf("%s: %s", channel, note.Title)
}

func (s debianServer) logIfFailed() {
	if s.t.Failed() {
		s.t.Log(s.try("journalctl --unit='prometheus*' --unit=etcd-monitor --lines=60"))
	}
}
