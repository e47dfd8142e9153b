package etcdtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

// pollInterval is the pause between two checks of a condition.
const pollInterval = 20 * time.Millisecond

// Member is one etcd member with its data directory, running or not.
type Member struct {
	c                    *Cluster
	index                int
	name, binary         string
	version              string // minor version of the binary, such as "3.4"; "" for the linked etcd
	initialState         string // --initial-cluster-state: new or existing
	dataDir, log         string
	clientAddr           string // listen address; the member may advertise a proxy instead
	peerAddr             string
	metricsAddr          string   // empty without a metrics listener
	joinFlags            []string // extra flags passed to Join
	clientLink, peerLink *proxy   // nil without proxies

	id      atomic.Uint64
	process atomic.Pointer[process] // nil before the first start
	frozen  atomic.Pointer[process]
	learner atomic.Bool
	removed atomic.Bool // whether it was removed from the member list
}

// newMember reserves addresses for a new member. Clients reach it at port, or
// at any free port if port is 0.
func (c *Cluster) newMember(index, port int) (*Member, error) {
	name := cmp.Or(optionForMember(c.opts.Names, index), fmt.Sprintf("m%d", index))
	m := &Member{
		c: c, index: index, name: name, binary: cmp.Or(optionForMember(c.opts.Binaries, index), c.opts.Binary), initialState: "new",
		dataDir: filepath.Join(c.dir, name), log: filepath.Join(c.dir, name+".log"),
	}
	var err error
	if m.version, err = versionOf(m.binary); err != nil {
		return nil, err
	}
	if m.peerAddr, err = freeport.Addr(); err != nil {
		return nil, err
	}
	if m.clientAddr, err = freeport.Addr(); err != nil {
		return nil, err
	}
	if c.opts.MetricsListener {
		if m.metricsAddr, err = freeport.Addr(); err != nil {
			return nil, err
		}
	}
	if port != 0 && !c.opts.ClientProxied {
		m.clientAddr = freeport.Loopback(port)
	}
	if c.opts.Proxied {
		if m.peerLink, err = c.net.listen(0, m.peerAddr, index, dialledByAnyPeer); err != nil {
			return nil, err
		}
	}
	if c.opts.ClientProxied {
		if m.clientLink, err = c.net.listen(port, m.clientAddr, index, dialledByClient); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// Index returns the member's index in Cluster.Members.
func (m *Member) Index() int { return m.index }

// Name returns the member's name.
func (m *Member) Name() string { return m.name }

// ID returns the member's ID in the cluster.
func (m *Member) ID() uint64 { return m.id.Load() }

// PID returns the member's process ID, 0 before its first start.
func (m *Member) PID() int {
	if p := m.process.Load(); p != nil {
		return p.cmd.Process.Pid
	}
	return 0
}

// DataDir returns the member's data directory.
func (m *Member) DataDir() string { return m.dataDir }

// LogFile returns the path of the member's log (its standard error).
func (m *Member) LogFile() string { return m.log }

// Endpoint returns the host:port that clients connect to. If the member has a client proxy, this is the
// proxy's address.
func (m *Member) Endpoint() string {
	if m.clientLink != nil {
		return m.clientLink.addr()
	}
	return m.clientAddr
}

// ClientURL returns the URL for clients, which the member also advertises.
func (m *Member) ClientURL() string { return m.c.clientScheme() + m.Endpoint() }

// MetricsURL returns the URL of /metrics: on the metrics listener if there is
// one, otherwise on the client address.
func (m *Member) MetricsURL() string {
	if m.metricsAddr != "" {
		return "http://" + m.metricsAddr + "/metrics"
	}
	return m.ClientURL() + "/metrics"
}

// PeerURL returns the URL at which the other members reach the member.
func (m *Member) PeerURL() string {
	if m.peerLink != nil {
		return m.c.peerScheme() + m.peerLink.addr()
	}
	return m.c.peerScheme() + m.peerAddr
}

// Running reports whether the member has a process, frozen or not.
func (m *Member) Running() bool { return m.process.Load().running() }

// Kill sends SIGKILL to the member and waits for it to exit. It does nothing if the member is not running.
func (m *Member) Kill() error { return m.process.Load().kill() }

// KillWithProxy is like Kill, but also closes the peer proxy's port until the next Launch. Peer connections
// are then refused, as they would be without a proxy.
func (m *Member) KillWithProxy() error {
	return errors.Join(m.Kill(), m.peerLink.shut())
}

// Stop sends SIGTERM to the member, as an init system does, and waits for it to exit. If ctx ends first, Stop
// kills the process and returns the context's error.
func (m *Member) Stop(ctx context.Context) error {
	if !m.Running() {
		return nil
	}
	if err := m.signal(terminate); err != nil {
		return err
	}
	select {
	case <-m.process.Load().alive.Done():
		return nil
	case <-ctx.Done():
		return errors.Join(fmt.Errorf("stop %s: %w", m.name, ctx.Err()), m.Kill())
	}
}

// Freeze stops the member's process with SIGSTOP: the operating system still
// accepts connections, but nothing responds. It returns when the process has
// stopped. It fails on systems without this signal.
func (m *Member) Freeze() error {
	if err := m.signal(freeze); err != nil {
		return err
	}
	m.frozen.Store(m.process.Load())
	return stopped(m.PID())
}

// Thaw resumes a frozen member.
func (m *Member) Thaw() error {
	m.frozen.Store(nil)
	return m.signal(thaw)
}

// Frozen reports whether the member's current process is frozen.
func (m *Member) Frozen() bool { return m.Running() && m.frozen.Load() == m.process.Load() }

// UsesFsync reports whether the member calls fsync, and so depends on the speed of the local disk. etcd 3.4 always does.
func (m *Member) UsesFsync() bool { return m.c.opts.Fsync || m.version == "3.4" }

func (m *Member) signal(send func(*os.Process) error) error {
	if !m.Running() {
		return fmt.Errorf("%s does not run", m.name)
	}
	if err := send(m.process.Load().cmd.Process); err != nil {
		return fmt.Errorf("signal %s: %w", m.name, err)
	}
	return nil
}
