package ctl

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// fewTxnOps makes a run take many transactions, so that it can be disturbed between them.
const fewTxnOps = "--max-txn-ops=5"

func TestUndeleteMatchesReferenceModel(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	walkUndelete(t, etcdtest.Options{Members: 1, ExtraFlags: []string{fewTxnOps}}, 5)
}

// TestSoakUndelete plays more rounds, with three members of every release.
func TestSoakUndelete(t *testing.T) {
	suite.Soak(t, "takes minutes")

	for _, release := range []string{"3.4", "3.5", "3.6", "3.7"} {
		t.Run(release, func(t *testing.T) {
			o := etcdtest.Options{ExtraFlags: []string{fewTxnOps}}
			if release != "3.7" { // That one is linked.
				o.Binary = etcdtest.Binary(t, release)
			}
			walkUndelete(t, o, 36)
		})
	}
}

// walkUndelete plays a round for each seed, below a prefix of its own.
func walkUndelete(t *testing.T, o etcdtest.Options, rounds uint64) {
	first := suite.Seed(t)
	l := newUndeleteLab(t, o)
	seen := map[string]int{}
	for seed := first; seed < first+rounds && !t.Failed(); seed++ {
		m := &keyModel{
			undeleteLab: l, random: rand.New(rand.NewPCG(seed, 0)), prefix: fmt.Sprintf("/seed-%d/", seed),
			now: keyState{}, leases: map[int64]bool{0: true}, seen: seen,
		}
		if seed%5 == 0 {
			m.namespace = fmt.Sprintf("seed-%d-shop", seed)
			m.prefix = "/registry/configmaps/" + m.namespace + "/"
		}
		m.play(seed)
	}

	t.Logf("%v", seen)
	// With some seeds, a few rounds have no doubt.
	if seen["keys"] == 0 || seen["left out"] == 0 || seen["kills"] == 0 || (seen["doubts"] == 0 && rounds > 20) {
		t.Errorf("the walk has missed cases: %v", seen)
	}
}

type storedKey struct {
	value string
	lease int64
}

type keyState map[string]storedKey

// keyModel knows every state of the keys below a prefix.
type keyModel struct {
	*undeleteLab
	random *rand.Rand
	prefix string
	// namespace is that of Kubernetes if the keys are its objects, otherwise empty.
	namespace string
	seen      map[string]int // how often each case came up

	now       keyState
	past      []pastState // the oldest first
	compacted int64
	leases    map[int64]bool // whether each exists
}

type pastState struct {
	revision int64
	keys     keyState
}

// play makes mistakes on the same keys, and undoes each. The backup is older than some of them.
func (m *keyModel) play(seed uint64) {
	selector := []string{"--prefix", m.prefix}
	if m.namespace != "" {
		selector = []string{"--namespace=" + m.namespace}
		m.put(m.namespaceKey(), modelObject(m.namespace, ""))
	}
	for i := 0; i < 150; i += 5 {
		m.change("", m.key(i), m.key(i+1), m.key(i+2), m.key(i+3))
	}
	m.walk(25)
	file, saved := filepath.Join(m.t.TempDir(), "a backup.db"), maps.Clone(m.now)
	m.ok("snapshot", "save", "--no-proof", file)

	for n := range uint64(2) {
		m.walk(15 * m.random.IntN(2))
		m.change("", m.key(4), m.key(9), m.key(104), m.key(109))
		chosen, deletion := m.mistake(m.namespace != "" && n == 0)

		args := append(slices.Clone(selector), "--yes")
		switch (seed + n) % 3 {
		case 1:
			readable := slices.DeleteFunc(slices.Clone(m.past), func(s pastState) bool {
				return s.revision < m.compacted || s.revision >= deletion[0]
			})
			at := readable[m.random.IntN(len(readable))]
			chosen, args = at.keys, append(args, fmt.Sprintf("--rev=%d", at.revision))
		case 2:
			args = append(args, "--from="+file)
			for key, k := range chosen {
				chosen[key] = storedKey{value: cmp.Or(saved[key].value, k.value), lease: k.lease}
			}
		}

		withoutLease := m.random.IntN(2) == 0
		if withoutLease {
			args = append(args, "--without-lease")
		}
		m.undeleteAndCompare(m.choose(args, deletion), m.creatable(chosen, withoutLease), (seed+n)%4 == 1)
	}
}

func (m *keyModel) key(i int) string {
	if m.namespace != "" {
		return fmt.Sprintf("%s%03d", m.prefix, i)
	}
	return fmt.Sprintf("%s%03d\x00\xff", m.prefix, i)
}

func (m *keyModel) namespaceKey() string { return "/registry/namespaces/" + m.namespace }

func modelObject(uid, metadata string) string {
	return fmt.Sprintf(`{"apiVersion":"v1","kind":"Any","metadata":{"uid":"%x"%s}}`, uid, metadata)
}

// mistake deletes a prefix, keys one by one, or the namespace, and lets life go on. It returns the deleted keys,
// and the first and the last revision that deleted them.
func (m *keyModel) mistake(namespace bool) (deleted keyState, revisions [2]int64) {
	deleted, revisions[0] = maps.Clone(m.now), m.revision()+1
	switch {
	case namespace:
		m.put(m.namespaceKey(), modelObject(m.namespace, `,"deletionTimestamp":"2026-01-01T00:00:00Z"`))
		m.change(m.prefix + "0")
		m.change(m.prefix)
		m.deletePrefix(m.namespaceKey())
		m.past = m.past[:len(m.past)-2] // A --rev within the cascade stands for the state before it.
		return deleted, [2]int64{revisions[0], m.revision()}
	case m.random.IntN(3) == 0:
		for i := range 30 {
			m.change(m.key(i))
		}
	default:
		m.change(m.prefix + []string{"", "0", "1"}[m.random.IntN(3)])
	}
	revisions[1] = m.revision()
	maps.DeleteFunc(deleted, func(key string, _ storedKey) bool { return m.now[key] != storedKey{} })

	m.revokeUnused()
	switch m.random.IntN(4) {
	case 0:
		m.revoke()
	case 1:
		m.change(m.key(m.random.IntN(150)))
	}
	m.change("", m.key(m.random.IntN(150)))
	return deleted, revisions
}

// choose names the deletion only if the command asks for that. Otherwise, it must find the mistake itself.
func (m *keyModel) choose(args []string, deletion [2]int64) []string {
	_, _, stderr := m.undelete(append(slices.Clone(args), "--dry-run")...)
	if !strings.Contains(stderr, "not clear which deletion") {
		m.seen["clear"]++
		return args
	}
	m.seen["doubts"]++
	return append(args, fmt.Sprintf("--deletion=%d-%d", deletion[0], deletion[1]))
}

// walk makes random changes.
func (m *keyModel) walk(steps int) {
	for range steps {
		a, b := m.random.IntN(75), 75+m.random.IntN(75)
		switch n := m.random.IntN(20); {
		case n < 7:
			m.change("", m.key(a), m.key(b))
		case n < 11:
			m.change(m.key(a))
		case n < 14:
			m.change(m.key(a), m.key(b))
		case n < 15:
			m.change(fmt.Sprintf("%s%02d", m.prefix, b/10))
		case n < 18:
			m.revoke()
		default:
			m.compact(m.past[len(m.past)-1-m.random.IntN(4)].revision)
		}
	}
}

// change deletes a prefix, unless it is empty, and writes keys, in one transaction.
func (m *keyModel) change(prefix string, keys ...string) {
	var changes []clientv3.Op
	if prefix != "" {
		changes = append(changes, clientv3.OpDelete(prefix, clientv3.WithPrefix()))
	}
	maps.DeleteFunc(m.now, func(key string, _ storedKey) bool { return prefix != "" && strings.HasPrefix(key, prefix) })

	for _, key := range keys {
		value := make([]byte, []int{8, 8, 100, 5000}[m.random.IntN(4)])
		for i := range value {
			value[i] = byte(m.random.Uint32())
		}
		k := storedKey{value: string(value), lease: m.someLease()}
		if m.namespace != "" {
			k = storedKey{value: modelObject(k.value[:8], "")}
		}
		m.now[key], changes = k, append(changes, clientv3.OpPut(key, k.value, clientv3.WithLease(clientv3.LeaseID(k.lease))))
	}

	resp, err := m.client.Txn(m.t.Context()).Then(changes...).Commit()
	etcdtest.OK(m.t, err)
	m.past = append(m.past, pastState{revision: resp.Header.Revision, keys: maps.Clone(m.now)})
}

// someLease returns a new lease now and then, otherwise 0.
func (m *keyModel) someLease() int64 {
	if m.random.IntN(8) > 0 {
		return 0
	}
	id := m.grant()
	m.leases[int64(id)] = true
	return int64(id)
}

// revoke ends the lease of a key that has one.
func (m *keyModel) revoke() {
	for _, key := range slices.Sorted(maps.Keys(m.now)) {
		id := m.now[key].lease
		if id == 0 {
			continue
		}
		resp, err := m.client.Revoke(m.t.Context(), clientv3.LeaseID(id))
		etcdtest.OK(m.t, err)
		m.leases[id] = false
		maps.DeleteFunc(m.now, func(_ string, k storedKey) bool { return k.lease == id })
		m.past = append(m.past, pastState{revision: resp.Header.Revision, keys: maps.Clone(m.now)})
		return
	}
}

// revokeUnused ends some of the leases whose keys are deleted, which is no revision.
func (m *keyModel) revokeUnused() {
	used := map[int64]bool{0: true}
	for _, k := range m.now {
		used[k.lease] = true
	}

	for _, id := range slices.Sorted(maps.Keys(m.leases)) {
		if m.leases[id] && !used[id] && m.random.IntN(2) == 0 {
			_, err := m.client.Revoke(m.t.Context(), clientv3.LeaseID(id))
			etcdtest.OK(m.t, err)
			m.leases[id] = false
		}
	}
}

// compact does not wait until the revisions are removed, so a snapshot may still have some.
func (m *keyModel) compact(revision int64) {
	if revision > m.compacted {
		_, err := m.client.Compact(m.t.Context(), revision)
		etcdtest.OK(m.t, err)
		m.compacted = revision
	}
}

// creatable returns those of the chosen keys that must come back.
func (m *keyModel) creatable(chosen keyState, withoutLease bool) keyState {
	want := keyState{}
	for key, k := range chosen {
		switch _, exists := m.now[key]; {
		case exists:
		case m.leases[k.lease]:
			want[key] = k
		case withoutLease:
			want[key] = storedKey{value: k.value}
		default:
			m.seen["left out"]++
		}
	}
	m.seen["keys"] += len(want)
	return want
}

// undeleteAndCompare runs the command while another client writes some of the same keys.
func (m *keyModel) undeleteAndCompare(args []string, want keyState, kill bool) {
	keys := slices.Sorted(maps.Keys(want))
	if len(want) == 0 {
		return
	}

	maps.Copy(m.now, want)
	command := slices.Concat([]string{m.endpoints, "undelete"}, args)
	if kill {
		command = m.killMidway(args)
		// What is deleted now stays deleted, whether the run has brought it back or not.
		existing := slices.Sorted(maps.Keys(m.stored(m.prefix)))
		for _, key := range []string{keys[0], existing[len(existing)-1]} {
			m.deletePrefix(key)
			delete(m.now, key)
		}
	}
	theirs := slices.DeleteFunc(keys, func(string) bool { return m.random.IntN(10) > 0 })
	for _, key := range theirs {
		m.now[key] = storedKey{value: "theirs"}
	}

	stop := m.writeMeanwhile(theirs)
	defer stop()
	code, stdout, stderr := runArgs(m.t, command...)
	stop()
	if code != cli.ExitOK {
		m.t.Fatalf("%s: exit %d: %s%s", command, code, stdout, stderr)
	}
	m.seen["already present"] += strings.Count(stdout, "already present")
	m.compare(command)

	// A repeated run may be refused, but does not go on to other keys.
	runArgs(m.t, command...)
	m.compare(command)
}

// compare checks that the cluster has the keys of the model, and no others.
func (m *keyModel) compare(args []string) {
	if m.namespace != "" {
		m.wantStored(m.namespaceKey(), keyState{m.namespaceKey(): {value: modelObject(m.namespace, "")}})
	}

	got := m.stored(m.prefix)
	for key := range got {
		if _, ok := m.now[key]; !ok {
			m.t.Errorf("%s: %q has come back", args, key)
		}
	}
	for key, k := range m.now {
		if got[key] != k {
			m.t.Errorf("%s: %q has %d bytes and the lease %d, want %d other bytes and %d", args, key, len(got[key].value), got[key].lease, len(k.value), k.lease)
		}
	}
}

// writeMeanwhile writes the keys once the lock is taken, the last one first, and another key all the time.
func (m *keyModel) writeMeanwhile(keys []string) (stop func()) {
	ctx, cancel := context.WithCancel(m.t.Context())
	locked := m.client.Watch(ctx, ops.OwnPrefix, clientv3.WithPrefix(), clientv3.WithRev(m.revision()+1))
	put := func(key string) {
		if _, err := m.client.Put(m.t.Context(), key, "theirs"); err != nil {
			m.t.Error(err)
		}
	}

	var writers sync.WaitGroup
	writers.Go(func() {
		<-locked
		for _, key := range slices.Backward(keys) {
			put(key)
		}
	})
	writers.Go(func() {
		for ctx.Err() == nil {
			put("/elsewhere")
		}
	})
	return func() {
		cancel()
		writers.Wait()
	}
}

// killMidway runs the command in a process, and kills that when it has created its first keys. It returns
// the command that was printed to continue.
func (m *keyModel) killMidway(args []string) []string {
	ctx, cancel := context.WithTimeout(m.t.Context(), 2*time.Minute)
	defer cancel()
	created := m.client.Watch(ctx, m.prefix, clientv3.WithPrefix(), clientv3.WithRev(m.revision()+1))

	work := m.t.TempDir()
	cmd := exec.Command(os.Args[0], "-test.run=^$")
	cmd.Env = append(os.Environ(), undeleteVariable+"="+strings.Join(slices.Concat([]string{m.endpoints, "undelete", "--work-dir=" + work}, args), "\n"))
	var out strings.Builder
	cmd.Stdout = &out
	etcdtest.OK(m.t, etcdtest.StartCommand(cmd))
	first := <-created
	etcdtest.OK(m.t, cmd.Process.Kill())
	_ = cmd.Wait() // It reports the kill.

	if len(first.Events) == 0 {
		m.t.Fatalf("%s: the process has created no key", args)
	}
	if left, err := os.ReadDir(work); err != nil || len(left) > 0 {
		m.t.Errorf("the process has left %v behind: %v", left, err)
	}
	if len(m.stored(ops.OwnPrefix)) == 0 {
		m.t.Errorf("%s: the process did not hold the lock when it was killed:\n%s", args, &out)
	}
	m.seen["kills"]++

	commands := printedCommands(m.t, out.String(), "resume exactly this plan: ")
	if len(commands) != 1 {
		m.t.Fatalf("%s: no command to continue in:\n%s", args, &out)
	}
	return commands[0]
}

// undeleteVariable has the arguments of the process that killMidway starts, one in each line.
const undeleteVariable = "UNDELETE_ARGS"

// runAsUndelete does not return in that process.
func runAsUndelete() {
	if args := os.Getenv(undeleteVariable); args != "" {
		os.Exit(Run(context.Background(), strings.Split(args, "\n"), untilCreated{}, untilCreated{}))
	}
}

// untilCreated is a standard output that blocks at the first report of created keys. So the run cannot finish,
// however late the kill comes.
type untilCreated struct{}

var createdKeys = regexp.MustCompile(`[1-9]\d* of \d+ keys? (created|\()`)

func (untilCreated) Write(text []byte) (int, error) {
	if createdKeys.Match(text) {
		time.Sleep(time.Hour)
	}
	return os.Stdout.Write(text)
}
