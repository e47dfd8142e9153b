package deploytest

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// advised returns the commands that the manual runs with kubectl exec, without redirections.
func advised(t *testing.T) (commands [][]string) {
	t.Helper()
	manual := read(t, "../docs/kubernetes.md")
	for _, m := range regexp.MustCompile("kubectl .*exec .* -- (etcd-monitor [^>`\n]+)").FindAllSubmatch(manual, -1) {
		commands = append(commands, strings.Fields(string(m[1])))
	}
	if len(commands) < 6 {
		t.Fatalf("only %q", commands)
	}
	return commands
}

// enterContainer takes a root directory, a working directory, the source, path and mode of each
// volume, "--" and a command. It runs that as a user that OpenShift might choose.
const enterContainer = `root=$1 cwd=$2; shift 2
mount --bind "$root" "$root"; mount -t proc proc "$root/proc"
while [ "$1" != -- ]; do mkdir -p "$root$2"; mount --bind -o "$3" "$1" "$root$2"; shift 3; done; shift
mount -o remount,bind,ro "$root"
exec unshare --root="$root" --wd="$cwd" --setuid=1000650000 --setgid=0 "$@"`

// sandbox runs the containers of a pod in a read-only root with nothing but our programs.
type sandbox struct{ root, volumes string }

func newSandbox(t *testing.T, pod object, config string) sandbox {
	t.Helper()
	if out, err := suite.Command(t, "unshare", "--mount", "--pid", "--fork", "--mount-proc", "true").CombinedOutput(); err != nil {
		t.Skipf("*** NOT TESTED: only root may create namespaces: %v: %s ***", err, out)
	}
	s := sandbox{t.TempDir(), t.TempDir()}
	directory := func(mode os.FileMode, path ...string) {
		etcdtest.OK(t, os.MkdirAll(filepath.Join(path...), mode))
		etcdtest.OK(t, os.Chmod(filepath.Join(path...), mode))
	}
	for _, name := range []string{"", "bin", "proc", "dev"} {
		directory(0o755, s.root, name)
	}
	for _, volume := range in[[]any](t, pod, "volumes") {
		directory(0o777, s.volumes, in[string](t, volume.(object), "name"))
	}

	etcdtest.OK(t, os.WriteFile(filepath.Join(s.volumes, "config/etcd-monitor.yml"), []byte(config), 0o644))
	for _, build := range []func() (string, error){binary, operatorBinary} {
		program, err := build()
		etcdtest.OK(t, err)
		etcdtest.OK(t, os.WriteFile(filepath.Join(s.root, "bin", filepath.Base(program)), read(t, program), 0o755))
	}
	return s
}

// run runs a command in a container, with its variables and volumes.
func (s sandbox) run(t *testing.T, container object, command ...string) (stdout, stderr string) {
	t.Helper()
	args := []string{"--mount", "--pid", "--fork", "sh", "-euc", enterContainer, "sh", s.root, in[string](t, container, "workingDir")}
	for _, m := range in[[]any](t, container, "volumeMounts") {
		mount, mode := m.(object), "rw"
		if readOnly, _ := mount["readOnly"].(bool); readOnly {
			mode = "ro"
		}
		args = append(args, filepath.Join(s.volumes, in[string](t, mount, "name")), in[string](t, mount, "mountPath"), mode)
	}

	cmd := suite.Command(t, "unshare", slices.Concat(args, []string{"--"}, command)...)
	cmd.Env = []string{"PATH=/bin:/usr/bin"}
	variables, _ := container["env"].([]any)
	for _, v := range variables {
		if _, computed := v.(object)["valueFrom"]; computed {
			continue // GOMEMLIMIT, which only a kubelet can fill in
		}
		cmd.Env = append(cmd.Env, in[string](t, v.(object), "name")+"="+in[string](t, v.(object), "value"))
	}

	var messages bytes.Buffer
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		t.Errorf("%s: %v: %s%.2000s", command, err, &messages, out)
	}
	return string(out), messages.String()
}

// argsOf returns the program of a container, followed by its arguments.
func argsOf(t *testing.T, program string, container object) []string {
	t.Helper()
	command := []string{program}
	for _, arg := range in[[]any](t, container, "args") {
		command = append(command, arg.(string))
	}
	return command
}

// What the manual and the runbooks advise works in the pods, under any user.
func TestChartPodsCanRunDocumentedCommands(t *testing.T) {
	suite.Kubernetes(t)
	tools(t)
	endpoints := "endpoints={" + etcdtest.New(t, etcdtest.Options{}).Member(0).ClientURL() + "}"
	commands := append(advised(t), strings.Fields("etcd-monitor ctl snapshot save before.db"), strings.Fields("etcd-monitor check config"))
	for _, values := range []string{"operator.enabled=true", "backup.enabled=true,backup.volume.nfs.server=nas"} {
		manifest := template(t, "", openShift, endpoints, values, "prometheusOperator.enabled=true")
		made := objects(t, manifest)
		pod := podOf(t, made["Deployment"])
		s := newSandbox(t, pod, in[string](t, made["ConfigMap"], "data", "etcd-monitor.yml"))
		exporter := in[object](t, pod, "containers", 0)

		if job := made["CronJob"]; job != nil {
			container := in[object](t, podOf(t, job), "containers", 0)
			s.run(t, container, argsOf(t, "etcd-monitor", container)...)
			backups, err := filepath.Glob(filepath.Join(s.volumes, "backup/default/*.db"))
			if err != nil || len(backups) != 1 {
				t.Fatalf("backups: %s, %v", backups, err)
			}
			file := "/backup/default/" + filepath.Base(backups[0])
			s.run(t, exporter, "etcd-monitor", "ctl", "census", file)
			s.run(t, exporter, "etcd-monitor", "ctl", "snapshot", "check", file, "--work-dir=/tmp")
		} else {
			container := in[object](t, pod, "initContainers", 0)
			s.run(t, container, argsOf(t, "etcd-monitor-operator", container)...)
			if got := in[string](t, made["Deployment"], "spec", "template", "metadata", "annotations", "kubectl.kubernetes.io/default-container"); got != exporter["name"] {
				t.Errorf("kubectl exec enters %s", got)
			}
		}

		for _, command := range append(commandsOfAlerts(t, manifest), commands...) {
			if stdout, stderr := s.run(t, exporter, command...); stdout == "" || strings.Contains(stderr, "warning") {
				t.Errorf("%s: %s printed %d bytes, and %s", values, command, len(stdout), stderr)
			}
		}
	}
}

// The commands in alerts run in the exporter's container, where diagnose asks the exporter.
func TestChartPassesExporterPortToDiagnose(t *testing.T) {
	suite.Kubernetes(t)
	daemons := objects(t, template(t, "workload.yaml", "preset=kubeadm", "port=9555"))["DaemonSet"]
	variables := in[[]any](t, daemons, "spec", "template", "spec", "containers", 0, "env")
	isAddress := func(v any) bool {
		return v.(object)["name"] == "ETCD_MONITOR_WEB_LISTEN_ADDRESS" && v.(object)["value"] == ":9555"
	}
	if !slices.ContainsFunc(variables, isAddress) {
		t.Errorf("the variables are %v", variables)
	}
}
