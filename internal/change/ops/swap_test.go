package ops

import (
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// TestUnclear: after an error that does not rule it out, the user learns that the swap
// may have happened.
func TestUnclear(t *testing.T) {
	for err, want := range map[error]bool{
		rpctypes.ErrGRPCTimeout: true, rpctypes.ErrGRPCStopped: true,
		rpctypes.ErrGRPCNoSpace: false, rpctypes.ErrGRPCPermissionDenied: false,
	} {
		if outcomeUnknown(err) != want {
			t.Errorf("%v: unclear is %t", err, !want)
		}
	}
}
