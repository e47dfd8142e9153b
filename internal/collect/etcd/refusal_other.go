//go:build !windows

package etcd

import "net"

// withPromptRefusals returns d, because these systems report a refusal as soon as it arrives.
func withPromptRefusals(d *net.Dialer) *net.Dialer { return d }
