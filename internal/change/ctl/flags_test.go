package ctl

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// TestGlobalFlagsBehaveAsInEtcdctl: our commands find the cluster that etcdctl would find with the same
// flags and variables. Flags take precedence over variables.
func TestGlobalFlagsBehaveAsInEtcdctl(t *testing.T) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, VariablePrefix) || strings.HasPrefix(name, "ETCD_MONITOR_") {
			t.Setenv(name, "")
			_ = os.Unsetenv(name)
		}
	}
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ variables, flags, want string }{
		{"", "", "http://localhost:2379 simple"},
		{"", "--endpoints=:2379", "http://localhost:2379 simple"},
		{"ENDPOINTS=:2379,http://b:1", "", "http://localhost:2379,http://b:1 simple"},
		{"ENDPOINTS=a:1", "--endpoints=b:1 --endpoints c:1", "http://b:1,http://c:1 simple"},
		{`ENDPOINTS="a:1","b:1"`, "", "http://a:1,http://b:1 simple"},
		{"ENDPOINTS=https://a:1,b:1", "", "https://a:1,https://b:1 simple"},
		{"ENDPOINTS=http://a:1,b:1 CACERT=ca", "", "http://a:1,http://b:1 ca=ca simple"},
		{"ENDPOINTS=a:1 CACERT=ca CERT=c KEY=k", "", "https://a:1 ca=ca cert=c key=k simple"},
		{"ENDPOINTS=a:1 INSECURE_TRANSPORT=false", "", "https://a:1 simple"},
		{"ENDPOINTS=a:1 INSECURE_TRANSPORT=false", "--insecure-transport", "http://a:1 simple"},
		{"ENDPOINTS=a:1 INSECURE_SKIP_TLS_VERIFY=true", "", "https://a:1 unverified simple"},
		{"ENDPOINTS=unix:///run/etcd.sock", "", "unix:///run/etcd.sock simple"},
		{"ENDPOINTS=unix:///run/etcd.sock CACERT=ca", "", "unixs:///run/etcd.sock ca=ca simple"},
		{"", "--endpoints=unix://localhost:2379,unixs:b", "unix://" + here + "/localhost:2379,unixs://" + here + "/b simple"},
		{"ENDPOINTS=a:1 USER=ann:pw", "", "http://a:1 ann:pw simple"},
		{"ENDPOINTS=a:1 USER=ann PASSWORD=pw", "", "http://a:1 ann:pw simple"},
		{"ENDPOINTS=a:1 USER=ann PASSWORD=pw", "--password=other", "http://a:1 ann:other simple"},
		{"ENDPOINTS=a:1 USER=ann PASSWORD=pw", "--user=bob:own", "http://a:1 bob:own simple"},
		{"ENDPOINTS=a:1 PASSWORD=pw", "", "http://a:1 simple"},
		{"ENDPOINTS=a:1 AUTH_JWT_TOKEN=x.y.z USER=ann:pw", "", "http://a:1 token=x.y.z simple"},
		{"ENDPOINTS=a:1 AUTH_JWT_TOKEN=x.y.z", "--user=ann:pw", "http://a:1 ann:pw simple"},
		{"ENDPOINTS=a:1", "--user=ann", "error: --user needs a password"},
		{"DISCOVERY_SRV=example.com ENDPOINTS=a:1", "", "srv=example.com simple"},
		{"DISCOVERY_SRV=example.com", "--endpoints=a:1", "http://a:1 simple"},
		{"ENDPOINTS=a:1", "-d example.com --discovery-srv-name=x --insecure-discovery=false", "srv=example.com-x verify=example.com simple"},
		{"CACERT=ca", "-d example.com --insecure-discovery=false", "srv=example.com ca=ca simple"},
		{"WRITE_OUT=json", "", "http://localhost:2379 json"},
		{"WRITE_OUT=json", "-w=simple", "http://localhost:2379 simple"},
		{"WRITE_OUT=xml", "", "error: ETCDCTL_WRITE_OUT: enum value must be one of"},
		{"COMMAND_TIMEOUT=9s DIAL_TIMEOUT=3s HEX=true DEBUG=true KEEPALIVE_TIME=1s MAX_RECV_BYTES=1", "", "http://localhost:2379 command=9s dial=3s simple"},
		{"COMMAND_TIMEOUT=9", "", "http://localhost:2379 simple; ETCDCTL_COMMAND_TIMEOUT is ignored"},
	} {
		t.Run(tt.variables+" "+tt.flags, func(t *testing.T) {
			for v := range strings.FieldsSeq(tt.variables) {
				name, value, _ := strings.Cut(v, "=")
				t.Setenv(VariablePrefix+name, value)
			}
			if got := reached(t, strings.Fields(tt.flags)); !strings.HasPrefix(got, tt.want) {
				t.Errorf("%s, want %s", got, tt.want)
			}
		})
	}
}

// reached describes the cluster that one of our commands with these flags would use.
func reached(t *testing.T, flags []string) string {
	t.Helper()
	target := &target{}
	app := kingpin.New("x", "")
	cmd := app.Command("defrag", "")
	global := target.addFlags(cmd)
	line := []string{"defrag"}
	for _, f := range flags {
		line = append(line, normalizeFlag(cmd, f))
	}
	_, err := app.Parse(line)
	var notes bytes.Buffer
	if err == nil {
		err = target.applyVariables(global, &notes)
	}
	var c config.Cluster
	if err == nil {
		c, err = target.settings(t.Context())
	}
	if err != nil {
		return "error: " + err.Error()
	}
	text := strings.Join(c.Endpoints, ",")
	for _, s := range []struct {
		shown bool
		text  string
	}{
		{c.DNSSRV != "", "srv=" + strings.TrimSuffix(c.DNSSRV+"-"+c.DNSSRVName, "-")},
		{c.TLS.ServerName != "", "verify=" + c.TLS.ServerName},
		{c.TLS.CAFile != "", "ca=" + c.TLS.CAFile},
		{c.TLS.CertFile != "", "cert=" + c.TLS.CertFile},
		{c.TLS.KeyFile != "", "key=" + c.TLS.KeyFile},
		{c.TLS.InsecureSkipVerify, "unverified"},
		{c.Auth.Username != "", c.Auth.Username + ":" + c.Auth.Password.Reveal()},
		{c.Auth.Token != "", "token=" + c.Auth.Token.Reveal()},
		{target.commandTimeout > 0, "command=" + target.commandTimeout.String()},
		{target.dialTimeout > 0, "dial=" + c.DialTimeout.String()},
		{true, target.output},
		{notes.Len() > 0, "; " + strings.TrimPrefix(notes.String(), "etcd-monitor: ")},
	} {
		if s.shown {
			text += " " + s.text
		}
	}
	return strings.ReplaceAll(strings.TrimSpace(text), " ; ", "; ")
}
