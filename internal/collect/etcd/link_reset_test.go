package etcd

import (
	"context"
	"os"
	"syscall"
	"testing"
)

func TestConnectTreatsResetAsOpenPort(t *testing.T) {
	for errno, open := range map[syscall.Errno]bool{syscall.ECONNRESET: true, syscall.ECONNREFUSED: false, syscall.EHOSTUNREACH: false} {
		fail := func(context.Context, string, string, syscall.RawConn) error {
			return os.NewSyscallError("connect", errno)
		}
		failure := dialerWith(t, Options{Control: fail}).Connect(t.Context(), Address{URL: "http://127.0.0.1:2380"})
		if (failure == nil) != open {
			t.Errorf("%v: the failure is %v", errno, failure)
		}
	}
}
