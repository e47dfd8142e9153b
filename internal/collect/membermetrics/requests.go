package membermetrics

// This file reduces etcd's histograms of client requests to one histogram for each kind of request.

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// requestSource is a histogram in which etcd measures client requests.
type requestSource struct {
	name   string // the value of our source label
	metric string
	// op returns the kind of request that a series counts, or "" if that is neither a read nor a write of keys.
	op func(labels) string
}

// requestSources lists the best source first. Failed requests count too, because the slowest ones time out.
// The histograms are defined in go.etcd.io/etcd/server/v3 (3.7.5), in the files named below.
var requestSources = []requestSource{
	// etcdserver/v3_server.go measures all proposals and reads except RangeStream.
	{name: cluster.FromRequestHistogram, metric: "etcd_server_request_duration_seconds", op: opOfRequestType},
	// etcdserver/api/v3rpc/grpc.go measures every method.
	{name: cluster.FromGRPCHistogram, metric: "grpc_server_handling_seconds", op: opOfGRPCMethod},
	// etcdserver/txn/range.go measures only the time spent reading the store.
	{name: cluster.FromRangeHistogram, metric: "etcd_server_range_duration_seconds", op: func(labels) string { return cluster.RequestRead }},
}

func opOfRequestType(l labels) string {
	switch string(l.get("type")) {
	case "Range", "ReadonlyTxn":
		return cluster.RequestRead
	case "Put", "DeleteRange", "Txn":
		return cluster.RequestWrite
	}
	return ""
}

func opOfGRPCMethod(l labels) string {
	// A program that embeds etcd may serve other services with the same method names.
	if string(l.get("grpc_service")) != "etcdserverpb.KV" {
		return ""
	}

	switch string(l.get("grpc_method")) {
	case "Range":
		return cluster.RequestRead
	case "Put", "DeleteRange":
		return cluster.RequestWrite
	case "Txn":
		return cluster.RequestTransaction
	}
	return ""
}

// addRequests adds the current line to the histogram for its source and its kind of request.
func (p *parser) addRequests(n native, value float64) {
	op := n.requests.op(p.labels)
	if op == "" {
		return
	}

	p.key = append(append(p.key[:0], n.requests.metric...), op...)
	p.histogram(n, value)
}

// keepBestRequestSource removes the request histograms of all other sources, which count the same requests.
func keepBestRequestSource(histograms []cluster.DigestHistogram) []cluster.DigestHistogram {
	found := false
	for _, source := range requestSources {
		fromSource := func(h cluster.DigestHistogram) bool {
			return h.Name == cluster.DigestRequestDuration && h.Labels[1] == source.name
		}
		if found {
			histograms = slices.DeleteFunc(histograms, fromSource)
		} else {
			found = slices.ContainsFunc(histograms, fromSource)
		}
	}
	return histograms
}
