// Package h2 is a benchmark engine that implements gRPC over HTTP/2 directly. It needs much less client CPU
// time per RPC than a general-purpose gRPC library.
//
// Several things make it fast. A connection has no permanent goroutines: Flush and Receive do their I/O on
// the caller's goroutine. Flush sends all queued RPCs in one write, and Receive returns all the responses
// from one read together. After a method's first RPC, its headers are in the HPACK table, so the header
// block shrinks to about a dozen bytes and is cached. Frames are parsed in place in the read buffer. PING
// and SETTINGS acknowledgements are batched with the next RPCs. In steady state, an RPC allocates no
// memory.
//
// The engine does not hide problems. If a connection is lost, it is not reopened and its RPCs fail with
// Unavailable. No RPC is processed twice. The connection is closed if the peer violates size limits, flow
// control or frame ordering. If the peer stops reading, RPCs wait, but memory usage does not grow.
package h2
