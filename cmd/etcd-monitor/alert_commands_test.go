package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// alertCommands returns the commands that the alerts of a rule file have for a cluster.
func alertCommands(t *testing.T, ruleFile, cluster string) []string {
	t.Helper()
	return expandCommands(t, ruleFile, map[string]string{"cluster": cluster, "alarm": "NOSPACE"})
}

// expandCommands returns the commands that the alerts of a rule file have with the given labels.
func expandCommands(t *testing.T, ruleFile string, labels map[string]string) (commands []string) {
	t.Helper()
	var file struct {
		Groups []struct {
			Rules []struct{ Annotations map[string]string }
		}
	}
	etcdtest.OK(t, yaml.Unmarshal([]byte(ruleFile), &file))

	functions := template.FuncMap{"reReplaceAll": func(pattern, replacement, text string) string {
		return regexp.MustCompile(pattern).ReplaceAllString(text, replacement)
	}}
	for _, group := range file.Groups {
		for _, r := range group.Rules {
			parsed, err := template.New("").Option("missingkey=zero").Funcs(functions).Parse("{{ $labels := . }}" + r.Annotations["command"])
			etcdtest.OK(t, err)
			var line strings.Builder
			etcdtest.OK(t, parsed.Execute(&line, labels))
			if line.Len() > 0 {
				commands = append(commands, line.String())
			}
		}
	}
	return commands
}

// commandsForCluster returns the different commands of a rule file that talk to etcd.
func commandsForCluster(t *testing.T, ruleFile, cluster string) []string {
	t.Helper()
	toEtcd := regexp.MustCompile(`^(etcdctl|etcd-monitor (diagnose|ctl))`)
	all := slices.DeleteFunc(alertCommands(t, ruleFile, cluster), func(line string) bool { return !toEtcd.MatchString(line) })
	slices.Sort(all)
	if all = slices.Compact(all); len(all) < 8 {
		t.Fatalf("only %q", all)
	}
	return all
}

func TestCommandsOfAlertsHaveNoPlaceholders(t *testing.T) {
	unfilled := regexp.MustCompile(`\$[{A-Za-z_]|\b[A-Z]{3,}\b`)
	for _, name := range rules.Names {
		for _, line := range alertCommands(t, fileText(t, filepath.Join(repo, "rules", rules.FileName(name))), "prod") {
			if unfilled.MatchString(line) {
				t.Errorf("%s has a variable or a placeholder", line)
			}
		}
	}
}

// A repeated message is pasted again, when the first backup may be the only one with the deleted keys.
func TestCommandsOfAlertsNeverOverwriteBackups(t *testing.T) {
	toFile := regexp.MustCompile(`snapshot save \S*[^/\s](\s|$)`)
	for _, name := range rules.Names {
		for _, line := range alertCommands(t, fileText(t, filepath.Join(repo, "rules", rules.FileName(name))), "prod") {
			if toFile.MatchString(line) {
				t.Errorf("%s does not save to a directory", line)
			}
		}
	}
}

func TestCommandsOfAlertsShellQuoteClusterNames(t *testing.T) {
	suite.Integration(t)
	for _, name := range []string{"prod", `it's "$(echo x)" \ #: {{ . }}`, "'; echo `echo x` '", "-ü *"} {
		text, err := rules.Render(rules.Exporter, rules.Options{ConfigFile: "/" + name, StatusPage: "http://127.0.0.1"})
		etcdtest.OK(t, err)

		for _, line := range commandsForCluster(t, string(text), name) {
			out, err := suite.Command(t, "bash", "-uc", `etcd-monitor() { printf '<%s>' "$@"; }; `+line).CombinedOutput()
			if want := "<--config.file=/" + name + "><--cluster=" + name + ">"; err != nil || !strings.Contains(string(out), want) {
				t.Errorf("%s has the arguments %s, want %s: %v", line, out, want, err)
			}
		}
	}
}

func TestAlertCommandFetchesEventsFromConfiguredURL(t *testing.T) {
	for api, want := range map[string]string{
		"{}":                        "http://localhost:8080/api/v1/events",
		"{host: '::1', port: 9000}": "'http://[::1]:9000/api/v1/events'",
		"{external_url: 'https://example.com/etcd/'}": "https://example.com/etcd/api/v1/events",
	} {
		file := filepath.Join(t.TempDir(), "monitor.yml")
		etcdtest.OK(t, os.WriteFile(file, []byte("api: "+api), 0o600))
		_, rendered, _ := runCommand(t, "render", "rules", "--config.file="+file)

		asksForEvents := func(line string) bool {
			return strings.Contains(line, " "+want+" ") && strings.HasSuffix(line, "'cluster=it%27s'")
		}
		if !slices.ContainsFunc(alertCommands(t, rendered, "it's"), asksForEvents) {
			t.Errorf("with %s, no command asks %s", api, want)
		}
	}
}

// Each command works with the exporter's configuration, and refuses without it, although an etcd answers.
func TestCommandsOfAlertsReachOnlyTheirCluster(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	program, endpoint := buildtest.Program(t, buildtest.Exporter), etcdtest.New(t, etcdtest.Options{}).Member(0).ClientURL()
	file := filepath.Join(t.TempDir(), "my monitor.yml")
	configure := func(name string) {
		text := "clusters: [{name: first, endpoints: ['127.0.0.1:1']}, {name: " + name + ", endpoints: ['" + endpoint + "']}]"
		etcdtest.OK(t, os.WriteFile(file, []byte(text), 0o600))
	}
	paste := func(line string) (string, int) {
		line = strings.Replace(line, "--live=30s", "--live=2s", 1)
		cmd := suite.Command(t, "bash", "-o", "pipefail", "-uc", `etcd-monitor() { "$0" "$@"; }; `+line, program)
		cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), "ETCDCTL_ENDPOINTS="+endpoint)
		out, _ := cmd.CombinedOutput() // The exit code tells.
		return string(out), cmd.ProcessState.ExitCode()
	}

	configure("default")
	_, rendered, _ := runCommand(t, "render", "rules", "--config.file="+file)
	lines := commandsForCluster(t, rendered, "default")
	for _, line := range lines {
		if out, code := paste(line); code != 0 && code != exitDegraded { // A busy machine makes the member slow.
			t.Errorf("%s: exit code %d: %s", line, code, out)
		}
	}

	refused := func(where string) {
		for _, line := range lines {
			if out, code := paste(line); code == 0 || !strings.Contains(out, "run this command on the exporter's host") {
				t.Errorf("%s %s: exit code %d: %s", line, where, code, out)
			}
		}
	}
	configure("other")
	refused("on the host of another exporter")
	etcdtest.OK(t, os.Remove(file))
	refused("on a host without a configuration")
}

// nativeRules returns the output of "render rules native" for a configuration.
func nativeRules(t *testing.T, configuration string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "monitor.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte(configuration), 0o600))
	code, rendered, stderr := runCommand(t, "render", "rules", "native", "--config.file="+file)
	if code != 0 {
		t.Fatal(stderr)
	}
	return rendered
}

func TestNativeCommandsFollowPlatform(t *testing.T) {
	const explain = " | etcd-monitor explain"
	journal := func(unit string) string { return "journalctl -u " + unit + " --since=-2h" + explain }
	readsLog := map[string]string{
		"systemd": journal("etcd"), "debian": journal("etcd"), "kubespray": journal("etcd"),
		"k3s": journal("k3s"), "k0s": journal("k0scontroller"), "microk8s": journal("snap.microk8s.daemon-etcd"),

		"kubeadm":    "etcd-monitor explain /var/log/pods/kube-system_etcd-*/etcd/*.log",
		"rke2":       "etcd-monitor explain /var/log/pods/kube-system_etcd-*/etcd/*.log",
		"static-pod": "etcd-monitor explain /var/log/pods/*/etcd/*.log",
		"openshift":  "etcd-monitor explain /var/log/pods/openshift-etcd_etcd-*/etcd/*.log",
		"kops":       "etcd-monitor explain /var/log/etcd.log",
		"rke1":       "docker logs etcd 2>&1" + explain,
		"compose":    "docker compose logs" + explain,
		"pod":        "kubectl logs etcd-0id -c etcd" + explain,
		"talos":      "talosctl -n fd00::1 logs etcd" + explain,
	}

	// One configuration has a cluster on each platform, and another label for their names.
	fleet := "prometheus: {cluster_label: etcd}\nclusters:\n- {name: other, endpoints: ['127.0.0.1:1']}\n"
	for _, name := range platform.Names() {
		fleet += "- {name: " + name + ", platform: " + name + ", endpoints: ['" + name + ".invalid:1']}\n"
	}
	together, bundled := nativeRules(t, fleet), nativeRules(t, "{}")

	for _, name := range platform.Names() {
		labels := map[string]string{"etcd": name, "instance": "[fd00::1]:2381", "pod": "etcd-0$(id)"}
		alone := nativeRules(t, "etcd: {platform: "+name+"}")
		commands := expandCommands(t, alone, labels)
		if !slices.Contains(commands, readsLog[name]) {
			t.Errorf("%s: no command is %q: %q", name, readsLog[name], commands)
		}
		if !slices.Equal(expandCommands(t, together, labels), commands) {
			t.Errorf("%s has other commands as one of several platforms", name)
		}

		hasUnit := readsLog[name] == journal("etcd")
		if hasUnit != (alone == bundled) || hasUnit != strings.Contains(strings.Join(commands, "\n"), "journalctl -u etcd ") {
			t.Errorf("%s has a unit named etcd: %t, but its commands are %q", name, hasUnit, commands)
		}
	}

	if other := map[string]string{"etcd": "other"}; !slices.Equal(expandCommands(t, together, other), expandCommands(t, bundled, other)) {
		t.Error("a cluster without a platform has lost the bundled commands")
	}
}

func TestNativeCommandsNameMemberBehindExporter(t *testing.T) {
	labels := map[string]string{"cluster": "prod", "instance": "prod/cp-1", "member": "cp-1"}
	for name, want := range map[string]string{"talos": "talosctl -n cp-1 logs etcd", "pod": "kubectl logs cp-1 -c etcd"} {
		commands := expandCommands(t, nativeRules(t, "etcd: {platform: "+name+"}"), labels)
		if !slices.Contains(commands, want+" | etcd-monitor explain") {
			t.Errorf("%s: no command begins with %q: %q", name, want, commands)
		}
	}
}

func TestNativeCommandsNeedNoShellOnTalos(t *testing.T) {
	rendered := nativeRules(t, "etcd: {platform: talos}")
	if strings.Contains(rendered, ", as root") {
		t.Error("a command runs on a node")
	}

	fromAfar := regexp.MustCompile(`^(talosctl (etcd|logs) |etcd-monitor check prometheus )`)
	for _, line := range alertCommands(t, rendered, "prod") {
		if !fromAfar.MatchString(line) {
			t.Errorf("without a member, the command is %s", line)
		}
	}
}
