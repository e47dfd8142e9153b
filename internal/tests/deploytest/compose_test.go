package deploytest

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func exporterOfCompose(t *testing.T) object {
	t.Helper()
	return in[object](t, documents(t, read(t, "compose.yaml"))[0], "services", "etcd-monitor")
}

func TestComposeBuildContextContainsDockerfile(t *testing.T) {
	read(t, path.Join(in[string](t, exporterOfCompose(t), "build", "context"), "Dockerfile"))
}

func TestComposeContainerSupportsAlertCommands(t *testing.T) {
	const source = "./compose/etcd-monitor.yml"
	_, _, err := config.Load(absolute(t, source), config.Overrides{})
	etcdtest.OK(t, err)

	service := exporterOfCompose(t)
	file := in[string](t, service, "environment", "ETCD_MONITOR_CONFIG_FILE")
	if !slices.Contains(in[[]any](t, service, "volumes"), any(source+":"+file+":ro")) {
		t.Errorf("%s is not mounted", file)
	}
	if !slices.Contains(in[[]any](t, service, "tmpfs"), service["working_dir"]) {
		t.Error("no snapshot can be saved in the working directory")
	}

	inEtc := regexp.MustCompile(`/etc/\S+`)
	groups := in[[]any](t, documents(t, read(t, "../rules/etcd-monitor.rules.yml"))[0], "groups")
	for _, annotations := range annotationsIn(groups) {
		if named := inEtc.FindString(fmt.Sprint(annotations["command"])); named != "" && named != file {
			t.Errorf("an alert names %s, which the container lacks", named)
		}
	}
}
