package oracle_test

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/oracle"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	os.Exit(m.Run())
}

func TestOracleImportsNoProductPackages(t *testing.T) {
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{if and .Module .Module.Main}}{{.Name}}{{end}}", ".").Output()
	etcdtest.OK(t, err)
	if ours := strings.Join(strings.Fields(string(out)), " "); ours != "oracle" {
		t.Errorf("these packages of the module are part of the oracle: %s", ours)
	}
}

func TestOracleDetectsLostWrites(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1})
	started, o := time.Now(), oracle.Start(t, c.Endpoints())
	etcdtest.Eventually(t, time.Minute, "a check succeeds", func() bool { return o.Check() == nil })

	_, err := c.Client(t).Delete(t.Context(), "", clientv3.WithFromKey())
	etcdtest.OK(t, err)
	etcdtest.Eventually(t, time.Minute, "the loss is found", func() bool { return errors.Is(o.Check(), oracle.ErrWrongData) })
	if o.FailedSince(time.Now()) == nil || o.FailedSince(started) != nil {
		t.Error("it has not failed since the loss, and only since then")
	}

	o.Forget()
	etcdtest.Eventually(t, time.Minute, "the loss is forgotten", func() bool { return o.Check() == nil })
	if o.WrongData() == nil {
		t.Error("the loss is not reported afterwards")
	}
}
