package drill

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// k3sConfig has the keys that k3s writes for its etcd. The client port serves neither HTTP nor metrics.
const k3sConfig = `name: NAME
data-dir: ROOT/server/db/etcd
advertise-client-urls: https://CLIENT
listen-client-urls: https://CLIENT
listen-client-http-urls: https://GATEWAY
listen-peer-urls: https://PEER
initial-advertise-peer-urls: https://PEER
initial-cluster: MEMBERS
client-transport-security: {cert-file: CERT, key-file: KEY, trusted-ca-file: AUTHORITY, client-cert-auth: true}
peer-transport-security: {cert-file: CERT, key-file: KEY, trusted-ca-file: AUTHORITY, client-cert-auth: true}
experimental-initial-corrupt-check: true
quota-backend-bytes: 8000000
`

// k3sServer is a directory that stands for /var/lib/rancher/k3s.
type k3sServer struct{ root, client, path string }

// command returns a shell that runs the manual's text on this server.
func (s k3sServer) command(t *testing.T, text string) *exec.Cmd {
	text = strings.NewReplacer("/var/lib/rancher/k3s", s.root, "127.0.0.1:2379", s.client).Replace(text)
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", text)
	cmd.Dir, cmd.Env = s.root, append(os.Environ(), "PATH="+s.path)
	return cmd
}

// TestFullK3sIsFreedWithPlainMembers follows the manual on three servers. k3s itself is not run.
func TestFullK3sIsFreedWithPlainMembers(t *testing.T) {
	suite.Integration(t)
	page, err := os.ReadFile(filepath.Join(filepath.Dir(tasksFile), "platforms.md"))
	etcdtest.OK(t, err)

	blocks := blocksAfter(t, string(page), "### k3s and RKE2: a full database\n", 2)
	plainEtcd := blocks[0]
	connect, _, _ := strings.Cut(blocks[1], "etcd-monitor")
	repair := strings.Replace(blocks[1], "=BYTES", "=8000000", 1) + " --yes"

	servers := newK3sServers(t)
	run := func(text string) (string, bool) {
		out, err := servers[0].command(t, connect+text).CombinedOutput()
		return string(out), err == nil
	}
	await := func(what, text string) {
		etcdtest.Eventually(t, time.Minute, what, func() bool {
			_, ok := run(text)
			return ok
		})
	}
	const embedded = "etcd --config-file=/var/lib/rancher/k3s/server/db/etcd/config"

	stop := startOnAll(t, servers, embedded)
	await("a write", "etcd-monitor ctl put /registry/kept value")
	await("the alarm", "head -c 500000 /dev/zero | tr '\\0' k | etcd-monitor ctl put /registry/report 2>&1 | grep 'space exceeded'")
	stop()

	// An interrupted --cluster-reset leaves this key, with which the server would found a cluster of its own.
	if out, ok := run("echo 'force-new-cluster: true' >> server/db/etcd/config"); !ok {
		t.Fatal(out)
	}
	stop = startOnAll(t, servers, plainEtcd)
	for _, s := range servers {
		await("a read", "ETCDCTL_ENDPOINTS=https://"+s.client+" etcd-monitor ctl get /registry/kept")
	}
	if out, ok := run(repair); !ok {
		t.Fatal(out)
	}
	stop()

	if out, ok := run("cp plain.yaml server/db/etcd/config"); !ok { // k3s rewrites the file at each start.
		t.Fatal(out)
	}
	startOnAll(t, servers, embedded)
	await("a write after the repair", "etcd-monitor ctl put /registry/new value")
	if out, _ := run("etcd-monitor ctl member list; etcd-monitor ctl get /registry/kept"); strings.Count(out, ", started") != 3 || !strings.Contains(out, "value") {
		t.Errorf("want three members and the old key:\n%s", out)
	}
}

var anyBlock = regexp.MustCompile("(?s)```\\w+\n(.*?)\\s*```")

// blocksAfter returns the first n code blocks after a heading.
func blocksAfter(t *testing.T, page, heading string, n int) (blocks []string) {
	_, rest, _ := strings.Cut(page, heading)
	for _, match := range anyBlock.FindAllStringSubmatch(rest, n) {
		blocks = append(blocks, match[1])
	}
	if len(blocks) != n {
		t.Fatalf("want %d blocks after %q", n, heading)
	}
	return blocks
}

// startOnAll runs commands that end with etcd on each server, and returns a function that kills those members.
func startOnAll(t *testing.T, servers []k3sServer, text string) (stop func()) {
	var running []*exec.Cmd
	for _, s := range servers {
		cmd, log := s.command(t, strings.Replace(text, "etcd --config-file", "exec etcd --config-file", 1)), &bytes.Buffer{}
		cmd.Stderr = log
		etcdtest.OK(t, etcdtest.StartCommand(cmd))
		running = append(running, cmd)

		t.Cleanup(func() {
			_ = cmd.Wait() // The end of the test has killed it.
			if t.Failed() {
				t.Log(log.String()[max(0, log.Len()-1000):])
			}
		})
	}

	return func() {
		for _, cmd := range running {
			etcdtest.OK(t, cmd.Process.Kill())
			_ = cmd.Wait() // It reports the signal.
		}
	}
}

func newK3sServers(t *testing.T) (servers []k3sServer) {
	exporter, err := buildExporter()
	etcdtest.OK(t, err)
	bin := t.TempDir()
	etcdtest.OK(t, os.Symlink(etcdtest.Binary(t, "3.5"), filepath.Join(bin, "etcd")))
	etcdtest.OK(t, os.Symlink(filepath.Join(exporter, "etcd-monitor"), filepath.Join(bin, "etcd-monitor")))

	ca, err := etcdtest.NewCA(t.TempDir(), "etcd-server-ca")
	etcdtest.OK(t, err)
	pair, err := ca.Issue(etcdtest.Cert{Name: "etcd", Hosts: []string{"127.0.0.1"}})
	etcdtest.OK(t, err)

	// The listeners stay open until all ports are chosen, so that no port is chosen twice.
	var addresses []string
	for range 9 {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		etcdtest.OK(t, err)
		defer listener.Close()
		addresses = append(addresses, listener.Addr().String())
	}
	members := fmt.Sprintf("s0=https://%s,s1=https://%s,s2=https://%s", addresses[0], addresses[1], addresses[2])

	for i := range 3 {
		s := k3sServer{root: t.TempDir(), client: addresses[3+i], path: bin + string(os.PathListSeparator) + os.Getenv("PATH")}
		data, tls := filepath.Join(s.root, "server/db/etcd"), filepath.Join(s.root, "server/tls/etcd")
		etcdtest.OK(t, os.MkdirAll(data, 0o700))
		etcdtest.OK(t, os.MkdirAll(tls, 0o700))
		for name, file := range map[string]string{"server-ca.crt": ca.File, "client.crt": pair.CertFile, "client.key": pair.KeyFile} {
			etcdtest.OK(t, os.Symlink(file, filepath.Join(tls, name)))
		}

		config := strings.NewReplacer("NAME", fmt.Sprint("s", i), "ROOT", s.root, "CLIENT", s.client, "GATEWAY", addresses[6+i], "PEER", addresses[i],
			"MEMBERS", members, "CERT", pair.CertFile, "KEY", pair.KeyFile, "AUTHORITY", ca.File).Replace(k3sConfig)
		etcdtest.OK(t, os.WriteFile(filepath.Join(data, "config"), []byte(config), 0o600))
		servers = append(servers, s)
	}
	return servers
}
