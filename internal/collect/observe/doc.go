// Package observe queries a cluster. One round of questions goes to all members,
// and all callers that are waiting share its result. Beside the rounds it runs
// latency probes and compares the members' data. It keeps track of which endpoint
// leads to which member, and finds members that no configured endpoint leads to.
//
// Package cluster decides what the answers mean. A round is judged once, when it
// is over; a caller that cannot wait for the end gets a judgement of the answers
// so far.
//
// Status and the linearizable read are sent together. If the read fails after five seconds, the
// Status may name a leader that is gone, so it is requested again; so are those of members that
// disagree. Two leaders are asked to prove it a second time, within two seconds, because an
// isolated one would otherwise extend the round to ten. Two real halves that are slower are
// not reported in that round.
//
// Nothing here writes to etcd except the write probe, which is off by default:
// Status, Range, MemberList and HashKV are answered without a raft proposal. That
// is why alarms are read from Status rather than requested (Maintenance.Alarm
// makes a proposal).
package observe
