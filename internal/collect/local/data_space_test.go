package local

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestSpareWALIsMissingOnlyIfItStaysShort(t *testing.T) {
	for _, grows := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			spare := filepath.Join(dir, "0.tmp")
			etcdtest.OK(t, os.WriteFile(spare, nil, 0o600))
			etcdtest.OK(t, os.Chtimes(spare, time.Now(), time.Now()))

			lacks := make(chan bool)
			go func() { lacks <- lacksSpareWAL(dir) }()
			time.Sleep(time.Second)
			if grows {
				etcdtest.OK(t, os.Truncate(spare, host.WALFileSize))
			}

			if got := <-lacks; got == grows {
				t.Errorf("the file grows: %v, but the member lacks a spare: %v", grows, got)
			}
		})
	}
}
