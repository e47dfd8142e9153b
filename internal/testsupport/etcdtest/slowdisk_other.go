//go:build !linux

package etcdtest

import (
	"errors"
	"time"
)

// disk is a stub, because delaying disk syncs is supported only on Linux.
type disk struct{}

func (*disk) slow(time.Duration) error { return errors.ErrUnsupported }
