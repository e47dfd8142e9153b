// Package membermetrics reads the metrics that etcd members expose themselves.
//
// The metrics of a member are fetched and parsed once for all purposes. A single pass
// extracts a digest, the ID of the member and its space quota. The input is untrusted: its
// size is limited, and metrics of a different member than expected are rejected.
package membermetrics
