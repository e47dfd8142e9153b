package ctl

import (
	"slices"

	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/balancer/roundrobin"
	"google.golang.org/grpc/resolver"
)

// etcdctl has no flag for the name in etcd's certificate, and no way to pass it a client. But its client asks gRPC for
// the balancer round_robin (client/v3/internal/resolver), and gRPC verifies each address that a balancer connects
// to for that address's ServerName.

// serverNameVariable is the environment variable in which ctl passes tls.server_name to etcdctl.
const serverNameVariable = "ETCD_MONITOR_CTL_SERVER_NAME"

// withServerName returns etcdctl's environment with the server name, if there is one.
func withServerName(env []string, name string) []string {
	if name == "" {
		return env
	}
	return append(env, serverNameVariable+"="+name)
}

// acceptServerName makes every etcd client of this process accept certificates for the given name. It must be called
// before any client is created.
func acceptServerName(name string) {
	balancer.Register(serverNameBuilder{Builder: balancer.Get(roundrobin.Name), name: name})
}

type serverNameBuilder struct {
	balancer.Builder

	name string
}

// Build implements balancer.Builder.
func (b serverNameBuilder) Build(conn balancer.ClientConn, o balancer.BuildOptions) balancer.Balancer {
	return serverNameBalancer{Balancer: b.Builder.Build(conn, o), name: b.name}
}

type serverNameBalancer struct {
	balancer.Balancer

	name string
}

// UpdateClientConnState implements balancer.Balancer. Each endpoint's own name remains as the second choice, because a
// command may also connect to another cluster, as make-mirror does.
// This is less strict than our other commands. etcdctl has no setting for the server name, so reports that need the
// name run ctl in place of the installed etcdctl.
func (b serverNameBalancer) UpdateClientConnState(state balancer.ClientConnState) error {
	endpoints := slices.Clone(state.ResolverState.Endpoints)
	for i, endpoint := range endpoints {
		var choices []resolver.Address
		for _, own := range endpoint.Addresses {
			renamed := own
			renamed.ServerName = b.name
			choices = append(choices, renamed, own)
		}
		endpoints[i].Addresses = choices
	}

	state.ResolverState.Endpoints = endpoints
	return b.Balancer.UpdateClientConnState(state)
}
