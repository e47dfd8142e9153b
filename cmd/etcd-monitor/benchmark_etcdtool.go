package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
)

// equivalentsPage translates command lines of etcd's own benchmark tool.
const equivalentsPage = "benchmark-equivalents.md"

// The commands and flags of that tool that ours does not have, from tools/benchmark/cmd of etcd 3.6.8.
var (
	etcdToolCommands = strings.Fields("put txn-put txn-mixed stm lease-keepalive watch-get watch-latency mvcc")
	etcdToolFlags    = strings.Fields(`--conns --total --val-size --key-space-size --sequential-keys --consistency --limit
		--rw-ratio --user --precise --sample --compact-interval --compact-index-delta --check-hashkv
		--streams --watch-per-stream --watchers-per-stream --watched-key-total --put-rate --put-total`)
)

// etcdToolError returns one error for all words of a rejected command line that belong to etcd's own
// benchmark tool, or nil if there are none. The parser would report one word per attempt.
func etcdToolError(args []string) error {
	if len(args) == 0 || args[0] != "benchmark" {
		return nil
	}

	var foreign []string
	for _, arg := range args[1:] {
		flag, _, _ := strings.Cut(arg, "=") // The value of --user may have a password.
		if slices.Contains(etcdToolCommands, arg) || slices.Contains(etcdToolFlags, flag) {
			foreign = append(foreign, flag)
		}
	}
	if len(foreign) == 0 {
		return nil
	}

	return fmt.Errorf("%s: this is the syntax of etcd's own benchmark tool. To run a write benchmark with etcd-monitor, use:\n"+
		"  etcd-monitor benchmark write --connections=10 --clients=10 --ops=10000 --value-size=256\n"+
		"Note that --clients is per connection. For a table of equivalents, see %s",
		strings.Join(foreign, ", "), docs.URL+equivalentsPage)
}
