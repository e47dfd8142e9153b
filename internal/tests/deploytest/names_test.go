package deploytest

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Values that together give every kind of object: the operator excludes backups.
var (
	withBackups = []string{
		"--set=endpoints={https://10.0.0.1:2379},replicas=1,storage.file.enabled=true,backup.enabled=true,backup.address=s3://bucket",
		"--set=prometheusOperator.enabled=true,alertmanager.config=text",
	}
	withOperator = []string{
		"--set=preset=external,operator.enabled=true,operator.namespaces={*},prometheusOperator.enabled=true",
		"--set=alertmanager.receivers.critical.webhookConfigs[0].url=https://alerts.example.com",
	}
)

// earlierCommits have charts that are installed somewhere.
var earlierCommits = []string{"53d90dc6", "e938cee8"}

// earlierChart returns the directory with the chart of a commit.
func earlierChart(t *testing.T, commit string) string {
	t.Helper()
	archive, err := suite.Command(t, "git", "-C", "..", "archive", commit, "deploy/"+chart).Output()
	if err != nil {
		t.Skipf("*** NOT TESTED: this checkout lacks the commit %s: %v ***", commit, err)
	}

	dir := t.TempDir()
	unpack := suite.Command(t, "tar", "-xC", dir)
	unpack.Stdin = bytes.NewReader(archive)
	etcdtest.OK(t, unpack.Run())
	return filepath.Join(dir, "deploy", chart)
}

// rendered returns the output of "helm template" for the namespace "team".
func rendered(t *testing.T, release, dir string, flags ...string) (string, error) {
	t.Helper()
	offline := &controlPlane{programs: tools(t), dir: t.TempDir()}
	return offline.run(t, "", append([]string{"helm", "template", release, dir, "--namespace=team"}, flags...)...)
}

// render returns all objects of a release in the namespace "team".
func render(t *testing.T, release, dir string, flags ...string) []object {
	t.Helper()
	text, err := rendered(t, release, dir, flags...)
	etcdtest.OK(t, err)
	return documents(t, []byte(text))
}

func ofKind(all []object, kind string) []object {
	return slices.DeleteFunc(slices.Clone(all), func(o object) bool { return o["kind"] != kind })
}

// identity returns the kind and the name of an object.
func identity(t *testing.T, o object) string {
	t.Helper()
	return in[string](t, o, "kind") + " " + in[string](t, o, "metadata", "name")
}

// podOf returns the specification of the pods of an object, or nil if it has none.
func podOf(t *testing.T, o object) object {
	t.Helper()
	switch o["kind"] {
	case "Deployment", "DaemonSet":
		return in[object](t, o, "spec", "template", "spec")
	case "CronJob":
		return in[object](t, o, "spec", "jobTemplate", "spec", "template", "spec")
	}
	return nil
}

// lasting describes what an upgrade must keep of each object: name, selector, user and groups.
func lasting(t *testing.T, all []object) (lines []string) {
	t.Helper()
	for _, o := range all {
		line := identity(t, o)
		if spec, ok := o["spec"].(object); ok {
			line += fmt.Sprint(" ", spec["selector"], spec["podSelector"])
		}
		if pod := podOf(t, o); pod != nil {
			line += fmt.Sprint(" ", pod["securityContext"])
		}
		lines = append(lines, line)
	}
	return lines
}

// An upgrade keeps the names, selectors and users of every object.
func TestChartUpgradeKeepsNamesAndSelectors(t *testing.T) {
	suite.Kubernetes(t)
	n := func(length int) string { return strings.Repeat("n", length) }
	for _, tt := range []struct {
		release, name, backup string
		flags                 []string
	}{
		{"etcd-monitor", "etcd-monitor", "etcd-monitor-backup", withBackups},
		{"my-etcd-monitor-2", "my-etcd-monitor-2", "", withOperator},
		{"prod", "prod-etcd-monitor", "prod-etcd-monitor-backup", []string{"--set=preset=kubeadm,backup.enabled=true"}},
		{"no", "no-etcd-monitor", "no-etcd-monitor-backup", []string{"--set=preset=talos,backup.enabled=true"}},
		{n(40), n(40) + "-etcd-monitor", n(40) + "-etcd-backup", withBackups},
		{n(45), n(45) + "-etcd-monitor", n(45) + "-backup", withBackups},
		{n(53), n(53) + "-etcd-moni", "", withOperator},
	} {
		t.Run(tt.release, func(t *testing.T) {
			all := render(t, tt.release, chart, tt.flags...)
			for kind, want := range map[string]string{"Service": tt.name, "Deployment": tt.name, "DaemonSet": tt.name, "CronJob": tt.backup} {
				for _, o := range ofKind(all, kind) {
					if got := identity(t, o); got != kind+" "+want {
						t.Errorf("%s, want %s", got, want)
					}
				}
			}

			now := lasting(t, all)
			for _, commit := range earlierCommits {
				for _, line := range lasting(t, render(t, tt.release, earlierChart(t, commit), tt.flags...)) {
					if !slices.Contains(now, line) {
						t.Errorf("%s had %s, which is not among %q", commit, line, now)
					}
				}
			}
		})
	}
}

// awkwardReleases are legal names of releases, some of which could be taken for each other.
var awkwardReleases = []string{
	strings.Repeat("n", 52) + "a", strings.Repeat("n", 52) + "b", "a.b", "a-b", "1st", "etcd-1st",
	strings.Repeat("n", 44) + ".a", "1" + strings.Repeat(".n", 26),
}

// valid checks the limits of Kubernetes, the namespace, and that no two objects are the same.
func valid(t *testing.T, all []object) {
	t.Helper()
	const part = `[a-z0-9]([-a-z0-9]*[a-z0-9])?`
	subdomain, service := regexp.MustCompile(`^`+part+`(\.`+part+`)*$`), regexp.MustCompile(`^[a-z][^.]{0,62}$`)
	label := regexp.MustCompile(`^\w([-.\w]{0,61}\w)?$`)

	seen := map[string]bool{}
	for _, o := range all {
		kind, name := in[string](t, o, "kind"), in[string](t, o, "metadata", "name")
		if !subdomain.MatchString(name) || kind == "Service" && !service.MatchString(name) || kind == "CronJob" && len(name) > 52 {
			t.Errorf("%s %s: the name is invalid", kind, name)
		}
		if seen[identity(t, o)] {
			t.Errorf("%s %s exists twice", kind, name)
		}
		seen[identity(t, o)] = true

		metadata := in[object](t, o, "metadata")
		if global := strings.HasPrefix(kind, "Cluster") || kind == "CustomResourceDefinition"; global == (metadata["namespace"] == "team") {
			t.Errorf("%s %s has the namespace %v", kind, name, metadata["namespace"])
		}
		labels, _ := metadata["labels"].(object)
		for key := range labels {
			if !label.MatchString(in[string](t, labels, key)) {
				t.Errorf("%s %s: the label %s is invalid", kind, name, key)
			}
		}
	}
}

// All legal names of releases can be installed side by side.
func TestChartAcceptsAnyValidReleaseName(t *testing.T) {
	suite.Kubernetes(t)
	for _, flags := range [][]string{withBackups, append([]string{"--set=operator.crds=false"}, withOperator...)} {
		var all []object
		for _, release := range awkwardReleases {
			all = append(all, render(t, release, chart, flags...)...)
		}
		valid(t, all)
	}
}

func TestChartAppliesNameOverrides(t *testing.T) {
	suite.Kubernetes(t)
	long := strings.Repeat("n", 70)
	for _, tt := range []struct{ release, values, want string }{
		{"prod", "nameOverride=watch", "prod-watch watch"},
		{"my-watch", "nameOverride=watch", "my-watch watch"},
		{"prod", "fullnameOverride=watch", "watch etcd-monitor"},
		{"prod", "nameOverride=1,fullnameOverride=no", "no 1"},
		{"prod", "nameOverride=" + long, `prod-n{49}-\w{8} n{54}-\w{8}`},
		{"prod", "fullnameOverride=" + long, `n{54}-\w{8} etcd-monitor`},
	} {
		for _, flags := range [][]string{withBackups, withOperator} {
			all := render(t, tt.release, chart, append([]string{"--set-string=" + tt.values}, flags...)...)
			valid(t, all)

			workload := ofKind(all, "Deployment")[0]
			name := in[string](t, workload, "metadata", "name")
			got := name + " " + in[string](t, workload, "spec", "selector", "matchLabels", "app.kubernetes.io/name")
			if !regexp.MustCompile("^" + tt.want + "$").MatchString(got) {
				t.Errorf("%s: name and label are %s, want %s", tt.values, got, tt.want)
			}
			if got := in[string](t, podOf(t, workload), "volumes", 0, "configMap", "name"); got != name {
				t.Errorf("%s: the pods mount %s", tt.values, got)
			}
		}
	}

	if _, err := templated(t, "", "preset=kubeadm", "fullnameOverride=My Monitor"); err == nil || !strings.Contains(err.Error(), "fullnameOverride") {
		t.Errorf("an invalid name: %v", err)
	}
}
