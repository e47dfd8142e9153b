package etcdtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
)

// versionOf returns the version of an etcd binary, such as "3.4".
func versionOf(binary string) (string, error) {
	if binary == "" {
		return "", nil
	}
	out, err := exec.Command(binary, "--version").Output()
	if err != nil {
		return "", fmt.Errorf("ask %s for its version: %w", binary, err)
	}
	first, _, _ := strings.Cut(string(out), "\n")
	parts := strings.Split(strings.TrimPrefix(first, "etcd Version: "), ".")
	if len(parts) < 3 {
		return "", fmt.Errorf("%s calls its version %q", binary, first)
	}
	return parts[0] + "." + parts[1], nil
}

// Launch starts the member's process, optionally with more etcd flags, and does
// not wait for it. It fails if the member is already running.
func (m *Member) Launch(flags ...string) error {
	if m.Running() {
		return fmt.Errorf("%s is already running", m.name)
	}
	if err := m.peerLink.reopen(); err != nil {
		return fmt.Errorf("start the proxy of %s: %w", m.name, err)
	}
	p, err := m.c.launch(m.binary, append(m.c.flags(m), flags...), m.log)
	if err != nil {
		return fmt.Errorf("start %s: %w", m.name, err)
	}
	m.process.Store(p)
	return nil
}

// SetBinary selects the etcd binary for the member's next start, keeping its data. "" selects the etcd that is
// linked into this binary.
func (m *Member) SetBinary(binary string) (err error) {
	m.binary = binary
	m.version, err = versionOf(binary)
	return err
}

// Restart kills the member if it is running, starts it again, and waits until it responds to a Status
// request. Without a quorum, that takes 5 s, and etcd 3.4 never responds.
func (m *Member) Restart(ctx context.Context) error {
	return m.restart(ctx, m.checkResponds)
}

// RestartForceNewCluster starts the member with its own data as a new cluster,
// and waits until it serves a linearizable read. The other members are not
// notified. Isolate it first, or they will communicate with it.
func (m *Member) RestartForceNewCluster(ctx context.Context) error {
	return m.restart(ctx, m.checkServes, "--force-new-cluster")
}

func (m *Member) restart(ctx context.Context, ready func(context.Context) error, flags ...string) error {
	if err := m.Kill(); err != nil {
		return err
	}
	return retry(ctx, errPortTaken, func() error { // the port may soon be free again
		if err := m.Launch(flags...); err != nil {
			return err
		}
		return m.await(ctx, ready)
	})
}

// startMembers launches all the members and then waits until they serve. It cannot wait for one at a time, because no
// member serves without a quorum.
func startMembers(ctx context.Context, members ...*Member) error {
	for _, m := range members {
		if err := m.Launch(); err != nil {
			return err
		}
	}
	return runConcurrently(members, func(m *Member) error { return m.await(ctx, m.checkServes) })
}

// await calls ready until it succeeds, the member's process ends, or ctx ends.
// It gives up after a minute.
func (m *Member) await(ctx context.Context, ready func(context.Context) error) error {
	p := m.process.Load()
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	defer context.AfterFunc(p.alive, cancel)()
	for {
		err := ready(ctx)
		switch {
		case err == nil:
			return nil
		case !p.running():
			return fmt.Errorf("start %s: %w", m.name, p.exitError())
		case pause(ctx) != nil && p.running():
			return fmt.Errorf("wait for %s: %w (%w); its log ends with:\n%s",
				m.name, err, context.Cause(ctx), logTail(m.log))
		}
	}
}

// retry calls f for as long as it fails with the given transient error, or until ctx ends. It returns the
// last result of f.
func retry(ctx context.Context, transient error, f func() error) error {
	for {
		if err := f(); !errors.Is(err, transient) || pause(ctx) != nil {
			return err
		}
	}
}

// pause sleeps for one poll interval. If ctx ends first, it returns the context's error.
func pause(ctx context.Context) error {
	select {
	case <-time.After(pollInterval):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// CloneDataDir simulates a cloned virtual machine. It starts a second process on a copy of member i's data,
// with the same IDs but different addresses. Member i must not be running, and the cluster should have only
// one member. The clone is not listed by Members, but is stopped with the cluster.
func (c *Cluster) CloneDataDir(ctx context.Context, i int) (*Member, error) {
	m := c.Member(i)
	if m.Running() {
		return nil, fmt.Errorf("clone %s: it runs", m.name)
	}
	clone, err := c.newMember(m.index, 0)
	if err != nil {
		return nil, err
	}
	suffix := fmt.Sprintf("-clone%d", c.clones.Add(1))
	clone.dataDir += suffix
	clone.log = m.dataDir + suffix + ".log"
	if err := os.CopyFS(clone.dataDir, os.DirFS(m.dataDir)); err != nil {
		return nil, fmt.Errorf("copy data of %s: %w", m.name, err)
	}
	clone.setID(m.ID())
	return clone, clone.restart(ctx, clone.checkServes)
}
