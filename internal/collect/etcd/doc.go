// Package etcd talks to etcd members: it dials endpoints, logs in, and converts
// responses to the types of package cluster. It draws no conclusions.
//
// Three rules hold for every call here. It has its own deadline, so a hung member
// delays only its own answer. Its response is limited in size and treated as
// remote input: IDs may be missing, numbers absurd, names arbitrary bytes. And it
// writes nothing: Status, Range, MemberList and HashKV are answered without a
// raft proposal, which is why alarms are read from Status rather than requested
// (Maintenance.Alarm makes a proposal). The one exception is a login by password
// (Authenticate), whose token is used for as long as etcd accepts it.
//
// Calls are gRPC over net/http's HTTP/2, on one connection per endpoint. What gRPC adds is a
// prefix of five bytes and two trailers (message.go). A call without a connection waits for an
// attempt that starts after it, and has the error of that attempt. gRPC clients fail such calls
// with the error of an earlier attempt, so a member that has recovered would still be down.
package etcd
