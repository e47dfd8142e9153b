package platform

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

var update = flag.Bool("update", false, "rewrite the generated parts of docs/platforms.md")

var generated = regexp.MustCompile(`(?s)<!-- generated: ([\w-]+) -->\n.*?<!-- end -->\n`)

func TestDocumentedPlatformsMatchTable(t *testing.T) {
	const path = "../../../docs/platforms.md"
	have, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	var parts []string
	want := generated.ReplaceAllStringFunc(string(have), func(part string) string {
		name := generated.FindStringSubmatch(part)[1]
		text := overview()
		if name != "table" {
			parts, text = append(parts, name), stepsOf(Name(name))
		}
		return "<!-- generated: " + name + " -->\n" + text + "\n<!-- end -->\n"
	})

	if !slices.Equal(slices.Sorted(slices.Values(parts)), slices.Sorted(slices.Values(Names()))) {
		t.Errorf("docs/platforms.md has parts for %v, and the table has %v", parts, Names())
	}
	if *update {
		err = os.WriteFile(path, []byte(want), 0o644)
	} else if want != string(have) {
		t.Error("docs/platforms.md is outdated: run go test ./internal/base/platform -update")
	}
	if err != nil {
		t.Fatal(err)
	}
}

func overview() string {
	text := "\n| `--platform` | found on its host by | data directory, by default | steps |\n|---|---|---|---|\n"
	for _, p := range table {
		found, dir, run := p.DetectedBy, "`"+p.DataDir+"`", "not run"
		if found == "" {
			found = "its running process only, without the platform"
		}
		if p.DataDir == "" || p.Name == Pod || p.Name == Compose {
			dir = "in its volume"
		}
		if p.Tested {
			run = "run by our tests"
		}
		text += fmt.Sprintf("| `%s` | %s | %s | %s |\n", p.Name, found, dir, run)
	}
	return text
}

func stepsOf(name Name) string {
	s := Site{Name: name}
	text := "\nWith `--platform=" + string(name) + "`:\n\n"
	line := func(title string, step display.Step) {
		if step.Text != "" || len(step.Commands) > 0 {
			text += "* **" + title + ":** " + strings.ReplaceAll(strings.TrimSpace(step.String()), " "+Parked, " ~root") + "\n"
		}
	}

	line("Log", display.Do("", s.Log()...))
	line("Stop", display.Do("", s.Stop()...))
	line("Start", display.Do("", s.Start()...))
	line("Settings", display.Do(s.Configure()))
	line("Expired certificates", display.Do("", s.Renew()...))

	restore := outline(s, name.platform().Restore)
	if restore.Text == "" {
		return text + "* **Restore, lost quorum, members:** as `ctl` prints them; see [Recovery](recovery.md) and [Operations](operations.md#members).\n"
	}
	recovery := outline(s, name.platform().Recover)
	replace := outline(s, name.platform().Replace)
	if recovery.Text == restore.Text {
		line("Restore, lost quorum", restore)
	} else {
		line("Restore", restore)
		line("Lost quorum", recovery)
	}
	line("Replace a member", replace)
	return text
}

// outline leaves out the checks of a step, and the command that must not run without them.
func outline(s Site, step display.Step) display.Step {
	var commands []string
	for _, command := range step.Commands {
		switch {
		case command == moveDBAside:
			commands = append(commands, "# Move `"+s.rancherRoot()+"/server/db` aside as `ctl` or `diagnose` prints it.")
		case !strings.HasPrefix(command, "{"):
			commands = append(commands, s.expandCommand(command, procedureInput{Backup: Backup{File: "FILE"}})...)
		}
	}
	return display.Do(step.Text, commands...)
}

func TestInferPlatformFromPaths(t *testing.T) {
	for clues, want := range map[string]Name{
		"/etc/kubernetes/pki/etcd/server.crt /var/log/pods/kube-system_etcd-a_1/etcd/0.log":     Kubeadm,
		"/etc/kubernetes/pki/etcd/server.crt /var/log/containers/etcd-a_kube-system_etcd-1.log": Kubeadm,
		"/var/lib/rancher/rke2/server/db/etcd /var/log/pods/kube-system_etcd-a_1/etcd/0.log":    RKE2,

		// Members under systemd have certificates at these paths too, often made by kubeadm.
		"/etc/kubernetes/pki/etcd/healthcheck-client.crt":   "",
		"/etc/kubernetes/pki/etcd/server.pem /var/lib/etcd": "",

		"/etc/kubernetes/pki/etcd/ca.crt":                                  "",
		"/var/lib/rancher/rke2/server/db/snapshots/x":                      RKE2,
		"https://etcd-0.etcd.apps.svc.cluster.local:2380":                  Pod,
		"/var/lib/etcd https://10.0.0.1:2379":                              "",
		"/var/lib/rancher/k3s/server/db/etcd /var/lib/k0s/pki/etcd/ca.crt": "",
	} {
		if got := Infer(strings.Fields(clues)...); got != want {
			t.Errorf("%s: %q, want %q", clues, got, want)
		}
	}
}

func TestFlagAdviceNamesActiveConfigFile(t *testing.T) {
	for site, want := range map[Site]string{
		{Name: Debian}: "/etc/default/etcd",
		{Name: Debian, ConfigFile: "/etc/etcd.yml"}: "/etc/etcd.yml",
		{Name: K3s}: "/etc/rancher/k3s/config.yaml",
		{Name: K3s, ServerConfig: "/opt/k3s.yaml"}: "/opt/k3s.yaml",
	} {
		if files := regexp.MustCompile(`/[\w/.]*\w`).FindAllString(site.Configure(), -1); !slices.Equal(files, []string{want}) {
			t.Errorf("%+v: %s", site, site.Configure())
		}
	}
}

func TestCommandsHaveNoUnfilledPlaceholders(t *testing.T) {
	for _, name := range append(Names(), "") {
		if text := stepsOf(Name(name)); regexp.MustCompile(`\{\w+\}|''`).MatchString(text) {
			t.Error(text)
		}
	}
}

func TestK3sRestoreMovesOnlyK3sData(t *testing.T) {
	for dir, want := range map[string]string{
		"/data/my k3s/server/db/etcd": `mv '/data/my k3s/server/db' `,
		"/var/lib/etcd":               "mv /var/lib/rancher/k3s/server/db ",
	} {
		if step, _ := (Site{Name: K3s, DataDir: dir}).Restore("FILE"); !strings.Contains(step.String(), want) {
			t.Errorf("%s: %s", dir, step)
		}
	}
}

func TestUnknownPlatformKeepsSystemdCommandsInJSON(t *testing.T) {
	step := Site{}.Do("Restart it:", Site.Restart)
	if step.AsReleased().String() != "Restart it: `systemctl restart etcd`." || step.String() != "Restart it: stop etcd, and wait until it has ended, then start etcd." {
		t.Errorf("%s, and as released %s", step, step.AsReleased())
	}
}

func TestSettingsMatchMemberConfigStyle(t *testing.T) {
	for site, want := range map[Site]string{
		{Name: Kubeadm}:                      "--wal-dir=a-b",
		{Name: Debian}:                       "ETCD_WAL_DIR=a-b",
		WithForm(Site{Name: Debian}, Flags):  "--wal-dir=a-b",
		{Name: Debian, ConfigFile: "/e.yml"}: "wal-dir: a-b in /e.yml",
		{Name: Systemd}:                      "--wal-dir=a-b (or instead ETCD_WAL_DIR=a-b if etcd uses variables, or keys if it has a --config-file)",
	} {
		if got := Settings(site, "wal-dir=a-b"); got != want {
			t.Errorf("%+v: %s", site, got)
		}
	}
}
