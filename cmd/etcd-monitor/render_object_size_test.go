package main

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// renderLargeFleet runs a render command for clusters that set every key that makes the rules grow.
func renderLargeFleet(t *testing.T, dir string, clusters, selectorLength int, custom string, args ...string) (stdout, stderr string) {
	t.Helper()
	platforms := strings.Fields("systemd debian kubeadm kubespray kops k3s rke2 rke1 k0s microk8s talos openshift pod compose")

	var text strings.Builder
	fmt.Fprintf(&text, "prometheus: {keep_labels: [team, region, environment], custom_rules: {%s}}\nclusters:\n", custom)
	for i := range clusters {
		fmt.Fprintf(&text, "- {name: c%099d, endpoints: ['127.0.0.1:%d'], platform: %s, data_volume: 'instance=~\"%0*d\"',"+
			" labels: {team: payments, region: eu-central-1, environment: production}}\n", i, i+1, platforms[i%len(platforms)], selectorLength, i)
	}

	file := filepath.Join(dir, "monitor.yml")
	write(t, file, text.String())
	code, stdout, stderr := runCommand(t, slices.Concat([]string{"render"}, args, []string{"--config.file=" + file})...)
	if code != cli.ExitOK {
		t.Fatalf("exit code %d: %s", code, stderr)
	}
	return stdout, stderr
}

func TestObjectsOfALargeFleetFitKubectlApply(t *testing.T) {
	long := fmt.Sprintf("{annotations: {own: %s}}", strings.Repeat("a", 100_000))
	for set, custom := range map[string]string{"exporter": "EtcdMemberDown: " + long + ", EtcdQuorumLost: " + long, "native": "", "data-volume": ""} {
		t.Run(set, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir() // The rules name the configuration file.
			objects, stderr := renderLargeFleet(t, dir, 334, 500, custom, "prometheusrule", set)
			contains(t, stderr, nil, []string{"kubectl apply"})

			names, got := map[any]bool{}, map[string]int{}
			for text := range strings.SplitSeq(objects, "\n---\n") {
				var object map[string]any
				etcdtest.OK(t, yaml.Unmarshal([]byte(text+"\n"), &object))

				// kubectl adds these fields before it copies the object.
				metadata := object["metadata"].(map[string]any)
				metadata["annotations"], metadata["namespace"] = map[string]any{}, strings.Repeat("n", 63)
				applied, err := json.Marshal(object)
				etcdtest.OK(t, err)
				if size := len("kubectl.kubernetes.io/last-applied-configuration\n") + len(applied); size > 262144 || names[metadata["name"]] {
					t.Errorf("%s has %d bytes, or its name is taken", metadata["name"], size)
				}

				names[metadata["name"]] = true
				countRules(got, object["spec"].(map[string]any))
			}

			var file map[string]any
			text, _ := renderLargeFleet(t, dir, 334, 500, custom, "rules", set)
			etcdtest.OK(t, yaml.Unmarshal([]byte(text), &file))
			want := map[string]int{}
			countRules(want, file)
			for rule, count := range want {
				if got[rule] != count {
					t.Fatalf("the objects have this rule %d times: %.1500s", got[rule], rule)
				}
			}
			if len(got) != len(want) {
				t.Errorf("the objects have %d rules, want %d", len(got), len(want))
			}
		})
	}
}

// countRules counts each rule with its group. Each cluster's part of a recording rule counts separately.
func countRules(counts map[string]int, file map[string]any) {
	for _, g := range file["groups"].([]any) {
		group := g.(map[string]any)
		for _, r := range group["rules"].([]any) {
			rule := r.(map[string]any)
			for term := range strings.SplitSeq(strings.TrimSpace(fmt.Sprint(rule["expr"])), "\nor ") {
				rule["expr"] = strings.Trim(term, "()") // the parts group their terms anew
				counts[fmt.Sprint(group["name"], group["interval"], rule)]++
			}
		}
	}
}

func TestObjectThatCannotBeDividedGetsAWarning(t *testing.T) {
	_, stderr := renderLargeFleet(t, t.TempDir(), 1, 140_000, "", "prometheusrule", "data-volume")
	contains(t, stderr, []string{"warning", "kubectl apply --server-side"}, nil)
}
