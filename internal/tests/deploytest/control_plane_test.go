package deploytest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/tools/local"
)

// controlPlane is a complete Kubernetes control plane on a real etcd. Only the
// nodes are simulated: kwok reports nodes and pods as ready, without a kubelet
// or containers. See startNode for a real one.
type controlPlane struct {
	etcd     *etcdtest.Cluster
	server   string // host:port of the API server
	programs string // their directory
	dir      string
	enter    []string // the command that runs others where the API server is; empty for here
}

// Nodes of the simulated cluster. Those with etcd are tainted, as kubeadm does.
const etcdNodes, workers, podsPerNode = 3, 10, 110

const adminToken = "admin"

// startAPIServer starts only etcd and the API server, with further flags.
func startAPIServer(t *testing.T, etcd etcdtest.Options, flags ...string) *controlPlane {
	t.Helper()
	k := &controlPlane{programs: tools(t), dir: t.TempDir()}
	k.etcd = etcdtest.New(t, etcd)
	server, ca, cert := freeport.For(t), k.etcd.CA().File, k.etcd.ClientCert()
	k.server = server
	host, port, err := net.SplitHostPort(server)
	etcdtest.OK(t, err)
	k.write(t, "tokens.csv", adminToken+",admin,1,system:masters\n")
	k.kubeconfig(t, server)
	k.start(t, "kube-apiserver", append(flags,
		"--etcd-servers="+strings.Join(k.etcd.Endpoints(), ","), "--etcd-cafile="+ca, "--etcd-certfile="+cert.CertFile, "--etcd-keyfile="+cert.KeyFile,
		"--bind-address="+host, "--advertise-address="+host, "--secure-port="+port, "--cert-dir="+k.file("server"),
		"--token-auth-file="+k.file("tokens.csv"), "--authorization-mode=RBAC", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.0.0.0/24",
		// Any key can sign tokens.
		"--service-account-issuer=https://kubernetes.default.svc", "--service-account-key-file="+cert.CertFile, "--service-account-signing-key-file="+cert.KeyFile)...)
	etcdtest.Eventually(t, 3*startLimit, "the API server is ready", func() bool {
		_, err := k.run(t, "", "kubectl", "get", "--raw=/readyz")
		return err == nil
	})
	return k
}

// startControlPlane starts all components, the API server with further flags.
func startControlPlane(t *testing.T, flags ...string) *controlPlane {
	t.Helper()
	k := startAPIServer(t, secured(), flags...)
	cert := k.etcd.ClientCert()
	host, _, err := net.SplitHostPort(k.server)
	etcdtest.OK(t, err)
	login := []string{
		"--kubeconfig=" + k.file("kubeconfig"), "--kube-api-qps=500", "--kube-api-burst=1000", "--bind-address=" + host,
		"--leader-elect=false", // or they would exit when etcd fails
	}
	k.start(t, "kube-controller-manager", append(login, "--secure-port="+portOf(t), "--cert-dir="+k.file("controllers"),
		"--service-account-private-key-file="+cert.KeyFile, "--root-ca-file="+k.file("server/apiserver.crt"))...)
	k.start(t, "kube-scheduler", append(login, "--secure-port="+portOf(t), "--cert-dir="+k.file("scheduler"))...)
	k.start(t, "kwok", "--kubeconfig="+k.file("kubeconfig"), "--config="+filepath.Join(k.programs, "kwok.yaml"), "--manage-all-nodes=true",
		"--node-lease-duration-seconds=40", "--server-address="+freeport.For(t))
	k.apply(t, nodes())
	return k
}

func portOf(t *testing.T) string {
	t.Helper()
	_, port, err := net.SplitHostPort(freeport.For(t))
	etcdtest.OK(t, err)
	return port
}

// nodes returns the manifest of the nodes.
func nodes() string {
	var b strings.Builder
	for i := range etcdNodes + workers {
		labels, spec := object{"kubernetes.io/hostname": fmt.Sprintf("node-%d", i)}, object{}
		if i < etcdNodes {
			labels["node-role.kubernetes.io/control-plane"], labels["node-role.kubernetes.io/etcd"] = "", "true"
			spec["taints"] = []object{{"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}}
		}
		room := object{"cpu": "32", "memory": "256Gi", "pods": fmt.Sprint(podsPerNode)}
		text, err := json.Marshal(object{
			"apiVersion": "v1", "kind": "Node", "metadata": object{"name": fmt.Sprintf("node-%d", i), "labels": labels},
			"spec": spec, "status": object{"allocatable": room, "capacity": room},
		})
		if err != nil {
			panic(err)
		}
		fmt.Fprintf(&b, "---\n%s\n", text)
	}
	return b.String()
}

func (k *controlPlane) file(name string) string { return filepath.Join(k.dir, name) }

func (k *controlPlane) write(t *testing.T, name, text string) {
	t.Helper()
	etcdtest.OK(t, os.WriteFile(k.file(name), []byte(text), 0o600))
}

func (k *controlPlane) kubeconfig(t *testing.T, server string) {
	t.Helper()
	text, err := json.Marshal(object{
		"apiVersion": "v1", "kind": "Config", "current-context": "test",
		"clusters": []object{{"name": "test", "cluster": object{"server": "https://" + server, "insecure-skip-tls-verify": true}}},
		"users":    []object{{"name": "admin", "user": object{"token": adminToken}}},
		"contexts": []object{{"name": "test", "context": object{"cluster": "test", "user": "admin"}}},
	})
	etcdtest.OK(t, err)
	k.write(t, "kubeconfig", string(text))
}

// start runs a component until the test ends.
func (k *controlPlane) start(t *testing.T, name string, args ...string) {
	t.Helper()
	log, err := os.Create(k.file(name + ".log"))
	etcdtest.OK(t, err)
	process, err := local.Start(name, filepath.Join(k.programs, name), args, log)
	etcdtest.OK(t, err)
	t.Cleanup(func() {
		process.Stop()
		_ = log.Close()
		if text := read(t, log.Name()); t.Failed() {
			t.Logf("%s: %s", name, text[max(0, len(text)-4000):])
		}
	})
}

// run runs kubectl or helm with input, and returns the output. Errors include
// what it wrote to stderr.
func (k *controlPlane) run(t *testing.T, input string, args ...string) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	command := slices.Concat(k.enter, []string{filepath.Join(k.programs, args[0])}, args[1:])
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+k.file("kubeconfig"), "HELM_CACHE_HOME="+k.dir, "HELM_CONFIG_HOME="+k.dir, "HELM_DATA_HOME="+k.dir, "KUBECACHEDIR="+k.dir)
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", args, err, &stderr)
	}
	return string(out), nil
}

func (k *controlPlane) kubectl(t *testing.T, args ...string) string {
	t.Helper()
	out, err := k.run(t, "", append([]string{"kubectl"}, args...)...)
	etcdtest.OK(t, err)
	return out
}

func (k *controlPlane) helm(t *testing.T, args ...string) string {
	t.Helper()
	out, err := k.run(t, "", append([]string{"helm"}, args...)...)
	etcdtest.OK(t, err)
	return out
}

// apply applies a manifest with server-side apply, because some objects are too
// large for the annotation that kubectl would add.
func (k *controlPlane) apply(t *testing.T, manifest string, flags ...string) {
	t.Helper()
	_, err := k.run(t, "---\n"+manifest, append([]string{"kubectl", "apply", "--server-side", "--filename=-"}, flags...)...)
	etcdtest.OK(t, err)
}

// get returns a value of an object, by JSON path.
func (k *controlPlane) get(t *testing.T, path string, args ...string) string {
	t.Helper()
	return k.kubectl(t, append([]string{"get", "--output=jsonpath=" + path}, args...)...)
}

// becomes waits until a value of an object equals want.
func (k *controlPlane) becomes(t *testing.T, want, path string, args ...string) {
	t.Helper()
	etcdtest.Eventually(t, 3*startLimit, fmt.Sprintf("%s of %s is %s", path, args, want), func() bool {
		got, err := k.run(t, "", append([]string{"kubectl", "get", "--output=jsonpath=" + path}, args...)...)
		return err == nil && got == want
	})
}
