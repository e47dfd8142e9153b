// Package membermetrics reads the metrics that etcd members expose themselves.
//
// The metrics of a member are fetched and parsed once for all purposes. A single pass
// extracts a digest, the ID of the member and its space quota. The input is untrusted: its
// size is limited, and metrics of a different member than expected are rejected.
//
// The fleet's slots for fetching metrics smooth bursts of CPU use. They expire, because a request to a silent member
// needs no CPU, so more requests can be open at once. Slow or silent members need a second, longer slot, because slow
// answers can mean that the requests saturate a link. They therefore delay each other.
//
// The stall check's reads overtake the scheduled ones, but need the same slots, because a saturated link looks like a
// stall of every member behind it. The check can wait 25 ms for a slot, or 250 ms for a slow member.
//
// Only /proxy may read a member's metrics while another request to it is open, so a member can get a request from
// each Prometheus besides ours. Sharing a response would mean buffering all of them, and taking turns would make
// scrapes of a slow member time out.
package membermetrics
