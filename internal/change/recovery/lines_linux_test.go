package recovery

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// recordChange stands in for the programs that stop etcd or reset a cluster. It records all calls except queries.
const recordChange = `#!/bin/sh
case " $* " in
*' help '* | *' show '* | *' ps '* | *' status '* | *' service '*) ;;
*) echo "${0##*/} $*" >> changes ;;
esac
`

func TestStepLinesAreHarmlessWhenRunAlone(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	m := etcdtest.New(t, etcdtest.Options{Members: 1}).Member(0)

	dir := t.TempDir()
	write := func(names, content string) {
		for name := range strings.FieldsSeq(names) {
			etcdtest.OK(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o700))
		}
	}
	write("systemctl crictl docker kubectl k3s rke2 rke2-killall.sh rke k0s talosctl etcd-manager-ctl sudo etcdutl truncate", recordChange)
	write("etcd-monitor etcdctl curl sleep", "#!/bin/sh\n")
	write("changes pod.yaml config.yaml", "untouched\n")

	// These paths suit k3s too. One has a line that is a command.
	oddDir := dir + "/a\nsystemctl stop etcd\n/server/db/etcd"
	plainDir := dir + "/server/db/etcd"
	for _, link := range []string{oddDir, plainDir} {
		etcdtest.OK(t, os.MkdirAll(filepath.Dir(link), 0o700))
		etcdtest.OK(t, os.Symlink(m.DataDir(), link))
	}

	sites := []platform.Site{{Name: platform.Systemd, DataDir: oddDir, ConfigFile: dir + "/config.yaml"}}
	for _, name := range append(platform.Names(), "") {
		sites = append(sites, platform.Site{Name: platform.Name(name), DataDir: plainDir, Manifest: dir + "/pod.yaml"})
	}
	write("lines", strings.ReplaceAll(strings.Join(linesOn(t, sites), ""), " "+platform.Parked, " "+t.TempDir()))

	for _, shell := range []string{"sh", "bash"} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", `while IFS= read -r line; do "$0" -c "$line" </dev/null || :; done <lines`, shell)
		cmd.Dir, cmd.Env = dir, []string{"PATH=" + dir + ":" + os.Getenv("PATH")}
		etcdtest.OK(t, cmd.Run())
	}

	for _, name := range []string{"changes", "pod.yaml", "config.yaml"} {
		if got, err := os.ReadFile(filepath.Join(dir, name)); string(got) != "untouched\n" {
			t.Errorf("%s: %v\n%s", name, err, got)
		}
	}
	_, err := os.Stat(plainDir + "/member/snap/db")
	etcdtest.OK(t, err)
	etcdtest.OK(t, m.Read(t.Context()))
}

// linesOn returns each line of the recoveries for these sites once.
func linesOn(t *testing.T, sites []platform.Site) []string {
	lines := map[string]bool{}
	for _, site := range sites {
		for _, step := range stepsOn(t, site) {
			for line := range strings.Lines(strings.Join(slices.Concat(step.Commands, display.Body("1", step)), "\n") + "\n") {
				lines[line] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(lines))
}
