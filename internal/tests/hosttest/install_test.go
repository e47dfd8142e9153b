package hosttest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// layout is a way to install etcd.
type layout string

const (
	staticPod  layout = "pod"  // the manifest that kubeadm 1.34 writes
	variables  layout = "unit" // a unit with a file of variables, for the user etcd
	configFile layout = "file" // such a unit with a configuration file
)

const (
	pki      = "/etc/kubernetes/pki/etcd/"
	dataDir  = "/var/lib/etcd"
	manifest = "/etc/kubernetes/manifests/etcd.yaml"
	unitFile = "/etc/systemd/system/etcd.service"
	podLogs  = "/var/log/pods/kube-system_etcd-node-a_5f0c/etcd"
)

type setting struct{ name, value string }

// member is an etcd on a machine. It is started from the same values from which its files are written, so that
// no parser of ours stands between the two.
type member struct {
	*Machine

	t        *testing.T
	layout   layout
	settings []setting
	ca       *etcdtest.CA
}

var flagLine = regexp.MustCompile(`(?m)^    - --([a-z-]+)=(.*)\n`)

func kubeadmManifest(t *testing.T) string {
	text, err := os.ReadFile("testdata/kubeadm.yaml")
	etcdtest.OK(t, err)
	return string(text)
}

// usualSettings are kubeadm's, without those that only some versions have, and with some that people add.
func usualSettings(t *testing.T) (all []setting) {
	for _, match := range flagLine.FindAllStringSubmatch(kubeadmManifest(t), -1) {
		if match[1] != "feature-gates" && match[1] != "watch-progress-notify-interval" {
			all = append(all, setting{match[1], match[2]})
		}
	}
	return append(all, setting{"heartbeat-interval", "20"}, setting{"election-timeout", "200"}, setting{"quota-backend-bytes", "8589934592"},
		setting{"auto-compaction-mode", "periodic"}, setting{"auto-compaction-retention", "8h"},
		setting{"initial-cluster-state", "new"}, setting{"log-level", "info"})
}

// usual returns a machine with a member that is installed, and not started.
func usual(t *testing.T, l layout) *member {
	return install(t, l, "3.6", buildtest.Program(t, buildtest.Exporter), etcdtest.Binary(t, "3.6"))
}

func install(t *testing.T, l layout, version, monitor, etcd string) *member {
	return installOn(t, New(t, monitor, etcd), l, version)
}

func installOn(t *testing.T, machine *Machine, l layout, version string) *member {
	m := &member{Machine: machine, t: t, layout: l, settings: usualSettings(t)}
	var err error
	m.ca, err = etcdtest.NewCA(t.TempDir(), "ca")
	etcdtest.OK(t, err)

	m.place(m.ca.File, pki+"ca.crt")
	for _, name := range []string{"server", "peer", "healthcheck-client"} {
		m.issue(m.ca, name, etcdtest.Cert{Hosts: []string{"localhost", "127.0.0.1", Address}})
	}
	m.Run("cp -a " + pki + " /run/private/pki; chmod 600 " + pki + "*.key; mkdir -m 700 " + dataDir)

	if l == staticPod {
		m.Write(manifest, regexp.MustCompile(`etcd:3\.\d+\.\d+`).ReplaceAllString(kubeadmManifest(t), "etcd:"+version+".0"))
	} else {
		source := map[layout]string{variables: "EnvironmentFile=/etc/etcd.env\nExecStart=/usr/local/sbin/etcd", configFile: "ExecStart=/usr/local/sbin/etcd --config-file /etc/etcd.yml"}
		m.Write(unitFile, "[Service]\nUser=etcd\n"+source[l]+"\n")
		m.Run("chown -R etcd:etcd " + pki + " " + dataDir + "; cd /etc/systemd/system; mkdir multi-user.target.wants; ln -s ../etcd.service multi-user.target.wants")
	}
	m.write()
	return m
}

func (m *member) place(from, to string) {
	text, err := os.ReadFile(from)
	etcdtest.OK(m.t, err)
	m.Write(to, string(text))
}

func (m *member) issue(ca *etcdtest.CA, name string, c etcdtest.Cert) {
	c.Name, c.NotAfter = name, cmp.Or(c.NotAfter, time.Now().AddDate(1, 0, 0))
	pair, err := ca.Issue(c)
	etcdtest.OK(m.t, err)
	m.place(pair.CertFile, pki+name+".crt")
	m.place(pair.KeyFile, pki+name+".key")
}

func (m *member) get(name string) string {
	if i := slices.IndexFunc(m.settings, func(s setting) bool { return s.name == name }); i >= 0 {
		return m.settings[i].value
	}
	return ""
}

// set replaces or adds a setting, or removes it for "".
func (m *member) set(name, value string) {
	m.settings = slices.DeleteFunc(m.settings, func(s setting) bool { return s.name == name })
	if value != "" {
		m.settings = append(m.settings, setting{name, value})
	}
}

func variableOf(name string) string {
	return "ETCD_" + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
}

var tlsKey = regexp.MustCompile(`^(peer-)?(cert-file|key-file|client-cert-auth|trusted-ca-file)`)

// write puts the settings into the file of the layout.
func (m *member) write() {
	var lines strings.Builder
	sections := map[string]string{}
	for _, s := range m.settings {
		switch match := tlsKey.FindStringSubmatch(s.name); {
		case m.layout == staticPod:
			fmt.Fprintf(&lines, "    - --%s=%s\n", s.name, s.value)
		case m.layout == variables:
			fmt.Fprintf(&lines, "%s=%s\n", variableOf(s.name), s.value)
		case match != nil:
			sections[match[1]] += fmt.Sprintf("  %s: %s\n", s.name[len(match[1]):], s.value)
		default:
			fmt.Fprintf(&lines, "%s: %s\n", s.name, s.value)
		}
	}

	switch m.layout {
	case staticPod:
		m.Write(manifest, strings.Replace(flagLine.ReplaceAllString(m.Read(manifest), ""), "    - etcd\n", "    - etcd\n"+lines.String(), 1))
	case variables:
		m.Write("/etc/etcd.env", lines.String())
	default:
		m.Write("/etc/etcd.yml", lines.String()+"client-transport-security:\n"+sections[""]+"peer-transport-security:\n"+sections["peer-"])
	}
}

// start stands in for the kubelet or systemd, with their logs.
func (m *member) start() {
	command, log, prefix := []string{"env", "-i"}, Journal, "%(%FT%T)T+0000 node-a etcd[7]: "
	program := []string{"/usr/bin/setpriv", "--reuid=etcd", "--regid=etcd", "--clear-groups", "/usr/local/sbin/etcd"}
	switch m.layout {
	case staticPod:
		log, prefix, program = podLogs+"/0.log", "%(%FT%T)T.000000000Z stderr F ", program[len(program)-1:]
		for _, s := range m.settings {
			program = append(program, display.ShellQuote("--"+s.name+"="+s.value))
		}
	case variables:
		for _, s := range m.settings {
			command = append(command, display.ShellQuote(variableOf(s.name)+"="+s.value))
		}
	default:
		program = append(program, "--config-file", "/etc/etcd.yml")
	}

	// A container has a root directory of its own, in which a relative path leads nowhere that matters.
	m.Run(fmt.Sprintf(`mkdir -p %s /run/container; rm -f /run/ended; cd %s
		{ %s 2>&1 | while IFS= read -r line; do TZ=UTC printf '%s%%s\n' -1 "$line"; done >>%s; touch /run/ended; } >/dev/null 2>&1 &`,
		podLogs, map[bool]string{true: "/run/container", false: "/"}[m.layout == staticPod], strings.Join(slices.Concat(command, program), " "), prefix, log))
}

func (m *member) ended() bool {
	_, err := os.Stat(m.Path("/run/ended"))
	return err == nil
}

func (m *member) stop() {
	etcdtest.Eventually(m.t, time.Minute, "etcd ends", func() bool { m.Try("pkill -x etcd"); return m.ended() })
}

// client is a command line with the certificates that a client got when the member worked.
func (m *member) client(timeout time.Duration) string {
	endpoint := "https://" + Address + ":2379"
	if advertised := m.get("advertise-client-urls"); strings.HasPrefix(advertised, "http") && strings.Contains(advertised, Address) {
		endpoint = advertised
	}
	return fmt.Sprintf("etcd-monitor ctl --endpoints=%s --dial-timeout=%s --command-timeout=%[2]s", endpoint, timeout) +
		" --cacert=/run/private/pki/ca.crt --cert=/run/private/pki/healthcheck-client.crt --key=/run/private/pki/healthcheck-client.key "
}

// serves waits until a client is served, or the member shows that it will serve none: it has ended, waits for the
// lock of its database, or is ready and rejects the connection. A slow machine shows none of these.
func (m *member) serves() bool {
	const deadline = 2 * time.Minute
	timeout := time.Second // It begins short, because a client that is rejected retries for all of it.

	for began := time.Now(); time.Since(began) < deadline; time.Sleep(50 * time.Millisecond) {
		log, _ := os.ReadFile(m.Path(map[bool]string{true: podLogs + "/0.log", false: Journal}[m.layout == staticPod]))
		last := string(log[max(strings.LastIndex(string(log), "starting an etcd server"), 0):])
		ready := strings.Contains(last, "ready to serve client requests")
		locked := strings.Contains(last, "db file is flocked") || strings.Contains(last, "another etcd process is using")
		switch {
		case m.ended(), !ready && locked:
			return false
		case !ready && time.Since(began) < 15*time.Second: // After that, it may be logging elsewhere.
			continue
		}

		out, code := m.Try(m.client(timeout) + "put key value")
		if code == 0 || ready && strings.Contains(out, "latest balancer error") {
			return code == 0
		}
		timeout = min(2*timeout, 16*time.Second)
	}

	m.t.Logf("etcd has neither served nor rejected a client for %s", deadline)
	return false
}

func (m *member) comesUp() {
	m.t.Helper()
	m.start()
	etcdtest.Eventually(m.t, time.Minute, "etcd serves", func() bool {
		served := m.serves()
		if !served && m.ended() {
			m.t.Fatalf("etcd has ended: %s", m.Run("tail -n 5 "+Journal+" "+podLogs+"/* || true"))
		}
		return served
	})
}

// diagnosis is what we need of the JSON of diagnose.
type diagnosis struct {
	Cluster, Health, Caution string
	Findings                 []check.Finding
	Host                     struct{ Summary string }
	Members                  []struct {
		SlowestRead float64 `json:"read_slowest_seconds"`
	}
}

func (m *member) diagnose() diagnosis {
	m.t.Helper()
	return diagnoseAll(m.t, m.Machine)[0]
}

func diagnoseAll(t *testing.T, m *Machine) []diagnosis {
	t.Helper()
	out, _ := m.Try("etcd-monitor diagnose --format=json --duration=2s 2>/run/stderr")
	var all struct{ Clusters []diagnosis }
	if err := json.Unmarshal([]byte(out), &all); err != nil {
		t.Fatalf("%v: %s%s", err, out, m.Read("/run/stderr"))
	}

	expectConsistent(t, m, out)
	return all.Clusters
}

func (d diagnosis) first() check.Finding {
	if len(d.Findings) == 0 {
		return check.Finding{}
	}
	return d.Findings[0]
}

func (d diagnosis) String() (text string) {
	for _, f := range d.Findings {
		text += fmt.Sprintf("\n\t%s %s: %s %q", f.Severity, f.ID, f.Text, f.Figures)
	}
	return d.Health + ". " + d.Host.Summary + text
}
