package fake

import (
	"context"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// errLearner is a learner's response to requests that it does not support.
var errLearner = status.Error(codes.Unavailable, "etcdserver: rpc not supported for learner")

// services implements the subset of etcd's gRPC API that a fake member supports.
type services struct {
	pb.UnimplementedMaintenanceServer
	pb.UnimplementedKVServer
	pb.UnimplementedClusterServer
	pb.UnimplementedAuthServer
	pb.UnimplementedLeaseServer
	*Server
}

func (s services) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	script := s.script()
	r := s.cluster.status(s.ID)
	r.IsLearner = script.Learner
	if script.Status != nil {
		script.Status(r)
	}
	return r, nil
}

func (s services) HashKV(context.Context, *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	return &pb.HashKVResponse{Header: s.cluster.header(s.ID), Hash: 1, CompactRevision: 1}, nil
}

func (s services) Range(_ context.Context, req *pb.RangeRequest) (*pb.RangeResponse, error) {
	script := s.script()
	if script.Learner && !req.GetSerializable() {
		return nil, errLearner
	}
	r := &pb.RangeResponse{Header: s.cluster.header(s.ID)}
	if script.Range != nil {
		script.Range(req, r)
	}
	return r, nil
}

func (s services) Put(_ context.Context, req *pb.PutRequest) (*pb.PutResponse, error) {
	if s.cluster.viewOf(s.ID).noSpace {
		return nil, rpctypes.ErrGRPCNoSpace
	}
	if notify := s.script().Put; notify != nil {
		notify(req)
	}

	s.cluster.mu.Lock()
	s.cluster.revision++
	s.cluster.mu.Unlock()
	return &pb.PutResponse{Header: s.cluster.header(s.ID)}, nil
}

// Txn counts as one write, whatever it contains.
func (s services) Txn(ctx context.Context, _ *pb.TxnRequest) (*pb.TxnResponse, error) {
	written, err := s.Put(ctx, nil)
	if err != nil {
		return nil, err
	}
	return &pb.TxnResponse{Header: written.GetHeader(), Succeeded: true}, nil
}

func (s services) MemberList(context.Context, *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	script := s.script()
	if script.Learner {
		return nil, errLearner
	}
	r := s.cluster.memberList(s.ID)
	if script.List != nil {
		script.List(r)
	}
	return r, nil
}

func (s services) Authenticate(_ context.Context, req *pb.AuthenticateRequest) (*pb.AuthenticateResponse, error) {
	script := s.script()
	if script.Logins == nil {
		return &pb.AuthenticateResponse{Header: s.cluster.header(s.ID), Token: script.Token}, nil
	}
	if script.Learner {
		return nil, errLearner
	}

	token, err := script.Logins.issue(req.GetPassword())
	return &pb.AuthenticateResponse{Header: s.cluster.header(s.ID), Token: token}, err
}

func (s services) LeaseGrant(_ context.Context, req *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	return &pb.LeaseGrantResponse{Header: s.cluster.header(s.ID), ID: 1, TTL: req.GetTTL()}, nil
}

func (s services) LeaseLeases(context.Context, *pb.LeaseLeasesRequest) (*pb.LeaseLeasesResponse, error) {
	resp := &pb.LeaseLeasesResponse{Header: s.cluster.header(s.ID)}
	for i := range s.cluster.Leases.Load() {
		resp.Leases = append(resp.Leases, &pb.LeaseStatus{ID: 1<<62 + i})
	}
	return resp, nil
}

func (s services) LeaseRevoke(context.Context, *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	return &pb.LeaseRevokeResponse{Header: s.cluster.header(s.ID)}, nil
}
