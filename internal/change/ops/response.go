package ops

import (
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Response mimics what etcdctl prints after a membership change or a downgrade, for scripts that were written
// for etcdctl. Its JSON encoding matches etcdctl's.
type Response struct {
	Header  *pb.ResponseHeader `json:"header,omitempty"`
	Member  *pb.Member         `json:"member,omitempty"` // the added member
	Members []*pb.Member       `json:"members,omitempty"`
	Version string             `json:"version,omitempty"` // the cluster version before a downgrade

	Text    string `json:"-"` // the human-readable output line
	message proto.Message
}

// Protobuf returns the response as etcd sends it.
func (r *Response) Protobuf() ([]byte, error) { return proto.Marshal(r.message) }

// HasResponse reports whether etcdctl prints a [Response] for the same change.
func HasResponse(o Operation) bool {
	switch o.(type) {
	case AddToCluster, Promote, RemoveFromCluster, UpdatePeerURLs, AllowDowngrade:
		return true
	}
	return false
}

// Response returns the response to a successful operation, or nil if etcdctl prints none. The result argument
// is nil if there was nothing to do.
//
// The response is built from the facts observed after the last step, because etcd's own response may have
// been lost, and does not exist if no request was needed. An extra request could fail even though the change
// succeeded.
func (c *Cluster) Response(o Operation, p Plan, result *Result) *Response {
	f := c.latestFacts()

	term := f.Term.Or(0) // In etcd's protobuf messages, 0 means unset.
	header := &pb.ResponseHeader{ClusterId: uint64(f.MainCluster), MemberId: uint64(f.Leader.Leader), RaftTerm: term}
	r := &Response{Header: header}
	for _, l := range f.List {
		r.Members = append(r.Members, &pb.Member{ID: uint64(l.ID), Name: l.Name, PeerURLs: l.PeerURLs, ClientURLs: l.ClientURLs, IsLearner: l.IsLearner})
	}
	line := func(id cluster.ID, what string) string {
		return fmt.Sprintf("Member %16x %s cluster %16x", uint64(id), what, header.GetClusterId())
	}

	switch o := o.(type) {
	case UpdatePeerURLs:
		r.Text = line(f.targetMember(o.Member, p), "updated in")
		r.message = &pb.MemberUpdateResponse{Header: header, Members: r.Members}
	case Promote:
		r.Text = line(f.targetMember(o.Member, p), "promoted in")
		r.message = &pb.MemberPromoteResponse{Header: header, Members: r.Members}
	case RemoveFromCluster:
		r.Text = line(f.targetMember(o.Member, p), "removed from")
		r.message = &pb.MemberRemoveResponse{Header: header, Members: r.Members}
	case AddToCluster:
		if r.Member = r.addedMember(&f, o, result); r.Member == nil {
			return nil
		}
		r.Text = line(cluster.ID(r.Member.GetID()), "added to")
		if r.Member.GetIsLearner() {
			r.Text = line(cluster.ID(r.Member.GetID()), "added as learner to")
		}
		r.message = &pb.MemberAddResponse{Header: header, Member: r.Member, Members: r.Members}
	case AllowDowngrade:
		to, _ := o.targetRelease() // already validated by Plan
		header.Revision, r.Members, r.Version = f.Revision(), nil, formatMinorVersion(cluster.Release{to[0], to[1] + 1})
		r.Text = "Downgrade enable success, cluster version " + r.Version
		r.message = &pb.DowngradeResponse{Header: header, Version: r.Version}
	default:
		return nil
	}
	return r
}

// targetMember returns the ID of the member that an operation acted on, or 0 if it is unknown. The name may no
// longer resolve after the change, so the last step that has a member takes precedence.
func (f *Facts) targetMember(name string, p Plan) cluster.ID {
	for _, s := range slices.Backward(p.Steps) {
		if s.member != 0 {
			return s.member
		}
	}
	if m, err := f.findMember(name); err == nil {
		return m.ID
	}
	return 0
}

// addedMember returns the newly added member, or nil if it is unknown. If the member list came from a member that
// had not yet applied the change, the new member is also appended to r.Members.
func (r *Response) addedMember(f *Facts, o AddToCluster, result *Result) *pb.Member {
	if i := slices.IndexFunc(f.List, func(l cluster.ListedMember) bool { return f.hasPeerURLs(l.ID, o.PeerURLs) }); i >= 0 {
		return r.Members[i]
	}
	if result == nil || len(result.Steps) == 0 {
		return nil
	}

	m := &pb.Member{ID: uint64(result.Steps[len(result.Steps)-1].member), PeerURLs: o.PeerURLs, IsLearner: true}
	r.Members = append(r.Members, m)
	return m
}
