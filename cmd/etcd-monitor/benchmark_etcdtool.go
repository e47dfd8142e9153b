package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
)

// equivalentsPage is the manual page that maps the options of etcd's benchmark tool to ours.
const equivalentsPage = "benchmark-equivalents.md"

// These commands and flags exist only in etcd's benchmark tool (tools/benchmark/cmd in etcd 3.6.8).
var (
	etcdToolCommands = strings.Fields("put txn-put txn-mixed stm lease-keepalive watch-get watch-latency mvcc")
	etcdToolFlags    = strings.Fields(`--conns --total --val-size --key-space-size --sequential-keys --consistency --limit
		--rw-ratio --user --precise --sample --compact-interval --compact-index-delta --check-hashkv
		--streams --watch-per-stream --watchers-per-stream --watched-key-total --put-rate --put-total`)
)

// etcdToolError checks a rejected command line for commands and flags from etcd's benchmark tool. It returns
// one error that lists them all, or nil if there are none. The parser would report only the first.
func etcdToolError(args []string) error {
	if len(args) == 0 || args[0] != "benchmark" {
		return nil
	}

	var unsupported []string
	for _, arg := range args[1:] {
		flag, _, _ := strings.Cut(arg, "=") // Drop the value, which for --user may contain a password.
		if slices.Contains(etcdToolCommands, arg) || slices.Contains(etcdToolFlags, flag) {
			unsupported = append(unsupported, flag)
		}
	}
	if len(unsupported) == 0 {
		return nil
	}

	return fmt.Errorf("%s: this is the syntax of etcd's own benchmark tool. To run a write benchmark with etcd-monitor, use:\n"+
		"  etcd-monitor benchmark write --connections=10 --clients=10 --ops=10000 --value-size=256\n"+
		"Note that --clients is per connection. For a table of equivalents, see %s",
		strings.Join(unsupported, ", "), docs.URL+equivalentsPage)
}
