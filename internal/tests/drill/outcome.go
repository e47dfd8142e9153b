package drill

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// These constants describe the test keys that every site starts with. A drill must not lose or change any of them.
const (
	// TestKeyPrefix is the common prefix of the test keys.
	TestKeyPrefix = "/shop/"
	// TestKeyValue is the value of every test key.
	TestKeyValue = "RIGHT-CONTENT"
	keyCount     = 100
)

// writeTestKeys writes the site's test keys, one of them with a lease, and waits until they have reached all voting members.
func (s *Site) writeTestKeys() {
	s.T.Helper()
	ctx := s.T.Context()
	client := s.Cluster.Client(s.T, s.Machine(1).ClientURL())
	lease, err := client.Grant(ctx, 3600)
	etcdtest.OK(s.T, err)

	puts := []clientv3.Op{clientv3.OpPut(TestKeyPrefix+"lock", TestKeyValue, clientv3.WithLease(lease.ID))}
	for i := 1; i < keyCount; i++ {
		puts = append(puts, clientv3.OpPut(TestKeyPrefix+strconv.Itoa(i), TestKeyValue))
	}
	_, err = client.Txn(ctx).Then(puts...).Commit()
	etcdtest.OK(s.T, err)

	all := s.Machines()
	for _, m := range all[:len(all)-s.drill.Options.Learners] {
		s.Eventually(m.Name()+" has the keys", m.Read)
	}
}

// AwaitRecovery waits until a plain etcd client confirms that the cluster has recovered. The cluster must have
// the given number of voting members, including m1. Each must accept a write and return the test keys, and no
// alarm may be active. A client that syncs its endpoints from the member list must also be able to write.
func (s *Site) AwaitRecovery(voters int) {
	s.T.Helper()
	s.Eventually("the cluster has recovered", func(ctx context.Context) error {
		client, err := s.Cluster.Dial(ctx, s.Machine(1).ClientURL())
		if err != nil {
			return err
		}
		defer client.Close()

		list, err := client.MemberList(ctx)
		if err != nil {
			return err
		}
		members := slices.DeleteFunc(list.Members, (*pb.Member).GetIsLearner)
		if len(members) != voters {
			return fmt.Errorf("the voting members are %v, want %d", members, voters)
		}

		for _, member := range members {
			if err := s.checkMember(ctx, member, list.Header.ClusterId); err != nil {
				return fmt.Errorf("%s: %w", member.Name, err)
			}
		}

		// Sync replaces the client's endpoints with the URLs in the member list.
		if err := client.Sync(ctx); err != nil {
			return err
		}
		_, err = client.Put(ctx, "/drill/m1", "a write")
		return err
	})
}

// checkMember returns an error unless the member is healthy, belongs to the given cluster and has all the test keys.
func (s *Site) checkMember(ctx context.Context, member *pb.Member, clusterID uint64) error {
	if len(member.ClientURLs) == 0 {
		return errors.New("it has never started")
	}
	client, err := s.Cluster.Dial(ctx, member.ClientURLs[0])
	if err != nil {
		return err
	}
	defer client.Close()

	if _, err := client.Put(ctx, "/drill/"+member.Name, "a write"); err != nil {
		return err
	}
	alarms, err := client.AlarmList(ctx)
	if err != nil {
		return err
	}
	got, err := client.Get(ctx, TestKeyPrefix, clientv3.WithPrefix())
	if err != nil {
		return err
	}

	intact := 0
	for _, kv := range got.Kvs {
		if string(kv.Value) == TestKeyValue && (kv.Lease != 0) == (string(kv.Key) == TestKeyPrefix+"lock") {
			intact++
		}
	}
	switch {
	case len(alarms.Alarms) > 0:
		return fmt.Errorf("alarms are active: %v", alarms.Alarms)
	case got.Header.ClusterId != clusterID || got.Header.MemberId != member.ID:
		return errors.New("another member answers at its address")
	case intact != keyCount:
		return fmt.Errorf("%d of %d keys are intact", intact, keyCount)
	}
	return nil
}

// Eventually calls attempt until it returns nil, and fails the drill with its last error if that
// takes too long.
func (s *Site) Eventually(what string, attempt func(context.Context) error) {
	s.T.Helper()
	if err := retryUntilSuccess(s.T.Context(), attempt); err != nil {
		s.T.Fatalf("not within %v: %s: %v", waitTimeout, what, err)
	}
}

func retryUntilSuccess(ctx context.Context, attempt func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()

	for {
		limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		err := attempt(limited)
		cancel()
		if err == nil || ctx.Err() != nil {
			return err
		}
		pause(ctx)
	}
}

func pause(ctx context.Context) {
	select {
	case <-time.After(250 * time.Millisecond):
	case <-ctx.Done():
	}
}
