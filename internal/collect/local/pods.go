package local

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

const (
	defaultManifestDir = "/etc/kubernetes/manifests"
	kubeletConfig      = "/var/lib/kubelet/config.yaml"
)

// volume is a mount in a static pod or a systemd unit.
type volume struct {
	mountPath, onHost string // onHost is "" unless a host path backs the volume
	readOnly          bool
}

// findStaticPods reads the manifests as the kubelet does: all files in its directory whose names do not begin
// with a dot (pkg/kubelet/config/file.go).
func (m *machine) findStaticPods() {
	dirs := []string{defaultManifestDir}
	if text, err := readFile(kubeletConfig); err == nil {
		if top, err := host.ParseYAML(kubeletConfig, text); err == nil && m.areFilesTrusted(kubeletConfig) {
			dirs[0] = cmp.Or(host.At(top, "staticPodPath").Value, defaultManifestDir)
		}
	}
	dirs = append(dirs, m.rancherOf(platform.RKE2).dataDir+"/agent/pod-manifests")

	for _, dir := range dirs {
		entries, err := os.ReadDir(dir)
		m.recordReadError(dir, err)

		// Read the conventional file name first, because users assume that it is the only manifest.
		slices.SortStableFunc(entries, func(a, b fs.DirEntry) int { return cmp.Compare(manifestNameRank(a.Name()), manifestNameRank(b.Name())) })
		byPod := map[string]*candidate{}
		for _, entry := range entries {
			if strings.HasPrefix(entry.Name(), ".") || entry.IsDir() {
				continue
			}

			switch c, pod := m.readManifest(filepath.Join(dir, entry.Name())); {
			case c == nil:
			case byPod[pod] != nil:
				byPod[pod].Twins = append(byPod[pod].Twins, c.Definition)
			case pod == "" && len(byPod) > 0: // An invalid copy, which the kubelet ignores.
			case byPod[""] != nil: // The kubelet runs this manifest instead of the invalid one.
				c.Flaws = append(c.Flaws, host.Flaw{Text: byPod[""].Flaws[0].Text, Mend: "Correct that file, or move it out of the kubelet's directory."})
				m.candidates = slices.DeleteFunc(m.candidates, func(broken *candidate) bool { return broken == byPod[""] })
				delete(byPod, "")
				fallthrough
			default:
				byPod[pod], m.candidates = c, append(m.candidates, c)
			}
		}
	}
}

func manifestNameRank(manifest string) int {
	switch {
	case manifest == "etcd.yaml", manifest == "etcd-pod.yaml":
		return 0
	case filepath.Ext(manifest) == ".yaml":
		return 1
	}
	return 2
}

var mentionsEtcd = lazyregexp.New(`(?m)^\s*-?\s*"?(/\S*/)?etcd"?\s*$|name"?:\s*"?etcd\b`)

// readManifest returns the member that a manifest defines and its pod's namespace/name, or nil if the
// manifest defines no member.
func (m *machine) readManifest(file string) (_ *candidate, pod string) {
	content, err := m.readCheckingSymlinks(file)
	if strings.Contains(filepath.Base(file), "etcd") {
		m.recordReadError(file, err)
	}
	c := &candidate{volumes: []volume{}}
	if !mentionsEtcd.Match(content) || !m.trustsDefinition(c, file) {
		return nil, ""
	}

	c.Definition, c.Wanted, c.Site = file, true, platform.Site{Name: platformOfManifest(content), Manifest: file}
	c.User = cluster.Known(host.User{Name: "root"})
	top, err := host.ParseYAML(file, content)
	if errors.Is(err, host.ErrUnsupportedYAML) {
		m.recordReadError(file, err)
		return nil, ""
	} else if err != nil {
		c.Settings.Partial = true
		c.Flaws = []host.Flaw{{Text: "the kubelet ignores its manifest: " + err.Error(), Fatal: true, Mend: "Correct the YAML there. Indent with spaces only."}}
		if !strings.Contains(filepath.Base(file), "etcd") {
			return nil, ""
		}
		return c, ""
	}

	spec := host.At(top, "spec")
	i := slices.IndexFunc(host.At(spec, "containers").Content, c.readContainer)
	if i < 0 {
		return nil, ""
	}
	container := host.At(spec, "containers").Content[i]
	c.image, c.OwnNetwork = host.At(container, "image").Value, !host.IsTrue(host.At(spec, "hostNetwork"))
	c.readVolumes(spec, container)
	c.Prepared = c.Prepared || len(host.At(spec, "initContainers").Content) > 0
	m.readPodUser(c, spec, container)

	namespace, name := cmp.Or(host.At(top, "metadata", "namespace").Value, "default"), host.At(top, "metadata", "name").Value
	c.findPodLog(namespace, name, host.At(container, "name").Value)
	m.detectPodPlatform(c, namespace)
	return c, namespace + "/" + name
}

// detectPodPlatform detects whether a static pod belongs to RKE2 or OpenShift.
func (m *machine) detectPodPlatform(c *candidate, namespace string) {
	switch rke2 := m.rancherOf(platform.RKE2); {
	case strings.HasPrefix(c.Definition, rke2.dataDir+"/"):
		c.Site = platform.Site{Name: platform.RKE2}
		rke2.markManaged(c)
	case namespace == "openshift-etcd":
		c.Site.Name = platform.OpenShift
	}
}

// readContainer reports whether a container runs etcd and, if so, copies its settings to c.
func (c *candidate) readContainer(container *yaml.Node) bool {
	var flaws []host.Flaw
	word := func(n *yaml.Node, prefix string) host.Word {
		w := host.Word{Text: prefix + n.Value, Origin: host.Origin{File: c.Definition, Line: n.Line}}
		if n.Style&yaml.LiteralStyle != 0 {
			w.Origin.Line++
		}
		if !host.IsText(n) {
			flaws = append(flaws, host.Flaw{
				Origin: w.Origin, Text: "the kubelet ignores its manifest, in which a value is not a string", Fatal: true,
				Mend: "Write " + w.Origin.String() + " as one string: a flag as --name=value, and a number in quotes.",
			})
		}
		return w
	}

	env := newEnvironment()
	env.presumed = host.At(container, "envFrom").Kind != 0
	for _, v := range host.At(container, "env").Content {
		w := word(host.At(v, "value"), host.At(v, "name").Value+"=")
		w.Origin.Line, w.Unresolved = cmp.Or(w.Origin.Line, v.Line), host.At(v, "valueFrom").Kind != 0
		env.set(env.expand(w, podVariableRef))
	}

	var command []host.Word
	for _, n := range slices.Concat(host.At(container, "command").Content, host.At(container, "args").Content) {
		command = append(command, env.expand(word(n, ""), podVariableRef))
	}

	l, ok := findEtcdInvocation(command, env)
	if !ok {
		return false
	}
	c.Settings, c.Flaws, c.Prepared, c.workingDir = l.settings, flaws, l.scripted, host.At(container, "workingDir").Value
	if _, fromFile := c.Settings.ConfigFile(); l.scripted { // The script may write files, even outside the volumes.
		c.Settings.Presumed, c.workingDir, c.volumes = c.Settings.Presumed || fromFile, unresolved, []volume{{mountPath: "/"}}
	}
	if all := env.all(); all.value("ETCDCTL_CERT") != "" {
		c.clientPairs = []keyPair{{cert: all.value("ETCDCTL_CERT"), key: all.value("ETCDCTL_KEY"), memberPaths: true}}
	}
	return true
}

func (c *candidate) readVolumes(spec, container *yaml.Node) {
	hostPaths := map[string][2]*yaml.Node{}
	for _, v := range host.At(spec, "volumes").Content {
		hostPaths[host.At(v, "name").Value] = [2]*yaml.Node{host.At(v, "hostPath", "path"), host.At(v, "hostPath", "type")}
	}

	for _, mount := range host.At(container, "volumeMounts").Content {
		name := host.At(mount, "name").Value
		hostPath, defined := hostPaths[name]
		if !defined {
			c.Flaws = append(c.Flaws, host.Flaw{
				Origin: host.Origin{File: c.Definition, Line: mount.Line}, Fatal: true,
				Text: "the kubelet ignores its manifest, which mounts the volume " + name + " but does not define it",
			})
			continue
		}

		const maxPath = 4096 // Linux's PATH_MAX
		v := volume{mountPath: filepath.Clean(host.At(mount, "mountPath").Value), readOnly: host.IsTrue(host.At(mount, "readOnly"))}
		if path, kind := hostPath[0], hostPath[1].Value; path.Value != "" && len(path.Value) < maxPath && host.At(mount, "subPathExpr").Value == "" {
			v.onHost = filepath.Join(path.Value, host.At(mount, "subPath").Value)
			if _, err := os.Stat(path.Value); errors.Is(err, fs.ErrNotExist) && (kind == "Directory" || kind == "File") {
				c.Flaws = append(c.Flaws, host.Flaw{
					Origin: host.Origin{File: c.Definition, Line: path.Line}, Fatal: true,
					Text: "the kubelet cannot mount " + path.Value + ", which is missing", Mend: "Restore " + path.Value + ", or correct the volume.",
				})
			}
		}
		c.volumes = append(c.volumes, v)
	}
	sortDeepestFirst(c.volumes)
}

// sortDeepestFirst sorts volumes by descending mount path length, so that the first volume that contains a path
// is the effective one.
func sortDeepestFirst(volumes []volume) {
	slices.SortStableFunc(volumes, func(a, b volume) int { return cmp.Compare(len(b.mountPath), len(a.mountPath)) })
}

func (m *machine) readPodUser(c *candidate, spec, container *yaml.Node) {
	setting := func(key string) string {
		return cmp.Or(host.At(container, "securityContext", key).Value, host.At(spec, "securityContext", key).Value, "0")
	}

	id := max(parseNumber(setting("runAsUser")), 0)
	user := host.User{ID: id, Group: max(parseNumber(setting("runAsGroup")), 0), Name: m.accounts.name(id)}
	for _, group := range host.At(spec, "securityContext", "supplementalGroups").Content {
		user.Groups = append(user.Groups, parseNumber(group.Value))
	}
	if group := parseNumber(host.At(spec, "securityContext", "fsGroup").Value); group >= 0 {
		user.Groups = append(user.Groups, group)
	}
	c.User = cluster.Known(user)
}

// findPodLog finds the container's most recently written CRI log file and its restart count. A pod has one
// log directory per version of its manifest, and one file per restart.
func (c *candidate) findPodLog(namespace, pod, container string) {
	if strings.Contains(namespace+pod+container, "/") { // The kubelet rejects such names, and they could point to any file.
		return
	}

	var started, written time.Time
	for _, file := range glob("/var/log/pods/" + namespace + "_" + pod + "-*/" + container + "/*.log") {
		info, err := os.Stat(file)
		if err != nil { // The kubelet has just removed the file.
			continue
		}

		// A container that is killed immediately leaves an empty log, which still counts as a restart.
		if !info.ModTime().Before(started) {
			started = info.ModTime()
			c.State = describeRestarts("the kubelet", podRestarts(filepath.Dir(file)))
		}
		if info.Size() > 0 && !info.ModTime().Before(written) {
			written = info.ModTime()
			c.Log.Files = []string{file}
		}
	}
}

// findParkedManifest finds a kubeadm member that was stopped by moving its manifest out of the kubelet's directory.
func (m *machine) findParkedManifest() {
	const manifest = defaultManifestDir + "/etcd.yaml"
	defined := func(c *candidate) bool { // Only a member with kubeadm's port or data directory can have replaced the manifest.
		return !c.isSandboxed() && (c.AtUsualPort() || c.Settings.Partial || c.Settings.Value("data-dir") == platform.DefaultDataDir)
	}
	if slices.ContainsFunc(m.candidates, defined) || len(m.Denied) > 0 || exists(manifest) || !exists("/etc/kubernetes/pki/etcd/server.crt") {
		return
	}

	for _, parked := range []string{platform.Parked + "/etcd.yaml", "/etc/kubernetes/etcd.yaml", "/tmp/etcd.yaml"} {
		if c, _ := m.readManifest(parked); c != nil {
			c.Site.Manifest, c.Log = manifest, host.Log{}
			c.State = ""
			c.Flaws = append(c.Flaws, host.Flaw{
				Text: "its manifest is in " + parked + ", where the kubelet does not look", Fatal: true,
				Mend: "If the member should be running, move that file to " + defaultManifestDir + ".",
			})
			m.candidates = append(m.candidates, c)
			return
		}
	}
	m.note("This host has kubeadm's certificates for etcd, but %s is missing.", manifest)
}
