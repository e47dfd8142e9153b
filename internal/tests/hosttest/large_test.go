package hosttest

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// filled returns as many copies of a text as fit below the limit of size, each with its number for a #.
func filled(text string) string {
	var all strings.Builder
	for i := 0; all.Len() < 1000<<10-len(text); i++ {
		all.WriteString(strings.ReplaceAll(text, "#", strconv.Itoa(i)))
	}
	return all.String()
}

// TestLargeConfigFilesUseBoundedCPUTime measures CPU time, which concurrent tests do not affect. A quadratic
// algorithm would take minutes on these files.
func TestLargeConfigFilesUseBoundedCPUTime(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const (
		maxSeconds = 10
		service    = "[Service]\nEnvironmentFile=/etc/etcd.env\n"
		pod        = "spec:\n  containers:\n  - name: etcd\n    command: [etcd]\n"
		yml, env   = "/etc/etcd.yml", "/etc/etcd.env"
	)
	half := func(text string) string {
		whole := filled(text)
		return whole[:strings.LastIndex(whole[:len(whole)/2], "\n")+1]
	}
	doubling := func(format string) (text string) {
		for i := range 60 {
			text += fmt.Sprintf(format, i+1, i)
		}
		return text
	}

	m := usual(t, configFile)
	m.Run("mkdir -p /etc/kubernetes/manifests; touch /etc/fstab " + env)
	for _, c := range []struct{ name, file, text string }{
		{"keys", yml, filled("key#: 1\n")},
		{"one key", yml, filled("name: #\n")},
		{"keys of a section", yml, "client-transport-security:\n" + filled("  key#: 1\n")},
		{"members", yml, "initial-cluster: " + filled("m#=http://127.0.0.1:#,")},
		{"URLs", yml, "listen-client-urls: " + filled("http://127.0.0.1:#,")},
		{"brackets", yml, filled("[")},
		{"aliases", yml, "a0: &a0 {a: b}\n" + doubling("a%[1]d: &a%[1]d {<<: [*a%[2]d, *a%[2]d]}\n")},
		{"an alias of itself", yml, "a: &a {<<: *a}"},
		{"flags", unitFile, service + "ExecStart=etcd " + filled("--flag#=1 \\\n")},
		{"references", unitFile, service + "Environment=A=" + strings.Repeat("a", 4000) + "\nExecStart=etcd " + filled("${A}${$$")},
		{"assignments", unitFile, service + "ExecStart=etcd\n" + filled("Environment=ETCD_#=1\n")},
		{"files of variables", unitFile, service + "ExecStart=etcd\n" + filled("EnvironmentFile="+unitFile+"\n")},
		{"commands before", unitFile, service + "ExecStart=etcd\n" + filled("ExecStartPre=mkdir /#\n")},
		{"a script", unitFile, service + "ExecStart=sh -c '" + filled("export A#=$A;etcd;") + "'"},
		{"redirections", unitFile, service + "ExecStart=sh -c 'etcd " + filled("#>") + "'"},
		{"variables", env, filled("ETCD_#=1\n")},
		{"exports", env, filled("export ETCD_#=1\n")},
		{"an open quote", env, "A=\"" + filled("#\n")},
		{"quotes", env, "A=" + filled(`""`)},
		{"variables of a pod", manifest, pod + "    env:\n    - {name: A0, value: a}\n" + doubling("    - {name: A%d, value: '$(A%[2]d)$(A%[2]d)'}\n")},
		{"volumes", manifest, pod + "    volumeMounts:\n" + half("    - {name: v#}\n") + "  volumes:\n" + half("  - {name: w#}\n")},
		{"certificates", pki + "peer.crt", filled(m.Read(pki + "ca.crt"))},
		{"beginnings of certificates", pki + "ca.crt", filled("-----BEGIN CERTIFICATE-----\n")},
		{"disks", "/etc/fstab", filled("/dev/a /mnt/# ext4 defaults\n")},
		{"our own keys", "/etc/own.yml", "clusters:\n- name: a\n  labels:\n" + filled("    a_label_with_a_long_name_#: a\n")},
	} {
		m.Run("rm -f /run/kept; [ ! -e " + c.file + " ] || cp -a " + c.file + " /run/kept")
		m.Write(c.file, c.text)
		command := diagnose
		switch c.file {
		case env:
			m.Write("/etc/systemd/system/etcd2.service", service+"ExecStart=etcd\n")
		case "/etc/own.yml":
			command = "etcd-monitor check config " + c.file
		}

		out, _ := m.Try("ulimit -t " + strconv.Itoa(3*maxSeconds) + "; TIMEFORMAT=%U; time " + command + " >/run/said 2>&1")
		seconds, err := strconv.ParseFloat(strings.TrimSpace(out), 64)
		if said := m.Read("/run/said"); err != nil || seconds > maxSeconds || len(said) > 64<<10 || strings.Contains(said, "goroutine") {
			t.Errorf("%s: %s seconds, and %d bytes: %.500s", c.name, out, len(said), said)
		}
		m.Run("rm -f /etc/systemd/system/etcd2.service " + c.file + "; [ ! -e /run/kept ] || cp -a /run/kept " + c.file)
	}
}
