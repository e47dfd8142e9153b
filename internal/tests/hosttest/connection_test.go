package hosttest

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	secureURL    = "https://" + Address + ":2379"
	rootPassword = "the-password"
)

// protection is what a cluster demands of its clients, and how an operator provides that in each way to connect.
type protection struct {
	configure func(*member)
	hasLogin  bool

	flags     string // of diagnose and ctl; paths are relative to the certificates' directory
	variables string
	keys      string // of the configuration file
	local     string // the command that provides what --local does not find
	login     string // the command that provides the login
}

const (
	certificateFlags     = " --cacert=ca.crt --cert=healthcheck-client.crt --key=healthcheck-client.key"
	certificateVariables = " ETCDCTL_CACERT=" + pki + "ca.crt ETCDCTL_CERT=" + pki + "healthcheck-client.crt ETCDCTL_KEY=" + pki + "healthcheck-client.key"
	certificateKeys      = "ca_file: " + pki + "ca.crt, cert_file: " + pki + "healthcheck-client.crt, key_file: " + pki + "healthcheck-client.key"
)

var protections = map[string]protection{
	"TLS": {configure: func(*member) {}, flags: certificateFlags, variables: certificateVariables, keys: "tls: {" + certificateKeys + "}"},
	"a server name": {
		configure: func(m *member) {
			m.issue(m.ca, "server", etcdtest.Cert{Hosts: []string{"etcd.test"}})
		},
		flags:     certificateFlags + " --tls-server-name=etcd.test",
		variables: certificateVariables + " ETCD_MONITOR_TLS_SERVER_NAME=etcd.test",
		keys:      "tls: {" + certificateKeys + ", server_name: etcd.test}",
		local:     "export ETCD_MONITOR_TLS_SERVER_NAME=etcd.test",
	},
	"--auto-tls": {
		configure: func(m *member) {
			for _, name := range []string{"cert-file", "key-file", "client-cert-auth", "trusted-ca-file"} {
				m.set(name, "")
			}
			m.set("auto-tls", "true")
		},
		flags:     " --insecure-skip-tls-verify",
		variables: " ETCD_MONITOR_INSECURE_SKIP_TLS_VERIFY=true",
		keys:      "tls: {insecure_skip_verify: true}",
	},
	"a login": {
		configure: func(*member) {}, hasLogin: true,
		flags:     certificateFlags,
		variables: certificateVariables + " ETCDCTL_USER=root:" + rootPassword,
		keys:      "tls: {" + certificateKeys + "}, auth: {username: root, password_file: /run/private/password}",
		login:     "export ETCDCTL_USER=root:" + rootPassword,
	},
}

// invocation is how an operator tells our commands about the cluster.
type invocation struct{ prepare, diagnose, ctl string }

func (p protection) ways() map[string]invocation {
	const file = " --config.file=monitor.yml"
	flags := " --endpoints=" + secureURL + p.flags
	ways := map[string]invocation{
		"flags":             {prepare: p.login, diagnose: flags, ctl: flags},
		"a file":            {diagnose: file, ctl: file},
		"a file and a flag": {diagnose: file + " --platform=systemd --dial-timeout=30s", ctl: file + " --dial-timeout=30s"},
		"variables":         {prepare: "export ETCDCTL_ENDPOINTS=" + secureURL + p.variables},
		"--local":           {prepare: p.login + "\n" + p.local, ctl: " --local"},
	}
	if p.hasLogin {
		ways["only flags"] = invocation{
			diagnose: flags + " --username=root --password-file=/run/private/password",
			ctl:      flags + " --user=root",
		}
	}
	return ways
}

// An operator pastes everything that we print into one shell, so what one command exports reaches the next.
func TestPrintedCommandsConnectInOneShell(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for protectionName, p := range protections {
		for wayName, w := range p.ways() {
			t.Run(protectionName+" with "+wayName, func(t *testing.T) {
				t.Parallel()
				m := nearlyFull(t, p)
				shell := []string{"cd " + pki, w.prepare}

				report := m.printedIn(shell, "etcd-monitor diagnose --duration=2s"+w.diagnose)
				shell = slices.Insert(shell, 0, `unset "${!ETCD_MONITOR_@}"`) // With any of them, ctl reads etcdctl's variables differently.

				// The backup's step says to change to a directory on another disk.
				shell = append(shell, "cd /run/elsewhere", nextSteps(t, report), "cd "+pki)
				plan := "etcd-monitor ctl" + w.ctl + " snapshot restore $(ls /run/elsewhere/etcd-backups/*.db | head -n 1)"
				shell = append(shell, m.admin(p)+"put later value", plan+" >/run/plan", ". /run/plan")

				m.expect(strings.Join(shell, "\n"), 0, "compacted revision", "Finished defragmenting", "The cluster is usable", "!without a backup")
				m.expect(m.admin(p)+"get '' --prefix --keys-only", 0, "filler", "!later")
				if printed := report + m.Read("/run/plan"); strings.Contains(printed, rootPassword) {
					t.Errorf("the password is printed:\n%s", printed)
				}
			})
		}
	}
}

// The guards of a recovery plan connect in another way than its other commands, and must see the quorum too.
func TestPrintedGuardsConnect(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for name, p := range protections {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := nearlyFull(t, p)
			w := p.ways()["a file"]
			m.Run("systemctl stop etcd")
			m.Run("cd " + pki + "; etcd-monitor ctl" + w.ctl + " repair quorum --data-dir=" + dataDir + " >/run/plan")
			m.Run("systemctl start etcd")
			m.awaitReads(p)

			// A machine may have no other client than the step itself.
			m.Run("rm /usr/local/sbin/etcdctl")
			m.expect("unshare --mount sh -c 'mount --bind /bin/false /usr/bin/curl && sh /run/plan'", 1, "the cluster has a quorum")
		})
	}
}

// nearlyFull returns a running member whose history has nearly filled its quota.
func nearlyFull(t *testing.T, p protection) *member {
	m := usual(t, variables)
	m.installSystemctl()
	clients, err := buildtest.RunScript(t.Context(), "etcd-versions.sh", "--clients", "3.6")
	etcdtest.OK(t, err)
	for _, program := range []string{"etcdctl", "etcdutl"} {
		m.place(clients+"/"+program, "/usr/local/sbin/"+program)
	}
	m.Run("chmod +x /usr/local/sbin/etcd?tl; mkdir /run/elsewhere; echo " + rootPassword + " >/run/private/password")
	m.Write(pki+"monitor.yml", "etcd: {endpoints: ['"+secureURL+"'], "+p.keys+"}\n")

	p.configure(m)
	m.write()
	m.Run("systemctl start etcd")
	m.awaitReads(protection{})

	admin := m.admin(protection{})
	m.Run("for i in $(seq 40); do head -c 50000 /dev/zero | " + admin + "put filler; done; " + admin + "put filler value")
	if p.hasLogin {
		m.Run(admin + "user add root:" + rootPassword + "; " + admin + "user grant-role root root; " + admin + "auth enable")
	}

	// The quota follows the size, which depends on how etcd has batched the writes.
	m.Run("systemctl stop etcd")
	var db struct{ TotalSize int }
	etcdtest.OK(t, json.Unmarshal([]byte(m.Run("etcdutl snapshot status -w json "+dataDir+"/member/snap/db")), &db))
	m.set("quota-backend-bytes", strconv.Itoa(db.TotalSize*100/85))
	m.write()
	m.Run("systemctl start etcd")
	m.awaitReads(p)
	return m
}

// admin returns the beginning of a command that reaches the member whatever its certificate and the environment.
func (m *member) admin(p protection) string {
	command := "env -i /usr/local/sbin/etcdctl --endpoints=" + secureURL + " --command-timeout=1m --dial-timeout=1m --insecure-skip-tls-verify" +
		" --cert=/run/private/pki/healthcheck-client.crt --key=/run/private/pki/healthcheck-client.key "
	if p.hasLogin {
		command += "--user=root:" + rootPassword + " "
	}
	return command
}

func (m *member) awaitReads(p protection) { m.Run(m.admin(p) + "get filler --keys-only") }

// printedIn returns the report that a command prints after other commands in the same shell. Its exit code is the health.
func (m *member) printedIn(shell []string, command string) string {
	report, _ := m.Try(strings.Join(append(slices.Clip(shell), command), "\n"))
	return report
}

// nextSteps returns the commands of a report's next steps, in their order.
func nextSteps(t *testing.T, report string) string {
	_, steps, found := strings.Cut(report, "\nNEXT STEPS\n")
	if !found {
		t.Fatalf("the report has no steps:\n%s", report)
	}

	var commands []string
	for line := range strings.Lines(steps) {
		if line[0] != ' ' && line[0] != '\n' {
			break
		}
		if command, isCommand := strings.CutPrefix(line, "    "); isCommand && !strings.Contains(command, "render runbook") {
			commands = append(commands, command)
		}
	}
	return strings.Join(commands, "")
}
