package deploytest

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// The files of docs/getting-started.md.
const (
	debianMonitor      = "/etc/etcd-monitor/etcd-monitor.yml"
	debianSite         = "/etc/etcd-monitor-site"
	debianPrometheus   = "/etc/prometheus/prometheus.yml"
	debianAlertmanager = "/etc/prometheus/alertmanager.yml"
)

// TestGuideOnDebianWorksAsWritten follows the first half of docs/getting-started.md. From step 6 on, alerts are sent without delay.
func TestGuideOnDebianWorksAsWritten(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	s := startDebian(t)
	defer s.logIfFailed()

	s.followGuide(func() {
		s.sh("sed -i '/alert: EtcdMemberDown/,/ for:/s/ for: .*/ for: 1s/' " + debianSite + "/prometheus/etcd-monitor.rules.yml")
		s.sh("sed -i 's/group_wait: .*/group_wait: 1s/; s/group_interval: .*/group_interval: 10s/' " + debianSite + "/alertmanager/*.yml")
		s.sh("systemctl reload prometheus && systemctl restart prometheus-alertmanager")
	})
	s.addAllChannels()
	s.loadOtherFiles()
	s.tryLaterSettings()
}

func TestSoakDebianGuideWorksWithRealAlertDelays(t *testing.T) {
	suite.Soak(t, "waits for the alert as long as the reader does")
	s := startDebian(t)
	defer s.logIfFailed()

	s.followGuide(func() {})
}

// blocks returns the code in a section of the manual, with this machine in place of the placeholders.
func (s debianServer) blocks(page, heading string) (all []string) {
	_, section, _ := strings.Cut(string(read(s.t, "../docs/"+page)), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	section = strings.NewReplacer("HOST", "10.0.0.1", "alertmanager.example.com", "localhost",
		"https://hooks.slack.com/...", s.sinks.URL+"/slack", `mountpoint="/var/lib/etcd"`, `mountpoint="/"`).Replace(section)

	for _, block := range regexp.MustCompile("(?s)```\\w+\n(.*?)\n *```").FindAllStringSubmatch(section, -1) {
		all = append(all, block[1])
	}
	return all
}

func (s debianServer) followGuide(hurry func()) {
	blocks := s.blocks("getting-started.md", "On a server")[1:] // TestReleaseDebInstallsUpgradesAndUninstalls installs the package.
	next := func() string {
		block := blocks[0]
		blocks = blocks[1:]
		return block
	}
	s.sendTestAlerts("sample")

	// Steps 2 and 3. On a busy machine, diagnose may rightly warn of slow members.
	s.write(debianMonitor, next())
	diagnose, start, _ := strings.Cut(next(), "\n")
	s.await(diagnose + " || test $? = 3")
	s.sh(start)

	// Step 4, with Alertmanager as it is. A reload would end a Prometheus that is still starting.
	s.awaitSeries("vector(1)")
	s.add(debianPrometheus, printedForPrometheus(s.sh(next())))
	reload, check, _ := strings.Cut(next(), "\n")
	s.sh(reload)
	s.awaitSeries(`etcd_monitor:db_size_bytes{cluster="main"}`)
	s.awaitSeries(`count(etcd_monitor:volume_avail_bytes{cluster="main"}) == 3`)
	s.t.Log(s.await(check))
	s.awaitTestAlerts("relay", "sample")

	// Step 5.
	s.add(debianMonitor, next())
	s.sh(next())
	s.sh(next())
	s.await(check)
	hurry()

	// Steps 6 and 7.
	s.await(next())
	s.sendTestAlerts("ours")
	s.sh(next())

	// The benchmark comes before the real alert, because it needs all members.
	benchmark := s.blocks("benchmarking.md", "Results in Prometheus")
	s.add(debianPrometheus, benchmark[0])
	s.await(benchmark[1])
	s.sh("systemctl stop etcd3")
	s.awaitSeries(`etcd_monitor_benchmark_last_run_success{job="etcd-monitor-benchmark", cluster="main"} == 1`)

	s.awaitTestAlerts("slack", "ours")
	s.awaitTitle("slack", "[WARNING] EtcdMemberDown", "etcd cluster main")
	s.await("curl -fsS http://10.0.0.1:8080/api/v1/alerts/history | grep EtcdMemberDown")

	silence := s.blocks("tasks.md", "Restart one member at a time")[0]
	s.sh(strings.Replace(silence, "cluster=prod", "cluster=main", 1))
	s.await("amtool alert query --silenced | grep EtcdMemberDown")
	s.sh("amtool silence expire $(amtool silence query -q)")
	s.await("amtool alert query --active | grep EtcdMemberDown")

	s.sh("! journalctl --unit='prometheus*' | grep -E 'unexpected status code|error (parsing|executing) template'")
	if len(blocks) > 0 {
		s.t.Errorf("these blocks were not run: %q", blocks)
	}
}

// printedForPrometheus returns the indented lines in the first step of render all.
func printedForPrometheus(output string) string {
	step, _, _ := strings.Cut(output, "\n2. ")
	return strings.Join(regexp.MustCompile(`(?m)^    .*`).FindAllString(step, -1), "\n")
}

// add puts entries at the start of the lists of the same names in a file.
func (s debianServer) add(file, entries string) {
	var old, added map[string]any
	etcdtest.OK(s.t, yaml.Unmarshal([]byte(s.sh("cat "+file)), &old))
	etcdtest.OK(s.t, yaml.Unmarshal([]byte(entries), &added))

	text, err := yaml.Marshal(withEntries(old, added))
	etcdtest.OK(s.t, err)
	s.write(file, string(text))
}

func withEntries(old, added any) any {
	switch old := old.(type) {
	case []any:
		return append(added.([]any), old...)
	case map[string]any:
		for key, value := range added.(map[string]any) {
			old[key] = withEntries(old[key], value)
		}
		return old
	}
	return added
}

// sendTestAlerts sends the manual's test alert for two members at each severity, which is part of the cluster's name.
func (s debianServer) sendTestAlerts(cluster string) {
	guide := s.blocks("getting-started.md", "On a server")
	command := guide[slices.IndexFunc(guide, func(block string) bool { return strings.Contains(block, "alert add") })]
	for _, severity := range []string{"critical", "warning", "info"} {
		for _, member := range []string{"a", "b"} {
			labels := fmt.Sprintf("cluster=%s-%s member=%s", cluster, severity, member)
			s.await(strings.NewReplacer("critical", severity, "cluster=test", labels, "A test", "A test of "+member).Replace(command))
		}
	}
}

// awaitTestAlerts waits for a title that names the cluster and the fault of each group.
func (s debianServer) awaitTestAlerts(channel, cluster string) {
	for _, severity := range []string{"critical", "warning", "info"} {
		s.awaitTitle(channel, "EtcdTest", cluster+"-"+severity, "2")
	}
}

// addAllChannels adds our routes to Debian's own file, with secrets that render all writes.
func (s debianServer) addAllChannels() {
	secret := func(name string) string {
		return strings.TrimSpace(string(read(s.t, filepath.Join(s.sinks.SecretsDir, name))))
	}
	_, port, _ := strings.Cut(s.sinks.MailAddress, ":")
	s.add(debianMonitor, fmt.Sprintf(`alerts:
  pagerduty: {enabled: true, integration_key: %q}
  email: {enabled: true, smtp_server: localhost, smtp_port: %s, require_tls: false, from: a@example.com, to: [b@example.com],
    username: etcd-monitor@example.com, password: %q}`, secret("pagerduty_key"), port, secret("smtp_password")))

	printed := s.sh("etcd-monitor render all --config.file=" + debianMonitor + " --out=" + debianSite)
	s.sh(regexp.MustCompile(`chown .*`).FindString(printed))
	if files, err := s.try("grep -rlFf /etc/prometheus/slack_url " + debianSite); err == nil {
		s.t.Errorf("a secret was copied out of its file, to %s", files)
	}

	s.add(debianAlertmanager, s.sh("cat "+debianSite+"/alertmanager/additions.yml"))
	s.add(debianAlertmanager, fmt.Sprintf("global: {pagerduty_url: '%s/pagerduty'}", s.sinks.URL))
	s.sh("sed -i 's/group_wait: .*/group_wait: 1s/; s/group_interval: .*/group_interval: 10s/' " + debianAlertmanager)
	s.sh("echo ARGS= >/etc/default/prometheus-alertmanager && systemctl restart prometheus-alertmanager")

	s.sendTestAlerts("added")
	s.awaitTestAlerts("email", "added")
	s.awaitTitle("slack", "EtcdTest", "added-warning")
	s.awaitTitle("pagerduty", "EtcdTest", "added-critical")

	// Only a group of the severity info can have different faults.
	s.sh("amtool --alertmanager.url=http://localhost:9093 alert add EtcdOther severity=info origin=exporter cluster=added-info " +
		`--annotation='summary="A test of another fault"'`)
	s.awaitTitle("email", "in added-info", "A test of", "(3 alerts)")
}

// loadOtherFiles checks what the guide does not use: all rule sets with their helper alerts, and the other jobs.
func (s debianServer) loadOtherFiles() {
	s.write("/srv/all.yml", printedForPrometheus(s.sh(
		`etcd-monitor render all --out=/srv/all --quota=8GiB --prometheus.helper-alerts=true --prometheus.etcd-selector='job="etcd"'`)))
	s.sh("promtool check config /srv/all.yml && amtool check-config /srv/all/alertmanager/alertmanager.yml")
	s.sh("promtool check config /srv/all/prometheus/scrape*.yml")
	s.sh("! grep refresh_interval /srv/all/prometheus/scrape*.yml") // vmagent does not start with it.

	for _, name := range []string{"exporter.yml", "members.yml", "ha.yml"} {
		s.write("/srv/"+name, string(read(s.t, "prometheus/"+name)))
		s.sh("promtool check config --syntax-only /srv/" + name)
	}
}

// tryLaterSettings checks that the output and both files name the version of what Alertmanager 0.25 rejects.
func (s debianServer) tryLaterSettings() {
	s.write("/srv/later.yml", `alerts:
  watchdog_url_file: /srv/watchdog
  webhook: {enabled: true, url: "http://localhost:1", headers: {X-Team: db}}`)
	printed := s.sh("etcd-monitor render all --config.file=/srv/later.yml --out=/srv/later")

	complaints, _ := s.try("amtool check-config /srv/later/alertmanager/alertmanager.yml")
	fields := regexp.MustCompile(`field (\w+) not found`).FindAllStringSubmatch(complaints, -1)
	if len(fields) == 0 {
		s.t.Errorf("amtool rejects no field: %s", complaints)
	}

	for _, field := range fields {
		sentence := `requires Alertmanager 0\.2[6-8].* ` + field[1]
		if !regexp.MustCompile(sentence).MatchString(printed) {
			s.t.Errorf("no version for %s in:\n%s", field[1], printed)
		}
		s.sh("for file in /srv/later/alertmanager/*.yml; do grep '" + sentence + "' $file; done")
	}
}
