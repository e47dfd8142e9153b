package platform

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// onNode runs setup and then commands in a new directory, where pods/etcd.yaml has the given content. Manifests are
// parked in the directory parked, and sleep returns at once.
func onNode(t *testing.T, manifest, setup string, commands ...string) (string, error) {
	t.Helper()
	const node = `mkdir pods parked bin; printf %s "$0" > pods/etcd.yaml; PATH=$PWD/bin:$PATH; sleep() { :; }` + "\n"
	script := strings.ReplaceAll(strings.Join(commands, "\n"), " "+Parked, " parked")

	cmd := exec.CommandContext(t.Context(), "sh", "-ec", node+setup+"\n"+script, manifest)
	cmd.Dir = t.TempDir()
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestForcedManifestHasTheFlagOnce(t *testing.T) {
	site := Site{Name: StaticPod, Manifest: "pods/etcd.yaml"}
	for _, manifest := range []string{
		"command:\n- etcd\n- --data-dir\n- /var/lib/etcd\n",
		"command:\n  - /usr/local/bin/etcd\n  - --force-new-cluster=false\n",
		"command:\n  # Comment.\n  -   '/opt/v3/etcd' # Another.\n",
		"command:\r\n- \"etcd\"\r\n",
		"command:\n- nice\n- /usr/bin/etcd\n",
		"command: [etcd]\n",
		`command: ["/usr/local/bin/etcd", "--force-new-cluster", "--name=etcd"]`,
		"{\"command\": [\n  \"etcd\",\n  \"--name=a\"\n]}",
		"command:\n- sh\n- -c\n- exec /usr/local/bin/etcd --name=a\n",
		"command:\n- sh\n- -c\n- |\n  etcd \\\n    --name=a\n",
	} {
		forced := t.TempDir() + "/forced"
		if out, err := onNode(t, manifest, "mv pods/* parked", site.ForceNewCluster(Call("cp", site.Manifest, forced))...); err != nil {
			t.Fatalf("%v: %s", err, out)
		}

		var container struct{ Command []string }
		text, err := os.ReadFile(forced)
		if err == nil {
			err = yaml.Unmarshal(text, &container)
		}
		line := strings.Join(container.Command, " ")
		if err != nil || !strings.Contains(line, "etcd --force-new-cluster") || strings.Count(line, "force") != 1 {
			t.Errorf("%q has become %q: %v", manifest, text, err)
		}
	}
}

func TestParkingKeepsAFileOfTheSameName(t *testing.T) {
	park := Site{Name: Kubeadm, Manifest: "pods/etcd.yaml"}.Stop()[0]
	if out, err := onNode(t, "current,", "printf older > parked/etcd.yaml", park, park, "cat parked/*"); out != "current,older" {
		t.Errorf("%v: %s", err, out)
	}
}

func TestStopWaitsOnlyForItsOwnPod(t *testing.T) {
	const static, ordinary = "0123456789abcdef0123456789abcdef", "01234567-89ab-cdef-0123-456789abcdef"
	const unlocked = "mkdir -p data/member/snap; exec 5> data/member/snap/db"
	const locked = unlocked + "; flock 5"

	for name, c := range map[string]struct {
		uid, dataDir, setup string
		stopped             bool
	}{
		"an application's etcd":       {uid: ordinary, stopped: true},
		"the kubelet is down":         {uid: static},
		"a second static pod":         {uid: static, dataDir: "data", setup: unlocked, stopped: true},
		"a container of another name": {uid: ordinary, dataDir: "data", setup: locked},
	} {
		crictl := Call("echo", "#!/bin/sh\n"+Call("echo", `"io.kubernetes.pod.uid": "`+c.uid+`"`)) + " > bin/crictl; chmod +x bin/crictl\n"
		const limit = "n=0; sleep() { [ $((n += 1)) -lt 100 ] || exit 9; }\n"

		out, err := onNode(t, "", crictl+limit+c.setup, Site{Name: Kubeadm, Manifest: "pods/etcd.yaml", DataDir: c.dataDir}.Stop()...)
		if (err == nil) != c.stopped || strings.Contains(out, "has not stopped") == c.stopped {
			t.Errorf("%s: %v: %s", name, err, out)
		}
	}
}

func TestManifestWithoutACommandIsRefusedEarly(t *testing.T) {
	check := Script(RequireForceable(Site{Name: StaticPod, Manifest: "pods/etcd.yaml"})...)
	for manifest, fits := range map[string]bool{"command:\n- etcd\n": true, "args:\n# - --force-new-cluster\n- --name=a\n": false} {
		for _, setup := range []string{"", "mv pods/* parked"} {
			if out, err := onNode(t, manifest, setup, check...); (err == nil) != fits {
				t.Errorf("%q: %v: %s", manifest, err, out)
			}
		}
	}
}
