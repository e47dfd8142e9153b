package fake

import (
	"context"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// A Fault is a way in which one call fails.
type Fault struct {
	Name string
	// Reason is the cluster.Reason that a client should report for this fault.
	Reason string
	// Answer returns the encoded response, or an error. It may block until ctx ends.
	Answer func(ctx context.Context) ([]byte, error)
}

// Faults lists the ways in which a call can fail on a working connection. For broken connections, see ConnFaults.
var Faults = []Fault{
	{"silent", "timeout", func(ctx context.Context) ([]byte, error) { return nil, Silent(ctx, "") }},
	{"unavailable", "unreachable", respondWithError(codes.Unavailable, "the backend is gone")},
	{"no leader", "no_leader", respondWithError(codes.Unavailable, "etcdserver: no leader")},
	{"denied", "denied", respondWithError(codes.PermissionDenied, "etcdserver: permission denied")},
	{"unauthenticated", "auth", respondWithError(codes.Unauthenticated, "etcdserver: invalid auth token")},
	{"overloaded", "overloaded", respondWithError(codes.ResourceExhausted, "etcdserver: too many requests")},
	{"unimplemented", "unimplemented", respondWithError(codes.Unimplemented, "unknown method")},
	{"garbage", "invalid", func(context.Context) ([]byte, error) { return []byte{0x0a, 0xff, 0xff}, nil }},
	{"empty", "invalid", func(context.Context) ([]byte, error) { return []byte{}, nil }},
}

// WrongPassword is the fault with which etcd rejects invalid credentials.
var WrongPassword = Fault{"wrong password", "auth", respondWithError(codes.InvalidArgument, "etcdserver: authentication failed, invalid user ID or password")}

// ConnFaults maps the name of each kind of broken connection to its mode.
var ConnFaults = map[string]ConnMode{"refuse": Refuse, "reset": Reset, "hang": Hang, "trickle": Trickle}

func respondWithError(code codes.Code, text string) func(context.Context) ([]byte, error) {
	return func(context.Context) ([]byte, error) { return nil, status.Error(code, text) }
}

// requestKind returns the string that identifies a request to Script.Fault, such as "KV/Range serializable
// health". It is the method name. For Range requests, the consistency level and the key are appended, so that
// a test can fail one kind of read but not the others.
func requestKind(method string, request any) string {
	r, ok := request.(*pb.RangeRequest)
	switch {
	case !ok:
		return method
	case r.GetSerializable():
		return method + " serializable " + string(r.GetKey())
	}
	return method + " linearizable " + string(r.GetKey())
}

// fault returns the fault for a request, or nil if it is to be served.
func (s Script) fault(method string, request any) *Fault {
	if s.Fault == nil {
		return nil
	}
	return s.Fault(requestKind(method, request))
}

// interceptStream applies Script.Fault to streaming calls and to services that the fake does not implement.
func (s *Server) interceptStream(service any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	f := s.script().fault(info.FullMethod[strings.LastIndexByte(info.FullMethod, '.')+1:], nil)
	if f == nil {
		return handle(service, stream)
	}

	answer, err := f.Answer(stream.Context())
	if err != nil {
		return err
	}
	return stream.SendMsg(rawResponse(answer))
}

func unknownService(any, grpc.ServerStream) error {
	return status.Error(codes.Unimplemented, "unknown service")
}

// watchServer is a Watch service that accepts watches but never sends an event.
type watchServer struct {
	pb.UnimplementedWatchServer
	*Server
}

func (w watchServer) Watch(stream pb.Watch_WatchServer) error {
	if serve := w.script().Watch; serve != nil {
		return serve(stream)
	}

	for {
		if _, err := stream.Recv(); err != nil {
			return err
		}
		if err := stream.Send(&pb.WatchResponse{Header: w.cluster.header(w.ID), Created: true}); err != nil {
			return err
		}
	}
}

// Kine is a script that imitates kine, which reports no cluster or member IDs and returns a synthetic member list.
var Kine = Script{
	Status: func(r *pb.StatusResponse) {
		r.Reset()
		r.Header, r.DbSize, r.Version = &pb.ResponseHeader{}, 4096, "3.6.11"
	},
	Range: func(_ *pb.RangeRequest, r *pb.RangeResponse) { r.Header = &pb.ResponseHeader{Revision: 7} },
	List: func(r *pb.MemberListResponse) {
		r.Header, r.Members = &pb.ResponseHeader{}, []*pb.Member{{Name: "kine", ClientURLs: r.Members[0].ClientURLs}}
	},
}

// PeersAt returns a Script.List function that sets the peer URL of the first member.
func PeersAt(url string) func(*pb.MemberListResponse) {
	return func(r *pb.MemberListResponse) { r.Members[0].PeerURLs = []string{url} }
}
