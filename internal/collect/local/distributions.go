package local

import (
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// findDistributions finds the members that are managed by k3s, RKE2, k0s or MicroK8s.
func (m *machine) findDistributions() {
	m.findRancher(platform.K3s)
	m.findRancher(platform.RKE2)
	m.findK0s()
	m.findMicroK8s()
}

// platformOfUnit identifies the package or installer that created a unit. It relies on distinctive features,
// because tutorials and other installers copy the same paths.
func (m *machine) platformOfUnit(u *unit, s service) platform.Name {
	reads := func(files ...string) bool {
		return slices.ContainsFunc(u.service["EnvironmentFile"], func(w host.Word) bool {
			return slices.Contains(files, strings.TrimPrefix(w.Text, "-"))
		})
	}

	// KubeKey uses the same files as kubespray, but adds a backup unit.
	kubeKey := slices.ContainsFunc(m.units, func(other *unit) bool { return other.name == "backup-etcd" })
	packaged := isUnder(u.files[0], "/lib") || isUnder(u.files[0], "/usr/lib") || strings.Contains(u.last("ExecStart").Text, "$DAEMON_ARGS")
	switch {
	case reads("/etc/default/etcd") && packaged:
		return platform.Debian
	case reads("/etc/etcd.env", "/etc/etcd-events.env") && !kubeKey &&
		platform.Infer(s.environment.value("ETCD_CERT_FILE")) == platform.Kubespray:
		return platform.Kubespray
	}
	return platform.Systemd
}

// platformOfManifest detects kubeadm by the annotation that it has written since 1.18. This works even if the
// manifest cannot be parsed.
func platformOfManifest(content []byte) platform.Name {
	if bytes.Contains(content, []byte("kubeadm.kubernetes.io/")) {
		return platform.Kubeadm
	}
	return platform.StaticPod
}

// unitOf returns the trusted unit that runs program with one of the given subcommands, and its resolved
// service. The unit is nil if there is none.
func (m *machine) unitOf(program string, commands ...string) (*unit, service) {
	for _, u := range m.units {
		if !u.runsProgram(func(name string) bool { return name == program }) {
			continue
		}
		s := m.serviceOf(u)
		if len(s.command) > 1 && slices.Contains(commands, s.command[1].Text) && m.areFilesTrusted(s.files...) {
			return u, s
		}
	}
	return nil, service{}
}

// option returns the value of a command-line flag: "true" if the flag has no value, and "" if it is absent.
func (s service) option(names ...string) (value string) {
	for i, w := range s.command {
		name, its, hasValue := strings.Cut(w.Text, "=")
		switch {
		case !slices.Contains(names, name):
		case hasValue:
			value = its
		case i+1 < len(s.command) && !strings.HasPrefix(s.command[i+1].Text, "-"):
			value = s.command[i+1].Text
		default:
			value = "true"
		}
	}
	return value
}

// rancherServer is the configuration of a k3s or RKE2 server. The two distributions share their etcd code.
type rancherServer struct {
	unit        *unit // nil if there is none
	config      string
	dataDir     string
	options     map[string]string
	environment variables

	etcdArgs     map[string]host.Origin
	lastSettings map[string]host.Setting // each option's effective setting, used to find leftover recovery options
	modTime      time.Time               // the latest modification time of its configuration files
}

// rancherOf reads the configuration as pkg/configfilearg of k3s does: the file, its drop-ins, and then the flags.
func (m *machine) rancherOf(name platform.Name) rancherServer {
	u, s := m.unitOf(string(name), "server")
	r := rancherServer{unit: u, environment: s.environment, options: map[string]string{}, etcdArgs: map[string]host.Origin{}}

	reset := strings.ToUpper(string(name)) + "_CLUSTER_RESET"
	given, _ := s.environment.lookup(reset)
	r.lastSettings = map[string]host.Setting{
		host.ClusterReset: {Name: host.ClusterReset, Written: reset, Value: given.Value(given.Text), Form: host.Variable, Origin: given.Origin},
	}

	config := cmp.Or(s.environment.value(strings.ToUpper(string(name))+"_CONFIG_FILE"), s.option("--config", "-c"), "/etc/rancher/"+string(name)+"/config.yaml")
	r.config = config
	for _, file := range append([]string{config}, glob(config+".d/*.y*ml")...) {
		text, ok := m.readDefinition(file)
		if top, err := host.ParseYAML(file, []byte(text)); ok && err != nil {
			m.note("%v.", err)
		} else if ok && m.areFilesTrusted(file) {
			r.read(file, top)
		}
	}

	r.recordFlags(s)
	for _, key := range []string{"cluster-init", "server", "datastore-endpoint", "disable-etcd"} {
		variable := "K3S_" + strings.ToUpper(strings.ReplaceAll(strings.Replace(key, "server", "url", 1), "-", "_"))
		r.options[key] = cmp.Or(s.option("--"+key), s.environment.value(variable), r.options[key])
	}

	// The server turns its file into flags, which take precedence over variables.
	inEnvironment := s.environment.value(strings.ToUpper(string(name)) + "_DATA_DIR")
	r.dataDir = cmp.Or(s.option("--data-dir", "-d"), r.options["data-dir"], inEnvironment, "/var/lib/rancher/"+string(name))
	return r
}

func (r *rancherServer) read(file string, top *yaml.Node) {
	if info, err := os.Stat(file); err == nil && info.ModTime().After(r.modTime) {
		r.modTime = info.ModTime()
	}

	for key, value := range host.Pairs(top) {
		r.recordConfigKey(file, key, value)
		if r.options[key.Value] = value.Value; strings.TrimSuffix(key.Value, "+") != "etcd-arg" {
			continue
		}
		for _, arg := range append([]*yaml.Node{value}, value.Content...) {
			name, _, _ := strings.Cut(strings.TrimLeft(arg.Value, "-"), "=")
			r.etcdArgs[name] = host.Origin{File: file, Line: arg.Line}
		}
	}
}

// markManaged marks a member as managed by the server, which writes the member's configuration file and
// certificates at each start.
func (r *rancherServer) markManaged(c *candidate) {
	c.clientPairs = []keyPair{{cert: r.dataDir + "/server/tls/etcd/client.crt", key: r.dataDir + "/server/tls/etcd/client.key"}}
	c.Generated, c.Prepared, c.keyOrigins = true, true, r.etcdArgs
	c.Site.ServerConfig = r.config
	r.addRecoveryOptions(c)
	if info, err := os.Stat(r.dataDir + "/server/db/etcd/config"); err == nil {
		c.Outdated = r.modTime.After(info.ModTime())
	}
}

// findRancher adds the member that is embedded in the k3s server, or the RKE2 member if its static pod
// manifest is missing. Both distributions regenerate etcd's configuration file at each start and include the
// etcd-arg entries in it.
func (m *machine) findRancher(name platform.Name) {
	r, site := m.rancherOf(name), platform.Site{Name: name}
	db := r.dataDir + "/server/db"
	_, err := os.ReadDir(db)
	m.recordReadError(db, err)
	if err != nil || slices.ContainsFunc(m.candidates, func(c *candidate) bool { return c.Site.Name == name }) {
		return
	}

	config, joins := db+"/etcd/config", r.options["cluster-init"] == "true" || r.options["server"] != ""
	switch {
	case r.options["disable-etcd"] == "true":
		m.NoEtcd = site.Title() + " has disable-etcd set on this server, so etcd runs only on other servers."
	case exists(db + "/etcd/member/wal"), joins && r.options["datastore-endpoint"] == "":
	case r.options["datastore-endpoint"] != "":
		m.NoEtcd = site.Title() + " keeps its data in an external database (datastore-endpoint), so there is no etcd on this host."
	case exists(db + "/state.db"):
		m.NoEtcd = site.Title() + " keeps its data in SQLite (" + db + "/state.db), so there is no etcd on this host."
	}
	if m.NoEtcd != "" || !exists(config) && !joins && !exists(db+"/etcd/member") {
		return
	}

	c := &candidate{}
	c.Definition, c.Site, c.Wanted, c.User = config, site, r.unit == nil || r.unit.enabled, cluster.Known(host.User{Name: "root"})
	r.markManaged(c)
	if r.unit != nil {
		c.Site.Unit = r.unit.name
	}
	c.Log.Unit = cmp.Or(c.Site.Unit, strings.Replace(string(name), "rke2", "rke2-server", 1))
	if name == platform.K3s && exists("/var/log/k3s.log") { // k3s logs to this file when OpenRC runs it.
		c.Log.Files = []string{"/var/log/k3s.log"}
	}

	tls := r.dataDir + "/server/tls/etcd/"
	c.Settings = hardCodedSettings(site, "--config-file="+config)
	if !exists(config) { // The server has not generated the file yet.
		c.Definition = db + "/etcd"
		c.Settings = hardCodedSettings(site, "--data-dir="+db+"/etcd", "--listen-client-urls=https://127.0.0.1:2379", "--advertise-client-urls=https://127.0.0.1:2379",
			"--trusted-ca-file="+tls+"server-ca.crt", "--cert-file="+tls+"server-client.crt", "--key-file="+tls+"server-client.key")
		c.Settings.Partial = true
	}
	c.Settings.Proxies = host.NewSettings(nil, r.environment).Proxies
	if p := m.k3sServer(); p != nil && name == platform.K3s {
		c.attachProcess(p, c.Settings)
	}
	m.candidates = append(m.candidates, c)
}

// hardCodedSettings returns the settings for flags that a platform hard-codes.
func hardCodedSettings(site platform.Site, flags ...string) host.Settings {
	args := lists.Map(flags, func(flag string) host.Word {
		return host.Word{Text: flag, Origin: host.Origin{File: "set by " + site.Title()}}
	})
	return host.NewSettings(args, nil)
}

// findK0s adds the member of a k0s controller. k0s configures etcd only through flags
// (pkg/component/controller/etcd.go), so for a stopped member only the fixed paths are known.
func (m *machine) findK0s() {
	u, s := m.unitOf("k0s", "controller")
	dir := cmp.Or(s.option("--data-dir"), "/var/lib/k0s")
	_, err := os.ReadDir(dir + "/etcd")
	m.recordReadError(dir+"/etcd", err)
	if err != nil {
		if exists(dir + "/db/state.db") {
			m.NoEtcd = "k0s keeps its data in SQLite (" + dir + "/db/state.db), so there is no etcd on this host."
		}
		return
	}

	c := &candidate{program: dir + "/bin/etcd"}
	c.Generated = true
	c.clientPairs = []keyPair{{cert: dir + "/pki/apiserver-etcd-client.crt", key: dir + "/pki/apiserver-etcd-client.key"}}
	c.Definition, c.Site, c.Wanted, c.Prepared = dir+"/etcd", platform.Site{Name: platform.K0s, Unit: "k0scontroller"}, u == nil || u.enabled, true
	if u != nil {
		c.Definition, c.Site.Unit = u.files[0], u.name
	}
	c.Log.Unit = c.Site.Unit

	user, ok := m.accounts.user("etcd")
	if !ok {
		user = host.User{Name: "root"}
	}
	user.Group = 0
	c.User = cluster.Known(user)

	name, _ := os.Hostname() // On error, the member name is empty.
	c.Settings = hardCodedSettings(c.Site, "--name="+name, "--data-dir="+dir+"/etcd", "--trusted-ca-file="+dir+"/pki/etcd/ca.crt",
		"--listen-client-urls=https://127.0.0.1:2379", "--advertise-client-urls=https://127.0.0.1:2379",
		"--cert-file="+dir+"/pki/etcd/server.crt", "--key-file="+dir+"/pki/etcd/server.key")
	c.Settings.Partial = true
	if m.trustsDefinition(&candidate{Member: c.Member}, dir+"/etcd") {
		m.candidates = append(m.candidates, c)
	}
}

// findMicroK8s reads the arguments as microk8s-resources/wrappers/run-etcd-with-args does.
func (m *machine) findMicroK8s() {
	const data, common = "/var/snap/microk8s/current", "/var/snap/microk8s/common"
	file := data + "/args/etcd"
	text, ok := m.readDefinition(file)
	if !ok {
		return
	}
	if exists(data+"/var/lock/no-etcd") || exists(data+"/var/lock/clustered.lock") {
		m.NoEtcd = "MicroK8s keeps its data in dqlite or on another node, so there is no etcd on this host."
		return
	}

	// Trust the microk8s group: the snap lets it edit these arguments, so it can already run anything as root.
	if why := m.accounts.controlOf(file, host.User{Group: m.accounts.groups["microk8s"]}).untrustedReason; why != "" {
		m.note("%s is not trusted because %s.", file, why)
		return
	}

	var args []host.Word
	revision, _ := filepath.EvalSymlinks(data) // This cannot fail, because a file under the path has just been read.
	snap := newEnvironment(variables{{Text: "SNAP_DATA=" + revision}, {Text: "SNAP_COMMON=" + common}, {Text: "SNAP=/snap/microk8s/current"}}...)
	for lines := newScriptParser(host.Word{Text: text, Origin: host.Origin{File: file, Line: 1}}, snap); lines.rest != ""; {
		line, _ := lines.nextCommand()
		args = append(args, line...)
	}

	c := &candidate{program: "/snap/microk8s/current/etcd"}
	c.Definition, c.Wanted, c.Settings, c.User = file, true, snap.settings(args), cluster.Known(host.User{Name: "root"})
	c.Site = platform.Site{Name: platform.MicroK8s, Unit: "snap.microk8s.daemon-etcd"}
	c.Log.Unit = c.Site.Unit
	m.candidates = append(m.candidates, c)
}
