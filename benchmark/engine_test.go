package benchmark

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc/grpc"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// faulty is an engine with grpc connections that returns modified responses.
type faulty struct {
	change func(c *rpc.Call)
}

func (faulty) Name() string { return "faulty" }

func (s faulty) Dial(ctx context.Context, t rpc.Target) (rpc.Conn, error) {
	conn, err := grpc.Engine{}.Dial(ctx, t)
	return faultyConn{conn, s.change}, err
}

type faultyConn struct {
	rpc.Conn

	change func(c *rpc.Call)
}

func (c faultyConn) Receive(done []*rpc.Call) ([]*rpc.Call, error) {
	done, err := c.Conn.Receive(done)
	for _, call := range done {
		c.change(call)
	}
	return done, err
}

// TestSelfCheckDetectsFaultyEngine: only the results matter, not how long they take.
func TestSelfCheckDetectsFaultyEngine(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	cfg := configFor(t, c)
	cfg.Ops, cfg.KeySpace = 50, 50
	cut := func(m rpc.Method) func(c *rpc.Call) {
		return func(c *rpc.Call) {
			if c.Method == m {
				c.Response = nil
			}
		}
	}
	var ended atomic.Int64 // calls
	for _, test := range []struct {
		name   string
		change func(c *rpc.Call)
		says   string // "" if the check must succeed
	}{
		{"unchanged", func(*rpc.Call) {}, ""},
		{"slow", func(c *rpc.Call) { c.Ended = c.Ended.Add(500 * time.Millisecond) }, ""},
		{"one failure", func(c *rpc.Call) {
			if ended.Add(1) == 3 {
				c.Code, c.Message = codes.Unavailable, "no leader"
			}
		}, ""},
		{"empty responses to reads", cut(rpc.Range), "read incorrect data: the response has 0 keys and a count of 0, but both should be 1"},
		{"no revision of writes", cut(rpc.Put), "its write returned revision 0"},
		{"no count of deletes", cut(rpc.DeleteRange), "0 keys deleted, expected 32"},
		{"responses for another key", func() func(*rpc.Call) {
			var last []byte
			return func(c *rpc.Call) {
				if c.Method == rpc.Range {
					last, c.Response = c.Response, last
				}
			}
		}(), "read incorrect data"},
		{"failing", func(c *rpc.Call) { c.Code, c.Message = codes.Internal, "broken" }, "cannot write the test keys: broken"},
	} {
		r, err := execute(t.Context(), cfg, faulty{test.change}, true, (*run).measure)
		switch {
		case test.says == "" && (err != nil || r.Engine != "faulty" || !strings.Contains(r.Note, "self-check")):
			t.Errorf("%s: %v, engine %s, %q", test.name, err, r.Engine, r.Note)
		case test.says != "" && (err == nil || r.Schema != "" || !strings.Contains(err.Error(), test.says) || !strings.Contains(err.Error(), "--engine=grpc")):
			t.Errorf("%s: %v, want %q", test.name, err, test.says)
		}
	}
	if n := keysLeft(t, c); n != 0 {
		t.Errorf("%d keys are left", n)
	}
}

// TestSelectEngineFollowsConfig: the engine depends only on the configuration.
func TestSelectEngineFollowsConfig(t *testing.T) {
	for name, want := range map[string]struct {
		engine string
		check  bool
	}{"": {"h2", true}, EngineAuto: {"h2", true}, EngineH2: {"h2", false}, EngineGRPC: {"grpc", false}} {
		e, check := selectEngine(Config{Engine: name})
		if e.Name() != want.engine || check != want.check {
			t.Errorf("%q: %s, checked %v", name, e.Name(), check)
		}
	}
}

// TestPermissionErrorIsNotBlamedOnEngine: if etcd rejects the calls of every engine, the engine
// is not blamed.
func TestPermissionErrorIsNotBlamedOnEngine(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error", Auth: etcdtest.Auth{
		RootPassword: "root",
		Users:        []etcdtest.User{{Name: "reader", Password: "secret", Roles: []string{"reads"}}},
		Roles: []etcdtest.Role{{Name: "reads", Grants: []etcdtest.Grant{
			{Key: "/benchmark-test/", RangeEnd: "/benchmark-test0", Mode: clientv3.PermissionType(clientv3.PermRead)},
		}}},
	}})
	cfg := configFor(t, c)
	file := filepath.Join(t.TempDir(), "password")
	etcdtest.OK(t, os.WriteFile(file, []byte("secret"), 0o600))
	cfg.Engine, cfg.Cluster.Auth = EngineAuto, config.Auth{Username: "reader", PasswordFile: file}
	_, err := Run(t.Context(), cfg)
	if err == nil || !strings.Contains(err.Error(), "permission denied") || strings.Contains(err.Error(), "--engine") {
		t.Errorf("a user who may not write: %v", err)
	}
}
