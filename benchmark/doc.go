// Package benchmark generates load on etcd and measures its latency. It is a library: it defines no
// flags, never exits the process and has no global state.
//
// A fixed-rate run avoids coordinated omission. Each operation has a scheduled start time that does
// not depend on etcd, and its latency is measured from that time. A one-second server stall
// therefore shows up as one second of latency.
//
// A percentile is omitted if there are too few samples. Failed operations are counted by error code
// and excluded from the latency. Any keys that the workload reads are written before the
// measurement, and by default all of the run's keys are deleted afterwards.
//
// Internally, the observer checks that the cluster is safe to benchmark, and monitors it during the
// run. The driver creates one worker per connection and runs each phase of the workload, either in
// a closed loop or at a fixed rate. Recorders collect the results, which are combined into a Report.
package benchmark
