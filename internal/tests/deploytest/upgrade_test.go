package deploytest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestKubernetesReleases installs and upgrades releases where others have been before.
func TestKubernetesReleases(t *testing.T) {
	suite.Kubernetes(t)
	k := startControlPlane(t)
	t.Run("all names are accepted", k.acceptsNames)
	t.Run("an upgrade keeps the objects", k.upgrades)
	t.Run("an upgrade under an alias", k.upgradesAlias)
	t.Run("under another name after an uninstall", k.reinstalls)
}

// small are values for a Deployment, a volume claim and a CronJob.
var small = []string{withBackups[0], "--set=dashboards.enabled=false"}

// release installs or upgrades a release.
func (k *controlPlane) release(t *testing.T, namespace, name, dir string, flags ...string) error {
	t.Helper()
	_, err := k.run(t, "", append([]string{"helm", "upgrade", "--install", name, dir, "--create-namespace", "--namespace=" + namespace}, flags...)...)
	return err
}

// inventory lists the objects of the values small in a namespace, with their UIDs and users.
func (k *controlPlane) inventory(t *testing.T, namespace string) string {
	t.Helper()
	return k.get(t, `{range .items[*]}{.kind} {.metadata.name} {.metadata.uid} {..runAsUser} {..fsGroup}{"\n"}{end}`,
		"--namespace="+namespace, "deployments,services,cronjobs,persistentvolumeclaims,networkpolicies")
}

func (k *controlPlane) acceptsNames(t *testing.T) {
	k.kubectl(t, "create", "namespace", "team")
	var all string
	for _, release := range awkwardReleases {
		text, err := rendered(t, release, chart, small...)
		etcdtest.OK(t, err)
		all += text
	}
	k.apply(t, all, "--dry-run=server", "--validate=strict")
}

// upgrades: objects stay, and pods keep their user on what has OpenShift's API.
func (k *controlPlane) upgrades(t *testing.T) {
	k.apply(t, `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: things.security.openshift.io}, spec: {
		group: security.openshift.io, scope: Cluster, names: {kind: Thing, plural: things},
		versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`)
	k.kubectl(t, "wait", "--for=condition=Established", "--timeout=1m", "customresourcedefinitions", "--all")
	first, second := "first", awkwardReleases[1]
	etcdtest.OK(t, k.release(t, "old", first, earlierChart(t, earlierCommits[0]), small...))
	before := k.inventory(t, "old")

	etcdtest.OK(t, k.release(t, "old", first, chart, "--reset-then-reuse-values"))
	if after := k.inventory(t, "old"); after != before || !strings.Contains(after, "65532") {
		t.Errorf("before the upgrade:\n%safter it:\n%s", before, after)
	}

	etcdtest.OK(t, k.release(t, "old", second, chart, small...))
	if user := k.get(t, "{..runAsUser}", "deployment", second+"-etcd-moni", "--namespace=old"); user != "" {
		t.Errorf("a new release on OpenShift has the user %s", user)
	}
}

// upgradesAlias: an alias keeps its objects, also when a second one joins it.
func (k *controlPlane) upgradesAlias(t *testing.T) {
	values := under(small, "orders")
	etcdtest.OK(t, k.release(t, "alias", "base", umbrella(t, earlierChart(t, earlierCommits[0]), "orders"), values...))
	before := k.inventory(t, "alias")

	etcdtest.OK(t, k.release(t, "alias", "base", umbrella(t, chart, "orders"), values...))
	if after := k.inventory(t, "alias"); after != before {
		t.Errorf("before the upgrade:\n%safter it:\n%s", before, after)
	}

	values = append(values, under(small, "search")...)
	values = append(values, "--set=search.nameOverride=search")
	etcdtest.OK(t, k.release(t, "alias", "base", umbrella(t, chart, "orders", "search"), values...))
	if got := k.get(t, "{.items[*].metadata.name}", "deployments", "--namespace=alias"); got != "base-etcd-monitor base-search" {
		t.Errorf("with a second alias, the Deployments are %s", got)
	}
}

// reinstalls: what an uninstall leaves behind is used, or the error says how to.
func (k *controlPlane) reinstalls(t *testing.T) {
	values := []string{"--set=preset=external,operator.enabled=true,replicas=1,storage.file.enabled=true,dashboards.enabled=false,fullnameOverride=monitor"}
	etcdtest.OK(t, k.release(t, "one", "first", chart, values...))
	k.helm(t, "uninstall", "first", "--namespace=one")

	const reuse = "storage.file.volume.persistentVolumeClaim.claimName=monitor-history"
	if err := k.release(t, "one", "second", chart, values...); err == nil || !strings.Contains(err.Error(), reuse) {
		t.Fatalf("with the claim of another release: %v", err)
	}
	etcdtest.OK(t, k.release(t, "one", "second", chart, append(values, "--set="+reuse)...))
	etcdtest.OK(t, k.release(t, "two", "third", chart, values...))

	next := t.TempDir()
	etcdtest.OK(t, os.CopyFS(next, os.DirFS(chart)))
	file := filepath.Join(next, "files/crds/etcd.clay.io_etcdclusters.yaml")
	etcdtest.OK(t, os.WriteFile(file, []byte(strings.Replace(string(read(t, file)), "name: Age", "name: Since", 1)), 0o600))
	err := k.release(t, "two", "third", next, values...)
	if err == nil {
		t.Fatal("the release goes on with outdated CustomResourceDefinitions")
	}

	for line := range strings.Lines(err.Error()) {
		if command, ok := strings.CutPrefix(line, "  kubectl "); ok {
			k.kubectl(t, strings.Fields(command)...)
		}
	}
	etcdtest.OK(t, k.release(t, "two", "third", next, values...))
	if got := k.get(t, "{..additionalPrinterColumns[*].name}", "customresourcedefinition", "etcdclusters.etcd.clay.io"); !strings.Contains(got, "Since") {
		t.Errorf("the columns after the upgrade: %s", got)
	}
}
