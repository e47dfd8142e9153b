package ctl

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

func TestMakeMirrorKeepsSourcePrefix(t *testing.T) {
	const added = " --dest-prefix=/a/"
	for args, want := range map[string]string{
		"make-mirror --prefix=/a/ --rev=9 b:1":                      added,
		"--endpoints a:1 make-mirror --prefix /a/ b:1 --debug=true": added,
		"make-mirror --prefix=/a/ --dest-prefix= b:1":               added,
		"make-mirror --prefix=/a/ --dest-prefix=/b/ b:1":            "",
		"make-mirror --prefix=/a/ --no-dest-prefix b:1":             "",
		"make-mirror b:1":                      "",
		"make-mirror --prefix=/a/ --rev=x b:1": "",
	} {
		if got := strings.Join(withMirrorDestPrefix(strings.Fields(args)), " "); got != args+want {
			t.Errorf("%s: %s", args, got)
		}
	}
}

func TestEtcdctlReceivesConfiguredSettings(t *testing.T) {
	password := filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("hunter2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := config.Cluster{
		Endpoints: []string{"https://a:1", "https://b:1"}, TLS: config.TLS{CAFile: "ca", CertFile: "cert", KeyFile: "key", InsecureSkipVerify: true},
		Auth: config.Auth{Username: "ann", PasswordFile: password},
	}
	around := []string{"PATH=/bin", "ETCDCTL_ENDPOINTS=c:1", "ETCDCTL_PASSWORD=own", "ETCDCTL_DIAL_TIMEOUT=9s"}
	for _, e := range []struct{ flags, want string }{
		{"", "PATH=/bin ETCDCTL_DIAL_TIMEOUT=9s ETCD_MONITOR_CTL_SETTINGS=--cacert=ca --cert=cert --endpoints=https://a:1,https://b:1 " +
			"--insecure-skip-tls-verify=true --insecure-transport=false --key=key --password=hunter2 --user=ann"},
		{"endpoints cacert cert key insecure-skip-tls-verify dial-timeout user", "PATH=/bin ETCDCTL_PASSWORD=own ETCD_MONITOR_CTL_SETTINGS=--insecure-transport=false"},
	} {
		settings, err := etcdctlSettings(c)
		env := etcdctlEnv(around, settings, strings.Fields(e.flags))
		if got := strings.ReplaceAll(strings.Join(env, " "), settingsSeparator, " "); err != nil || got != e.want {
			t.Errorf("with flags %q: %v\ngot  %s\nwant %s", e.flags, err, got, e.want)
		}
	}
}
