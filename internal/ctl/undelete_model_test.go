package ctl

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// fewTxnOps makes a run take many transactions, so that it can be disturbed between them.
const fewTxnOps = "--max-txn-ops=5"

func TestUndeleteAgainstModel(t *testing.T) {
	t.Parallel()
	walkUndelete(t, etcdtest.Options{Members: 1, ExtraFlags: []string{fewTxnOps}}, 6)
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
		m.play(seed)
	}

	t.Logf("%v", seen)
	// On a busy machine, each of a few kills may come after the process has finished.
	if seen["keys"] == 0 || seen["left out"] == 0 || seen["kills"] == 0 && rounds > 20 {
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
	seen   map[string]int // how often each case came up

	now       keyState
	past      []pastState // the oldest first
	compacted int64
	leases    map[int64]bool // whether each exists
}

type pastState struct {
	revision int64
	keys     keyState
	deleted  []string // by this revision
}

func (m *keyModel) play(seed uint64) {
	for i := 0; i < 150; i += 5 {
		m.change("", m.key(i), m.key(i+1), m.key(i+2), m.key(i+3), m.key(i+4))
	}
	m.walk(25, true)
	file, saved := filepath.Join(m.t.TempDir(), "backup.db"), m.past[len(m.past)-1]
	m.ok("snapshot", "save", "--no-proof", file)
	m.walk(15, true)
	m.change(m.prefix + []string{"", "0", "1"}[m.random.IntN(3)])
	m.revokeUnused()
	m.walk(m.random.IntN(3), seed%3 == 2)
	m.change("", m.key(m.random.IntN(150)))

	args := []string{"--prefix", m.prefix, "--yes"}
	var chosen keyState
	switch seed % 3 {
	case 0:
		chosen = m.latestGroup()
	case 1:
		readable := slices.DeleteFunc(slices.Clone(m.past), func(s pastState) bool { return s.revision < m.compacted })
		at := readable[m.random.IntN(len(readable))]
		chosen, args = at.keys, append(args, fmt.Sprintf("--rev=%d", at.revision))
	case 2:
		chosen, args = m.fromBackup(saved), append(args, "--from="+file)
	}

	withoutLease := m.random.IntN(2) == 0
	if withoutLease {
		args = append(args, "--without-lease")
	}
	m.undeleteAndCompare(args, m.creatable(chosen, withoutLease), seed%4 == 1)

	// Neither a repeated run nor one after a compaction goes on to other keys.
	if seed%3 != 2 && m.random.IntN(2) == 0 {
		m.compact(m.revision())
	}
	if _, outcome, _ := m.undelete(args...); len(outcome.Plan.Steps) > 0 {
		m.t.Errorf("%s: a repeated run creates %q", args, listed(outcome, "create"))
	}
}

func (m *keyModel) key(i int) string { return fmt.Sprintf("%s%03d\x00\xff", m.prefix, i) }

// walk makes random changes.
func (m *keyModel) walk(steps int, compactions bool) {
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
		case compactions:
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
	deleted := m.remove(func(key string, _ storedKey) bool { return prefix != "" && strings.HasPrefix(key, prefix) })

	for _, key := range keys {
		value := make([]byte, []int{8, 8, 100, 5000}[m.random.IntN(4)])
		for i := range value {
			value[i] = byte(m.random.Uint32())
		}
		k := storedKey{value: string(value), lease: m.someLease()}
		m.now[key], changes = k, append(changes, clientv3.OpPut(key, k.value, clientv3.WithLease(clientv3.LeaseID(k.lease))))
	}

	resp, err := m.client.Txn(m.t.Context()).Then(changes...).Commit()
	etcdtest.OK(m.t, err)
	m.past = append(m.past, pastState{revision: resp.Header.Revision, keys: maps.Clone(m.now), deleted: deleted})
}

func (m *keyModel) remove(gone func(string, storedKey) bool) (deleted []string) {
	for key, k := range m.now {
		if gone(key, k) {
			deleted = append(deleted, key)
			delete(m.now, key)
		}
	}
	return deleted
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
		deleted := m.remove(func(_ string, k storedKey) bool { return k.lease == id })
		m.past = append(m.past, pastState{revision: resp.Header.Revision, keys: maps.Clone(m.now), deleted: deleted})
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

// latestGroup returns the keys of the last deletion, as they were before it.
func (m *keyModel) latestGroup() keyState {
	chosen := keyState{}
	for i, s := range slices.Backward(m.past) {
		if len(s.deleted) > 0 && s.revision > m.compacted {
			for _, key := range s.deleted {
				chosen[key] = m.past[i-1].keys[key]
			}
			break
		}
	}
	return chosen
}

// fromBackup returns the keys of a backup without those whose last deletion is known, and is not the latest.
func (m *keyModel) fromBackup(saved pastState) keyState {
	lastDeleted, latest := map[string]int64{}, int64(0)
	for _, s := range m.past {
		for _, key := range s.deleted {
			if _, inBackup := saved.keys[key]; inBackup && s.revision > max(m.compacted, saved.revision) {
				lastDeleted[key], latest = s.revision, s.revision
			}
		}
	}

	chosen := maps.Clone(saved.keys)
	maps.DeleteFunc(chosen, func(key string, _ storedKey) bool { return lastDeleted[key] > 0 && lastDeleted[key] < latest })
	return chosen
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
	var planned []string
	for _, key := range keys {
		planned = append(planned, ops.ShowKey(key))
	}
	if _, outcome, _ := m.undelete(append(slices.Clone(args), "--dry-run")...); !slices.Equal(listed(outcome, "create"), planned) {
		m.t.Fatalf("%s: planned %s, want %s; %s", args, listed(outcome, "create"), planned, outcome.Plan.Refusals)
	}
	if len(want) == 0 {
		return
	}

	if kill {
		m.killMidway(args)
	}
	maps.Copy(m.now, want)
	theirs := slices.DeleteFunc(keys, func(string) bool { return m.random.IntN(10) > 0 })
	for _, key := range theirs {
		m.now[key] = storedKey{value: "theirs"}
	}

	stop := m.writeMeanwhile(theirs)
	defer stop()
	code, outcome, stderr := m.undelete(args...)
	stop()
	if code != cli.ExitOK {
		m.t.Fatalf("%s: exit %d: %s", args, code, stderr)
	}
	if outcome.Result != nil {
		m.seen["appeared meanwhile"] += outcome.Result.Steps[0].Keys.Existed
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

// killMidway runs the command in a process, and kills that when it has created its first keys.
func (m *keyModel) killMidway(args []string) {
	ctx, cancel := context.WithTimeout(m.t.Context(), 2*time.Minute)
	defer cancel()
	created := m.client.Watch(ctx, m.prefix, clientv3.WithPrefix(), clientv3.WithRev(m.revision()+1))

	work := m.t.TempDir()
	cmd := exec.Command(os.Args[0], "-test.run=^TestUndeleteProcess$")
	cmd.Env = append(os.Environ(), "UNDELETE_ARGS="+strings.Join(slices.Concat([]string{m.endpoints, "undelete", "--work-dir=" + work}, args), "\n"))
	etcdtest.OK(m.t, etcdtest.StartCommand(cmd))
	first := <-created
	_ = cmd.Process.Kill() // It may have finished.
	_ = cmd.Wait()

	if len(first.Events) == 0 {
		m.t.Fatalf("%s: the process has created no key", args)
	}
	if left, err := os.ReadDir(work); err != nil || len(left) > 0 {
		m.t.Errorf("the process has left %v behind: %v", left, err)
	}
	if len(m.stored(ops.OwnPrefix)) > 0 {
		m.seen["kills"]++
	}
}

// TestUndeleteProcess is the process that killMidway starts.
func TestUndeleteProcess(t *testing.T) {
	args := os.Getenv("UNDELETE_ARGS")
	if args == "" {
		t.Skip("only TestUndeleteAgainstModel runs it")
	}
	if code, _, stderr := runArgs(t, strings.Split(args, "\n")...); code != cli.ExitOK {
		t.Fatal(stderr)
	}
}
