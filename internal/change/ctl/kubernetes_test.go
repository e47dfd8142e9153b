package ctl

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// storedPod returns the pod p in the namespace a, as an API server stores it.
func storedPod() string {
	field := func(number protowire.Number, value string) string {
		return string(protowire.AppendString(protowire.AppendTag(nil, number, protowire.BytesType), value))
	}
	return "k8s\x00" + field(1, field(1, "v1")+field(2, "Pod")) + field(2, field(1, field(1, "p")+field(3, "a")))
}

// TestCensusAndRestoreDetectKubernetesAlike passes the same databases to census and restore. They come from
// one member, so that the free pages of each still contain the keys of the one before.
func TestCensusAndRestoreDetectKubernetesAlike(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const (
		secret  = "k8s:enc:kms:v2:provider:x"
		podJSON = `{"kind":"Pod","apiVersion":"v1","metadata":{"name":"p","namespace":"a"}}`
		pool    = `{"kind":"IPPool","apiVersion":"projectcalico.org/v3","metadata":{"name":"p"}}`
	)
	type keys = map[string]string
	c, pod := etcdtest.New(t, etcdtest.Options{Members: 1}), storedPod()
	client := c.Client(t)

	for i, e := range []struct {
		name     string
		keys     keys
		deleted  bool // but not compacted
		is       bool
		prefixes string
	}{
		{name: "kubeadm", keys: keys{"/registry/pods/a/p": pod}, is: true, prefixes: "/registry/"},
		{name: "a service registry", keys: keys{"/registry/services/web": "10.0.0.1:80", "/registry/pods/a/p": "{}"}},
		{name: "OpenShift", keys: keys{"/kubernetes.io/pods/a/p": pod, "/openshift.io/routes/a/r": secret}, is: true, prefixes: "/kubernetes.io/ /openshift.io/"},
		{name: "mentioned in values", keys: keys{"/app/image": "example.org/registry/app", "/app/note": "see " + secret + pod}},
		{name: "two control planes", keys: keys{"/t/1/pods/a/p": pod, "/t/2/pods/a/p": pod}, is: true, prefixes: "/t/1/ /t/2/"},
		{name: "stored manifests", keys: keys{"/registry/manifests/a/p": podJSON}},
		{name: "all encrypted", keys: keys{"/t/1/namespaces/a": secret, "/t/1/pods/a/p": secret, "/t/2/namespaces/a": secret}, is: true, prefixes: "/t/1/ /t/2/"},
		{name: "Calico", keys: keys{"/calico/resources/v3/projectcalico.org/ippools/p": pool}},
		{name: "stored as JSON", keys: keys{"/k/pods/a/p": podJSON}, is: true, prefixes: "/k/"},
		{name: "no prefix", keys: keys{"/pods/a/p": pod}, is: true},
		{name: "for events, without any", keys: keys{"compact_rev_key": "7"}, is: true},
		{name: "only old revisions", keys: keys{"/registry/pods/a/p": pod}, deleted: true, is: true, prefixes: "/registry/"},
		{name: "empty"},
	} {
		for key, value := range e.keys {
			_, err := client.Put(t.Context(), key, value)
			etcdtest.OK(t, err)
		}
		if e.deleted {
			_, err := client.Delete(t.Context(), "", clientv3.WithPrefix())
			etcdtest.OK(t, err)
		}
		file := filepath.Join(t.TempDir(), "a.db")
		mustCtl(t, "snapshot save --no-proof --endpoints="+c.Member(0).ClientURL(), file)
		if i%3 == 2 {
			etcdtest.OK(t, suite.Command(t, "gzip", file).Run())
			file += ".gz"
		}

		var counted census.Census
		etcdtest.OK(t, json.Unmarshal([]byte(mustCtl(t, "census -w json", file)), &counted))
		stops := strings.Contains(mustCtl(t, "snapshot restore", file), "Stop all API servers")
		if k := counted.Kubernetes; stops != e.is || (k != nil) != e.is || k != nil && strings.Join(k.Prefixes, " ") != e.prefixes {
			t.Errorf("%s: restore %v, census %+v; want %v with %q", e.name, stops, k, e.is, e.prefixes)
		}

		_, err := client.Delete(t.Context(), "", clientv3.WithPrefix())
		etcdtest.OK(t, err)
		last, err := client.Put(t.Context(), "case", fmt.Sprint(i))
		etcdtest.OK(t, err)
		_, err = client.Compact(t.Context(), last.Header.GetRevision(), clientv3.WithCompactPhysical())
		etcdtest.OK(t, err)
	}
}

// If a packed backup cannot be unpacked, restore warns, and prints the commands that are safe for
// Kubernetes.
func TestKubernetesIsAssumedIfDetectionFails(t *testing.T) {
	suite.Integration(t)
	file := filepath.Join(savedBackup(t), "a.db")
	etcdtest.OK(t, suite.Command(t, "gzip", file).Run())

	t.Setenv("TMPDIR", file+".gz/none")
	code, out, errs := runArgs(t, "snapshot", "restore", file+".gz", "--initial-cluster=m=http://127.0.0.1:1")
	if code != cli.ExitOK || !strings.Contains(out, "Stop all API servers") || !strings.Contains(errs, "belongs to Kubernetes") {
		t.Errorf("exit code %d\n%s%s", code, out, errs)
	}
}

// mustCtl runs one of our own commands of ctl on a file, and returns its output.
func mustCtl(t *testing.T, line, file string) string {
	t.Helper()
	code, out, errs := runLine(t.Context(), line, file)
	if code != cli.ExitOK {
		t.Fatalf("%s: exit code %d, %s", line, code, errs)
	}
	return out
}
