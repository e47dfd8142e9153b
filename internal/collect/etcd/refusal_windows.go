package etcd

import (
	"context"
	"math"
	"net"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Windows repeats a refused SYN four times, half a second apart. That uses up LocalTimeout, so a dead
// member would seem to hang. With two repetitions, the refusal also comes within connectTimeout.
const (
	synRepetitions = 2

	// synPatience is how long Windows then waits for a host that does not answer at all.
	synPatience = (1 + 2 + 4) * time.Second
)

// withPromptRefusals returns a dialer that learns of a refusal within about a second. One that must
// wait for longer than synPatience stays as it is. The result obeys d.ControlContext, but not d.Control.
func withPromptRefusals(d *net.Dialer) *net.Dialer {
	if d.Timeout > synPatience {
		return d
	}

	prompt := *d
	prompt.ControlContext = func(ctx context.Context, network, address string, raw syscall.RawConn) error {
		if d.ControlContext != nil {
			if err := d.ControlContext(ctx, network, address, raw); err != nil {
				return err
			}
		}
		return raw.Control(limitSYNs)
	}
	return &prompt
}

// limitSYNs sets the option SIO_TCP_INITIAL_RTO of a socket.
func limitSYNs(socket uintptr) {
	const option = windows.IOC_IN | windows.IOC_VENDOR | 17
	const usualRoundTrip = math.MaxUint16
	value := struct {
		roundTrip   uint16
		repetitions uint8
	}{roundTrip: usualRoundTrip, repetitions: synRepetitions}

	// A socket that lacks the option, such as a Unix socket, connects all the same.
	var returned uint32
	_ = windows.WSAIoctl(windows.Handle(socket), option, (*byte)(unsafe.Pointer(&value)), uint32(unsafe.Sizeof(value)), nil, 0, &returned, nil, 0)
}
