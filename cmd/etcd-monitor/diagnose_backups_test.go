package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// Only the exporter has seen that the cluster was idle while the equal backups were taken.
func TestDiagnoseLearnsOfIdleClusterFromExporter(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		members, dir := fake.New(t, 1), t.TempDir()
		args := exportOnSimulatedNetwork(t, members, "", "backups: "+dir) + " --threshold.snapshot-max-age-seconds=600"
		save := func(name string) string {
			file := filepath.Join(dir, name)
			etcdtest.OK(t, os.WriteFile(file, []byte("\xfd7zXZ\x00"+strings.Repeat("\xff", 1<<16)), 0o600))
			etcdtest.OK(t, os.Chtimes(file, time.Now(), time.Now()))
			return fmt.Sprint("the newest was taken ", time.Now().UTC().Format(time.DateTime))
		}

		friday := save("friday.db.xz")
		time.Sleep(15 * time.Minute)
		sunday := save("sunday.db.xz")
		time.Sleep(time.Minute)
		members.Write()
		time.Sleep(2 * time.Minute)
		save("monday.db.xz")
		time.Sleep(2 * time.Minute)

		diagnosis(t, cli.ExitOK, args, sunday)
		diagnosis(t, exitDegraded, args+" --web.listen-address=127.0.0.1:1", friday, "Newer files only repeat older data")
	})
}
