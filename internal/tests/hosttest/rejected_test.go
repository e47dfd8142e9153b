package hosttest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// start is all that a member without data is told.
type start struct {
	flags, variables []string
	file             string
}

// stops reports whether we say that a member of that version cannot start so.
func (s start) stops(version string) bool {
	words := func(texts []string) (all []host.Word) {
		for _, text := range texts {
			all = append(all, host.Word{Text: text})
		}
		return all
	}

	m := &host.Member{Version: version, Settings: host.NewSettings(words(s.flags), words(s.variables))}
	if s.file != "" {
		file := host.File{Name: "file", OnHost: "file"}
		keys, err := host.Keys("file", []byte(s.file))
		if err != nil {
			file.Invalid = err.Error()
		}
		m.Settings.All, m.Files = append(m.Settings.All, keys...), map[string]host.File{"config-file": file}
	}
	return check.StartBlocker(&host.Host{}, m, time.Now()) != ""
}

// inEachForm returns settings, written as name=value, as flags, as variables and as keys.
func inEachForm(settings ...string) []start {
	all := []start{{}, {}, {flags: []string{"--config-file=/run/etcd.yml"}}}
	for _, s := range settings {
		name, value, _ := strings.Cut(s, "=")
		all[0].flags, all[1].variables = append(all[0].flags, "--"+s), append(all[1].variables, variableOf(name)+"="+value)
		all[2].file += name + ": " + value + "\n"
	}
	return all
}

// doubtful are settings at the edge of a rule.
var doubtful = []string{
	"version=3.6.4", "initial-cluster-state=New", "initial-cluster-state=", "auto-compaction-mode=hourly", "auto-compaction-mode=hourly auto-compaction-retention=1h",
	"auto-compaction-retention=1h", "auto-compaction-retention=0s", "auto-compaction-retention=1d", "auto-compaction-retention=-1", "auto-compaction-retention=8",
	"logger=other", "log-level=verbose", "log-level=Info", "logger=zap log-level=verbose", "log-outputs=stderr",
	"tls-min-version=1.2", "tls-min-version=TLS1.3 tls-max-version=TLS1.2", "tls-min-version=TLS1.3 cipher-suites=[TLS_AES_128_GCM_SHA256]",
	"cipher-suites=AES256-SHA", "cipher-suites=[AES256-SHA]", "cipher-suites=TLS_AES_128_GCM_SHA256,",
	"auth-token=jwt", "auth-token=other", "auth-token=simple,a", "auth-token=jwt,sign-method=none",
	"feature-gates=InitialCorruptCheck", "feature-gates=InitialCorruptCheck=yes", "feature-gates=,",
	"heartbeat-interval=0", "heartbeat-interval=500", "election-timeout=50001", "election-timeout=1e3", "election-timeout=1_000", "election-timeout=01750",
	"max-wals=-1", "max-wals=1.0", "max-wals=+1", "max-wals='1'", "pre-vote=yes", "pre-vote=1", "grpc-keepalive-interval=0", "name=1", "name=[a]",
	"listen-peer-urls=http://:2380", "listen-peer-urls=http://node-a:2380", "listen-peer-urls=http://LOCALHOST:2380", "listen-peer-urls=http://127.0.0.1:2380/",
	"listen-peer-urls=http://127.0.0.1:2380,", "listen-peer-urls=HTTP://127.0.0.1:2380", "listen-peer-urls=http://127.0.0.1:65536", "listen-peer-urls=http://127.0.0.1",
	"listen-peer-urls=http://127.0.0.1:2380,http://0.0.0.0:2380", "listen-peer-urls=http://127.0.0.1:2380,http://localhost:2380", "listen-peer-urls=https://127.0.0.1:2380",
	"listen-client-urls=http://127.0.0.1:2379", "advertise-client-urls=http://:2379", "initial-advertise-peer-urls=http://:2380",
	"listen-client-urls=http://127.0.0.1:2379,http://localhost:2379 advertise-client-urls=http://127.0.0.1:2379",
	"listen-client-urls=http://127.0.0.1:2379,http://0.0.0.0:2379 advertise-client-urls=http://127.0.0.1:2379",
	"listen-client-urls=http://[::1]:2379,http://0.0.0.0:2379 advertise-client-urls=http://127.0.0.1:2379",
	"listen-metrics-urls=http://localhost:2379", "listen-metrics-urls=https://127.0.0.1:2381", "listen-client-http-urls=http://localhost:2379",
	"initial-cluster=other=http://localhost:2380", "initial-cluster=default=http://localhost:2381", "initial-cluster=default=http://localhost:2380,",
	"name=a initial-cluster=default=http://localhost:2380", "initial-cluster=default=https://localhost:2380", "initial-cluster=default=http://localhost:2380,default=http://localhost:2380",
	"initial-cluster=default=http://localhost:2380 initial-advertise-peer-urls=http://127.0.0.1:2381",
	"initial-cluster=default=http://localhost:2380 discovery=http://127.0.0.1:1", "initial-cluster=a=http://localhost:2380 name=a discovery=http://127.0.0.1:1",
	"initial-cluster=a=http://localhost:2380 name=a discovery-srv=example.invalid",
	"initial-cluster=default=http://localhost:2380 discovery-endpoints=http://127.0.0.1:1",
	"auto-compaction-retention='1'", "auto-compaction-retention='0'", "auto-compaction-retention='-1'", "auto-compaction-mode=Periodic",
	"log-outputs=''", "cipher-suites=''", "cipher-suites=[]", "cors=[a]", "host-whitelist=[a]", "log-level=''", "logger=''", "auth-token=''",
	"listen-peer-urls=''", "listen-metrics-urls=", "listen-client-http-urls=", "advertise-client-urls=", "initial-cluster=''",
	"tls-max-version=1.3", "election-timeout=0", "max-wals=", "pre-vote=", "pre-vote='true'", "grpc-keepalive-interval=5s",
	"listen-metrics-urls=http://:2381", "listen-metrics-urls=http://node-a:2381", "listen-metrics-urls=http://LOCALHOST:2381",
	"listen-metrics-urls=http://127.0.0.1:http", "listen-metrics-urls=http://127.0.0.1:2381/metrics", "listen-client-http-urls=http://:2382",
	"advertise-client-urls=http://127.0.0.1:2379/", "advertise-client-urls=http://127.0.0.1", "initial-cluster-token=1",
	"log-output=stderr", "next-cluster-version-compatible=true",
}

// wrongStarts returns those that are doubtful, and one of every so many flags with a wrong value in each form.
func wrongStarts(every int) (all []start) {
	for i, settings := range doubtful {
		if i%min(every, 3) == 0 {
			all = append(all, inEachForm(strings.Fields(settings)...)...)
		}
	}
	for i, name := range host.FlagsOf("") {
		if i%every == 0 && name != "config-file" {
			all = append(all, inEachForm(name+"={8GB: 1}")...)
			all = append(all, start{flags: []string{"--" + name + "=1"}, variables: []string{variableOf(name) + "="}})
			all = append(all, plausibleKeys(name)...)
		}
	}
	return all
}

// plausibleKeys returns files that give a key a type that it may have, although its flag suggests another.
func plausibleKeys(name string) (all []start) {
	values := map[host.Kind][]string{host.Other: {"1", "[a]"}, host.URLs: {"[]"}, host.Duration: {"5s"}, host.Unsigned: {"-1"}}
	for _, value := range values[host.KindOf(name)] {
		all = append(all, start{flags: []string{"--config-file=/run/etcd.yml"}, file: name + ": " + value + "\n"})
	}
	return all
}

// TestEtcdRejectsSettingsReportedAsFatal starts each etcd version with settings that the checks report as
// preventing a start.
func TestEtcdRejectsSettingsReportedAsFatal(t *testing.T) {
	suite.Integration(t)
	whatCannotStart(t, wrongStarts(20))
}

func TestSoakEtcdRejectsSettingsReportedAsFatal(t *testing.T) {
	suite.Soak(t, "starts etcd some thousand times")
	whatCannotStart(t, wrongStarts(1))
}

func whatCannotStart(t *testing.T, starts []start) {
	for _, minor := range host.KnownMinorVersions {
		t.Run(minor, func(t *testing.T) {
			t.Parallel()
			etcd := Etcd(t, minor)
			m := New(t, etcd, etcd)
			if slices.ContainsFunc(inEachForm("name=a"), m.rejects) {
				t.Fatal("etcd does not start with any settings")
			}
			for _, s := range starts {
				if known, unknown := s.stops(minor), s.stops(""); (known || unknown) && !m.rejects(s) {
					t.Errorf("%q starts, but we say that it cannot (with its version: %t, without: %t)", s, known, unknown)
				}
			}
		})
	}
}

// rejects reports whether etcd ends by itself. It opens its port for metrics while it gets ready for clients.
func (m *Machine) rejects(s start) bool {
	command := slices.Concat([]string{"timeout", "60", "env", "-i"}, s.variables, []string{"/usr/local/sbin/etcd"}, s.flags)
	for i, word := range command {
		command[i] = display.ShellQuote(word)
	}

	m.Write("/run/etcd.yml", s.file)
	out := m.Run(fmt.Sprintf(`rm -rf /run/start; mkdir /run/start; cd /run/start; mkfifo log
		%s >log 2>&1 &
		exec 3<log
		if grep -q 'ready to serve client requests' <&3 && sleep 2 && kill $!; then echo serves; fi
		wait $! || echo "code $?"`, strings.Join(command, " ")))
	return !strings.Contains(out, "serves") && !strings.Contains(out, "code 124")
}
