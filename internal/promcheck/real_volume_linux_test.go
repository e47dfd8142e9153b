package promcheck

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

func TestPageAboutRealVolumePrecedesExitOfEtcd(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=300m"); err != nil {
		t.Skipf("*** NOT TESTED: only root can mount a small disk: %v ***", err)
	}
	t.Cleanup(func() { etcdtest.OK(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })

	etcd := etcdtest.New(t, etcdtest.Options{Members: 1, Dir: dir})
	node := startNodeExporter(t)
	volumes := []config.DataVolume{
		{Cluster: "prod", Matchers: fmt.Sprintf(`job="node",mountpoint=%q`, dir)},
		{Cluster: "mistaken", Matchers: fmt.Sprintf(`job="node",mountpoint=%q`, etcd.Member(0).DataDir())},
	}
	text, err := rules.Render(rulefile.DataVolume, rules.Options{}.WithDataVolumes(volumes))
	etcdtest.OK(t, err)
	server := startPrometheus(t, fmt.Sprintf(`
global: {scrape_interval: 5s, evaluation_interval: 5s}
rule_files: [%s]
scrape_configs: [{job_name: node, static_configs: [{targets: [%s]}]}]
`, tempFile(t, string(text)), node))

	// etcd's two WAL files and this one leave about 100 MB.
	etcdtest.OK(t, os.WriteFile(filepath.Join(dir, "log"), make([]byte, 85e6), 0o600))
	awaitSeries(t, server, fmt.Sprintf(`ALERTS{alertstate="firing",severity="critical",cluster="prod",instance=%q,mountpoint=%q}`, node, dir))

	r, err := Check(t.Context(), Options{Prometheus: server, DataVolumes: volumes})
	etcdtest.OK(t, err)
	unmatched := filter(r.Findings, func(f Finding) bool { return f.Code == codeVolumeUnmatched })
	if len(unmatched) != 1 || len(unmatched[0].Items) != 1 || !strings.HasPrefix(unmatched[0].Items[0], "mistaken") {
		t.Errorf("want only the mistaken selector to be reported:\n%s", r.fullText())
	}
	if !slices.ContainsFunc(r.Rules, func(c RuleCount) bool { return c.Set == rulefile.DataVolume && c.Current == c.Expected }) {
		t.Errorf("the rendered rules are not accepted:\n%s", r.fullText())
	}

	// The page was no false alarm if etcd still works, but does not survive the next few WAL files.
	if written := writeUntilExit(t, etcd); written == 0 {
		t.Error("etcd had already stopped when the page fired")
	}
	log, err := os.ReadFile(etcd.Member(0).LogFile())
	etcdtest.OK(t, err)
	if !strings.Contains(string(log), "no space left on device") {
		t.Errorf("etcd exited for another reason:\n%s", log)
	}
}

// startNodeExporter returns the address of a node_exporter that reports this process's mounts. It would otherwise
// read those of process 1, which may be in another namespace.
func startNodeExporter(t *testing.T) string {
	t.Helper()
	proc := t.TempDir()
	etcdtest.OK(t, os.Symlink(fmt.Sprint("/proc/", os.Getpid()), filepath.Join(proc, "1")))
	return listening(t, buildtest.Tool(t, "node_exporter"), "--path.procfs="+proc, "--collector.disable-defaults", "--collector.filesystem")
}

// writeUntilExit returns how many values of 1 MiB the only member has accepted.
func writeUntilExit(t *testing.T, etcd *etcdtest.Cluster) (written int) {
	t.Helper()
	client, value := etcd.Client(t), strings.Repeat("x", 1<<20)
	for attempt := 0; etcd.Member(0).Running(); attempt++ {
		if attempt > 300 {
			t.Fatalf("etcd is still running after %d MiB", written)
		}

		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		if _, err := client.Put(ctx, "key", value); err == nil {
			written++
		}
		cancel()
	}
	return written
}

// awaitSeries waits until a query has a result.
func awaitSeries(t *testing.T, server Server, query string) {
	t.Helper()
	c, err := server.client()
	etcdtest.OK(t, err)
	defer c.http.CloseIdleConnections()

	p := &prometheus{client: c}
	for end := time.Now().Add(3 * time.Minute); ; time.Sleep(time.Second) {
		found, err := p.query(t.Context(), query)
		if len(found) > 0 {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("%s has no result (%v)", query, err)
		}
	}
}
