package etcdtest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

var (
	errNotProxied       = errors.New("the cluster was started without Options.Proxied")
	errClientNotProxied = errors.New("the cluster was started without Options.ClientProxied")
)

// Isolate breaks all links between member i and the other members. Clients can
// still reach it.
func (c *Cluster) Isolate(i int, f Fault) error {
	var rest []int
	for k := range c.Members() {
		if k != i {
			rest = append(rest, k)
		}
	}
	return c.Partition([][]int{{i}, rest}, f)
}

// Firewall isolates member i and closes its peer port to everybody, as a new firewall rule on its host does.
// Clients can still reach it.
func (c *Cluster) Firewall(i int) error {
	if err := c.Isolate(i, Blackhole); err != nil {
		return err
	}
	return c.Member(i).peerLink.shut()
}

// RemoveFirewall opens the peer port of member i again, and heals all links between members.
func (c *Cluster) RemoveFirewall(i int) error {
	c.Heal()
	return c.Member(i).peerLink.reopen()
}

// Partition breaks all links between members of different groups. Three groups
// with one member each make a cluster in which no member reaches any other.
// Members without a group keep all their links. Existing faults stay.
func (c *Cluster) Partition(groups [][]int, f Fault) error {
	return c.changePeers(slices.Concat(groups...), func() {
		for i, group := range groups {
			for _, a := range group {
				for _, b := range slices.Concat(groups[i+1:]...) {
					c.net.faults[directedLink{a, b}], c.net.faults[directedLink{b, a}] = f, f
				}
			}
		}
	})
}

// CutOneWay breaks the link from member `from` to member `to`. Unlike a packet filter, it does not affect
// messages in the other direction.
func (c *Cluster) CutOneWay(from, to int, f Fault) error {
	return c.changePeers([]int{from, to}, func() { c.net.faults[directedLink{from, to}] = f })
}

// Delay delays all traffic between members by d in each direction. Zero removes the delay.
func (c *Cluster) Delay(d time.Duration) error {
	return c.changePeers(nil, func() { c.net.peerDelay = d })
}

func (c *Cluster) changePeers(indices []int, alter func()) error {
	if !c.opts.Proxied {
		return errNotProxied
	}
	if err := c.checkIndices(indices...); err != nil {
		return err
	}
	c.net.change(alter)
	return nil
}

// Heal removes all faults and delays from the links between members.
func (c *Cluster) Heal() {
	c.net.change(func() {
		maps.DeleteFunc(c.net.faults, func(h directedLink, _ Fault) bool { return h.from != dialledByClient })
		c.net.peerDelay = 0
	})
}

// CutClient closes all client connections to member i. New connections are accepted and then reset. To get a
// real "connection refused" error, kill a member that has no proxies.
func (c *Cluster) CutClient(i int) error { return c.breakClient(i, Cut) }

// BlackholeClient accepts client connections to member i but delivers nothing.
func (c *Cluster) BlackholeClient(i int) error { return c.breakClient(i, Blackhole) }

func (c *Cluster) breakClient(i int, f Fault) error {
	return c.changeClient(i, func() { c.net.faults[directedLink{dialledByClient, i}] = f })
}

// DelayClient delays all traffic between clients and member i by d in each direction. Zero removes the delay.
func (c *Cluster) DelayClient(i int, d time.Duration) error {
	return c.changeClient(i, func() { c.net.clientDelays[i] = d })
}

// HealClient repairs the link between clients and member i.
func (c *Cluster) HealClient(i int) error {
	return c.changeClient(i, func() {
		delete(c.net.faults, directedLink{dialledByClient, i})
		delete(c.net.clientDelays, i)
	})
}

func (c *Cluster) changeClient(i int, alter func()) error {
	if !c.opts.ClientProxied {
		return errClientNotProxied
	}
	if err := c.checkIndices(i); err != nil {
		return err
	}
	c.net.change(alter)
	return nil
}

// BrokenLinks reports whether any of member i's peer links is broken or delayed, and whether its client link
// is broken.
func (c *Cluster) BrokenLinks(i int) (peers, clients bool) {
	c.net.mu.Lock()
	defer c.net.mu.Unlock()
	for h := range c.net.faults {
		peers = peers || (h.from != dialledByClient && (h.from == i || h.to == i))
	}
	return peers || c.net.peerDelay > 0, c.net.faults[directedLink{dialledByClient, i}] != 0
}

// checkIndices returns an error if any of the member indices is out of range.
func (c *Cluster) checkIndices(indices ...int) error {
	n := len(c.Members())
	for _, i := range indices {
		if i < 0 || i >= n {
			return fmt.Errorf("there is no member %d among %d", i, n)
		}
	}
	return nil
}
