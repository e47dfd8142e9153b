//go:build linux && (powershell || wine)

package deploytest

import (
	"bytes"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// windowsPackages returns the directories whose tests build.ps1 runs, such as ./collector.
func windowsPackages(t *testing.T) []string {
	t.Helper()
	list := regexp.MustCompile(`\$TestedPackages = @\(([^)]+)\)`).FindSubmatch(read(t, "../build.ps1"))
	if list == nil {
		t.Fatal("build.ps1 lists no packages to test")
	}
	return strings.Fields(strings.ReplaceAll(string(list[1]), "'", ""))
}

func includes(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from:\n%s", part, text)
		}
	}
}

// awaitSample waits until the exporter at that address serves a line of metrics.
func awaitSample(t *testing.T, limit time.Duration, address, sample string) {
	t.Helper()
	etcdtest.Eventually(t, limit, sample, func() bool {
		response, err := http.Get("http://" + address + "/metrics")
		if err != nil {
			return false
		}
		defer response.Body.Close()

		metrics, err := io.ReadAll(response.Body)
		return err == nil && bytes.Contains(metrics, []byte(sample))
	})
}
