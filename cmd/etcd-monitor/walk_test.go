package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestServeStartsWithRandomValidConfigs tries random configurations: serve starts with what check config accepts,
// and stops. Their number is fixed, so that a slow machine tries the same ones as a quick one.
func TestServeStartsWithRandomValidConfigs(t *testing.T) {
	walkConfigurations(t, func(tried int) bool { return tried < 200 })
}

// TestSoakServeStartsWithRandomValidConfigs checks for ten minutes that serve starts with every random configuration that check
// config accepts.
func TestSoakServeStartsWithRandomValidConfigs(t *testing.T) {
	end := time.Now().Add(suite.SoakFor(t, 10*time.Minute))
	walkConfigurations(t, func(int) bool { return time.Now().Before(end) })
}

func walkConfigurations(t *testing.T, more func(tried int) bool) {
	t.Helper()
	random := suite.Random(t)
	keys := documentedKeys(t)
	t.Chdir(t.TempDir())
	etcdtest.OK(t, os.Mkdir("directory", 0o755))
	for name, content := range map[string]string{"text": "hello\n", "empty": "", "targets.yml": "- targets: ['127.0.0.1:1']\n"} {
		write(t, name, content)
	}

	// One port serves all attempts, because a long walk would use up those that tests may take.
	address, err := freeport.Addr()
	etcdtest.OK(t, err)

	tried, valid := 0, 0
	for ; more(tried); tried++ {
		text, err := json.MarshalIndent(randomConfiguration(random, keys, address), "", " ")
		etcdtest.OK(t, err)
		write(t, "monitor.yml", string(text))
		if code, _, _ := runCommand(t, "check", "config", "monitor.yml"); code != cli.ExitOK {
			continue
		}
		valid++
		if wrong := startsAndStops(t, address); wrong != "" {
			t.Errorf("configuration %d is valid, but %s\n%s", tried, wrong, text)
		}
	}
	t.Logf("%d of %d configurations were valid", valid, tried)
	if valid == 0 {
		t.Error("nothing was valid")
	}
}

// startsAndStops runs serve with monitor.yml until it listens, and returns what is wrong.
func startsAndStops(t *testing.T, address string) string {
	t.Helper()
	limit := time.Minute // others use the machine, too
	if os.Getenv(suite.Soaking) != "" {
		limit = 10 * time.Second
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	log, ended := &buffer{}, make(chan int, 1)
	go func() { ended <- runContext(ctx, []string{"serve", "--config.file=monitor.yml"}, log, log) }()
	for began := time.Now(); ; time.Sleep(5 * time.Millisecond) {
		if conn, err := net.Dial("tcp", address); err == nil {
			_ = conn.Close()
			break
		}
		select {
		case code := <-ended:
			return fmt.Sprintf("serve exits with %d:\n%s", code, log)
		default:
		}
		if time.Since(began) > limit {
			return "serve does not listen in time:\n" + log.String()
		}
	}
	stop()
	select {
	case code := <-ended:
		if code != cli.ExitOK {
			return fmt.Sprintf("serve ends with %d:\n%s", code, log)
		}
	case <-time.After(limit):
		return "serve does not stop in time:\n" + log.String()
	}
	return ""
}

// documentedKey is a row of the tables in docs/configuration.md.
type documentedKey struct{ path, kind, def, text string }

func documentedKeys(t *testing.T) []documentedKey {
	t.Helper()
	text, err := os.ReadFile("../../docs/configuration.md")
	etcdtest.OK(t, err)
	var keys []documentedKey
	for _, row := range regexp.MustCompile("(?m)^\\| `([a-z0-9_.\\[\\]]+)` \\| ([a-z ]+) \\| ([^|]*) \\| [^|]* \\| (.*) \\|$").FindAllStringSubmatch(string(text), -1) {
		if !strings.Contains(row[2], "section") && !slices.Contains(fixedKeys, row[1]) {
			keys = append(keys, documentedKey{row[1], row[2], strings.Trim(row[3], "` "), row[4]})
		}
	}
	if len(keys) < 150 {
		t.Fatalf("docs/configuration.md has only %d keys", len(keys))
	}
	return keys
}

// fixedKeys lists keys that every configuration sets, because the default is an address or a
// file that is not of this test, or that would ask a server of others.
var fixedKeys = []string{"etcd.endpoints", "etcd.dns_srv", "api.host", "api.port", "logging.file.path", "storage.postgresql.port", "storage.postgresql.host", "backup.s3.instance_role"}

// randomConfiguration has a few random keys. Every address is on this host, with a port on
// which nothing listens.
func randomConfiguration(random *rand.Rand, keys []documentedKey, address string) map[string]any {
	host, port, _ := strings.Cut(address, ":")
	file := map[string]any{}
	set := func(path string, value any) {
		section, names := file, strings.Split(path, ".")
		for _, name := range names[:len(names)-1] {
			name, list := strings.CutSuffix(name, "[]")
			next, _ := section[name].(map[string]any)
			if elements, ok := section[name].([]any); ok {
				next = elements[0].(map[string]any)
			}
			if next == nil {
				next = map[string]any{}
				section[name] = next
				if list {
					section[name] = []any{next}
				}
			}
			section = next
		}
		section[names[len(names)-1]] = value
	}
	set("api.host", host)
	set("api.port", json.Number(port))
	set("logging.file.path", "log")
	set("storage.postgresql.host", "127.0.0.1")
	set("storage.postgresql.port", 1)
	set("etcd.endpoints", []string{"127.0.0.1:1"})
	for range 1 + random.IntN(8) {
		k := keys[random.IntN(len(keys))]
		set(k.path, k.random(random))
	}
	etcd := file["etcd"].(map[string]any)
	if etcd["file"] != nil {
		delete(etcd, "endpoints")
	}
	if random.IntN(4) == 0 {
		other := map[string]any{"name": "other", "endpoints": []string{"http://127.0.0.1:1"}}
		file["clusters"] = []any{etcd, other}
		delete(file, "etcd")
	}
	return file
}

var (
	reachesOthers = regexp.MustCompile(`(url|urls|endpoint|server|origins)$`)
	words         = regexp.MustCompile(`[A-Za-z_-]+`)
	odd           = []string{"", "a b", "'a'", "{a}", "[a-", "%41", "é", "a\u202eb", "../x", "a,b", "$A", "-"}
)

// random returns a value, which is often valid.
func (k documentedKey) random(random *rand.Rand) any {
	one := func(of ...string) string { return of[random.IntN(len(of))] }
	text := func() string {
		switch described := words.FindAllString(k.text, -1); {
		case reachesOthers.MatchString(k.path):
			return "http://127.0.0.1:1" + one("", "", "/", "/a/b", "/é", "/{a", "/a//b", "?a=b")
		case random.IntN(3) == 0:
			return one(odd...)
		case strings.HasPrefix(k.def, `"`) && random.IntN(2) == 0:
			return strings.Trim(k.def, `"`)
		case len(described) > 0:
			return one(described...)
		}
		return "a"
	}
	number := func(units ...string) any {
		n := cmp.Or(one("0", "1", "2", "10", "100", "1000", "-1", "0.5"), "0") + one(units...)
		if _, err := json.Number(n).Float64(); err != nil {
			return n
		}
		return json.Number(n)
	}
	switch k.kind {
	case "boolean":
		return random.IntN(2) == 0
	case "integer", "number":
		return number("")
	case "size":
		return number("", "KiB", "MiB")
	case "duration", "seconds":
		return number("ms", "s", "s", "m", "m", "h", "d")
	case "file":
		return one("text", "empty", "targets.yml", "directory", "directory/new", "new/file", "text/x", "d*", "[a-", "")
	case "word":
		return one("auto", "true", "false")
	case "list of strings":
		return slices.Repeat([]string{text()}, random.IntN(3))
	case "mapping of alerts":
		return map[string]any{one("EtcdMemberDown", "EtcdQuorumLost", "a"): map[string]string{"for": one("1m", "15m")}}
	case "mapping of strings", "mapping of secrets":
		return map[string]string{one("a", "env", "a-b"): text()}
	}
	return text()
}
