package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
)

// equivalentsPage is the section of the manual that maps the options of etcd's benchmark tool to ours.
const equivalentsPage = "benchmarking.md#coming-from-etcds-benchmark-tool"

// etcdToolWords maps the commands and flags that exist only in etcd's benchmark tool (tools/benchmark/cmd in
// etcd 3.6.8) to ours. The value is empty if there is no direct equivalent.
var etcdToolWords = map[string]string{
	"put": "write", "txn-put": "txn", "txn-mixed": "mixed", "stm": "cas", "watch-latency": "watch",
	"lease-keepalive": "", "watch-get": "", "mvcc": "",

	"--conns": "--connections", "--total": "--ops", "--put-total": "--ops", "--put-rate": "--rate",
	"--val-size": "--value-size", "--key-space-size": "--key-space", "--watched-key-total": "--key-space",
	"--sequential-keys": "--keys=sequential", "--consistency": "--serializable", "--limit": "--range-size",
	"--rw-ratio": "--read-ratio", "--streams": "--watchers", "--watch-per-stream": "--watchers", "--watchers-per-stream": "--watchers",
	"--user": "--username with --password-file", "--precise": "--format=json", "--sample": "--format=json",
	"--compact-interval": "", "--compact-index-delta": "", "--check-hashkv": "",
}

// etcdToolError checks a rejected command line for commands and flags from etcd's benchmark tool. It returns
// one error that lists them all, or nil if there are none. The parser would report only the first.
//
// The error offers no command line to copy, because that could put more load on etcd than the user asked for.
func etcdToolError(args []string) error {
	if len(args) == 0 || args[0] != "benchmark" {
		return nil
	}

	var unsupported []string
	var replacements strings.Builder
	for _, arg := range args[1:] {
		word, _, _ := strings.Cut(arg, "=") // Drop the value, which for --user may contain a password.
		ours, found := etcdToolWords[word]
		if found {
			unsupported = append(unsupported, word)
		}
		if ours != "" {
			fmt.Fprintf(&replacements, "  instead of %s, use %s\n", word, ours)
		}
	}

	// etcdctl has --user too, so that flag alone gets the same advice as in every other command.
	onlyLogin := slices.Equal(unsupported, []string{"--user"})
	if len(unsupported) == 0 || onlyLogin {
		return nil
	}

	return fmt.Errorf("%s: this is the syntax of etcd's own benchmark tool.\n%s"+
		"Note that --clients is per connection in etcd-monitor. For a table of equivalents, see %s",
		strings.Join(unsupported, ", "), &replacements, docs.URL+equivalentsPage)
}
