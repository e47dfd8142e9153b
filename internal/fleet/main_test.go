package fleet

import (
	"os"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	os.Exit(m.Run())
}
