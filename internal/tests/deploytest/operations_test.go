package deploytest

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestKubernetesWritesContinueDuringMaintenance runs operations on the etcd of a real API server,
// while a client writes through that API server.
func TestKubernetesWritesContinueDuringMaintenance(t *testing.T) {
	suite.Kubernetes(t)
	underLoad(t)
	k := startControlPlane(t)
	etcdtest.OK(t, k.etcd.Fragment(t.Context(), 100))
	for _, o := range []struct {
		args string
		want string
	}{
		{"defrag --yes --pause=0s", "freed"},
		{"compaction --keep-revisions=10 --yes", "Kubernetes stores its objects here"},
		{"snapshot save " + t.TempDir() + "/", "Tested by restoring it"},
	} {
		stop := k.writes(t)
		if out := k.ctl(t, o.args); !strings.Contains(out, o.want) {
			t.Errorf("%s: %s", o.args, out)
		}
		if failed := stop(o.args); len(failed) > 0 {
			t.Errorf("%s: the API server failed to write: %q", o.args, failed)
		}
	}
	stop := k.writes(t)
	k.replaceLeader(t)
	// The leader may drop one write when it transfers leadership, and one when
	// it stops.
	if failed := stop("member replace"); len(failed) > 2 {
		t.Errorf("the API server failed to write: %q", failed)
	}
	k.kubectl(t, "create", "deployment", "after", "--image=none", "--replicas=20")
	k.becomes(t, "20", "{.status.readyReplicas}", "deployment", "after")
}

// command prepares a command of ctl, with the credentials of the API server.
func (k *controlPlane) command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	program, err := binary()
	etcdtest.OK(t, err)
	cmd := suite.Command(t, program, append([]string{"ctl"}, args...)...)
	cert := k.etcd.ClientCert()
	cmd.Env = append(os.Environ(), "ETCDCTL_ENDPOINTS="+strings.Join(k.etcd.Endpoints(), ","),
		"ETCDCTL_CACERT="+k.etcd.CA().File, "ETCDCTL_CERT="+cert.CertFile, "ETCDCTL_KEY="+cert.KeyFile)
	return cmd
}

// ctl runs a command that must succeed, and returns its output.
func (k *controlPlane) ctl(t *testing.T, args string) string {
	t.Helper()
	out, err := k.command(t, strings.Fields(args)...).CombinedOutput()
	t.Logf("ctl %s:\n%s", args, out)
	etcdtest.OK(t, err)
	return string(out)
}

// writes updates an object through the API server, one write after the other.
// The returned function stops it and returns the errors.
func (k *controlPlane) writes(t *testing.T) func(during string) []string {
	t.Helper()
	server := k.kubectl(t, "config", "view", "--output=jsonpath={.clusters[0].cluster.server}")
	client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	write := func(n int) error {
		body := fmt.Sprintf(`{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "written"}, "data": {"n": "%d"}}`, n)
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPatch, server+"/api/v1/namespaces/default/configmaps/written?fieldManager=test&force=true", strings.NewReader(body))
		if err != nil {
			return err
		}
		req.Header.Set("Authorization", "Bearer "+adminToken)
		req.Header.Set("Content-Type", "application/apply-patch+yaml")
		resp, err := client.Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		answer, err := io.ReadAll(resp.Body)
		if err == nil && resp.StatusCode >= http.StatusBadRequest {
			err = fmt.Errorf("%s: %s", resp.Status, answer)
		}
		return err
	}
	ctx, cancel := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	var failed []string
	var longest time.Duration
	n := 0
	writing.Go(func() {
		for ; ctx.Err() == nil; n++ {
			began := time.Now()
			if err := write(n); err != nil {
				failed = append(failed, err.Error())
			}
			longest = max(longest, time.Since(began))
		}
	})
	return func(during string) []string {
		cancel()
		writing.Wait()
		t.Logf("%s: %d writes through the API server, the slowest took %s, %d failed", during, n, longest, len(failed))
		return failed
	}
}

// replaceLeader replaces the leader with a new member, which it starts when ctl
// asks for it.
func (k *controlPlane) replaceLeader(t *testing.T) {
	leader, err := k.etcd.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	next, err := k.etcd.NewLearner()
	etcdtest.OK(t, err)
	cmd := k.command(t, "member", "replace", k.etcd.Member(leader).Name(), next.Name(), "--peer-urls="+next.PeerURL(), "--yes")
	file, err := os.Create(filepath.Join(t.TempDir(), "out"))
	etcdtest.OK(t, err)
	defer file.Close()
	cmd.Stdout, cmd.Stderr = file, file
	etcdtest.OK(t, cmd.Start())
	etcdtest.Eventually(t, time.Minute, "ctl waits for the new member", func() bool {
		return bytes.Contains(read(t, file.Name()), []byte("waiting for you to start "+next.Name()))
	})
	etcdtest.OK(t, next.Join(t.Context()))
	err = cmd.Wait()
	t.Logf("ctl member replace:\n%s", read(t, file.Name()))
	etcdtest.OK(t, err)
}
