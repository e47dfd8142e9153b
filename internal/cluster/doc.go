// Package cluster models an etcd cluster and determines its state from the members' responses.
//
// A round is one set of concurrent requests to all endpoints of an etcd cluster. An [Observation]
// holds its raw results, with one [Answer] per endpoint. A member is "confirmed" if it served a
// linearizable read in that round, which proves that it can reach a quorum.
//
// [Judge] turns an Observation into a [Verdict]. It is a pure function that uses no clock, context,
// logger or I/O. Quorum loss, split brain and partitions are decided here and nowhere else, so
// /metrics, the API and the status page cannot disagree.
//
// Three rules hold throughout:
//
//   - A value that was not measured is unknown: it is an [Opt] without a value,
//     never zero and never the value of an earlier round.
//   - Leadership counts only when a linearizable read confirms it. The leader that
//     a member reports in Status is only that member's view: a deposed leader
//     claims to lead for up to three seconds, and a learner names a dead leader
//     for even longer.
//   - Members are counted, not endpoints, and voters come from the member
//     list, never from the number of configured addresses.
package cluster
