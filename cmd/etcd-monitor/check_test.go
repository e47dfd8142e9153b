package main

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// runCommand runs a command line and returns its exit code and output.
func runCommand(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	code = runContext(onNetwork(t), args, &out, &errs)
	return code, out.String(), errs.String()
}

// openToAll is the summary of the default configuration.
const openToAll = `WHO                         MAY                  CLUSTERS
anyone who can reach :8080  read                 all
nobody                      change anything      (api.enable_admin is false)
programs on this host       reload; send alerts
If serve runs with --web.config.file, callers also need the password or certificate that this file requires.
Remedies will not change any cluster: remediation.enabled is false.
`

// TestCheckConfigPrintsAccessRights: check config prints who has access to what.
func TestCheckConfigPrintsAccessRights(t *testing.T) {
	file := filepath.Join(t.TempDir(), "monitor.yml")
	write(t, file, `
clusters:
  - {name: east, endpoints: [a:1], operations: {enabled: true}, labels: {env: prod}}
  - {name: lab, endpoints: [b:1]}
api:
  enable_admin: true
  auth:
    reading: bound
    bindings:
      - {role: admin, groups: ["oidc:sre"]}
      - {role: viewer, users: ["token:ci"], clusters: [lab]}
      - {role: operator, users: ["oidc:ann"], labels: {env: prod}}
`)
	_, out, errs := runCommand(t, "check", "config", file)
	for _, want := range []string{
		"anyone who can reach :8080 nothing\n", "group oidc:sre read; change east; see the audit log; reload all\n", "token:ci read lab\n", "oidc:ann read; change east env=prod\n",
	} {
		if got := regexp.MustCompile(` +`).ReplaceAllString(out, " "); !strings.Contains(strings.ReplaceAll(got, " \n", "\n"), want) {
			t.Errorf("lacks %q\n%s%s", want, out, errs)
		}
	}
}

// Behind a proxy on this host, all requests look local.
func TestCheckConfigOmitsLocalAccessBehindProxy(t *testing.T) {
	file := filepath.Join(t.TempDir(), "monitor.yml")
	for external, local := range map[string]bool{"http://localhost:8080": true, "https://monitor.example.com/etcd": false} {
		write(t, file, "api: {host: 127.0.0.1, external_url: '"+external+"'}\n")
		if _, out, errs := runCommand(t, "check", "config", file); strings.Contains(out, "programs on this host") != local || errs != "" {
			t.Errorf("%s:\n%s%s", external, out, errs)
		}
	}
}

func TestCheckConfig(t *testing.T) {
	file := filepath.Join(t.TempDir(), "monitor.yml")
	ca, err := etcdtest.NewCA(filepath.Dir(file), "ca")
	etcdtest.OK(t, err)
	expired, err := ca.Issue(etcdtest.Cert{Name: "expired", NotAfter: time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)})
	etcdtest.OK(t, err)
	for _, c := range []struct {
		name, text     string
		args           []string
		code           int
		stdout, stderr string // with FILE for the file
	}{
		{
			name: "good", text: "clusters:\n  - {name: a, endpoints: [a:1]}\n  - {name: b, endpoints: [b:1]}\n",
			stdout: "SUCCESS: FILE is valid (2 clusters)\n" + openToAll,
		},
		{
			name: "good, with a warning", text: "etcd: {tls: {ca_file: " + expired.CertFile + "}, endpoints: ['https://a:1']}\n",
			stdout: "SUCCESS: FILE is valid (1 cluster)\n" + openToAll,
			stderr: "FILE:1:23: warning: etcd.tls.ca_file: " + expired.CertFile + ": the certificate for \"CN=expired\" expired on 2020-01-01\n",
		},
		{
			name: "all problems at once",
			text: "clusters:\n  - endpoints: [a:1]\n    tls: {cert_fil: x}\n  - {name: b, endpoints: a:1}\n" +
				"monitoring:\n  metrics_interval: 10\n  thresholds: {max_error_rate: 5}\n",
			args: []string{"--api-port=0"}, code: 1,
			stderr: "FILE:2:5: clusters[0].name: the cluster has no name\n" +
				"FILE:3:11: clusters[0].tls.cert_fil: unknown key (did you mean \"cert_file\"?)\n" +
				"FILE:4:26: clusters[1].endpoints: expected a list of strings, got \"a:1\"\n" +
				"FILE:6:21: monitoring.metrics_interval: \"10\" has no unit (write 10s)\n" +
				"FILE:7:32: monitoring.thresholds.max_error_rate: \"5\" is not between 0 and 1 (write 0.05 for 5%)\n" +
				"etcd-monitor: --api-port: \"0\" is not between 1 and 65535\n",
		},
		{name: "empty", text: "", code: 1, stderr: "FILE:1:1: the file is empty\n"},
		{
			name: "a flag for a single cluster, with a list of clusters", text: "clusters: [{name: a, endpoints: [a:1]}]", args: []string{"--endpoints=b:1"}, code: 1,
			stderr: "etcd-monitor: --endpoints: applies to a single cluster, but FILE has a list of clusters\n",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			write(t, file, c.text)
			for _, form := range [][]string{{"check", "config", file}, {"check", "config", "--config.file=" + file}} {
				code, out, errs := runCommand(t, append(form, c.args...)...)
				out, errs = strings.ReplaceAll(out, file, "FILE"), strings.ReplaceAll(errs, file, "FILE")
				if code != c.code || out != c.stdout || errs != c.stderr {
					t.Errorf("exit %d\n%s%s, want %d\n%s%s", code, out, errs, c.code, c.stdout, c.stderr)
				}
			}
		})
	}
	code, _, errs := runCommand(t, "check", "config", file+".none")
	if code != 1 || errs != file+".none: no such file or directory\n" {
		t.Errorf("no file: exit %d, %s", code, errs)
	}
	if code, _, errs = runCommand(t, "check", "config", file, "--config.file=other"); code != 2 || !strings.Contains(errs, "not both") {
		t.Errorf("two files: exit %d, %s", code, errs)
	}
}

// TestCheckConfigPrintsOriginOfEachValue: each value is printed with its origin. Flags override
// variables, and variables override the file.
func TestCheckConfigPrintsOriginOfEachValue(t *testing.T) {
	file := filepath.Join(t.TempDir(), "monitor.yml")
	write(t, file, "etcd:\n  name: mine\n  endpoints: [a:1]\n  auth: {username: u, password: hunter2}\n"+
		"monitoring: {health_check_interval: 20s, metrics_interval: 20s, hash_interval: 1h}\nremediation: {cooldown: 24h}\n")
	t.Setenv("ETCD_MONITOR_METRICS_INTERVAL", "30s")
	t.Setenv("ETCD_MONITOR_HEALTH_CHECK_INTERVAL", "30s")
	t.Setenv("ETCD_MONITOR_PROBE_SAMPLES", "") // the same as not set
	t.Setenv("ETCDCTL_ENDPOINTS", "c:1")       // ignored: the file has endpoints
	code, out, errs := runCommand(t, "check", "config", "--print", "--health-check-interval=40s", "--collector.hash", file)
	if code != 0 || errs != "" {
		t.Fatalf("exit %d, %s", code, errs)
	}
	for _, line := range []string{
		`etcd.name: "mine" # ` + file + ":2:9",
		`etcd.endpoints: ["http://a:1"] # ` + file + ":3:14",
		`etcd.auth.password: <secret> # ` + file + ":4:33",
		`etcd.dial_timeout: 5s # default`,
		`monitoring.health_check_interval: 40s # --health-check-interval`,
		`monitoring.metrics_interval: 30s # ETCD_MONITOR_METRICS_INTERVAL`,
		`monitoring.hash_interval: 1h # ` + file + ":5:80",
		`monitoring.probe.samples: 0 # default`,
		`remediation.cooldown: 1d # ` + file + ":6:25",
	} {
		if !strings.Contains(out, line+"\n") {
			t.Errorf("lacks %s", line)
		}
	}
	if strings.Contains(out, "hunter2") || t.Failed() {
		t.Errorf("printed:\n%s", out)
	}
	t.Setenv("ETCD_MONITOR_CONFIG_FILE", file)
	if _, again, _ := runCommand(t, "check", "config", "--print", "--health-check-interval=40s"); again != out {
		t.Errorf("with the file in a variable:\n%s", again)
	}
}

func write(t *testing.T, file, text string) {
	t.Helper()
	next := file + ".next"
	if err := os.WriteFile(next, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(next, file); err != nil {
		t.Fatal(err)
	}
}
