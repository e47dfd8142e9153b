package drill

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// A disaster is the random story of a cluster that loses its quorum. It finds out what the remains
// hold with a plain client and by searching files, so it shares no mistake with the product.
type disaster struct {
	*Site
	random   *rand.Rand
	platform platform.Name
	obstacle obstacle

	writes  []change // those that etcd has acknowledged, in order
	backups []string
	fates   map[int]fate // of the members that are out, by index

	flags []string // for repair quorum: what is left
	// A source has applied the first `applied` writes, so they must come back. The first `logged`
	// are at least in a log, so they must come back or be named.
	applied, logged int
	unreadable      bool // a backup cannot be read, so the operator must choose
}

// change is a put of a value that no other write has, or a deletion if the value is empty.
type change struct{ key, value string }

type fate string

const (
	stopped fate = "stops"
	crashed fate = "crashes"
	frozen  fate = "freezes"
)

const storyPrefix = "/story/"

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func (d *disaster) oneIn(n int) bool { return d.random.IntN(n) == 0 }

func (d *disaster) votes(m *Machine) bool { return m.Index() < d.drill.Options.Members }

// working returns the voting members that are not out.
func (d *disaster) working() []*Machine {
	return slices.DeleteFunc(d.Machines(), func(m *Machine) bool { return !d.votes(m) || d.fates[m.Index()] != "" })
}

// live writes, takes backups and loses members, but keeps the quorum.
func (d *disaster) live() {
	// The second write shows that the first commit of each database, with the site's keys, is complete.
	for range 2 {
		d.write(change{storyPrefix + "begin", d.newValue()})
		for _, m := range d.Machines() {
			etcdtest.Eventually(d.T, waitTimeout, m.Name()+" has saved its database", func() bool {
				return d.writesIn(filepath.Join(m.DataDir(), "member/snap/db")) == len(d.writes)
			})
		}
	}

	for range 3 + d.random.IntN(4) {
		switch m := oneOf(d.random, d.Machines()...); {
		case d.oneIn(2):
			d.backUp()
		case d.fates[m.Index()] == "" && (!d.votes(m) || len(d.working()) == 3):
			d.strike(m, oneOf(d.random, stopped, crashed, frozen))
		}

		for range 1 + d.random.IntN(8) {
			w := change{key: fmt.Sprintf("%s%02d", storyPrefix, d.random.IntN(16))}
			if !d.oneIn(6) {
				w.value = d.newValue()
			}
			d.write(w)
		}
	}
}

func (d *disaster) newValue() string { return fmt.Sprintf("<write %d>", len(d.writes)) }

func (d *disaster) write(w change) {
	op, m := clientv3.OpPut(w.key, w.value), d.working()[0]
	if w.value == "" {
		op = clientv3.OpDelete(w.key)
	}
	compact := d.oneIn(20)

	d.Eventually("a write", func(ctx context.Context) error {
		if err := m.Read(ctx); err != nil { // A write to a leader that is gone would take long to fail.
			return err
		}
		client, err := d.Cluster.Dial(ctx, m.ClientURL())
		if err != nil {
			return err
		}
		defer client.Close()

		r, err := client.Do(ctx, op)
		if err == nil && compact && r.Put() != nil {
			_, err = client.Compact(ctx, r.Put().Header.Revision)
		}
		return err
	})
	d.writes = append(d.writes, w)
}

func (d *disaster) backUp() {
	m, name := d.working()[0], fmt.Sprintf("backup %d.db", len(d.backups))
	tool := oneOf(d.random, "etcdctl", "etcd-monitor ctl") // Only ours writes a record with the cluster ID.
	m.Repeat(fmt.Sprintf("ETCDCTL_ENDPOINTS=%s %s snapshot save '%s'", m.ClientURL(), tool, name))
	d.backups = append(d.backups, name)
}

func (d *disaster) strike(m *Machine, f fate) {
	d.T.Logf("%s %s after %d writes", m.Name(), f, len(d.writes))
	d.fates[m.Index()] = f

	switch f {
	case stopped:
		// etcd 3.4 and 3.5 may never end while a peer is frozen. Stop then kills it, as systemd would.
		ctx, cancel := context.WithTimeout(d.T.Context(), 15*time.Second)
		defer cancel()
		if err := m.Stop(ctx); err != nil {
			d.T.Log(err)
			d.strike(m, crashed)
		}
	case crashed:
		m.Crash()
	case frozen:
		etcdtest.OK(d.T, m.Freeze())
	}
}

// loseQuorum ends all members but at most one, which may be behind.
func (d *disaster) loseQuorum() {
	spared := oneOf(d.random, d.Machines()...)
	spares := d.oneIn(2) && (!d.votes(spared) || d.drill.Options.Members > 1)

	for _, m := range d.Machines() {
		switch f := d.fates[m.Index()]; {
		case spares && m.Member == spared.Member:
		case f == frozen:
			d.strike(m, crashed)
		case f == "":
			d.strike(m, oneOf(d.random, stopped, crashed, crashed))
		}
	}
	if d.fates[spared.Index()] == frozen {
		etcdtest.OK(d.T, spared.Thaw())
	}
}

// salvage decides what is left. One machine or backup always is, with its database.
func (d *disaster) salvage() {
	machines := d.Machines()
	certain := d.random.IntN(len(machines) + len(d.backups))

	for i, m := range machines {
		switch {
		case m.Running():
			d.leaveRunning(m)
		case i == certain || d.oneIn(3):
			d.leaveDirectory(m, i == certain)
		default:
			m.KillAndWipe()
		}
		if !m.Running() && d.oneIn(2) { // The data directory is a link to a disk that fsck has repaired.
			m.Run("mv /var/lib/etcd /var/lib/etcd.disk && ln -s /var/lib/etcd.disk /var/lib/etcd && mkdir -p /var/lib/etcd/lost+found/12")
		}
	}

	for i, name := range d.backups {
		if needed := len(machines)+i == certain; needed || d.oneIn(2) {
			d.leaveBackup(name, needed)
		}
	}
}

func (d *disaster) leaveRunning(m *Machine) {
	d.applied = max(d.applied, d.writesOf(m, clientv3.WithSerializable()))

	// A learner returns no member list, so the plan would ask for its directory.
	if !d.votes(m) || d.oneIn(3) {
		d.flags = append(d.flags, "--data-dir="+m.DataDir())
		d.logged = max(d.logged, d.writesIn(filepath.Join(m.DataDir(), firstLog)))
	}
}

const firstLog = "member/wal/0000000000000000-0000000000000000.wal"

func (d *disaster) leaveDirectory(m *Machine, needed bool) {
	switch {
	case d.oneIn(8):
		m.Run("rm -r /var/lib/etcd/member/wal")
	case !needed && d.oneIn(5):
		m.Run("rm /var/lib/etcd/member/snap/db")
	}

	d.logged = max(d.logged, d.writesIn(filepath.Join(m.DataDir(), firstLog)))
	if d.fates[m.Index()] == stopped { // A crash can leave pages in a database that are not part of it.
		d.applied = max(d.applied, d.writesIn(filepath.Join(m.DataDir(), "member/snap/db")))
	}

	path := "'disk of " + m.Name() + "'"
	switch d.random.IntN(4) {
	case 0:
		path = m.DataDir()
	case 1:
		m.Run("ln -s /var/lib/etcd " + path)
	case 2:
		m.Run("cp -a /var/lib/etcd " + path)
	case 3: // Only the copy is left.
		m.Run("cp -a /var/lib/etcd " + path)
		m.KillAndWipe()
	}
	d.flags = append(d.flags, "--data-dir="+path+oneOf(d.random, "", "/"))
}

func (d *disaster) leaveBackup(name string, needed bool) {
	file := filepath.Join(d.Dir, name)
	if !needed && d.oneIn(6) {
		etcdtest.OK(d.T, os.Truncate(file, 3*4096))
		d.unreadable = true
	} else {
		d.applied = max(d.applied, d.writesIn(file))
	}

	if d.oneIn(4) {
		d.Machine(1).Run("gzip '" + name + "'")
		name += ".gz"
	}
	d.flags = append(d.flags, "--snapshot='"+name+"'")
}

// writesIn returns the number of writes up to the last one whose value is in a file.
func (d *disaster) writesIn(file string) int {
	f, err := os.Open(file)
	if errors.Is(err, fs.ErrNotExist) {
		return 0
	}
	etcdtest.OK(d.T, err)
	content, err := io.ReadAll(io.LimitReader(f, 1<<20)) // The rest of a log is reserved space.
	etcdtest.OK(d.T, errors.Join(err, f.Close()))

	for i, w := range slices.Backward(d.writes) {
		if w.value != "" && bytes.Contains(content, []byte(w.value)) {
			return i + 1
		}
	}
	return 0
}
