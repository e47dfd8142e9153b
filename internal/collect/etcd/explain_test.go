package etcd

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestEtcdErrorsGetAnExplanation(t *testing.T) {
	for _, tt := range []struct {
		method, text, want string
	}{
		{"Maintenance/Snapshot", "etcdserver: permission denied", "permission denied: this user needs the root role"},
		{"Cluster/MemberAdd", "etcdserver: permission denied", "permission denied: this user needs the root role"},
		{"KV/Compact", "etcdserver: permission denied", "permission denied: this user needs the root role"},
		{"KV/Put", "etcdserver: permission denied", "permission denied: the user has no role that allows this request on these keys"},
		{"KV/Put", "etcdserver: too many requests", "too many requests: the member is overloaded"},
		{"KV/Put", "etcdserver: mvcc: database space exceeded", "database space exceeded: the database has reached its quota"},
		{"KV/Put", "etcdserver: key is not provided", "key is not provided"},
		{"KV/Put", "context deadline exceeded", "context deadline exceeded"},
	} {
		if got := Plain("/etcdserverpb."+tt.method, tt.text); !strings.HasPrefix(got, tt.want) {
			t.Errorf("%s, %s: %s, want %s", tt.method, tt.text, got, tt.want)
		}
	}
}

// TestExplainedErrorStillMatchesOriginal: an error in plain words can still be compared, also if it is wrapped.
func TestExplainedErrorStillMatchesOriginal(t *testing.T) {
	err := fmt.Errorf("save: %w", explainError("/etcdserverpb.Maintenance/Snapshot", rpctypes.ErrGRPCPermissionDenied))
	if !errors.Is(err, rpctypes.ErrPermissionDenied) || errors.Is(err, rpctypes.ErrNoSpace) || status.Code(err) != codes.PermissionDenied {
		t.Errorf("%v has code %s", err, status.Code(err))
	}
	if lost := explainError("", connectError{errClosed}); !errors.Is(lost, errClosed) {
		t.Errorf("%v is not the error of the connection", lost)
	}
}
