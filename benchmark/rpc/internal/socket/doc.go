// Package socket reads and writes network connections with minimal CPU overhead. It is used only by
// the benchmark, where client CPU limits the load that can be generated.
//
// A system call on a non-blocking socket returns immediately, so the Go scheduler does not need to
// be notified. Notifying it wakes the runtime's sysmon thread, which then polls every 20 µs. With
// many small, intermittent calls, that polling costs as much as the calls themselves.
package socket
