package promise_test

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/tests/hosttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

//go:embed testdata/host.bash
var hostFunctions string

// state is a machine with etcd, and the command lines that run on it in order.
type state struct {
	name  string
	setup string
	lines []line
}

// line is a user's command line. Its results are its exit code, its effect on the data, and values of its JSON.
type line struct {
	name   string // identifies it in the records
	before string // changes the state first
	run    string
	after  string // runs before the effect is measured
	// json has paths, separated by spaces, such as members.name. Their values must not depend on time or chance, or
	// be text for people.
	json string
	// want has the results that every release got wrong, so that no record holds them.
	want map[string]string
}

// TestPromiseOfBehaviour: command lines do on real etcd what they did in released versions. The name of a promise
// includes the result, so that a correction excuses only the release that was wrong.
func TestPromiseOfBehaviour(t *testing.T) {
	suite.Alone(t) // A member that stalls changes the exit code of diagnose.
	recording := os.Getenv(promise.RecordReleaseEnv) != ""

	results, complete := runStates(t)
	if !complete {
		if recording {
			t.Fatal("a release is recorded only if all states have run")
		}
		return
	}

	offer := promise.Offer{}
	for name, value := range results {
		offer.Add(name+" is "+value, "")
	}
	promise.CheckFunc(t, "behaviour", offer, func(p promise.Promise) string {
		if _, kept := offer[p.Name]; kept {
			return ""
		}
		for name, value := range results {
			if strings.HasPrefix(p.Name, name+" is ") {
				return "is now " + value
			}
		}
		return "is no longer in the table"
	})

	if !recording {
		checkWanted(t, results)
	}
}

func checkWanted(t *testing.T, results map[string]string) {
	for _, s := range states {
		for _, l := range s.lines {
			for result, want := range l.want {
				if name := s.nameOf(l, result); results[name] != want {
					t.Errorf("%s is %s, want %s", name, results[name], want)
				}
			}
		}
	}
}

func (s state) nameOf(l line, result string) string { return s.name + ": " + l.name + ": " + result }

// runStates is incomplete if a state has failed, was skipped or was not selected.
func runStates(t *testing.T) (results map[string]string, complete bool) {
	monitor, etcd := buildtest.Program(t, buildtest.Exporter), etcdtest.Binary(t, "3.6")
	clients, err := buildtest.RunScript(t.Context(), "etcd-versions.sh", "--clients", "3.6")
	etcdtest.OK(t, err)

	var mu sync.Mutex
	finished := 0
	results = map[string]string{}
	t.Run("states", func(t *testing.T) {
		for _, s := range states {
			t.Run(s.name, func(t *testing.T) {
				t.Parallel()
				m := hosttest.New(t, monitor, etcd)
				equip(t, m, clients)
				found := s.runOn(t, m)

				mu.Lock()
				defer mu.Unlock()
				maps.Copy(results, found)
				finished++
			})
		}
	})
	return results, finished == len(states)
}

const withFunctions = ". /run/host.bash\n"

// equip adds the programs that printed steps call.
func equip(t *testing.T, m *hosttest.Machine, clients string) {
	for _, name := range []string{"etcdctl", "etcdutl"} {
		program, err := os.ReadFile(filepath.Join(clients, name))
		etcdtest.OK(t, err)
		m.Write("/run/"+name, string(program))
	}

	m.Write("/run/host.bash", hostFunctions)
	m.Write("/run/systemctl", "#!/bin/bash\n"+withFunctions+`systemd "$@"`)
	// A file that this process has written may still be open in a child, and then cannot be executed.
	m.Run("cd /run; install etcdctl etcdutl systemctl /usr/local/sbin; rm etcdctl etcdutl systemctl")
}

func (s state) runOn(t *testing.T, m *hosttest.Machine) map[string]string {
	dataAfter := func(script string) []string {
		m.Run(withFunctions + "set -o pipefail\n" + script + "\ndata >/run/data")
		return strings.Fields(m.Read("/run/data"))
	}

	results := map[string]string{}
	data := dataAfter(s.setup)
	for _, l := range s.lines {
		if l.before != "" {
			data = dataAfter(l.before)
		}

		stderr, code := m.Try(withFunctions + "exec >/run/stdout\n" + l.run)
		t.Logf("%s: exit code %d\n%s", l.name, code, stderr)
		results[s.nameOf(l, "exit code")] = strconv.Itoa(code)

		var printed any
		_ = json.Unmarshal([]byte(m.Read("/run/stdout")), &printed) // Without JSON, every value is null.
		for path := range strings.FieldsSeq(l.json) {
			results[s.nameOf(l, path)] = valueAt(printed, strings.Split(path, "."))
		}

		now := dataAfter(l.after)
		results[s.nameOf(l, "effect")] = effect(data, now)
		data = now
	}
	return results
}

// valueAt follows a path into each element of a list, and sorts what it finds there.
func valueAt(value any, path []string) string {
	if list, ok := value.([]any); ok {
		var all []string
		for _, element := range list {
			all = append(all, valueAt(element, path))
		}
		slices.Sort(all)
		return fmt.Sprint(all)
	}

	if len(path) == 0 {
		text, _ := json.Marshal(value) // It was read from JSON.
		return string(text)
	}
	object, _ := value.(map[string]any)
	return valueAt(object[path[0]], path[1:])
}

// effect lists what was removed with -, and what was added with +.
func effect(before, after []string) string {
	var changes []string
	for _, old := range before {
		if !slices.Contains(after, old) {
			changes = append(changes, "-"+old)
		}
	}
	for _, now := range after {
		if !slices.Contains(before, now) {
			changes = append(changes, "+"+now)
		}
	}

	if len(changes) == 0 {
		return "none"
	}
	slices.Sort(changes)
	return strings.Join(changes, " ")
}
