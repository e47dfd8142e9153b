package deploytest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// annotationsIn returns the annotations of each alert in groups of rules.
func annotationsIn(groups []any) (all []object) {
	for _, group := range groups {
		fields, _ := group.(object)
		list, _ := fields["rules"].([]any)
		for _, r := range list {
			if annotations, ok := r.(object)["annotations"].(object); ok {
				all = append(all, annotations)
			}
		}
	}
	return all
}

// withoutCommands removes from groups of rules what the chart adapts to its pods.
func withoutCommands(groups ...any) []any {
	for _, annotations := range annotationsIn(groups) {
		delete(annotations, "command")
		delete(annotations, "run_on")
	}
	return groups
}

// commandsOfAlerts returns what alerts about the cluster "default" run in a pod, without those that need a
// fault or half a minute.
func commandsOfAlerts(t *testing.T, manifest []byte) (commands [][]string) {
	t.Helper()
	inPod, name := regexp.MustCompile(` -- ([^>|]+)`), regexp.MustCompile(`--cluster='.*\}\}'`)
	slow := regexp.MustCompile(`diagnose|repair|--live`)
	for _, annotations := range annotationsIn(groupsIn(t, documents(t, manifest))) {
		line := name.ReplaceAllString(fmt.Sprint(annotations["command"]), "--cluster=default")
		if m := inPod.FindStringSubmatch(line); m != nil && !slow.MatchString(line) {
			commands = append(commands, strings.Fields(m[1]))
		}
	}
	if len(commands) < 5 {
		t.Fatalf("only %q", commands)
	}
	slices.SortFunc(commands, slices.Compare)
	return slices.CompactFunc(commands, slices.Equal)
}

func TestChartAlertCommandsUseKubectlExec(t *testing.T) {
	suite.Kubernetes(t)
	ofAServer := regexp.MustCompile(`/etc/|/var/|journalctl|-- curl|exporter's host`)
	for kind, values := range map[string]string{"DaemonSet": "preset=kubeadm", "Deployment": "endpoints={127.0.0.1:1}"} {
		manifest := template(t, "", values, "prometheusOperator.enabled=true")
		workload := in[object](t, objects(t, manifest)[kind], "metadata")
		start := fmt.Sprintf("kubectl -n %s exec %s/%s -- etcd-monitor ", workload["namespace"], strings.ToLower(kind), workload["name"])

		inPods := 0
		for _, annotations := range annotationsIn(groupsIn(t, documents(t, manifest))) {
			text := fmt.Sprint(annotations["command"], " on ", annotations["run_on"])
			if ofAServer.MatchString(text) {
				t.Errorf("%s: %s", kind, text)
			}
			if strings.HasPrefix(text, start) {
				inPods++
			}
		}
		if inPods < 40 {
			t.Errorf("only %d commands begin with %q", inPods, start)
		}
	}
}
