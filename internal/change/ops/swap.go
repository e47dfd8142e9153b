package ops

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// swapTimeout is the default timeout for a swap. It matches etcdctl's default command timeout.
const swapTimeout = 5 * time.Second

// Swap describes a compare-and-swap that sets Key to New if one condition holds. If Absent is set, the key
// must not exist. If Revision is set, the key must have last been modified at that revision. Otherwise, its
// value must be Old.
type Swap struct {
	Key, Old, New string
	Absent        bool
	Revision      int64 // 0 means no such condition
}

// SwapResult is the result of a swap.
type SwapResult struct {
	Swapped bool `json:"swapped"`
	// ModRevision is the revision of the key's last change: this swap, or the
	// change that prevented it. It is 0 if the key does not exist.
	ModRevision int64 `json:"mod_revision"`
}

// CompareAndSwap performs a swap through the first endpoint that is a responding voter with a leader. limit
// is the timeout; 0 means 5 seconds.
func CompareAndSwap(ctx context.Context, c config.Cluster, s Swap, limit time.Duration) (SwapResult, error) {
	if limit <= 0 {
		limit = swapTimeout
	}

	dialer, err := etcd.NewDialer(etcd.Options{Cluster: c}) // no logger, as the errors contain all the details
	if err != nil {
		return SwapResult{}, err
	}
	defer dialer.Close()

	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	conn, err := dialVoter(ctx, dialer, c.Endpoints)
	if err != nil {
		return SwapResult{}, err
	}
	defer conn.Close()

	var answer *clientv3.TxnResponse
	err = conn.Call(ctx, func(ctx context.Context) (err error) {
		answer, err = s.txn(conn.Txn(ctx)).Commit()
		return err
	})
	if err != nil {
		failure := conn.Failure(err, time.Now())
		if ctx.Err() != nil || outcomeUnknown(err) { // do not retry: if the swap succeeded, a retry would fail
			return SwapResult{}, fmt.Errorf("%s: %s; it is unknown whether %s was swapped", conn.URL, failure.Text, s.Key)
		}
		if failure.Reason == cluster.ReasonAuth {
			return SwapResult{}, errors.New(cluster.DescribeFailure(conn.URL, *failure))
		}
		return SwapResult{}, fmt.Errorf("%s: %s", conn.URL, failure.Text)
	}

	if answer.Succeeded {
		return SwapResult{Swapped: true, ModRevision: answer.Header.GetRevision()}, nil
	}

	var found SwapResult
	for _, r := range answer.Responses {
		for _, kv := range r.GetResponseRange().GetKvs() {
			found.ModRevision = kv.GetModRevision()
		}
	}
	return found, nil
}

// outcomeUnknown reports whether the transaction may have been carried out despite the error.
func outcomeUnknown(err error) bool {
	switch status.Code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Unknown:
		return true
	}
	return false
}

// dialVoter returns a connection to the first voting member that responds and has a leader.
func dialVoter(ctx context.Context, dialer *etcd.Dialer, endpoints []string) (*etcd.Conn, error) {
	var errs []error
	for _, url := range endpoints {
		conn, err := dialer.Dial(etcd.Address{URL: url})
		if err != nil {
			return nil, err
		}
		status, failure := conn.Status(ctx)
		if failure == nil && status.Leader != 0 && !status.IsLearner {
			return conn, nil
		}
		conn.Close()
		if failure != nil {
			errs = append(errs, errors.New(cluster.DescribeFailure(url, *failure)))
		} else {
			errs = append(errs, fmt.Errorf("%s has no leader, or is a learner", url))
		}
	}
	return nil, errors.Join(errs...)
}

// txn builds the etcd transaction for the swap. An existing key keeps its lease.
func (s Swap) txn(t clientv3.Txn) clientv3.Txn {
	unchanged := clientv3.Compare(clientv3.Value(s.Key), "=", s.Old)
	if s.Absent || s.Revision > 0 { // Absent compares with revision 0, which is that of a missing key.
		unchanged = clientv3.Compare(clientv3.ModRevision(s.Key), "=", s.Revision)
	}
	var options []clientv3.OpOption
	if !s.Absent {
		options = append(options, clientv3.WithIgnoreLease())
	}
	return t.If(unchanged).
		Then(clientv3.OpPut(s.Key, s.New, options...)).
		Else(clientv3.OpGet(s.Key, clientv3.WithKeysOnly()))
}
