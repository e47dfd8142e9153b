package datadir

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	m.Run()
}
