package observe

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// askForLeaders finds out whether the members that refuse our login, and leave the read unanswered, have a leader.
// etcd rejects a request that requires one before it checks the login.
func (r *round) askForLeaders(ctx context.Context) {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), followUpTimeout)
	defer cancel()

	waiting := r.queriesWhere(func(q *query) bool { return q.answer.AwaitsQuorumWithoutLogin() })
	background.Each(waiting, func(q *query) {
		read := q.endpoint.ConfirmingRead(ctx)

		r.mu.Lock()
		defer r.mu.Unlock()
		q.answer.Leaderless = read.Failure.Reason == cluster.ReasonNoLeader
	})
}
