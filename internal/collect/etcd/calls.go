package etcd

import (
	"cmp"
	"context"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// HealthKey is read to confirm that there is a quorum; it need not exist. etcdctl
// endpoint health reads the same key, so a role created for that works here too.
const HealthKey = "health"

// ErrNoIdentity is the error for a response that no member of etcd would send. An empty message
// decodes as any response, with 0 in every field.
var ErrNoIdentity = status.Error(codes.Internal, cluster.NoIdentity)

// Identified returns the error of a call, or ErrNoIdentity if its response names no member.
func Identified(response interface{ GetHeader() *pb.ResponseHeader }, err error) error {
	if err == nil && response.GetHeader().GetMemberId() == 0 {
		return ErrNoIdentity
	}
	return err
}

// retryPause is the wait before repeating a read that an election ended.
const retryPause = 20 * time.Millisecond

// LeaderChanged reports whether an election ended the call. Such a call may be
// repeated; otherwise it would still be waiting.
func LeaderChanged(text string) bool { return strings.Contains(text, "leader changed") }

// Status calls Maintenance.Status. Exactly one result is nil.
func (c *Conn) Status(ctx context.Context) (*cluster.Status, *cluster.Failure) {
	ctx, cancel := context.WithTimeout(ctx, c.opts.LocalTimeout)
	defer cancel()
	return c.StatusUntil(ctx)
}

// StatusUntil is like Status, but the caller sets the deadline.
func (c *Conn) StatusUntil(ctx context.Context) (*cluster.Status, *cluster.Failure) {
	var resp *pb.StatusResponse
	var rejection error
	start := time.Now()
	err := c.CallRead(ctx, func(ctx context.Context) (err error) {
		start = time.Now()
		resp, err = c.Maintenance.Status(ctx, &pb.StatusRequest{})
		rejection = cmp.Or(rejection, err)
		return err
	})

	// A member that has just rejected a call and checked a password is not down, however little time that has left.
	if err != nil && reasonOf(err) == cluster.ReasonTimeout && wantsLogin(reasonOf(rejection), "") && !has[unansweredLogin](err) {
		err = unansweredLogin{rejection: rejection, why: "it used up the request's timeout"}
	}
	if err != nil {
		return nil, c.explain(c.Failure(err, start))
	}

	st, problem := statusOf(resp, time.Since(start))
	if problem != "" {
		return nil, &cluster.Failure{Reason: cluster.ReasonInvalid, Text: problem, After: time.Since(start)}
	}
	c.login.setLearner(st.IsLearner)
	return &st, nil
}

// Identify returns the member that answers, or the zero value and an error. It does not log in, which would
// cost the cluster a raft proposal, but uses the token that [Conn.WithToken] has added to ctx.
func (c *Conn) Identify(ctx context.Context) (cluster.Identity, error) {
	ctx, cancel := context.WithTimeout(ctx, c.opts.LinearizableTimeout)
	defer cancel()

	var resp interface{ GetHeader() *pb.ResponseHeader }
	resp, err := c.Maintenance.Status(ctx, &pb.StatusRequest{})
	if err != nil && reasonOf(err) == cluster.ReasonDenied { // Some releases allow Status only to root.
		resp, err = c.Cluster.MemberList(ctx, &pb.MemberListRequest{})
	}
	if err = Identified(resp, err); err != nil {
		return cluster.Identity{}, err
	}

	h := resp.GetHeader()
	return cluster.Identity{Cluster: cluster.ID(h.GetClusterId()), Member: cluster.ID(h.GetMemberId())}, nil
}

// ConfirmingRead makes a linearizable Range that counts one key. If it is served,
// there is a quorum. The caller sets the deadline.
func (c *Conn) ConfirmingRead(ctx context.Context) cluster.Read {
	var sent time.Time // the first try, after any login; the waiting time of a retried read counts from there

	for {
		var resp *pb.RangeResponse
		start := time.Now()
		err := c.CallRead(ctx, func(ctx context.Context) (err error) {
			start = time.Now()
			resp, err = c.KV.Range(ctx, &pb.RangeRequest{Key: []byte(HealthKey), CountOnly: true})
			return err
		})
		if sent.IsZero() {
			sent = start
		}

		if err == nil {
			read := served(resp, time.Since(sent))
			read.LoginUnused = read.Outcome == cluster.ReadServed && c.login.unused()
			return read
		}

		f := c.explain(c.Failure(err, sent))
		switch {
		case ctx.Err() != nil && f.Login == 0:
			f.Reason = cluster.ReasonTimeout // we stopped waiting
		case LeaderChanged(f.Text):
			if background.Sleep(ctx, retryPause) {
				continue
			}
			f.Reason = cluster.ReasonTimeout
		case strings.Contains(f.Text, "not supported for learner"):
			return cluster.Read{Outcome: cluster.ReadNotApplicable, Took: time.Since(sent)}
		case f.Reason == cluster.ReasonDenied:
			// etcd checks the permission only after the read index is confirmed.
			return cluster.Read{Outcome: cluster.ReadDenied, Took: time.Since(sent)}
		}
		return cluster.Read{Outcome: cluster.ReadFailed, Failure: *f, Took: time.Since(sent)}
	}
}

// latestRevision returns the revision of the cluster, from a linearizable Range that counts the key.
func (c *Conn) latestRevision(ctx context.Context, key string) (int64, error) {
	resp, err := Ask(ctx, c, c.KV.Range, &pb.RangeRequest{Key: []byte(key), CountOnly: true})
	return resp.GetHeader().GetRevision(), Identified(resp, err)
}

func served(resp *pb.RangeResponse, took time.Duration) cluster.Read {
	h := resp.GetHeader()
	if problem := headerProblem(h, h.GetRaftTerm()); problem != "" {
		return cluster.Read{Outcome: cluster.ReadFailed, Took: took, Failure: cluster.Failure{
			Reason: cluster.ReasonInvalid, Text: problem, After: took,
		}}
	}
	return cluster.Read{
		Outcome: cluster.ReadServed, Took: took, Term: h.GetRaftTerm(), Revision: cluster.KnownIf(h.GetRevision(), h.GetRevision() > 0),
		From: cluster.Identity{Cluster: cluster.ID(h.GetClusterId()), Member: cluster.ID(h.GetMemberId())},
	}
}

// MemberList makes a serializable request for the member list: it is answered
// without a quorum and costs no proposal. Members beyond the limit are only
// counted.
func (c *Conn) MemberList(ctx context.Context, limit int) (cluster.MemberList, *cluster.Failure) {
	ctx, cancel := context.WithTimeout(ctx, c.opts.LocalTimeout)
	defer cancel()
	start := time.Now()
	var resp *pb.MemberListResponse
	err := c.CallRead(ctx, func(ctx context.Context) (err error) {
		resp, err = c.Cluster.MemberList(ctx, &pb.MemberListRequest{Linearizable: false})
		return err
	})
	if err != nil {
		return cluster.MemberList{}, c.explain(c.Failure(err, start))
	}
	if resp.GetHeader().GetMemberId() == 0 && len(resp.GetMembers()) == 0 {
		return cluster.MemberList{}, c.Failure(ErrNoIdentity, start)
	}
	l := membersOf(resp, limit)
	l.Endpoint = c.URL
	return l, nil
}

// HashKV returns the hash of the member's keyspace at that revision. The member
// reads the whole keyspace for it, and applies nothing meanwhile.
func (c *Conn) HashKV(ctx context.Context, revision int64) (cluster.Hash, error) {
	resp, err := Ask(ctx, c, c.Maintenance.HashKV, &pb.HashKVRequest{Revision: revision})
	return cluster.Hash{
		Member: cluster.ID(resp.GetHeader().GetMemberId()), Hash: resp.GetHash(),
		Revision: revision, CompactRevision: resp.GetCompactRevision(),
	}, Identified(resp, err)
}

// explain adds to an authentication failure why there was no login.
func (c *Conn) explain(f *cluster.Failure) *cluster.Failure {
	if f.Reason == cluster.ReasonAuth && c.withheld {
		f.Login = cluster.LoginWithheld
		f.Text = "no password is sent to " + c.URL + ", which was discovered and does not use TLS: add it to the endpoints (--endpoints)"
	}
	return f
}
