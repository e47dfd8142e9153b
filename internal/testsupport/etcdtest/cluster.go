package etcdtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// Cluster is a running etcd cluster. Its methods are safe for concurrent use,
// except that changes to the same member must be made one at a time.
type Cluster struct {
	opts  Options
	dir   string
	token string
	certs certs
	net   *network

	clones atomic.Int64 // number of clones created by CloneDataDir

	mu        sync.Mutex // guards the fields below
	members   []*Member
	unstarted []unstartedVoter
	processes []*process // every member, clone, gateway and gRPC proxy ever started
	password  string     // root's password, once authentication is on
}

// unstartedVoter is a voting member without a process.
type unstartedVoter struct {
	id      uint64
	peerURL string
}

// Start starts a cluster. It returns when every member has served a
// linearizable read (learners: a serializable one). If it fails, it leaves
// nothing behind.
func Start(ctx context.Context, o Options) (*Cluster, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("etcdtest options: %w", err)
	}
	for attempt := 0; ; attempt++ {
		c, err := startOnce(ctx, o)
		if err == nil {
			return c, nil
		}
		if !errors.Is(err, errPortTaken) || len(o.ClientPorts) > 0 || attempt == 4 {
			return nil, fmt.Errorf("start etcd cluster: %w", err)
		}
	}
}

func startOnce(ctx context.Context, o Options) (*Cluster, error) {
	dir, err := os.MkdirTemp(o.Dir, "etcdtest-")
	if err != nil {
		return nil, fmt.Errorf("make directory: %w", err)
	}
	// By default the token is unique, so that members of different clusters cannot join each other.
	c := &Cluster{opts: o, dir: dir, token: cmp.Or(o.Token, filepath.Base(dir)), net: newNetwork()}
	if err := c.start(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context) error {
	if c.opts.TLS.enabled() {
		var err error
		if c.certs, err = newCerts(c.dir, c.opts.TLS); err != nil {
			return err
		}
		c.net.tls = c.certs.forPeers
	}
	for i := range c.opts.Members {
		m, err := c.newMember(i, optionForMember(c.opts.ClientPorts, i))
		if err != nil {
			return err
		}
		c.addMember(m)
	}
	if err := startMembers(ctx, c.Members()...); err != nil {
		return err
	}
	for range c.opts.Learners {
		if _, err := c.AddLearner(ctx); err != nil {
			return err
		}
	}
	if c.opts.Auth.enabled() {
		if err := c.EnableAuth(ctx, c.opts.Auth); err != nil {
			return err
		}
	}
	for range c.opts.Unstarted {
		if _, err := c.AddUnstartedVoter(ctx); err != nil {
			return err
		}
	}
	return nil
}

// runConcurrently runs f for all items concurrently and joins the errors.
func runConcurrently[T any](items []T, f func(T) error) error {
	errs := make([]error, len(items))
	var wg sync.WaitGroup
	for i, item := range items {
		wg.Go(func() { errs[i] = f(item) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// Close kills all processes of the cluster and removes its directory.
func (c *Cluster) Close() error {
	c.mu.Lock()
	all := c.processes
	c.mu.Unlock()
	err := runConcurrently(all, (*process).kill)
	c.net.close()
	return errors.Join(err, os.RemoveAll(c.dir))
}

// Dir returns the directory of the cluster, with its data, logs and
// certificates.
func (c *Cluster) Dir() string { return c.dir }

// Members returns all members that were ever started, including removed ones. The initial voting members come
// first, followed by the others in the order they were started.
func (c *Cluster) Members() []*Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.members)
}

// voters returns the running voting members.
func (c *Cluster) voters() []*Member {
	return slices.DeleteFunc(c.Members(), func(m *Member) bool { return !m.Running() || m.learner.Load() })
}

// Member returns member i, counted from 0.
func (c *Cluster) Member(i int) *Member { return c.Members()[i] }

// Unstarted returns the IDs of voting members without a process, in the order
// they were added.
func (c *Cluster) Unstarted() []uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	var ids []uint64
	for _, u := range c.unstarted {
		ids = append(ids, u.id)
	}
	return ids
}

// Endpoints returns the client URLs of all members.
func (c *Cluster) Endpoints() []string {
	var urls []string
	for _, m := range c.Members() {
		urls = append(urls, m.ClientURL())
	}
	return urls
}

func (c *Cluster) addMember(m *Member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.members = append(c.members, m)
}

// logs returns the end of each member's log.
func (c *Cluster) logs() string {
	var b strings.Builder
	for _, m := range c.Members() {
		fmt.Fprintf(&b, "the log of %s ends with:\n%s\n", m.name, logTail(m.log))
	}
	return b.String()
}
