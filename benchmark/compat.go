package benchmark

import "github.com/etcd-monitor/etcd-monitor/benchmark/rpc"

// Engine is the name of an engine, one of Engines.
type Engine = string

// GRPC returns the engine that uses grpc-go, like other etcd clients.
func GRPC() Engine { return EngineGRPC }

// SeedSLO is the earlier name of HighThroughputSLO.
func SeedSLO() SLO { return HighThroughputSLO() }

// These aliases are for programs that use an engine's connections directly. See package rpc.
type (
	// Target is the endpoint and settings of a connection.
	Target = rpc.Target
	// Conn is a connection to an etcd endpoint.
	Conn = rpc.Conn
	// Call is a single RPC, with its request and response.
	Call = rpc.Call
	// Method is one of etcd's gRPC methods.
	Method = rpc.Method
)

// MaxResponse is the largest response that engines accept, in bytes.
const MaxResponse = rpc.MaxResponse

// The methods that benchmarks call.
const (
	Put         Method = rpc.Put
	Range       Method = rpc.Range
	DeleteRange Method = rpc.DeleteRange
	Txn         Method = rpc.Txn
	LeaseGrant  Method = rpc.LeaseGrant
	LeaseRevoke Method = rpc.LeaseRevoke
)

// Methods returns all methods, in order.
func Methods() []Method { return rpc.Methods() }
