package deploytest

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// umbrella returns a chart that has the chart in dir under each alias, with a condition.
func umbrella(t *testing.T, dir string, aliases ...string) string {
	t.Helper()
	parent := t.TempDir()
	etcdtest.OK(t, os.CopyFS(filepath.Join(parent, "charts/etcd-monitor"), os.DirFS(dir)))

	text := "apiVersion: v2\nname: platform\nversion: 1.0.0\ndependencies:\n"
	for _, alias := range aliases {
		text += fmt.Sprintf("  - {name: etcd-monitor, version: '>=0.0.0-0', alias: %s, condition: %[1]s.enabled}\n", alias)
	}
	etcdtest.OK(t, os.WriteFile(filepath.Join(parent, "Chart.yaml"), []byte(text), 0o600))
	return parent
}

// under gives flags of the form --set=a=1,b=2 to each alias, with a name for its cluster.
func under(flags []string, aliases ...string) (all []string) {
	for _, alias := range aliases {
		all = append(all, "--set="+alias+".clusterName="+alias)
		for _, flag := range flags {
			all = append(all, strings.NewReplacer("--set=", "--set="+alias+".", ",", ","+alias+".").Replace(flag))
		}
	}
	return all
}

// An alias alone changes no name or selector.
func TestChartAliasDoesNotChangeNamesOrSelectors(t *testing.T) {
	suite.Kubernetes(t)
	for alias, flags := range map[string][]string{
		"orders": withBackups, "searchEtcd": withOperator, "named": {withBackups[0], "--set=nameOverride=watch"},
	} {
		want := lasting(t, render(t, "my-watch", chart, flags...))
		got := lasting(t, render(t, "my-watch", umbrella(t, chart, alias), under(flags, alias)...))
		if slices.Sort(want); !slices.Equal(slices.Sorted(slices.Values(got)), want) {
			t.Errorf("under the alias %s: %q, want %q", alias, got, want)
		}
	}
}

// Two aliases whose objects would have the same name are rejected. Either of the suggested values resolves
// the conflict, and the other alias keeps its objects.
func TestChartSuggestsFixForAliasNameConflict(t *testing.T) {
	suite.Kubernetes(t)
	advice := regexp.MustCompile(`If (\S+) is new, set (\S+)`)
	for _, tt := range []struct{ release, first, second, values, want string }{
		{"base", "first", "second", "", "set second.nameOverride=second\n"},
		{"base", "etcd-monitor", "searchEtcd", "", "set searchEtcd.nameOverride=search-etcd\n"},
		{"etcd-monitor-second", "first", "second", "", "second.fullnameOverride=etcd-monitor-second-second\n"},
		{"base", "first", "second", "fullnameOverride=same", "second.fullnameOverride=base-second\n"},
	} {
		flags := slices.Clone(small)
		if tt.values != "" {
			flags = append(flags, "--set="+tt.values)
		}
		installed := lasting(t, render(t, tt.release, chart, flags...))

		parent, both := umbrella(t, chart, tt.first, tt.second), under(flags, tt.first, tt.second)
		_, err := rendered(t, tt.release, parent, both...)
		if err == nil || !strings.Contains(err.Error(), tt.want) || !strings.Contains(err.Error(), "Do not rename") {
			t.Fatalf("%v: %v", tt, err)
		}
		printed := advice.FindAllStringSubmatch(err.Error(), 2) // Our own build of Helm prints an error twice.
		if len(printed) != 2 || printed[0][1] == printed[1][1] {
			t.Fatalf("there is no advice for each alias: %v", err)
		}

		for _, match := range printed {
			all := render(t, tt.release, parent, append(both, "--set="+match[2])...)
			valid(t, all)
			now := lasting(t, all)
			if len(now) != 2*len(installed) || slices.ContainsFunc(installed, func(line string) bool { return !slices.Contains(now, line) }) {
				t.Errorf("with %s: %q, want %q and as many others", match[2], now, installed)
			}
		}
	}
}

// With a name of its own, each alias has its own objects, which select only its pods.
func TestChartAliasesGetSeparateObjects(t *testing.T) {
	suite.Kubernetes(t)
	aliases := []string{"orders", "orders-cluster", "searchEtcd"}
	parent := umbrella(t, chart, aliases...)
	const names = "--set=orders.nameOverride=orders,orders-cluster.nameOverride=orders-cluster,searchEtcd.nameOverride=searchEtcd"
	for _, release := range []string{"search-etcd", strings.Repeat("n", 53)} {
		valid(t, render(t, release, parent, append(under(withBackups, aliases...), names)...))

		all := render(t, release, parent, append(under(withOperator, aliases...), names)...)
		valid(t, all)
		if got := len(ofKind(all, "CustomResourceDefinition")); got != 2 {
			t.Errorf("%d CustomResourceDefinitions", got)
		}

		for kind, path := range map[string][]any{
			"Service": {"selector"}, "Deployment": {"selector", "matchLabels"}, "ServiceMonitor": {"selector", "matchLabels"},
			"PodDisruptionBudget": {"selector", "matchLabels"}, "NetworkPolicy": {"podSelector", "matchLabels"},
		} {
			var selected []string
			for _, o := range ofKind(all, kind) {
				selected = append(selected, in[string](t, in[object](t, in[object](t, o, "spec"), path...), "app.kubernetes.io/name"))
			}
			if slices.Sort(selected); !slices.Equal(selected, []string{"orders", "orders-cluster", "search-etcd"}) {
				t.Errorf("the objects of the kind %s select %s", kind, selected)
			}
		}
		for _, o := range ofKind(all, "Deployment") {
			lease := "--lease=team/" + in[string](t, o, "metadata", "name")
			if args := in[[]any](t, podOf(t, o), "containers", 1, "args"); !slices.Contains(args, any(lease)) {
				t.Errorf("%s is not among %s", lease, args)
			}
		}
	}
}

func TestChartRejectsConflictingAliases(t *testing.T) {
	suite.Kubernetes(t)
	parent := umbrella(t, chart, "a", "b")
	external := under([]string{"--set=endpoints={https://10.0.0.1:2379}"}, "a", "b")
	external = append(external, "--set=b.nameOverride=other")
	for values, want := range map[string]string{
		"a.fullnameOverride=same,b.fullnameOverride=same":                     "both have the name same",
		"a.nameOverride=other,a.fullnameOverride=own":                         "both have the label",
		"a.clusterName=default,b.clusterName=default":                         "its own clusterName",
		"a.preset=kubeadm,b.preset=kubeadm,a.endpoints=null,b.endpoints=null": "its own port",
	} {
		if _, err := rendered(t, "base", parent, append(external, "--set="+values)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", values, err, want)
		}
	}

	if _, err := templated(t, "", "preset=kubeadm", "enabled=false"); err == nil || !strings.Contains(err.Error(), "condition") {
		t.Errorf("enabled=false without a condition: %v", err)
	}
}

func TestChartUsesValuesFromParentChart(t *testing.T) {
	suite.Kubernetes(t)
	flags := append(under(withBackups, "a", "b"),
		"--set=a.enabled=true,b.enabled=false,a.imagePullSecrets[0].name=own",
		`--set-json=global={"imageRegistry": "mirror.example.com", "imagePullSecrets": ["own", {"name": "shared"}], "other": 1}`)
	parent := umbrella(t, chart, "a", "b")
	for repository, want := range map[string]string{
		"ghcr.io/etcd-monitor/etcd-monitor": "mirror.example.com/etcd-monitor/etcd-monitor:",
		"own.example.com/monitor":           "own.example.com/monitor:",
	} {
		all := render(t, "base", parent, append(flags, "--set=a.image.repository="+repository)...)
		workloads := append(ofKind(all, "Deployment"), ofKind(all, "CronJob")...)
		if len(workloads) != 2 {
			t.Errorf("%d workloads for one enabled alias", len(workloads))
		}

		for _, o := range workloads {
			pod := podOf(t, o)
			if got := in[string](t, pod, "containers", 0, "image"); !strings.HasPrefix(got, want) {
				t.Errorf("the image is %s, want %s", got, want)
			}
			if got := pod["imagePullSecrets"]; !reflect.DeepEqual(got, []any{object{"name": "own"}, object{"name": "shared"}}) {
				t.Errorf("the Secrets for the registry are %v", got)
			}
		}
	}
}

const openShift = "--api-versions=security.openshift.io/v1"

func TestChartOmitsUserAndGroupIDsOnOpenShift(t *testing.T) {
	suite.Kubernetes(t)
	for flags, fixed := range map[string]bool{
		openShift: false, "--set=openshift=true": false, openShift + " --set=openshift=null": false,
		openShift + " --set=openshift=false": true, "--set=openshift=auto": true,
	} {
		all := render(t, "watch", chart, append(strings.Fields(flags), withBackups...)...)
		for _, kind := range []string{"Deployment", "CronJob"} {
			rights := in[object](t, podOf(t, ofKind(all, kind)[0]), "securityContext")
			for _, key := range []string{"runAsUser", "runAsGroup", "fsGroup"} {
				if (rights[key] != nil) != fixed || !in[bool](t, rights, "runAsNonRoot") {
					t.Errorf("%s: the %s has %v", flags, kind, rights)
				}
			}
		}
	}

	if _, err := templated(t, "", "preset=kubeadm", "openshift=true"); err == nil || !strings.Contains(err.Error(), "only with an external etcd") {
		t.Errorf("with a preset: %v", err)
	}
}

// The output of helm template says what could not be looked up.
func TestChartOutputReportsMissingMonitoringStack(t *testing.T) {
	suite.Kubernetes(t)
	for want, values := range map[string][]string{
		"# No ServiceMonitor and no alerts": {"--set=preset=kubeadm"},
		"# No Prometheus was found":         withOperator,
		"# No Alertmanager was found":       withOperator,
	} {
		if !strings.Contains(string(template(t, "", values...)), want) {
			t.Errorf("%s: %q is missing", values, want)
		}
	}

	if text := string(template(t, "", append([]string{"prometheusOperator.labels.release=stack"}, withOperator...)...)); strings.Contains(text, "\n# No ") {
		t.Error("there is a hint, although the labels are set")
	}
}
