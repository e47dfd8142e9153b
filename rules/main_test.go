package rules_test

import (
	"os"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// TestMain lets the test program serve as a member, for a plain go test that has not built one.
func TestMain(m *testing.M) {
	etcdtest.Main()
	os.Exit(m.Run())
}
