package local

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

const (
	// recentExitWindow is how long a container's exit counts as recent. It is twice the kubelet's maximum restart back-off.
	recentExitWindow = 10 * time.Minute
	// maxContainers limits the number of exited containers that are reported and whose logs are read.
	maxContainers = 8

	podmanContainersDir = "/var/lib/containers/storage/overlay-containers"
)

// addContainerFunc is a callback for a container that may be a member. runsEtcd is true if the container's
// command proves that it is one.
type addContainerFunc func(id string, runsEtcd bool, c host.Container)

// findExitedContainers finds etcd containers that have exited recently. It reads the runtimes' state files,
// which only root can write, and does not call their APIs.
func (m *machine) findExitedContainers() {
	var groups strings.Builder
	for _, p := range m.processes {
		groups.WriteString(strings.ReplaceAll(p.readProcFile("cgroup"), "_", "-")) // systemd writes a pod's UID with underscores.
	}

	add := func(id string, runsEtcd bool, c host.Container) {
		described := slices.ContainsFunc(m.candidates, func(known *candidate) bool {
			return slices.ContainsFunc(known.Log.Files, func(file string) bool { return strings.Contains(file, id) })
		})
		if described || strings.Contains(groups.String(), id) || len(m.Containers) == maxContainers {
			return
		}

		if runsEtcd || slices.ContainsFunc(c.Log.Files, m.isServerLog) {
			c.Name = cluster.SafeLabel(c.Name)
			m.Containers = append(m.Containers, c)
		}
	}
	findExitedInDocker(add)
	findExitedInPodman(add)
	findExitedInPods(add)
}

// serverLogPattern matches log lines that an etcd server writes, but etcdctl, etcdutl and the proxies do not.
var serverLogPattern = lazyregexp.New(
	`(etcdmain/(etcd|config)|(embed|etcdserver|rafthttp)/\w+)\.go:\d|` +
		`\| (etcdmain|embed|etcdserver|rafthttp): |` + // etcd 3.4
		`etcd \[flags\]|` + // usage text after an invalid flag
		`Starting etcd setup`, // Bitnami's script, before it starts a member
)

// isServerLog reports whether an etcd server wrote the log, rather than another program that was run from
// the etcd image or under the name etcd.
func (m *machine) isServerLog(file string) bool {
	const enough = 256 << 10
	excerpt, err := tail(file, enough)
	if err != nil {
		m.note("A container may be an etcd member, but its log was not read: %v.", err)
	}
	return serverLogPattern.Match(excerpt.Text)
}

// startsMember reports whether a command is known to run a member, directly or through a shell.
func startsMember(program string, args []string) bool {
	command := lists.Map(append([]string{program}, args...), func(text string) host.Word { return host.Word{Text: text} })
	_, ok := findEtcdInvocation(command, newEnvironment())
	return ok
}

// dockerContainersDir returns the directory in which Docker keeps one subdirectory per container.
func dockerContainersDir() string {
	var daemon struct {
		Root string `json:"data-root"`
	}
	readJSON("/etc/docker/daemon.json", &daemon)
	return cmp.Or(daemon.Root, "/var/lib/docker") + "/containers"
}

// dockerContainer holds the relevant fields of Docker's config.v2.json.
type dockerContainer struct {
	Name, Path   string
	Args         []string
	RestartCount int
	Config       struct{ Image string }
	State        struct {
		Running, Restarting, OOMKilled bool
		ExitCode                       int
		FinishedAt                     time.Time
	}
}

// Like a shell, Docker reports termination by a signal as exit code 128 plus the signal number.
const (
	signalBase = 128
	maxSignal  = 64
)

// failed reports whether the container crashed, ran out of memory or exited with an error. The signals that
// are used to stop a container deliberately (HUP, INT, QUIT, KILL and TERM) do not count as failures.
func (c *dockerContainer) failed() bool {
	stopped := slices.Contains([]int{1, 2, 3, 9, 15}, c.signal())
	crashed := c.signal() != 0 && !stopped
	exited := c.State.ExitCode > 0 && c.State.ExitCode < signalBase
	return c.State.OOMKilled || crashed || exited
}

// signal returns the signal that killed the container, or 0 if there was none.
func (c *dockerContainer) signal() int {
	if signal := c.State.ExitCode - signalBase; signal > 0 && signal <= maxSignal {
		return signal
	}
	return 0
}

// describeExit describes how the container last exited. The result is a sentence without its subject, which
// is the container's name.
func (c *dockerContainer) describeExit() string {
	text := fmt.Sprintf("has stopped in Docker with exit code %d", c.State.ExitCode)
	if c.State.Restarting {
		text = fmt.Sprintf("keeps restarting in Docker and last stopped with exit code %d", c.State.ExitCode)
	}

	if c.signal() != 0 {
		text += fmt.Sprintf(" (signal %d)", c.signal())
	}
	if c.State.OOMKilled {
		text += ", for lack of memory"
	}
	if c.RestartCount > 0 {
		text += ", after " + display.Count(c.RestartCount, "restart")
	}
	return text
}

func findExitedInDocker(add addContainerFunc) {
	for _, file := range glob(dockerContainersDir() + "/*/config.v2.json") {
		var c dockerContainer
		if !readJSON(file, &c) || (!etcdProgram.MatchString(path.Base(c.Path)) && !isEtcdImage(c.Config.Image)) {
			continue
		}

		justFailed := !c.State.Running && c.failed() && time.Since(c.State.FinishedAt) < recentExitWindow
		if c.State.Restarting || justFailed {
			dir, name := filepath.Dir(file), strings.TrimPrefix(c.Name, "/")
			add(filepath.Base(dir), startsMember(c.Path, c.Args), host.Container{
				Name: name, State: c.describeExit(), Log: host.Log{Files: glob(dir + "/*-json.log")}, ShowLog: "docker logs --tail=50 " + display.ShellQuote(name),
			})
		}
	}
}

// findExitedInPodman finds exited Podman containers by their log files, because Podman keeps container state in a
// database. It misses containers that log to the journal.
func findExitedInPodman(add addContainerFunc) {
	var all []struct {
		ID, Metadata string
		Names        []string
	}
	readJSON(podmanContainersDir+"/containers.json", &all)

	for _, c := range all {
		var metadata struct {
			Image string `json:"image-name"`
		}
		log := filepath.Join(podmanContainersDir, filepath.Base(c.ID), "userdata/ctr.log")
		if json.Unmarshal([]byte(c.Metadata), &metadata) == nil && isEtcdImage(metadata.Image) && len(c.Names) > 0 && wasRecentlyWritten(log) {
			add(c.ID, false, host.Container{
				Name: c.Names[0], State: "in Podman wrote to its log in the last few minutes but has no etcd process now",
				Log: host.Log{Files: []string{log}}, ShowLog: "podman logs --tail=50 " + display.ShellQuote(c.Names[0]),
			})
		}
	}
}

// findExitedInPods finds exited etcd containers from the kubelet's pod log files.
func findExitedInPods(add addContainerFunc) {
	for _, dir := range glob("/var/log/pods/*_*_*/etcd") {
		pod := strings.Split(filepath.Base(filepath.Dir(dir)), "_") // namespace, name and UID
		restarts := podRestarts(dir)
		if log := fmt.Sprintf("%s/%d.log", dir, restarts); restarts > 0 && wasRecentlyWritten(log) {
			add(pod[2], false, host.Container{
				Name: pod[1], State: "in namespace " + cluster.SafeLabel(pod[0]) + " is not running after " + display.Count(restarts, "restart"),
				Log: host.Log{Files: []string{log}}, ShowLog: "tail -n 50 " + display.ShellQuote(log),
			})
		}
	}
}

// podRestarts returns a container's restart count, which the kubelet uses as the name of each log file in dir.
func podRestarts(dir string) (restarts int) {
	for _, file := range glob(dir + "/*.log") {
		restarts = max(restarts, parseNumber(strings.TrimSuffix(filepath.Base(file), ".log")))
	}
	return restarts
}

// describeRestarts describes how often a member's container was restarted. It returns "" if there were no restarts.
func describeRestarts(runtime string, restarts int) string {
	if restarts == 0 {
		return ""
	}
	return fmt.Sprintf("Container restarts by %s: %d", runtime, restarts)
}

// isEtcdImage recognises names such as quay.io/coreos/etcd:v3.6.4.
func isEtcdImage(image string) bool {
	image, _, _ = strings.Cut(image, "@")
	name, _, _ := strings.Cut(path.Base(image), ":")
	return name == "etcd" || strings.HasSuffix(name, "-etcd")
}

func wasRecentlyWritten(file string) bool {
	info, err := os.Stat(file)
	return err == nil && time.Since(info.ModTime()) < recentExitWindow
}

// readJSON decodes a JSON file and reports whether it succeeded.
func readJSON(file string, into any) bool {
	text, err := readFile(file)
	return err == nil && json.Unmarshal(text, into) == nil
}
