package deploytest

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// application is a namespace NAME with its content, and a CRD with its objects.
const application = `{apiVersion: v1, kind: Namespace, metadata: {name: NAME}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: NAME}, spec: {replicas: 2, selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: web, namespace: NAME}, spec: {type: NodePort, selector: {app: web}, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Secret, metadata: {name: password, namespace: NAME}, data: {password: c2VzYW1l}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: held, namespace: NAME, finalizers: [example.com/hold]}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: obsolete, namespace: NAME}}
---
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: widgets.NAME.example.com},
  spec: {group: NAME.example.com, scope: Namespaced, names: {plural: widgets, kind: Widget},
    versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}
`

// TestKubernetesUndeleteRestoresNamespaceAndCRD deletes a namespace and a CRD with kubectl and brings them back, once from
// the history and once from a backup, while the controllers run.
func TestKubernetesUndeleteRestoresNamespaceAndCRD(t *testing.T) {
	suite.Kubernetes(t)
	k := startEncrypted(t)
	k.apply(t, "{apiVersion: v1, kind: ConfigMap, metadata: {name: elsewhere}, data: {state: before}}")
	k.install(t, "history")
	k.install(t, "backup")
	k.awaitGarbageCollector(t, "history", "backup")
	k.kubectl(t, "delete", "configmap", "obsolete", "--namespace=history")
	k.kubectl(t, "delete", "configmap", "obsolete", "--namespace=backup")
	before := k.identities(t, "history") + k.identities(t, "backup")
	k.mustCtl(t, "snapshot", "save", k.file("backup.db"))

	k.kubectl(t, "delete", "namespace", "history", "backup", "--wait=false")
	k.kubectl(t, "delete", "crd", "widgets.history.example.com", "widgets.backup.example.com")
	k.refusesWhileTerminating(t, "history")
	for _, name := range []string{"history", "backup"} {
		k.finishDeletion(t, name)
	}
	k.apply(t, "{apiVersion: v1, kind: ConfigMap, metadata: {name: elsewhere}, data: {state: after}}")
	elsewhere := k.get(t, "{.metadata.resourceVersion} {.data.state}", "configmap", "elsewhere")

	plan := k.mustCtl(t, "undelete", "--namespace=history", "--yes")
	for _, want := range []string{`revive access.*:\n  /registry/secrets/history/password\n  /registry/serviceaccounts/history/default\n`, "bypasses", `node port \d+, address 10\.`} {
		if !regexp.MustCompile(want).MatchString(plan) {
			t.Errorf("the plan lacks %q:\n%s", want, plan)
		}
	}
	k.mustCtl(t, "undelete", "--resource=crd", "--name=widgets.history.example.com", "--yes")
	deletion := regexp.MustCompile(`--deletion=\d+`).FindString(plan) // The controllers may have deleted something since.
	if again := k.mustCtl(t, "undelete", "--namespace=history", deletion, "--yes"); strings.Contains(again, "To be created") {
		t.Errorf("a repeated run moves on:\n%s", again)
	}

	k.compact(t)
	if out, err := k.tryCtl(t, "undelete", "--namespace=backup", "--yes"); err == nil || !strings.Contains(out, "compacted") {
		t.Fatalf("after a compaction: %v\n%s", err, out)
	}
	k.mustCtl(t, "undelete", "--namespace=backup", "--from="+k.file("backup.db"), "--yes")
	k.mustCtl(t, "undelete", "--resource=crd", "--name=widgets.backup.example.com", "--from="+k.file("backup.db"), "--yes")

	// That nothing happens is not a condition to wait for.
	wait := 5 * time.Minute
	if withoutLoad {
		wait = 5 * time.Second
	}
	<-time.After(wait)

	if after := k.identities(t, "history") + k.identities(t, "backup"); after != before {
		t.Errorf("before the deletion:\n%s\nnow:\n%s", before, after)
	}
	for _, name := range []string{"history", "backup"} {
		k.becomes(t, "True True", `{.items[*].status.conditions[?(@.type=="Ready")].status}`, "pods", "--namespace="+name)
		k.becomes(t, "c2VzYW1l", "{.data.password}", "secret", "password", "--namespace="+name)
	}
	k.becomes(t, elsewhere, "{.metadata.resourceVersion} {.data.state}", "configmap", "elsewhere")
}

// startEncrypted starts a control plane that encrypts Secrets, and leaves compactions to the test.
func startEncrypted(t *testing.T) *controlPlane {
	t.Helper()
	file := filepath.Join(t.TempDir(), "encryption.json")
	text := fmt.Sprintf(`{"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
		"resources": [{"resources": ["secrets"], "providers": [{"aesgcm": {"keys": [{"name": "key1", "secret": %q}]}}]}]}`,
		base64.StdEncoding.EncodeToString(make([]byte, 32)))
	etcdtest.OK(t, os.WriteFile(file, []byte(text), 0o600))
	return startControlPlane(t, "--encryption-provider-config="+file, "--etcd-compaction-interval=0")
}

// install creates an application. A Widget owns a ConfigMap, which owns another one: that is the
// shortest chain for which the garbage collector's cache matters.
func (k *controlPlane) install(t *testing.T, name string) {
	t.Helper()
	group := name + ".example.com"
	k.apply(t, strings.ReplaceAll(application, "NAME", name))
	k.becomes(t, "True", `{.status.conditions[?(@.type=="Established")].status}`, "crd", "widgets."+group)
	k.apply(t, fmt.Sprintf("{apiVersion: %s/v1, kind: Widget, metadata: {name: a}}\n---\n{apiVersion: %[1]s/v1, kind: Widget, metadata: {name: b}}", group))

	const dependent = "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s, labels: {app: %s}, ownerReferences: [{apiVersion: %s, kind: %s, name: %s, uid: %s}]}}"
	k.apply(t, fmt.Sprintf(dependent, name+"-owned", name, group+"/v1", "Widget", "a", k.get(t, "{.metadata.uid}", "widgets."+group, "a")))
	k.apply(t, fmt.Sprintf(dependent, name+"-leaf", name, "v1", "ConfigMap", name+"-owned", k.get(t, "{.metadata.uid}", "configmap", name+"-owned")))
	k.becomes(t, "2", "{.status.readyReplicas}", "deployment", "web", "--namespace="+name)
	k.becomes(t, "kube-root-ca.crt", "{.metadata.name}", "configmap", "kube-root-ca.crt", "--namespace="+name)
}

// awaitGarbageCollector returns when the collector knows the CRDs of the applications. It looks for
// new ones every 30 seconds, and never collects the dependents of one that was deleted before that.
func (k *controlPlane) awaitGarbageCollector(t *testing.T, names ...string) {
	t.Helper()
	const orphan = "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s-orphan, ownerReferences: [" +
		"{apiVersion: %[1]s.example.com/v1, kind: Widget, name: none, uid: 00000000-0000-0000-0000-000000000000}]}}"
	for _, name := range names {
		k.apply(t, fmt.Sprintf(orphan, name))
	}
	for _, name := range names {
		k.becomes(t, "", "{.metadata.name}", "configmap", name+"-orphan", "--ignore-not-found")
	}
}

// identities lists the objects of an application with what must be the same afterwards.
func (k *controlPlane) identities(t *testing.T, name string) string {
	t.Helper()
	const path = `{range .items[*]}{.kind} {.metadata.name} {.metadata.uid} {.metadata.deletionTimestamp} {.spec.clusterIP} {.spec.ports[*].nodePort}{"\n"}{end}`
	crd := "widgets." + name + ".example.com"
	return k.get(t, path, "namespace/"+name, "crd/"+crd) + k.get(t, path, crd) + k.get(t, path, "configmaps", "--selector=app="+name) +
		k.get(t, path, "deployments,replicasets,services,secrets,serviceaccounts,configmaps", "--namespace="+name)
}

// refusesWhileTerminating also runs the command of kubectl that the refusal has.
func (k *controlPlane) refusesWhileTerminating(t *testing.T, name string) {
	t.Helper()
	k.becomes(t, "True", `{.status.conditions[?(@.type=="NamespaceFinalizersRemaining")].status}`, "namespace", name)
	out, err := k.tryCtl(t, "undelete", "--namespace="+name, "--yes", "--force")
	advice := regexp.MustCompile("still terminating.*`kubectl ([^`]*)`").FindStringSubmatch(out)
	if err == nil || advice == nil {
		t.Fatalf("while the namespace is terminating: %v\n%s", err, out)
	}
	if shown := k.kubectl(t, strings.Fields(advice[1])...); !strings.Contains(shown, "example.com/hold") {
		t.Errorf("kubectl %s does not name the finalizer:\n%s", advice[1], shown)
	}
}

// finishDeletion removes the finalizer, and waits until the application is gone.
func (k *controlPlane) finishDeletion(t *testing.T, name string) {
	t.Helper()
	k.becomes(t, "True", `{.status.conditions[?(@.type=="NamespaceFinalizersRemaining")].status}`, "namespace", name)
	k.kubectl(t, "patch", "configmap", "held", "--namespace="+name, "--type=merge", `--patch={"metadata": {"finalizers": null}}`)
	k.becomes(t, "", "{.metadata.name}", "namespace", name, "--ignore-not-found")
	k.becomes(t, "", "{.items[*].metadata.name}", "configmaps", "--selector=app="+name)
}

func (k *controlPlane) compact(t *testing.T) {
	t.Helper()
	client := k.etcd.Client(t)
	resp, err := client.Get(t.Context(), "/registry/secrets/history/password")
	if err != nil || len(resp.Kvs) != 1 || !strings.HasPrefix(string(resp.Kvs[0].Value), "k8s:enc:aesgcm:") {
		t.Fatalf("the Secret is not there, or not encrypted: %v", err)
	}
	_, err = client.Compact(t.Context(), resp.Header.Revision, clientv3.WithCompactPhysical())
	etcdtest.OK(t, err)
}

// tryCtl runs etcd-monitor ctl on the etcd of the control plane, and returns all of its output.
func (k *controlPlane) tryCtl(t *testing.T, args ...string) (string, error) {
	t.Helper()
	program, err := binary()
	etcdtest.OK(t, err)

	cert := k.etcd.ClientCert()
	login := []string{"ctl", "--endpoints=" + strings.Join(k.etcd.Endpoints(), ","), "--cacert=" + k.etcd.CA().File, "--cert=" + cert.CertFile, "--key=" + cert.KeyFile}
	out, err := suite.Command(t, program, append(login, args...)...).CombinedOutput()
	return string(out), err
}

func (k *controlPlane) mustCtl(t *testing.T, args ...string) string {
	t.Helper()
	out, err := k.tryCtl(t, args...)
	if err != nil {
		t.Fatalf("ctl %s: %v\n%s", args, err, out)
	}
	return out
}
