package platform

import (
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

func TestForcedManifestHasTheFlagOnce(t *testing.T) {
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
		forced, ok := WithForceFlag(manifest)

		var container struct{ Command []string }
		err := yaml.Unmarshal([]byte(forced), &container)
		line := strings.Join(container.Command, " ")
		if !ok || err != nil || !strings.Contains(line, "etcd --force-new-cluster") || strings.Count(line, "force") != 1 {
			t.Errorf("%q has become %q: %v", manifest, forced, err)
		}

		plain := WithoutForceFlag(forced)
		if strings.Contains(plain, "force") || (plain != manifest && !strings.Contains(manifest, "force")) {
			t.Errorf("without the flag, %q has become %q", manifest, plain)
		}
	}
}

func TestManifestWithoutACommandCannotBeForced(t *testing.T) {
	if forced, ok := WithForceFlag("args:\n# - --force-new-cluster\n- --name=a\n"); ok {
		t.Error(forced)
	}
}
