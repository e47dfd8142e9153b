package fake

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/encoding"
	_ "google.golang.org/grpc/encoding/proto" // our codec falls back to this one
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Script describes how a member deviates from a healthy one. The zero value
// changes nothing.
type Script struct {
	// Delay is the time before each response.
	Delay time.Duration
	// Before is called before each response. It may block until ctx ends, or
	// make the call fail. The method looks like KV/Range.
	Before func(ctx context.Context, method string) error
	// BeforeMetrics is called before the metrics are served.
	BeforeMetrics func(context.Context)
	// These functions modify the responses of a healthy member.
	Status func(*pb.StatusResponse)
	Range  func(*pb.RangeRequest, *pb.RangeResponse)
	List   func(*pb.MemberListResponse)
	// Put is called for each accepted write. The request is nil for a transaction.
	Put func(*pb.PutRequest)
	// Watch, if set, serves the watch streams.
	Watch func(pb.Watch_WatchServer) error
	// RewriteBytes replaces the encoded response.
	RewriteBytes func(method string, answer []byte) []byte
	// Fault is called with the kind of each request, such as "KV/Range serializable health". It returns the
	// fault to inject, or nil to serve the request normally.
	Fault func(kind string) *Fault
	// Learner makes the member a learner, which rejects linearizable reads and MemberList.
	Learner bool
	// Token, if set, is the auth token that Authenticate returns and that other calls must present.
	Token string
	// Logins, if set, checks passwords, tokens and permissions. The members of a cluster share it.
	Logins *Logins
}

// Server is one fake member.
type Server struct {
	URL  string // client URL, such as http://127.0.0.1:port
	ID   uint64
	Name string

	cluster *Cluster
	grpc    *grpc.Server
	web     *http.Server
	port    *port

	condition    condition // guarded by the cluster's mu
	metricsParts [2]string // likewise; empty if it serves the cluster's
	replacements atomic.Uint64

	mu            sync.Mutex // guards the fields below
	currentScript Script
	calls         map[string]int
}

func newServer(t testing.TB, c *Cluster, id uint64, name string) (*Server, error) {
	port, err := openPort(t)
	if err != nil {
		return nil, err
	}
	s := &Server{URL: "http://" + port.addr, ID: id, Name: name, cluster: c, port: port, calls: map[string]int{}}
	s.grpc = grpc.NewServer(
		grpc.ForceServerCodecV2(codec{encoding.GetCodecV2("proto")}),
		grpc.UnaryInterceptor(s.intercept),
		grpc.StreamInterceptor(s.interceptStream),
		grpc.UnknownServiceHandler(unknownService),
	)
	api := services{Server: s}
	pb.RegisterKVServer(s.grpc, api)
	pb.RegisterMaintenanceServer(s.grpc, api)
	pb.RegisterClusterServer(s.grpc, api)
	pb.RegisterAuthServer(s.grpc, api)
	pb.RegisterLeaseServer(s.grpc, api)
	pb.RegisterWatchServer(s.grpc, watchServer{Server: s})
	s.web = webServer(s.route) // no TLS here: s.port decrypts connections first
	return s, nil
}

func (s *Server) serve() {
	go func() { _ = s.grpc.Serve(s.port.rpc) }()
	go func() { _ = s.web.Serve(s.port.web) }()
}

func (s *Server) close() {
	s.port.shut()
	s.grpc.Stop()
	_ = s.web.Close()
}

// route routes a request to the gRPC server or the metrics handler, depending on its content type.
func (s *Server) route(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc") {
		s.grpc.ServeHTTP(w, r)
	} else {
		s.metrics(w, r)
	}
}

// metrics serves the cluster's metrics with this member's own ID.
func (s *Server) metrics(w http.ResponseWriter, r *http.Request) {
	if prepare := s.script().BeforeMetrics; prepare != nil {
		prepare(r.Context())
	}

	before, after := s.metricsAroundID()
	if peers := s.cluster.peerMetrics(s); peers != "" {
		before, after = peers, ""
	}
	if before == "" {
		http.Error(w, "the member has no metrics", http.StatusNotFound)
		return
	}
	s.mu.Lock()
	s.calls["GET /metrics"]++
	s.mu.Unlock()
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	// Write in 4 KiB chunks as etcd does, because a client's buffers grow to the size of the largest chunk.
	out := bufio.NewWriter(struct{ io.Writer }{w})
	_, _ = out.WriteString(before)
	if after != "" {
		_, _ = fmt.Fprintf(out, `etcd_server_id{server_id="%x"}`, s.cluster.reportedID(s.ID))
		_, _ = out.WriteString(after)
	}
	_ = out.Flush()
}

// serverID matches the member's ID in the metrics.
var serverID = regexp.MustCompile(`etcd_server_id\{server_id="[0-9a-f]*"\}`)

// SetScript replaces the member's script.
func (s *Server) SetScript(script Script) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.currentScript = script
}

func (s *Server) script() Script {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.currentScript
}

// SetConnMode changes how the member handles connections, and closes the existing
// ones.
func (s *Server) SetConnMode(w ConnMode) error { return s.port.setMode(w, false) }

// SetNewConnMode changes how the member handles new connections and leaves existing ones open, as a firewall would.
func (s *Server) SetNewConnMode(w ConnMode) error { return s.port.setMode(w, true) }

// Connections returns how many connections are open, and how many there have
// been in total.
func (s *Server) Connections() (open, ever int) { return s.port.count() }

// Calls returns how often the member was called, by service and method.
func (s *Server) Calls() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.calls)
}

// intercept counts every unary call and applies the member's script to it.
func (s *Server) intercept(ctx context.Context, req any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	method := info.FullMethod[strings.LastIndexByte(info.FullMethod, '.')+1:]
	s.mu.Lock()
	s.calls[method]++
	script := s.currentScript
	s.mu.Unlock()
	if script.Delay > 0 {
		select {
		case <-time.After(script.Delay):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if script.Before != nil {
		if err := script.Before(ctx, method); err != nil {
			return nil, err
		}
	}
	if md, _ := metadata.FromIncomingContext(ctx); script.Token != "" && method != "Auth/Authenticate" {
		if tokens := md.Get("token"); len(tokens) != 1 || tokens[0] != script.Token {
			return nil, status.Error(codes.Unauthenticated, "etcdserver: invalid auth token")
		}
	}
	needsLeader := len(metadata.ValueFromIncomingContext(ctx, rpctypes.MetadataRequireLeaderKey)) > 0
	if needsLeader && s.cluster.viewOf(s.ID).leader == 0 {
		return nil, rpctypes.ErrGRPCNoLeader
	}
	if err := script.Logins.checkToken(ctx, s.ID, req); err != nil {
		return nil, err
	}
	if f := script.fault(method, req); f != nil {
		answer, err := f.Answer(ctx)
		return rawResponse(answer), err
	}
	if err := s.awaitQuorum(ctx, req); err != nil {
		return nil, err
	}
	if err := script.Logins.checkPermission(req); err != nil {
		return nil, err
	}
	resp, err := handle(ctx, req)
	if err != nil || script.RewriteBytes == nil {
		return resp, err
	}
	b, err := proto.Marshal(resp.(proto.Message))
	return rawResponse(script.RewriteBytes(method, b)), err
}

// Silent is a value for Script.Before: the member does not respond at all.
func Silent(ctx context.Context, _ string) error {
	<-ctx.Done()
	return ctx.Err()
}

// rawResponse is a response that is sent without encoding.
type rawResponse []byte

type codec struct{ encoding.CodecV2 }

func (c codec) Marshal(v any) (mem.BufferSlice, error) {
	if b, ok := v.(rawResponse); ok {
		return mem.BufferSlice{mem.SliceBuffer(b)}, nil
	}
	return c.CodecV2.Marshal(v)
}
