package main

import (
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// guardedEtcd starts a member that needs every kind of connection setting. Its database is full, so that
// reports print a command. The replacer fills in the placeholders of a configuration or a command line.
func guardedEtcd(t *testing.T) *strings.Replacer {
	t.Helper()
	c := etcdtest.New(t, etcdtest.Options{
		Members: 1, LogLevel: "error", QuotaBytes: 4 << 20, MetricsListener: true, Auth: etcdtest.Auth{RootPassword: "p@ss:word"},
		TLS: etcdtest.TLS{Client: true, ClientAuth: true, ServerHosts: []string{"etcd.test"}},
	})
	etcdtest.OK(t, c.RaiseNoSpace(t.Context()))

	dir, address := t.TempDir(), strings.TrimPrefix(c.Endpoints()[0], "https://")
	write(t, filepath.Join(dir, "password"), "p@ss:word\n")
	write(t, filepath.Join(dir, "targets.yml"), fmt.Sprintf("[{targets: [%q]}]", address))

	files := fmt.Sprintf("cert_file: %q, key_file: %q", c.ClientCert().CertFile, c.ClientCert().KeyFile)
	flags := fmt.Sprintf("--cacert=%s --cert=%s --key=%s", c.CA().File, c.ClientCert().CertFile, c.ClientCert().KeyFile)
	return strings.NewReplacer(
		"ADDRESS", address, "METRICS", c.Member(0).MetricsURL(), "DIR", dir, "TLS_FILES", files, "TLS_FLAGS", flags,
		"SECURITY", "tls: {"+files+", ca_file: "+c.CA().File+", server_name: etcd.test}, auth: {username: root, password_file: "+dir+"/password}",
	)
}

// Each row is followed through a reload, a start, diagnose, and the commands that the API and diagnose print.
func TestConnectionSettingsTakeEffectOnEveryPath(t *testing.T) {
	suite.Integration(t)
	binary, fill := buildtest.Program(t, buildtest.Exporter), guardedEtcd(t)
	repair := regexp.MustCompile(`"etcd-monitor (ctl [^"]* repair nospace --allow-outage)"`)

	for name, c := range map[string]struct {
		file, flags string
		printed     string // a part of the printed commands
		exported    string // a part of /metrics
	}{
		"one cluster": {
			file:     "etcd: {name: shop, endpoints: [ADDRESS], labels: {team: dba}, discover_members: true, SECURITY}",
			exported: `team="dba"`,
		},
		"one of several": {
			file:    "default_cluster: shop\nclusters: [{name: other, endpoints: ['127.0.0.1:1']}, {name: shop, endpoints: ['https://ADDRESS'], SECURITY}]",
			printed: "--cluster=shop",
		},
		"a target file": {
			file:     "etcd: {name: shop, file: DIR/targets.yml, metrics_urls: ['METRICS'], SECURITY}",
			exported: "etcd_monitor_member_keys{",
		},
		"no verification, and another login for operations": {
			file: "etcd: {name: shop, endpoints: [ADDRESS], member_metrics: false, tls: {enabled: true, TLS_FILES, insecure_skip_verify: true}, " +
				"auth: {username: root, password: 'p@ss:word'}, operations: {username: root, password_file: DIR/password}}",
		},
		"flags override the file": {
			file: "etcd: {name: old, endpoints: ['127.0.0.1:1'], SECURITY}", flags: "--endpoints=ADDRESS --cluster.name=shop --platform=k3s",
			printed: "--platform=k3s",
		},
		"only flags": {
			flags:   "--cluster.name=shop --endpoints=ADDRESS TLS_FLAGS --tls-server-name=etcd.test --username=root --password-file=DIR/password --dial-timeout=20s",
			printed: "--dial-timeout=20s",
		},
	} {
		t.Run(name, func(t *testing.T) {
			flags, file := fill.Replace(c.flags), filepath.Join(t.TempDir(), "monitor.yml")
			serve := func() *process {
				return program(t, strings.Fields(flags+" --web.listen-address=127.0.0.1:0 --metrics-interval=1s")...)
			}

			var exporters []*process
			if c.file != "" {
				flags += " --config.file=" + file
				write(t, file, "etcd: {name: shop, endpoints: ['127.0.0.1:1']}")
				exporters = append(exporters, serve())
				write(t, file, fill.Replace(c.file))
				if status, body := reload(t, exporters[0].url); status != http.StatusOK {
					t.Fatal(body)
				}
			}
			exporters = append(exporters, serve())

			_, diagnosis := runProgram(t, binary, "diagnose --format=json "+flags)
			reports := []string{diagnosis}
			for _, p := range exporters {
				await(t, "a quorum and "+c.exported, func() bool {
					_, metrics := get(t, p.url+"/metrics")
					return strings.Contains(metrics, `cluster_has_quorum{cluster="shop"} 1`) && strings.Contains(metrics, c.exported)
				})
				_, status := get(t, p.url+"/api/v1/cluster/status")
				reports = append(reports, status)
				p.end()
			}

			for _, report := range reports {
				command := repair.FindStringSubmatch(report)
				if command == nil || !strings.Contains(command[1], c.printed) {
					t.Fatalf("no repair with %q in %s", c.printed, report)
				}
				code, plan := runProgram(t, binary, command[1]+" --dry-run", "ETCDCTL_PASSWORD=p@ss:word")
				if code != cli.ExitOK || !strings.Contains(plan, "disarm the NOSPACE alarm") {
					t.Errorf("%s: exit code %d: %s", command[1], code, plan)
				}
			}
		})
	}
}

func TestReloadAppliesAccessWholeAndShowsActiveValues(t *testing.T) {
	suite.Integration(t)
	dir := t.TempDir()
	_, token, _ := runCommand(t, "token", "ann", "--file="+filepath.Join(dir, "tokens"))

	file := filepath.Join(dir, "monitor.yml")
	const shared = "etcd: {endpoints: ['127.0.0.1:1']}\n" +
		"storage: {enabled: true, type: postgresql, postgresql: {host: 127.0.0.1, port: 1, database: d, user: u, password: %s}}\n"
	write(t, file, fmt.Sprintf(shared, "first")+"api: {enable_admin: true}")
	p := program(t, "--config.file="+file, "--web.listen-address=127.0.0.1:0")

	write(t, file, fmt.Sprintf(shared, "second")+"logging: {level: warn}\n"+
		"api: {auth: {reading: bound, tokens_file: tokens, bindings: [{role: admin, users: ['token:ann']}]}}")
	if status, body := reload(t, p.url); status != http.StatusOK {
		t.Fatal(body)
	}

	asAnn := func(method, path string) string {
		t.Helper()
		request, err := http.NewRequestWithContext(t.Context(), method, p.url+path, http.NoBody)
		etcdtest.OK(t, err)
		request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(token))
		response, err := http.DefaultClient.Do(request)
		etcdtest.OK(t, err)
		defer response.Body.Close()

		body, err := io.ReadAll(response.Body)
		if err != nil || response.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s %s %v", path, response.Status, body, err)
		}
		return string(body)
	}
	if status, _ := get(t, p.url+"/metrics"); status != http.StatusUnauthorized {
		t.Errorf("without a token: status %d", status)
	}
	asAnn(http.MethodGet, "/metrics")
	contains(t, asAnn(http.MethodGet, "/api/v1/config"), []string{`"api.enable_admin","value":"true"`, `\"bound\"`}, nil)

	asAnn(http.MethodPost, "/-/reload")
	await(t, "the audit line at level warn", func() bool { return strings.Contains(p.log.String(), "user=ann") })
	contains(t, p.log.String(), []string{`keys="api.enable_admin, storage.postgresql.password"`}, nil)
}

func TestCheckConfigNamesAddressesOfListenFlag(t *testing.T) {
	_, access, _ := runCommand(t, "check", "config", "--web.listen-address=127.0.0.1:9379", "--web.listen-address=[::1]:9379",
		"--web.external-url=https://monitor.example.com")
	contains(t, access, []string{"reach 127.0.0.1:9379 or [::1]:9379"}, []string{":8080", "programs on this host"})
}
