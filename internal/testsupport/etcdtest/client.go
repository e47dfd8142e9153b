package etcdtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// callTimeout is the timeout of a single request. Functions that wait for a condition retry the request.
	callTimeout = 2 * time.Second
	rootUser    = "root"
)

// ErrNoLeader means that no member is confirmed as the leader.
var ErrNoLeader = errors.New("no leader")

// Dial connects a client to the endpoints, or to all members if none are given,
// with the TLS settings and login that the cluster requires. The caller closes
// it.
func (c *Cluster) Dial(ctx context.Context, endpoints ...string) (*clientv3.Client, error) {
	if len(endpoints) == 0 {
		endpoints = c.Endpoints()
	}
	return c.dial(ctx, c.rootPassword(), endpoints)
}

func (c *Cluster) rootPassword() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.password
}

// dial implements Dial. If password is not empty, the client logs in as root.
func (c *Cluster) dial(ctx context.Context, password string, endpoints []string) (*clientv3.Client, error) {
	cfg := clientv3.Config{
		Context:     ctx,
		Endpoints:   endpoints,
		TLS:         c.TLSConfig(),
		DialTimeout: callTimeout,
		Logger:      zap.NewNop(),
		DialOptions: []grpc.DialOption{grpc.WithConnectParams(grpc.ConnectParams{
			// Reconnect quickly, because clients often wait for a member to start. gRPC's default of one
			// second between attempts would slow the tests down.
			Backoff:           backoff.Config{BaseDelay: pollInterval, Multiplier: 1.5, MaxDelay: 10 * pollInterval},
			MinConnectTimeout: callTimeout,
		})},
	}
	if password != "" {
		cfg.Username, cfg.Password = rootUser, password
	}
	cl, err := clientv3.New(cfg)
	if err != nil {
		return nil, fmt.Errorf("connect to %v: %w", endpoints, err)
	}
	return cl, nil
}

// Client is like Dial, but fails the test on error and closes the client when the test ends.
func (c *Cluster) Client(t testing.TB, endpoints ...string) *clientv3.Client {
	t.Helper()
	// Detach the client from the test's context, which is cancelled before the cleanup functions run. They
	// may still need the client.
	cl, err := c.Dial(context.WithoutCancel(t.Context()), endpoints...)
	OK(t, err)
	t.Cleanup(func() { _ = cl.Close() })
	return cl
}

// directURL returns the client URL on which the member itself listens, bypassing any proxy.
func (m *Member) directURL() string { return m.c.clientScheme() + m.clientAddr }

// withClient runs f with a client for this member only, and with a timeout.
func (m *Member) withClient(ctx context.Context, limit time.Duration, f func(context.Context, *clientv3.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if m.learner.Load() && m.c.rootPassword() != "" {
		return m.callLearner(ctx, f)
	}
	cl, err := m.c.Dial(ctx, m.directURL())
	if err != nil {
		return err
	}
	return errors.Join(f(ctx, cl), cl.Close())
}

// Status returns the member's status, bypassing proxies.
func (m *Member) Status(ctx context.Context) (*clientv3.StatusResponse, error) {
	var status *clientv3.StatusResponse
	err := m.withClient(ctx, callTimeout, func(ctx context.Context, cl *clientv3.Client) error {
		var err error
		status, err = cl.Status(ctx, m.directURL())
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("status of %s: %w", m.name, err)
	}
	m.setID(status.Header.MemberId)
	return status, nil
}

// Read makes a linearizable read through the member, bypassing proxies.
func (m *Member) Read(ctx context.Context) error {
	err := m.withClient(ctx, callTimeout, func(ctx context.Context, cl *clientv3.Client) error {
		_, err := cl.Get(ctx, "etcdtest")
		return err
	})
	if err != nil {
		return fmt.Errorf("read through %s: %w", m.name, err)
	}
	return nil
}

func (m *Member) checkResponds(ctx context.Context) error {
	_, err := m.Status(ctx)
	return err
}

// checkServes returns an error unless the member serves a read (a serializable read for a learner). On success, it
// stores the member's ID.
func (m *Member) checkServes(ctx context.Context) error {
	var opts []clientv3.OpOption
	if m.learner.Load() {
		opts = append(opts, clientv3.WithSerializable())
	}
	return m.withClient(ctx, callTimeout, func(ctx context.Context, cl *clientv3.Client) error {
		resp, err := cl.Get(ctx, "etcdtest", opts...)
		if err == nil {
			m.setID(resp.Header.MemberId)
		}
		return err
	})
}

// setID stores the member's ID and registers it with the proxies, which use it to recognise the member's connections.
func (m *Member) setID(id uint64) {
	m.id.Store(id)
	m.c.net.registerMember(id, m.index)
}

// Leader returns the index of the member that claims to be the leader and
// confirms it with a linearizable read. The error is ErrNoLeader if there is
// none.
func (c *Cluster) Leader(ctx context.Context) (int, error) {
	members := c.Members()
	leads := make([]bool, len(members))
	_ = runConcurrently(members, func(m *Member) error {
		if !m.Running() {
			return nil
		}
		status, err := m.Status(ctx)
		leads[m.index] = err == nil && status.Leader == status.Header.MemberId && m.Read(ctx) == nil
		return nil
	})
	if i := slices.Index(leads, true); i >= 0 {
		return i, nil
	}
	return -1, ErrNoLeader
}

// WaitLeader waits for a leader as defined by Leader, for at most a minute. The
// error wraps ErrNoLeader if that time or ctx ends first.
func (c *Cluster) WaitLeader(ctx context.Context) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		i, err := c.Leader(ctx)
		if err == nil {
			return i, nil
		}
		if stop := pause(ctx); stop != nil {
			return -1, fmt.Errorf("wait for a leader: %w: %w", err, stop)
		}
	}
}
