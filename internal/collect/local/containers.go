package local

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

const (
	// justEnded is twice the longest time that the kubelet waits before it starts a container again.
	justEnded = 10 * time.Minute
	// maxContainers bounds the logs that are read.
	maxContainers = 8

	podmanContainers = "/var/lib/containers/storage/overlay-containers"
)

// addContainer takes a container that may be a member. runsEtcd says that its command proves that.
type addContainer func(id string, runsEtcd bool, c host.Container)

// findEndedContainers reads what the runtimes keep on disk, which only root can write. It asks none of them.
func (m *machine) findEndedContainers() {
	var groups strings.Builder
	for _, p := range m.processes {
		groups.WriteString(strings.ReplaceAll(p.text("cgroup"), "_", "-")) // systemd's names have the UID of a pod with underscores.
	}

	add := func(id string, runsEtcd bool, c host.Container) {
		described := slices.ContainsFunc(m.found, func(known *candidate) bool {
			return slices.ContainsFunc(known.Log.Files, func(file string) bool { return strings.Contains(file, id) })
		})
		if described || strings.Contains(groups.String(), id) || len(m.Containers) == maxContainers {
			return
		}

		if runsEtcd || slices.ContainsFunc(c.Log.Files, m.isLogOfServer) {
			c.Name = cluster.SafeLabel(c.Name)
			m.Containers = append(m.Containers, c)
		}
	}
	endedInDocker(add)
	endedInPodman(add)
	endedInPods(add)
}

// serverLine matches what a member logs, and etcdctl, etcdutl and the proxies do not.
var serverLine = regexp.MustCompile(strings.Join([]string{
	`(etcdmain/(etcd|config)|(embed|etcdserver|rafthttp)/\w+)\.go:\d`,
	`\| (etcdmain|embed|etcdserver|rafthttp): `, // etcd 3.4
	`etcd \[flags\]`,      // after a wrong flag
	`Starting etcd setup`, // Bitnami's script, before it starts a member
}, "|"))

// isLogOfServer tells a member from the other programs that people run from the image of etcd, or under its name.
func (m *machine) isLogOfServer(file string) bool {
	const enough = 256 << 10
	text, err := tail(file, enough)
	if err != nil {
		m.note("A container may be an etcd member, but its log was not read: %v.", err)
	}
	return serverLine.Match(text)
}

// startsMember reports whether a command is known to run a member, directly or through a shell.
func startsMember(program string, args []string) bool {
	command := []host.Word{{Text: program}}
	for _, arg := range args {
		command = append(command, host.Word{Text: arg})
	}
	_, ok := etcdIn(command, newEnvironment())
	return ok
}

// dockerContainers returns the directory in which Docker has one for each container.
func dockerContainers() string {
	var daemon struct {
		Root string `json:"data-root"`
	}
	readJSON("/etc/docker/daemon.json", &daemon)
	return cmp.Or(daemon.Root, "/var/lib/docker") + "/containers"
}

// dockerContainer is what we need of Docker's config.v2.json.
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

// Docker reports the end by a signal as an exit code, as shells do.
const (
	signalBase = 128
	lastSignal = 64
)

// failed leaves out the signals with which people stop a container: HUP, INT, QUIT, KILL and TERM.
func (c *dockerContainer) failed() bool {
	stopped := slices.Contains([]int{1, 2, 3, 9, 15}, c.signal())
	crashed := c.signal() != 0 && !stopped
	exited := c.State.ExitCode > 0 && c.State.ExitCode < signalBase
	return c.State.OOMKilled || crashed || exited
}

// signal returns the one that has ended the container; 0 if none has.
func (c *dockerContainer) signal() int {
	if signal := c.State.ExitCode - signalBase; signal > 0 && signal <= lastSignal {
		return signal
	}
	return 0
}

// lastEnd follows the name of the container in a sentence.
func (c *dockerContainer) lastEnd() string {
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

func endedInDocker(add addContainer) {
	for _, file := range glob(dockerContainers() + "/*/config.v2.json") {
		var c dockerContainer
		if !readJSON(file, &c) || (!etcdProgram.MatchString(path.Base(c.Path)) && !isImageOfEtcd(c.Config.Image)) {
			continue
		}

		justFailed := !c.State.Running && c.failed() && time.Since(c.State.FinishedAt) < justEnded
		if c.State.Restarting || justFailed {
			dir, name := filepath.Dir(file), strings.TrimPrefix(c.Name, "/")
			add(filepath.Base(dir), startsMember(c.Path, c.Args), host.Container{
				Name: name, State: c.lastEnd(), Log: host.Log{Files: glob(dir + "/*-json.log")}, ShowLog: "docker logs --tail=50 " + display.ShellQuote(name),
			})
		}
	}
}

// endedInPodman goes by the log, because Podman keeps the state in a database. It finds none that logs to the journal.
func endedInPodman(add addContainer) {
	var all []struct {
		ID, Metadata string
		Names        []string
	}
	readJSON(podmanContainers+"/containers.json", &all)

	for _, c := range all {
		var metadata struct {
			Image string `json:"image-name"`
		}
		log := filepath.Join(podmanContainers, filepath.Base(c.ID), "userdata/ctr.log")
		if json.Unmarshal([]byte(c.Metadata), &metadata) == nil && isImageOfEtcd(metadata.Image) && len(c.Names) > 0 && justWritten(log) {
			add(c.ID, false, host.Container{
				Name: c.Names[0], State: "in Podman wrote to its log in the last few minutes but has no etcd process now",
				Log: host.Log{Files: []string{log}}, ShowLog: "podman logs --tail=50 " + display.ShellQuote(c.Names[0]),
			})
		}
	}
}

// endedInPods goes by the logs of the kubelet.
func endedInPods(add addContainer) {
	for _, dir := range glob("/var/log/pods/*_*_*/etcd") {
		pod := strings.Split(filepath.Base(filepath.Dir(dir)), "_") // namespace, name and UID
		restarts := podRestarts(dir)
		if log := fmt.Sprintf("%s/%d.log", dir, restarts); restarts > 0 && justWritten(log) {
			add(pod[2], false, host.Container{
				Name: pod[1], State: "in namespace " + cluster.SafeLabel(pod[0]) + " is not running after " + display.Count(restarts, "restart"),
				Log: host.Log{Files: []string{log}}, ShowLog: "tail -n 50 " + display.ShellQuote(log),
			})
		}
	}
}

// podRestarts reads the names of the logs of a container, which the kubelet numbers by its restarts.
func podRestarts(dir string) (restarts int) {
	for _, file := range glob(dir + "/*.log") {
		restarts = max(restarts, number(strings.TrimSuffix(filepath.Base(file), ".log")))
	}
	return restarts
}

// restartedBy returns the state of a member whose container was restarted; "" if it never was.
func restartedBy(runtime string, restarts int) string {
	if restarts == 0 {
		return ""
	}
	return fmt.Sprintf("Container restarts by %s: %d", runtime, restarts)
}

// isImageOfEtcd recognises names such as quay.io/coreos/etcd:v3.6.4.
func isImageOfEtcd(image string) bool {
	image, _, _ = strings.Cut(image, "@")
	name, _, _ := strings.Cut(path.Base(image), ":")
	return name == "etcd" || strings.HasSuffix(name, "-etcd")
}

func justWritten(file string) bool {
	info, err := os.Stat(file)
	return err == nil && time.Since(info.ModTime()) < justEnded
}

// readJSON reports whether a file could be read and decoded.
func readJSON(file string, into any) bool {
	text, err := readFile(file)
	return err == nil && json.Unmarshal(text, into) == nil
}
