package observe

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// routedObserver returns an Observer that knows only the URLs, and reaches them through the routes.
func routedObserver(t *testing.T, routes *simulated.Routes, urls ...string) *Observer {
	t.Helper()
	c, err := New(options(urls, func(o *Options) { o.Cluster.Network, o.Cluster.DiscoverMembers = routes, false }))
	etcdtest.OK(t, err)
	t.Cleanup(c.Close)
	return c
}

// alias is an address that no member advertises.
const alias = "http://alias.test:2379"

// fakeWithLogins returns three members that require the password.
func fakeWithLogins(t *testing.T) (*fake.Cluster, *fake.Logins) {
	t.Helper()
	f, logins := fake.New(t, 3), &fake.Logins{}
	logins.SetPassword(password)
	scriptAll(f, fake.Script{Logins: logins})
	return f, logins
}

// loggedInObserver is routedObserver with the password.
func loggedInObserver(t *testing.T, routes *simulated.Routes, urls ...string) *Observer {
	t.Helper()
	c, err := New(options(urls, as("root", password), func(o *Options) { o.Cluster.Network, o.Cluster.DiscoverMembers = routes, false }))
	etcdtest.OK(t, err)
	t.Cleanup(c.Close)
	return c
}

// passMinute runs rounds for a minute, which keeps the connections open, and then checks new connections.
func passMinute(t *testing.T, c *Observer) {
	t.Helper()
	for range 6 {
		time.Sleep(NewConnectionInterval / 6)
		judge(t, c)
	}
	c.CheckNewConnections(t.Context())
}

// With as many load balancers as voters, it looks as if each voter had its own endpoint.
func TestSeveralLoadBalancersAreNotTakenForMembers(t *testing.T) {
	urls := []string{"http://a.test:2379", "http://b.test:2379", "http://c.test:2379"}
	for name, quorumLost := range map[string]bool{"one member is left": true, "each briefly prefers a member": false} {
		simulate(t, name, func(t *testing.T) {
			f, routes := fake.New(t, 3), simulated.NewRoutes(t)
			for _, url := range urls {
				routes.Point(url, f.Endpoints()...)
			}
			c := routedObserver(t, routes, urls...)
			passMinute(t, c)

			targets, minutes := f.Endpoints(), cluster.SteadyChecks-1
			if quorumLost {
				f.Server(1).Kill()
				f.Server(2).Kill()
				targets, minutes = targets[:1], 2*cluster.SteadyChecks
			}
			for i, url := range urls {
				routes.Point(url, targets[i%len(targets)])
			}

			for minute := range minutes {
				passMinute(t, c)
				if got := len(c.Members()); got != 0 {
					t.Fatalf("in minute %d, the load balancers count as %d members", minute, got)
				}
			}
		})
	}
}

func TestLoadBalancerIsFollowedToAnotherCluster(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		const url = "http://balancer.test:2379"
		clusters, routes := fake.Fleet(t, 2, 3), simulated.NewRoutes(t)
		routes.Point(url, clusters[0].Endpoints()...)
		c := routedObserver(t, routes, url)
		passMinute(t, c)

		routes.Point(url, clusters[1].Endpoints()...)
		passMinute(t, c)
		if got := judge(t, c).MainCluster; got != fake.ClusterID+1 || len(c.Members()) != 0 {
			t.Errorf("the load balancer counts as %d members of cluster %v", len(c.Members()), got)
		}
	})
}

// Each new connection counts as a restart of the member, and ends the watches.
func TestWrongPasswordSeldomCausesReconnect(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f, logins := fake.New(t, 1), &fake.Logins{}
		logins.SetPassword("secret")
		scriptAll(f, fake.Script{Logins: logins})
		c := newObserver(t, f.Endpoints(), as("root", "wrong"))

		reconnects := 0
		for range 2*routeRefresh/NewConnectionInterval - 1 {
			passMinute(t, c)
			if !c.currentEndpoints()[0].Connected() {
				reconnects++
			}
		}
		if reconnects != 1 {
			t.Errorf("%d reconnects, want 1", reconnects)
		}
	})
}

func TestStallThatEndsDuringRouteCheckCausesNoReconnect(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 1)
		c := newObserver(t, f.Endpoints())
		judge(t, c)
		opened := c.currentEndpoints()[0].ConnectedSince()

		scriptAll(f, fake.Script{Delay: time.Hour})
		judge(t, c)
		end := time.Now().Add(etcd.LinearizableTimeout + time.Second)
		scriptAll(f, fake.Script{Before: func(ctx context.Context, _ string) error {
			background.Sleep(ctx, time.Until(end))
			return ctx.Err()
		}})

		c.CheckNewConnections(t.Context())
		if !c.currentEndpoints()[0].ConnectedSince().Equal(opened) {
			t.Error("the connection was replaced")
		}
	})
}

// A JWT expires while it is in use. A rejected token shows another member only if the first one still accepts it.
func TestTokenThatExpiresDuringRouteCheckShowsNoLoadBalancer(t *testing.T) {
	for expiresAfter := range int64(6) {
		simulate(t, fmt.Sprintf("after %d requests", expiresAfter), func(t *testing.T) {
			f, logins := fakeWithLogins(t)
			routes := simulated.NewRoutes(t)
			routes.Point(alias, f.Endpoints()[0])
			c := loggedInObserver(t, routes, alias)
			for range routeRefresh/NewConnectionInterval - 1 {
				passMinute(t, c)
			}
			time.Sleep(NewConnectionInterval)
			judge(t, c)

			var arrivals, requests atomic.Int64
			scriptAll(f, fake.Script{Logins: logins, Status: func(*pb.StatusResponse) {
				if requests.Add(1) == expiresAfter {
					logins.SetPassword(password)
				}
			}, Before: func(context.Context, string) error {
				time.Sleep(time.Duration(arrivals.Add(1)) * time.Millisecond) // Simultaneous requests get an order.
				return nil
			}})
			opened := c.currentEndpoints()[0].ConnectedSince()
			c.CheckNewConnections(t.Context())

			if requests.Load() == 0 {
				t.Fatal("the route was not checked")
			}
			if len(c.Members()) != 1 || !c.currentEndpoints()[0].ConnectedSince().Equal(opened) {
				t.Errorf("the endpoint counts as %d members, or its connection was replaced", len(c.Members()))
			}
		})
	}
}

// Each member forgets a simple token that is not used there, so the other members cannot be identified.
func TestLoadBalancerIsDetectedByRejectedToken(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f, logins := fakeWithLogins(t)
		routes := simulated.NewRoutes(t)
		routes.Point(alias, f.Endpoints()[0])
		c := loggedInObserver(t, routes, alias)
		passMinute(t, c)

		logins.Forget(f.Server(1).ID)
		routes.Point(alias, f.Endpoints()[:2]...)
		for range routeRefresh / NewConnectionInterval {
			passMinute(t, c)
		}
		if got := len(c.Members()); got != 0 {
			t.Errorf("the load balancer counts as %d members", got)
		}
	})
}
