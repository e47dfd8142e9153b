// Package observe queries an etcd cluster. A round sends requests to all members concurrently, and
// all waiting callers share its result. The package also runs latency probes, compares the members'
// data, tracks which endpoint leads to which member, and discovers members that have no configured
// endpoint.
//
// Package cluster interprets the responses. A round's verdict is computed when the round finishes.
// A caller that cannot wait that long gets a verdict on the responses so far.
//
// Status and the linearizable read are sent together. A read can take five seconds to fail, and by
// then the Status may name a leader that is gone, so Status is requested again. The same happens if
// members disagree about the leader.
//
// If the responses show two leaders, each with a quorum, a second pass must confirm the split brain. That
// pass is limited to two seconds, because an isolated leader would otherwise extend the round to ten seconds.
// If either side of a real split brain takes longer to respond, that round does not report it.
//
// Nothing here writes to etcd except the write probe, which is off by default:
// Status, Range, MemberList and HashKV are answered without a raft proposal. That
// is why alarms are read from Status rather than requested (Maintenance.Alarm
// makes a proposal).
package observe
