package platform

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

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
	golden.Check(t, path, want)
}

func overview() string {
	text := "\n| `--platform` | Detection on its host | Default data directory | Steps |\n|---|---|---|---|\n"
	for _, p := range table {
		found, dir, run := p.DetectedBy, "`"+p.DataDir+"`", "not run"
		if found == "" {
			found = "its running process only, without the platform"
		}
		if p.DataDir == "" || InVolume(Site{Name: p.Name}) {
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
	s, p := Site{Name: name}, name.platform()
	stop := s.Stop()
	if IsStaticPod(s) {
		stop = []string{"mv " + s.manifest() + " " + Parked + " --backup=numbered", "# Wait until crictl ps no longer lists the container."}
	}

	text := "\nWith `--platform=" + string(name) + "`:\n\n"
	line := func(title string, item display.Step) {
		if item.Text != "" || len(item.Commands) > 0 {
			text += "* **" + title + ":** " + strings.ReplaceAll(strings.TrimSpace(item.String()), " "+Parked, " ~root") + "\n"
		}
	}

	line("Log", display.Do("", s.Log()...))
	line("Stop", display.Do("", stop...))
	line("Start", display.Do("", s.Start()...))
	line("Settings", display.Do(s.Configure()))

	if len(p.Renew) == 1 && p.Name != Kubeadm { // kubeadm keeps its section, whose anchor is published.
		line("Renew certificates", display.Do("", s.Renew()...))
	}

	section := func(title, body string) { text += "\n### " + p.Title + ": " + title + "\n\n" + body }
	if len(p.Renew) > 1 || p.Name == Kubeadm {
		section("renew expired certificates", "On each affected machine:\n\n"+codeBlock("", s.Renew()))
	}
	switch p.Restore.text {
	case "":
		return text
	case p.Recover.text:
		section("restore a backup or recover the quorum", numberedList(s, p.Restore))
	default:
		section("restore a backup", numberedList(s, p.Restore))
		section("recover the quorum", numberedList(s, p.Recover))
	}
	section("replace a member", numberedList(s, p.Replace))
	return text
}

// numberedList omits the checks of a procedure, except the one that keeps data from being moved while it is in use.
func numberedList(s Site, p procedure) string {
	paragraphs := []string{p.text + "\n"}
	for i, part := range p.parts {
		var commands []string
		for _, command := range s.shownCommands(part, step.Backup{File: "FILE"}) {
			switch db := MovedDirectory(s); {
			case strings.HasPrefix(command, "mv "+db+" "):
				commands = append(commands, "db="+db, `{ [ ! -e $db/etcd/member/snap/db ] || flock -n $db/etcd/member/snap/db true; }`, `mv $db "$(mktemp -d $db.old.XXXX)"`)
			default:
				commands = append(commands, strings.Replace(command, step.NewDirectory, `"$(mktemp -d `+step.NewDirectory+`)"`, 1))
			}
		}

		machine := strings.Replace(part.on, step.ThisMachine, "your workstation", 1)
		paragraphs = append(paragraphs, fmt.Sprintf("%d. **On %s:** %s\n", i+1, machine, part.text), codeBlock("   ", commands))
	}
	return strings.Join(paragraphs, "\n")
}

// codeBlock chains the commands, so that none runs after a failure if they are pasted together.
func codeBlock(indent string, commands []string) string {
	return indent + "```text\n" + indent + strings.Join(commands, " &&\n"+indent) + "\n" + indent + "```\n"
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

func TestUnknownPlatformGetsInstructionsInWords(t *testing.T) {
	restart := Site{}.Do("Restart it:", Site.Restart)
	if restart.String() != "Restart it: stop etcd, and wait until it has ended, then start etcd." {
		t.Error(restart)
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
