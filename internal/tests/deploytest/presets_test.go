package deploytest

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/tools/local"
)

// startLimit is how long to wait for a program to start, or for the exporter to
// notice a change.
const startLimit = time.Minute

// binary builds the exporter once.
var binary = sync.OnceValues(func() (string, error) {
	path := filepath.Join(scratch, "etcd-monitor")
	return path, buildtest.Compile(context.Background(), buildtest.Exporter, path)
})

// secured returns a cluster that requires client certificates, as on
// Kubernetes. Like k3s, it also serves metrics without them.
func secured() etcdtest.Options {
	return etcdtest.Options{TLS: etcdtest.TLS{Client: true, ClientAuth: true, ServerNotAfter: nextYear()}, MetricsListener: true}
}

// nextYear is when kubeadm's certificates expire. That is too far away for an
// alert.
func nextYear() time.Time { return time.Now().AddDate(1, 0, 0) }

// pod is the exporter, started as a manifest would.
type pod struct {
	*local.Process

	url    string
	client *http.Client // does not verify certificates, just like the kubelet
	config configMap
}

// configMap imitates a ConfigMap mounted by the kubelet: the files are symbolic
// links that go through another link, which is replaced when the object
// changes.
type configMap struct{ dir string }

func (m configMap) hold(t *testing.T, data map[string]string) {
	t.Helper()
	version, err := os.MkdirTemp(m.dir, "..version")
	etcdtest.OK(t, err)
	for name, text := range data {
		etcdtest.OK(t, os.WriteFile(filepath.Join(version, name), []byte(text), 0o600))
	}
	next := filepath.Join(m.dir, "..data_tmp")
	etcdtest.OK(t, os.Symlink(filepath.Base(version), next))
	etcdtest.OK(t, os.Rename(next, filepath.Join(m.dir, "..data")))
	for name := range data {
		if err := os.Symlink(filepath.Join("..data", name), filepath.Join(m.dir, name)); err != nil && !os.IsExist(err) {
			t.Fatal(err)
		}
	}
}

// startPod runs the container of a manifest on node i of the cluster. It uses
// the manifest's flags and configuration, but with that node's member and
// certificates in place of those of a real node. access has the
// files of the Secret of that name.
func startPod(t *testing.T, c *etcdtest.Cluster, i int, manifest map[string]object, access ...map[string]string) *pod {
	t.Helper()
	workload := manifest["DaemonSet"]
	if workload == nil {
		workload = manifest["Deployment"]
	}
	container := in[object](t, workload, "spec", "template", "spec", "containers", 0)
	dir := t.TempDir()
	address := freeport.For(t)
	member := c.Member(i)
	byName := func(url string) string { return strings.Replace(url, "127.0.0.1", "localhost", 1) }
	here := strings.NewReplacer(
		"https://localhost:2379", byName(member.ClientURL()), "https://127.0.0.1:4001", member.ClientURL(), "https://127.0.0.1:4002", member.ClientURL(),
		"https://10.0.0.1:2379", c.Member(0).ClientURL(), "https://10.0.0.2:2379", c.Member(1).ClientURL(), "https://10.0.0.3:2379", c.Member(2).ClientURL(),
		"http://localhost:2381", byName(member.MetricsURL()),
		"/etc/etcd-monitor/config", dir, "/etc/etcd-monitor/tls", dir, "/etc/etcd-monitor/access", dir,
		fmt.Sprintf("=:%v", in[int](t, container, "ports", 0, "containerPort")), "="+address)
	own, err := c.CA().Issue(etcdtest.Cert{Name: "healthcheck-client", NotAfter: nextYear()})
	etcdtest.OK(t, err)
	for name, file := range map[string]string{"ca.crt": c.CA().File, "tls.crt": own.CertFile, "tls.key": own.KeyFile} {
		etcdtest.OK(t, os.Symlink(file, filepath.Join(dir, name)))
	}
	config, data := configMap{dir}, map[string]string{}
	for name, text := range in[object](t, manifest["ConfigMap"], "data") {
		data[name] = here.Replace(text.(string))
	}
	for _, secret := range access {
		maps.Copy(data, secret)
	}
	config.hold(t, data)
	var args []string
	for _, a := range in[[]any](t, container, "args") {
		args = append(args, here.Replace(a.(string)))
	}
	program, err := binary()
	etcdtest.OK(t, err)
	log, err := os.Create(filepath.Join(dir, "log"))
	etcdtest.OK(t, err)
	if in[int](t, workload, "spec", "template", "spec", "securityContext", "runAsUser") == 0 {
		program, args = powerless(program, args)
	}
	process, err := local.Start("etcd-monitor", program, args, log)
	etcdtest.OK(t, err)
	t.Cleanup(func() {
		process.Stop()
		_ = log.Close()
		if t.Failed() {
			t.Logf("exporter: %s", read(t, log.Name()))
		}
	})
	scheme := "http"
	if in[object](t, container, "readinessProbe", "httpGet")["scheme"] == "HTTPS" {
		scheme = "https"
	}
	p := &pod{process, scheme + "://" + address, &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}, config}
	t.Cleanup(p.client.CloseIdleConnections)
	for _, probe := range []string{"livenessProbe", "readinessProbe"} {
		get, ok := in[object](t, container, probe)["httpGet"].(object)
		if !ok {
			continue // the port is open once the other one succeeds
		}
		path := in[string](t, get, "path")
		etcdtest.Eventually(t, startLimit, probe, func() bool {
			select {
			case <-p.Done():
				t.Fatal(p.Ended())
			default:
			}
			status, _, err := p.get(t.Context(), path, nil)
			return err == nil && status == http.StatusOK
		})
	}
	return p
}

// powerless runs a program as the root user of a container without
// capabilities, with access only to its own files. This works only as root and
// on Linux.
func powerless(program string, args []string) (string, []string) {
	setpriv, err := exec.LookPath("setpriv")
	if err != nil || os.Getuid() != 0 {
		return program, args
	}
	return setpriv, append([]string{"--bounding-set=-all", "--inh-caps=-all", "--no-new-privs", "--clear-groups", program}, args...)
}

// get returns the status and the body of a response.
func (p *pod) get(ctx context.Context, path string, header http.Header) (int, string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, p.url+path, nil)
	if err != nil {
		return 0, "", err
	}
	req.Header = header
	resp, err := p.client.Do(req)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(text), err
}

// metrics returns a scrape.
func (p *pod) metrics(ctx context.Context) (string, error) {
	_, text, err := p.get(ctx, "/metrics", nil)
	return text, err
}

// sees waits until a scrape has all the lines, with n members up.
func (p *pod) sees(t *testing.T, cluster string, up int, lines ...string) {
	t.Helper()
	var last string
	defer func() {
		if t.Failed() {
			t.Log(last)
		}
	}()
	etcdtest.Eventually(t, startLimit, fmt.Sprintf("%s: %d members up, %s", cluster, up, lines), func() bool {
		text, err := p.metrics(t.Context())
		if err != nil {
			last = err.Error()
			return false
		}
		last = ""
		n, found := 0, 0
		for line := range strings.Lines(text) {
			if !strings.Contains(line, `cluster="`+cluster+`"`) {
				continue
			}
			if strings.HasPrefix(line, "etcd_monitor_member_up{") {
				last += line
				if strings.HasSuffix(line, " 1\n") {
					n++
				}
			}
			for _, want := range lines {
				name, value, _ := strings.Cut(want, " ")
				if strings.HasPrefix(line, name+"{") {
					last += line
					if strings.HasSuffix(line, " "+value+"\n") {
						found++
					}
				}
			}
		}
		return n == up && found == len(lines)
	})
}

// worksWhole: no collector fails, since that would fire an alert on every
// cluster of that distribution. If a pod reads only the metrics of its own
// node's member, it does not report the others as missing.
func (p *pod) worksWhole(t *testing.T) {
	t.Helper()
	text := ""
	etcdtest.Eventually(t, startLimit, "metrics of the node's own member", func() bool {
		var err error
		text, err = p.metrics(t.Context())
		return err == nil && strings.Contains(text, "\netcd_monitor_member_wal_fsync_duration_seconds_count{")
	})
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "etcd_monitor_scrape_collector_success{") && !strings.HasSuffix(line, " 1\n") {
			t.Error(line)
		}
	}
}

// From the single loopback address in a preset, the exporter finds all members,
// with the flags and the configuration from the manifest.
func TestEveryPresetDiscoversAllMembers(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, secured())
	for preset := range presets {
		t.Run(preset, func(t *testing.T) {
			manifest := objects(t, read(t, "kubernetes/"+preset+".yaml"))
			p := startPod(t, c, 1, manifest)
			name := "default"
			if preset == "external" {
				name = "external"
			}
			p.sees(t, name, 3, "etcd_monitor_cluster_has_quorum 1", "etcd_monitor_cluster_failure_tolerance 1")
			p.worksWhole(t)
			switch preset {
			case "kops":
				p.sees(t, "default-events", 3)
			case "kubeadm": // the running pod applies a changed configuration
				text := strings.Replace(string(read(t, filepath.Join(p.config.dir, "etcd-monitor.yml"))), "name: default", "name: renamed", 1)
				p.config.hold(t, map[string]string{"etcd-monitor.yml": text})
				p.sees(t, "renamed", 3)
			}
		})
	}
}
