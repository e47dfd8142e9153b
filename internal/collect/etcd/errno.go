package etcd

import (
	"errors"
	"slices"
	"syscall"
)

// winsock maps error numbers to those that Windows uses for sockets. There, the
// constants of package syscall have other values; no other system uses these
// numbers.
var winsock = map[syscall.Errno]syscall.Errno{
	syscall.EACCES:       10013,
	syscall.ENETUNREACH:  10051,
	syscall.ECONNABORTED: 10053,
	syscall.ECONNRESET:   10054,
	syscall.ETIMEDOUT:    10060,
	syscall.ECONNREFUSED: 10061,
	syscall.EHOSTUNREACH: 10065,
}

// isErrno reports whether err is one of these system errors.
func isErrno(err error, of ...syscall.Errno) bool {
	var no syscall.Errno
	return errors.As(err, &no) && no != 0 && slices.ContainsFunc(of, func(want syscall.Errno) bool {
		return no == want || no == winsock[want]
	})
}
