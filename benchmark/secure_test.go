package benchmark

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestRunUsesMutualTLS: connections present our certificate and verify etcd's.
func TestRunUsesMutualTLS(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{TLS: etcdtest.TLS{Client: true, ClientAuth: true}, LogLevel: "error"})
	cfg := configFor(t, c)
	own := c.ClientCert()
	cfg.Cluster.TLS = config.TLS{CAFile: c.CA().File, CertFile: own.CertFile, KeyFile: own.KeyFile}
	for _, kind := range []string{Mixed, Watch} {
		cfg.Type = kind
		if r, err := Run(t.Context(), cfg); err != nil || r.Operations != (Operations{Succeeded: cfg.Ops}) {
			t.Errorf("%s: %v, %+v", kind, err, r.Operations)
		}
	}
	other, err := etcdtest.NewCA(t.TempDir(), "other")
	etcdtest.OK(t, err)
	cfg.Cluster.TLS.CAFile = other.File
	if _, err := Run(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "tls_unknown_ca") {
		t.Errorf("with another CA than etcd's: %v", err)
	}
}

// TestConnectionsShareOneLoginPerEndpoint: all connections to an endpoint share one login, and the user
// only needs permission for the prefix.
func TestConnectionsShareOneLoginPerEndpoint(t *testing.T) {
	suite.Integration(t)
	const user, password = "bench", "correct horse"
	c := etcdtest.New(t, etcdtest.Options{Auth: etcdtest.Auth{
		RootPassword: "root",
		Users:        []etcdtest.User{{Name: user, Password: password, Roles: []string{"bench"}}},
		Roles: []etcdtest.Role{{Name: "bench", Grants: []etcdtest.Grant{
			{Key: "/benchmark-test/", RangeEnd: "/benchmark-test0", Mode: clientv3.PermissionType(clientv3.PermReadWrite)},
		}}},
	}, LogLevel: "error"})
	cfg := configFor(t, c)
	file := filepath.Join(t.TempDir(), "password")
	etcdtest.OK(t, os.WriteFile(file, []byte(password+"\n"), 0o600))
	cfg.Cluster.Auth = config.Auth{Username: user, PasswordFile: file}
	before := c.HandledCalls(t, "Authenticate")
	for _, kind := range []string{Mixed, Watch} {
		cfg.Type = kind
		r, err := Run(t.Context(), cfg)
		if err != nil || r.Operations != (Operations{Succeeded: cfg.Ops}) {
			t.Errorf("%s: %v, %+v: %+v", kind, err, r.Operations, r.Errors)
		}
	}
	// Three members, with one login each for the observer and for the load,
	// twice.
	if n := c.HandledCalls(t, "Authenticate") - before; n > 14 {
		t.Errorf("%v logins", n)
	}
	if n := keysLeft(t, c); n != 0 {
		t.Errorf("%d keys are left", n)
	}
}

// TestRunRenewsStaleTokens: a changed password makes all JWTs stale, and revokes the user's simple
// tokens. That costs no operation in any phase of any workload.
func TestRunRenewsStaleTokens(t *testing.T) {
	suite.Integration(t)
	key := filepath.Join(t.TempDir(), "key")
	etcdtest.OK(t, os.WriteFile(key, []byte("a key that signs the tokens"), 0o600))
	jwt := "jwt,sign-method=HS256,priv-key=" + key

	for name, test := range map[string]struct{ release, tokens, engine string }{
		"JWT":         {tokens: jwt, engine: EngineAuto},
		"simple":      {tokens: "simple", engine: EngineGRPC},
		"JWT, 3.5":    {release: "3.5", tokens: jwt, engine: EngineGRPC},
		"simple, 3.4": {release: "3.4", tokens: "simple", engine: EngineH2},
		"JWT, 3.4":    {release: "3.4", tokens: jwt, engine: EngineH2},
	} {
		t.Run(name, func(t *testing.T) {
			o := etcdtest.Options{Members: 1, LogLevel: "error", ExtraFlags: []string{"--auth-token=" + test.tokens}}
			o.Auth = etcdtest.Auth{RootPassword: "root", Users: []etcdtest.User{{Name: "bench", Password: "p", Roles: []string{"root"}}}}
			if test.release != "" {
				o.Binary = etcdtest.Binary(t, test.release)
			}
			c := etcdtest.New(t, o)

			root := c.Client(t)
			revokeTokens := func() {
				if _, err := root.UserChangePassword(t.Context(), "bench", "p"); err != nil {
					t.Error(err)
				}
			}

			cfg := configFor(t, c)
			cfg.Cluster.Auth, cfg.Engine = config.Auth{Username: "bench", Password: "p"}, test.engine
			cfg.Ops, cfg.Connections, cfg.Clients = 100, 2, 4
			cfg.Ready = revokeTokens
			cfg.Progress = func(p Progress) {
				if p.Elapsed == 0 { // A phase begins, such as the preparation or the cleanup.
					revokeTokens()
				}
			}
			for _, kind := range Types() {
				cfg.Type = kind
				mustComplete(t, cfg, Operations{Succeeded: cfg.Ops})
			}
			if n := keysLeft(t, c); n != 0 {
				t.Errorf("%d keys are left", n)
			}
		})
	}
}

// TestRunErrorNamesMissingPermission: with every engine and workload, the error names what the user lacks,
// and nothing is written that could not be removed.
func TestRunErrorNamesMissingPermission(t *testing.T) {
	suite.Integration(t)
	auth := etcdtest.Auth{RootPassword: "root"}
	lacks := map[string]string{"elsewhere": "read and write", "reader": "write", "writer": "read"}
	for name, grant := range map[string]etcdtest.Grant{
		"elsewhere": {Key: "/app/", RangeEnd: "/app0", Mode: clientv3.PermissionType(clientv3.PermReadWrite)},
		"reader":    {Key: "/benchmark-test/", RangeEnd: "/benchmark-test0", Mode: clientv3.PermissionType(clientv3.PermRead)},
		"writer":    {Key: "/benchmark-test/", RangeEnd: "/benchmark-test0", Mode: clientv3.PermissionType(clientv3.PermWrite)},
	} {
		auth.Roles = append(auth.Roles, etcdtest.Role{Name: name, Grants: []etcdtest.Grant{grant}})
		auth.Users = append(auth.Users, etcdtest.User{Name: name, Password: "p", Roles: []string{name}})
	}
	c := etcdtest.New(t, etcdtest.Options{Members: 1, Auth: auth, LogLevel: "error"})

	for user, missing := range lacks {
		for engine, kind := range map[string]string{EngineAuto: Write, EngineH2: Watch, EngineGRPC: Mixed} {
			cfg := configFor(t, c)
			cfg.Cluster.Auth, cfg.Engine, cfg.Type = config.Auth{Username: user, Password: "p"}, engine, kind
			cfg.CleanupTimeout = 5 * time.Second
			_, err := Run(t.Context(), cfg)

			want := fmt.Sprintf(`the etcd user %q may not %s keys under "/benchmark-test/"`, user, missing)
			if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, "may be left") {
				t.Errorf("%s, %s: %v", user, engine, err)
			}
		}
	}
	if n := keysLeft(t, c); n != 0 {
		t.Errorf("%d keys are left", n)
	}
}
