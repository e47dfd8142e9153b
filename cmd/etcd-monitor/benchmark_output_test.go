package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestBenchmarkDoesNotEmptyTheFileOfItsStandardOutput(t *testing.T) {
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	etcdtest.OK(t, err)
	defer log.Close()

	stdout := os.Stdout
	os.Stdout = log
	err = (&benchmarkFlags{output: log.Name()}).checkOutput()
	os.Stdout = stdout

	if !strings.Contains(fmt.Sprint(err), "use --format=json") {
		t.Error(err)
	}
}
