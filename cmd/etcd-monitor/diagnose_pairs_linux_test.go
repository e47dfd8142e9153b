package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/staging"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// pairedFaults are the conditions that each fault is combined with on a real cluster.
type pairedFaults struct {
	slowDisks, login, closedPorts bool
}

// realFaults act on the two followers.
var realFaults = map[string]func(c *etcdtest.Cluster, first, second *etcdtest.Member) error{
	"none":         func(*etcdtest.Cluster, *etcdtest.Member, *etcdtest.Member) error { return nil },
	"one killed":   func(_ *etcdtest.Cluster, m, _ *etcdtest.Member) error { return m.Kill() },
	"two killed":   func(_ *etcdtest.Cluster, a, b *etcdtest.Member) error { return errors.Join(a.Kill(), b.Kill()) },
	"one frozen":   func(_ *etcdtest.Cluster, m, _ *etcdtest.Member) error { return m.Freeze() },
	"one isolated": func(c *etcdtest.Cluster, m, _ *etcdtest.Member) error { return c.Isolate(m.Index(), etcdtest.Cut) },
}

// Without a quorum, a real etcd does not respond to login requests.
func TestDiagnoseHandlesQuorumLossWithAuthEnabled(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	diagnosePair(t, "two killed", pairedFaults{login: true})
}

// TestSoakDiagnoseIsAccurateForCombinedFaults runs diagnose on a real etcd with combinations of faults, like those that
// TestDiagnoseIsAccurateForAllFaultCombinations simulates.
func TestSoakDiagnoseIsAccurateForCombinedFaults(t *testing.T) {
	suite.Soak(t, "takes five minutes on an idle machine")
	for fault := range realFaults {
		for _, b := range []pairedFaults{{slowDisks: true}, {login: true}, {closedPorts: true}, {slowDisks: true, login: true}} {
			t.Run(fmt.Sprintf("%s/%+v", fault, b), func(t *testing.T) { diagnosePair(t, fault, b) })
		}
	}
}

func diagnosePair(t *testing.T, fault string, b pairedFaults) {
	t.Helper()
	options := etcdtest.Options{Proxied: true, ClientProxied: b.closedPorts, Fsync: b.slowDisks, LogLevel: "error"}
	args := []string{"diagnose", "--format=json"}
	if b.login {
		file := filepath.Join(t.TempDir(), "password")
		etcdtest.OK(t, os.WriteFile(file, []byte("secret"), 0o600))
		options.Auth.RootPassword, args = "secret", append(args, "--username=root", "--password-file="+file)
	}

	c := etcdtest.New(t, options)
	leader, err := c.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	first, second := c.Member((leader+1)%3), c.Member((leader+2)%3)

	for _, m := range c.Members() {
		if b.slowDisks {
			etcdtest.OK(t, m.SlowDisk(700*time.Millisecond))
		}
		if b.closedPorts && m.Index() != leader {
			etcdtest.OK(t, c.BlackholeClient(m.Index()))
		}
	}
	etcdtest.OK(t, realFaults[fault](c, first, second))
	background.Sleep(t.Context(), 2*time.Second) // The members need two election timeouts to notice.

	var out, errs bytes.Buffer
	runContext(t.Context(), append(args, "--endpoints="+strings.Join(c.Endpoints(), ",")), &out, &errs)
	var reports struct{ Clusters []diagnose.Report }
	if err := json.Unmarshal(out.Bytes(), &reports); err != nil {
		t.Fatalf("%v: %s", err, &errs)
	}

	t.Log(reports.Clusters[0].Health, reports.Clusters[0].Summary)
	for _, wrong := range staging.Contradictions(c, reports.Clusters[0]) {
		t.Error(wrong)
	}
}
