package ops

import (
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Unless the error proves that the swap failed, the user is told that it may have succeeded.
func TestSwapOutcomeIsUnknownAfterTimeoutOrStop(t *testing.T) {
	for err, want := range map[error]bool{
		rpctypes.ErrGRPCTimeout: true, rpctypes.ErrGRPCStopped: true,
		rpctypes.ErrGRPCNoSpace: false, rpctypes.ErrGRPCPermissionDenied: false,
	} {
		if outcomeUnknown(err) != want {
			t.Errorf("%v: unclear is %t", err, !want)
		}
	}
}
