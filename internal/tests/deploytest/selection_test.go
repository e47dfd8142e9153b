package deploytest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// selects: the objects get the labels that the servers ask for, or the notes say who ignores them.
func (k *controlPlane) selects(t *testing.T) {
	k.kubectl(t, "create", "namespace", "orchard")
	k.kubectl(t, "label", "namespace", "orchard", "team=fruit")
	install := func(flags ...string) (string, error) {
		return k.run(t, "", append([]string{
			"helm", "install", "new", chart, "--namespace=orchard", "--dry-run=server", "--set=endpoints={http://127.0.0.1:1}",
			"--set=dashboards.enabled=false,alertmanager.receivers.info.slackConfigs[0].channel=a",
		}, flags...)...)
	}

	const stack = "{matchLabels: {release: stack}}"
	type server struct{ objects, namespaces string }
	for _, c := range []struct {
		name        string
		servers     []server
		label, note string
	}{
		{
			name: "all operators", label: "release: stack", note: "team",
			servers: []server{{namespaces: "{matchLabels: {team: fruit}}", objects: `{matchExpressions: [
				{key: release, operator: In, values: [old, stack, apps]}, {key: release, operator: NotIn, values: [old]},
				{key: wanted, operator: Exists}, {key: hidden, operator: DoesNotExist}]}`}},
		},
		{
			name: "one value suits both", label: "release: stack",
			servers: []server{
				{objects: "{matchExpressions: [{key: release, operator: In, values: [apps, stack]}]}", namespaces: "{}"},
				{objects: stack, namespaces: "{}"},
			},
		},
		{
			name: "the first looks elsewhere", label: "release: stack", note: "Not every",
			servers: []server{
				{objects: "{matchLabels: {release: other}}", namespaces: "{matchLabels: {kubernetes.io/metadata.name: nuts}}"},
				{objects: stack, namespaces: "{}"},
			},
		},
		{
			name: "the first keeps the objects", label: "release: first", note: "Not every",
			servers: []server{
				{objects: "{matchLabels: {release: first}}", namespaces: "{matchLabels: {team: fruit}}"},
				{objects: stack, namespaces: "{}"},
			},
		},
		{
			name: "the chart's own labels stay", label: "app.kubernetes.io/instance: new", note: "WARNING: no",
			servers: []server{{objects: "{matchExpressions: [{key: app.kubernetes.io/instance, operator: In, values: [other]}]}", namespaces: "null"}},
		},
		{name: "no namespace selector", label: "release: stack", note: "WARNING: no", servers: []server{{objects: stack, namespaces: "null"}}},
		{name: "no object selector", note: "WARNING: no", servers: []server{{objects: "null", namespaces: "{}"}}},
	} {
		for i, s := range c.servers {
			const head = "{apiVersion: monitoring.coreos.com/v1, kind: %s, metadata: {name: s%d, namespace: default}, spec: {%s}}"
			fields := func(name string) string {
				return fmt.Sprintf("%[1]sSelector: %[2]s, %[1]sNamespaceSelector: %[3]s,", name, s.objects, s.namespaces)
			}
			servers := fmt.Sprintf(head+"\n---\n"+head, "Prometheus", i, fields("rule")+fields("serviceMonitor"), "Alertmanager", i, fields("alertmanagerConfig"))
			_, err := k.run(t, "---\n"+servers, "kubectl", "create", "--filename=-")
			etcdtest.OK(t, err)
		}
		out, err := install()
		etcdtest.OK(t, err)
		k.kubectl(t, "delete", "prometheuses,alertmanagers", "--all", "--namespace=default")

		manifest, notes, _ := strings.Cut(out, "\nNOTES:")
		if strings.Count(manifest, "\n    "+c.label) < strings.Count(manifest, "\napiVersion: monitoring.coreos.com") {
			t.Errorf("%s: an object lacks the label %s", c.name, c.label)
		}
		if c.note == "" && strings.Contains(notes, "select") || c.note != "" && strings.Count(notes, c.note) != 3 {
			t.Errorf("%s: want %q for each kind: %s", c.name, c.note, notes)
		}
	}

	k.kubectl(t, "create", "role", "owner", "--namespace=orchard", "--verb=*", "--resource=*.*")
	k.kubectl(t, "create", "rolebinding", "owner", "--namespace=orchard", "--role=owner", "--user=owner")
	etcdtest.Eventually(t, startLimit, "the owner's rights apply", func() bool {
		_, err := k.run(t, "", "kubectl", "get", "secrets", "--namespace=orchard", "--as=owner")
		return err == nil
	})
	if _, err := install("--kube-as-user=owner"); err == nil || !strings.Contains(err.Error(), "set prometheusOperator.labels") {
		t.Errorf("the owner of the namespace gets no advice: %v", err)
	}
	out, err := install("--kube-as-user=owner", "--set=prometheusOperator.labels.release=stack")
	if err != nil || strings.Count(out, "Helm has not checked") != 3 {
		t.Errorf("with labels, want a note for each kind: %v", err)
	}
}
