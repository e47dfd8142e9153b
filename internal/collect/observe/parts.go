package observe

import (
	"context"
	"errors"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// fetchPartLists asks the endpoints that may belong to different parts of a split cluster for their own member lists.
func (r *round) fetchPartLists(ctx context.Context) {
	endpoints := cluster.EndpointsToName(r.observation())

	background.Each(r.queriesAt(endpoints), func(q *query) {
		if list, fail := q.endpoint.MemberList(ctx, maxMembers); fail == nil {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.partLists = append(r.partLists, list)
		}
	})
}

// AskUnlistedPeers fills in the peers' responses. An old address may belong to a stranger by now, so it
// gets no password or token, and is subject to the same limits as an advertised address.
func AskUnlistedPeers(ctx context.Context, c config.Cluster, peers []cluster.UnlistedPeer) error {
	if len(peers) == 0 {
		return nil
	}

	// With a login, discovery is off by default only to protect that login, which is not sent here.
	if turnedOff := !c.DiscoverMembers && !c.Auth.Enabled(); turnedOff {
		return errors.New("discover_members is false")
	}

	c.Auth = config.Auth{}
	dialer, err := etcd.NewDialer(etcd.Options{Cluster: c})
	if err != nil {
		return err
	}
	defer dialer.Close()

	ctx, cancel := context.WithTimeout(ctx, etcd.LinearizableTimeout)
	defer cancel()

	var wg sync.WaitGroup
	for i := range min(len(peers), maxDiscovered) {
		wg.Go(func() { askUnlistedPeer(ctx, dialer, &peers[i]) })
	}
	wg.Wait()
	return nil
}

func askUnlistedPeer(ctx context.Context, dialer *etcd.Dialer, p *cluster.UnlistedPeer) {
	conn, err := dialer.Dial(etcd.Address{URL: p.Endpoint, Advertised: true, Loopback: p.Loopback})
	if err != nil {
		return // The report names each peer without a response.
	}
	defer conn.Close()

	p.Status, p.StatusFailure = conn.Status(ctx)
	if p.Status != nil {
		p.List, p.ListFailure = conn.MemberList(ctx, maxMembers)
	}
	if p.Answered() {
		p.Read = conn.ConfirmingRead(ctx)
	}
}
