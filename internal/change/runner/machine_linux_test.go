package runner

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// These tests run steps on a machine that is a directory, in simulated time, to cover every platform and every guard.
// The drills use real etcd. Member n has the ID n, the name mn and the address 192.0.2.n. m1 is the survivor.

const (
	restoredID = 77 // of the data that a restore writes
	joinedID   = 88 // of the data that etcd creates if it has none
	seenIndex  = 50 // the raft index of the data that the plan has examined
	pod        = "command:\n- etcd\n"
)

type machine struct {
	t    *testing.T
	root string
	site platform.Site
	// etcdDir is where its etcd starts.
	etcdDir string

	addresses []int
	defined   []*host.Member
	standings map[int]look.Standing // by the member whose address answers
	answers   map[string]string     // what programs print, by their command
	broken    string                // the beginning of the commands that fail

	// turn orders the kubelet's changes before what a step or a test sees of the machine afterwards.
	turn     sync.Mutex
	database *os.File // locked while etcd runs
	ran      []string
	options  Options
}

// onMachine runs a test on a machine whose etcd is stopped and has no data.
func onMachine(t *testing.T, name platform.Name, test func(*machine)) {
	t.Helper()
	if disk.CheckWritable("/dev/shm/file") == nil { // The steps sync every change, which takes a disk long.
		t.Setenv("TMPDIR", "/dev/shm")
	}

	synctest.Test(t, func(t *testing.T) {
		root, err := filepath.EvalSymlinks(t.TempDir())
		must(t, err)
		m := &machine{t: t, root: root, etcdDir: root + "/server/db/etcd", standings: map[int]look.Standing{}, answers: map[string]string{}}
		m.site = platform.WithAssumedDataDir(platform.Site{Name: name, DataDir: m.etcdDir, PlanID: "1"})
		m.options.Values = map[string]string{"SERVICE": "etcd"}
		m.write("b.db", "backup")
		must(t, os.MkdirAll(m.etcdDir, 0o700))
		t.Cleanup(func() { defer m.takeTurn()(); m.stop() })

		if platform.IsStaticPod(m.site) {
			m.site.Manifest = root + "/manifests/etcd.yaml"
			m.write("parked/etcd.yaml", pod)
			m.write("manifests/kube-apiserver.yaml", "")
			go m.kubelet(t.Context())
		}
		test(m)
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (m *machine) path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(m.root, name)
}

func (m *machine) write(name, content string) {
	must(m.t, os.MkdirAll(filepath.Dir(m.path(name)), 0o700))
	must(m.t, os.WriteFile(m.path(name), []byte(content), 0o600))
}

func (m *machine) read(name string) string {
	text, _ := os.ReadFile(m.path(name)) // A missing file is as good as an empty one.
	return string(text)
}

const firstLog = "0000000000000000-0000000000000000.wal"

// logOf returns a write-ahead log with a member's ID and a commit index.
func logOf(id, commit uint64) string {
	varint := func(field protowire.Number, value uint64) []byte {
		return protowire.AppendVarint(protowire.AppendTag(nil, field, protowire.VarintType), value)
	}

	var log []byte
	var sum uint32
	for _, r := range []struct {
		kind uint64
		data []byte
	}{{kind: 4}, {kind: 1, data: varint(1, id)}, {kind: 3, data: varint(3, commit)}} {
		sum = crc32.Update(sum, crc32.MakeTable(crc32.Castagnoli), r.data)
		frame := slices.Concat(varint(1, r.kind), varint(2, uint64(sum)), protowire.AppendBytes(protowire.AppendTag(nil, 3, protowire.BytesType), r.data))

		padding := -len(frame) & 7
		length := uint64(len(frame))
		if padding > 0 {
			length |= uint64(0x80|padding) << 56
		}
		log = slices.Concat(binary.LittleEndian.AppendUint64(log, length), frame, make([]byte, padding))
	}
	return string(log)
}

func (m *machine) writeData(dir string, id uint64) {
	if id != 0 {
		m.write(dir+"/member/wal/"+firstLog, logOf(id, seenIndex))
		m.write(dir+"/member/snap/db", "")
		m.write(dir+"/member/snap/1.snap", "")
	}
}

// is gives the machine the data and the address of a member.
func (m *machine) is(member int) {
	m.writeData(m.etcdDir, uint64(member))
	m.addresses = []int{member}
}

// define adds a unit whose settings name a directory, and the peer URL of a member unless that is 0.
func (m *machine) define(unit, dir string, member int) *host.Member {
	flags := []host.Word{{Text: "--data-dir=" + m.path(dir), Origin: host.Origin{File: unit + ".service", Line: 7}}}
	if member != 0 {
		flags = append(flags, host.Word{Text: "--initial-advertise-peer-urls=" + peerURL(member)})
	}

	defined := &host.Member{
		Definition: unit + ".service", Wanted: true, Settings: host.NewSettings(flags, nil),
		Site: platform.Site{Name: platform.Systemd, Unit: unit, DataDir: m.path(dir)},
	}
	m.defined = append(m.defined, defined)
	return defined
}

// state lists the machine's files with their contents.
func (m *machine) state() (state string) {
	defer m.takeTurn()()
	must(m.t, filepath.WalkDir(m.root, func(name string, _ fs.DirEntry, err error) error {
		state += fmt.Sprintf("%s %.4x\n", strings.TrimPrefix(name, m.root), sha256.Sum256([]byte(m.read(name))))
		return err
	}))
	return state
}

// keeps reports whether the data of a member is anywhere below the machine's root, apart from the given directory.
func (m *machine) keeps(id step.ID, apartFrom string) (found bool) {
	must(m.t, filepath.WalkDir(m.root, func(name string, _ fs.DirEntry, err error) error {
		found = found || (name != apartFrom+"/member" && ownerOfLog(name) == id)
		return err
	}))
	return found
}

func (m *machine) start() {
	if m.database != nil {
		return
	}
	if !exists(m.etcdDir + "/member") {
		m.writeData(m.etcdDir, joinedID)
	}

	var err error
	m.database, err = os.OpenFile(m.etcdDir+"/member/snap/db", os.O_CREATE|os.O_RDONLY, 0o600)
	must(m.t, err)
	tryLock(m.database)
}

func (m *machine) stop() {
	if m.database != nil {
		must(m.t, m.database.Close())
		m.database = nil
		delete(m.standings, 1)
	}
}

// boot starts etcd as its platform would.
func (m *machine) boot() {
	if platform.IsStaticPod(m.site) {
		must(m.t, os.Rename(m.path("parked/etcd.yaml"), m.site.Manifest))
	}
	m.start()
}

func (m *machine) takeTurn() (end func()) {
	m.turn.Lock()
	return m.turn.Unlock
}

// kubelet acts between the runner's polls, which never coincide with its own, so the two share no moment.
func (m *machine) kubelet(ctx context.Context) {
	running := ""
	for pause := time.Microsecond; ; pause = time.Second {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}

		synctest.Wait()
		end := m.takeTurn()
		if manifest := m.read(m.site.Manifest); manifest != running || (manifest == "") != (m.database == nil) {
			if running != "" || manifest == "" {
				m.stop()
			}
			if running = manifest; manifest != "" {
				m.start()
			}
		}
		end()
	}
}

func (m *machine) has(name string) bool { return m.broken != name }

func (m *machine) output(_ context.Context, words []string) (string, error) {
	defer m.takeTurn()()
	command := strings.Join(words, " ")
	switch {
	case m.answers[command] != "":
		return m.answers[command], nil
	case strings.HasPrefix(command, "systemctl show -p ActiveState") && m.database != nil:
		return "ActiveState=active", nil
	}
	return "", nil
}

func (m *machine) run(_ context.Context, words []string, _ ...*os.File) error {
	defer m.takeTurn()()
	command := strings.Join(words, " ")
	m.ran = append(m.ran, command)

	switch {
	case m.broken != "" && strings.HasPrefix(command, m.broken):
		return errors.New("exit status 1")
	case strings.HasPrefix(command, "systemctl stop"), strings.HasPrefix(command, "docker compose stop"):
		m.stop()
	case strings.HasPrefix(command, "systemctl start"), strings.HasPrefix(command, "docker compose up"):
		m.start()
	}
	return nil
}

func peerURL(member int) string   { return fmt.Sprintf("http://192.0.2.%d:2380", member) }
func clientURL(member int) string { return fmt.Sprintf("http://192.0.2.%d:2379", member) }

func (m *machine) newRun(s step.Step, out *strings.Builder) *run {
	if s.Site.Parked != "" {
		s.Site.Parked = m.path("parked")
	}

	here := &host.Host{Members: m.defined}
	for _, n := range m.addresses {
		here.Addresses = append(here.Addresses, netip.AddrFrom4([4]byte{192, 0, 2, byte(n)}))
	}

	o := m.options
	o.Stdout, o.Stderr = out, out
	o.RunCtl = func(ctx context.Context, words []string) error { return m.run(ctx, append([]string{"ctl"}, words...)) }

	return &run{
		ctx: m.t.Context(), Step: s, Options: o,
		look: func(context.Context) *host.Host { return here }, programs: m,
		readCommitted: func(memberDir string, _ uint64, _ *step.Replay) (datadir.Committed, error) {
			_, err := os.Stat(memberDir + "/wal/" + firstLog)
			return datadir.Committed{Database: memberDir + "/snap/db"}, err
		},
		writeData: func(ctx context.Context, data snapshot.MemberData, dir string) error {
			m.writeData(dir, restoredID)
			return m.run(ctx, []string{"restore", data.Member.Name})
		},
		openData: func() []local.OpenData {
			defer m.takeTurn()()
			if m.database == nil {
				return nil
			}
			return []local.OpenData{{Dir: m.etcdDir, FromHere: m.etcdDir, IsDatabase: true}}
		},
		lookUp: func(name string) []netip.Addr {
			if address, err := netip.ParseAddr(name); err == nil {
				return []netip.Addr{address}
			}
			return map[string][]netip.Addr{"own-name": {netip.MustParseAddr("127.0.1.1")}}[name]
		},
		ask: func(_ context.Context, _ config.TLS, url string) cluster.Opt[look.Standing] {
			defer m.takeTurn()()
			for n, standing := range m.standings {
				if url == clientURL(n) {
					return cluster.Known(standing)
				}
			}
			return cluster.Opt[look.Standing]{}
		},
	}
}

// result is what an attempt at a step has done.
type result struct {
	output      string
	ok, changed bool
}

func (r result) says(text string) bool { return strings.Contains(r.output, text) }

func (r result) String() string {
	return fmt.Sprintf("succeeded %t, changed %t:\n%s", r.ok, r.changed, r.output)
}

// try runs a step as it is printed.
func (m *machine) try(s step.Step) result {
	call := s.Call()
	s, err := step.Parse(call[strings.Index(call, "'")+1 : len(call)-1])
	must(m.t, err)

	var out strings.Builder
	before, ran := m.state(), len(m.ran)
	if err = m.newRun(s, &out).carryOut(); err != nil {
		out.WriteString(err.Error())
	}
	return result{output: out.String(), ok: err == nil, changed: m.state() != before || len(m.ran) > ran}
}

// do runs steps that must succeed.
func (m *machine) do(steps ...step.Step) (last result) {
	m.t.Helper()
	for _, s := range steps {
		if last = m.try(s); !last.ok {
			m.t.Fatalf("%s %v", s.Do, last)
		}
	}
	return last
}

// refuses runs a step that must fail with the given words, and change nothing.
func (m *machine) refuses(s step.Step, words string) result {
	m.t.Helper()
	r := m.try(s)
	if r.ok || r.changed || !r.says(words) {
		m.t.Fatalf("%s: want a refusal with %q, but it has %v", s.Do, words, r)
	}
	return r
}

// confirm adds the confirmation that a refusal has asked for.
func (m *machine) confirm(refusal result) {
	m.t.Helper()
	_, rest, found := strings.CutLast(refusal.output, "export ")
	if !found {
		m.t.Fatalf("no confirmation is offered: %v", refusal)
	}

	name, value, _ := strings.Cut(strings.Fields(rest)[0], "=")
	m.options.Values[name] = value
}

func listed(members ...int) (list []cluster.ListedMember) {
	for _, n := range members {
		list = append(list, cluster.ListedMember{ID: cluster.ID(n), Name: fmt.Sprint("m", n), PeerURLs: []string{peerURL(n)}, ClientURLs: []string{clientURL(n)}})
	}
	return list
}

// restorePlan holds the steps that restore m1 to m3. m4 leaves the cluster.
type restorePlan struct {
	prepare             [4]step.Step // by member
	swap, retire, start step.Step
}

func (m *machine) restore(change ...func(*snapshot.Restore)) (p restorePlan) {
	r := snapshot.Restore{
		Site: m.site, File: m.path("b.db"), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte("backup"))),
		Members: snapshot.Voters(listed(1, 2, 3)), Listed: listed(1, 2, 3, 4), Token: "t", Bump: 1, Kubernetes: true,
	}
	for _, c := range change {
		c(&r)
	}
	entries, err := r.Steps()
	must(m.t, err)

	for i, entry := range entries[:len(r.Members)] {
		p.prepare[i+1] = *entry.Step
	}
	rest := entries[len(r.Members):]
	p.swap, p.start = *rest[0].Step, *rest[2].Step
	if rest[1].Step != nil {
		p.retire = *rest[1].Step
	}
	return p
}

func roles() (r step.Roles) {
	for n := 1; n <= 3; n++ {
		r.Others = append(r.Others, step.Member{Name: fmt.Sprint("m", n), IDs: []step.ID{step.ID(n)}, PeerURLs: []string{peerURL(n)}})
	}
	return step.Roles{Founder: r.Others[:1], Others: r.Others[1:]}
}

var oldIDs = []step.ID{1, 2, 3}

func quorum() *step.Quorum {
	q := &step.Quorum{}
	for _, id := range oldIDs {
		q.Members = append(q.Members, step.Witness{ID: id, URLs: []string{clientURL(int(id))}})
	}
	return q
}

func (m *machine) empty() step.Step {
	s := m.site.Step(step.Empty)
	s.Machines, s.Member.IDs, s.Quorum = roles().Rest("m1"), oldIDs, quorum()
	return s
}

func (m *machine) found() step.Step {
	s := m.site.Step(step.Found)
	s.Machines, s.Quorum, s.Survivor = roles().Survivor("all except m1"), quorum(), step.Survivor{Index: seenIndex}
	return s
}

func (m *machine) foundFromCopy() step.Step {
	s := m.found()
	s.Survivor.Source = m.path("copy/member")
	return s
}

// repair replaces the database with the backup, moves a snapshot aside, and rewrites the end of the log.
func (m *machine) repair() step.Step {
	log := logOf(1, seenIndex)
	s := m.site.Step(step.Repair)
	s.Machines, s.Quorum = roles().Survivor(""), quorum()
	s.Replay = &step.Replay{
		Snapshots: []string{"1.snap"}, DropsDatabase: true, Backup: m.path("b.db"),
		LastLog: firstLog, SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(log))), End: int64(len(log)) - 8, Record: []byte("record"),
	}
	return s
}

// part returns a part of the platform's own recovery, counted from 1.
func (m *machine) part(n int) step.Step {
	return *platform.OwnRecovery(m.site, platform.Guards{Roles: roles(), OldIDs: oldIDs, Quorum: quorum()}).Parts[n-1].Step
}
