package app

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

const (
	sweepRoot   = "../../.."
	sweepModule = "github.com/etcd-monitor/etcd-monitor/"
)

// sweptElsewhere has the places whose requests are not in sweepRows, each with the package and the
// test that makes them fail.
var sweptElsewhere = []struct{ sites, dir, test string }{
	{"internal/keep/backup/objectstore/access/sso.go", "internal/keep/backup/objectstore/access", "TestSSOErrorsAreReportedWithoutSecrets"},
	{"internal/keep/backup/objectstore/access/", "internal/keep/backup/objectstore/access", "TestSTSErrorsAreReportedWithoutSecrets"},
	{"internal/keep/backup/objectstore/", "internal/change/ctl", "TestSoakObjectStoreFaults"},
	// Benchmarks and operations run on request, and a failed request is their result.
	{"benchmark/", "benchmark", "TestRejectedRequestsAreCountedByCode"},
	{"internal/change/ops/", "internal/change/ops", "TestRunHandlesFailuresAndLeaderChanges"},
	{"internal/collect/etcd/changes.go", "internal/change/ctl", "TestLiveCensusFailsOnLeaderLoss"},
	{"internal/collect/look/standing.go", "internal/collect/look", "TestStandingIsUnknownWithoutWholeMetrics"},
	// These files carry the requests of others.
	{"internal/base/webclient/", "internal/run/app", "TestSweep"},
	{"internal/collect/etcd/link.go", "internal/run/app", "TestSweep"},
	{"internal/collect/etcd/handshake.go", "internal/run/app", "TestSweep"},
	{"internal/collect/etcd/get.go", "internal/run/app", "TestSweep"},
}

// requesting matches the expressions that send a request or prepare one. The group names the site.
var requesting = regexp.MustCompile(`(?:^|\.)(` + strings.Join([]string{
	`(?:KV|Maintenance|Cluster|Lease|Auth)\.(?:Range|Put|DeleteRange|Txn|Compact|Alarm|Status|Defragment|Hash|HashKV|Snapshot|MoveLeader|Downgrade|` +
		`Member(?:Add|Remove|Update|List|Promote)|Lease[A-Z]\w+|Auth\w+|(?:User|Role)[A-Z]\w+)`,
	`NewWatchClient`, `\w+_FullMethodName`, `clientv3\.New`, `grpc\.NewClient`,
	`http\.(?:NewRequest\w*|Get|Head|Post\w*|DefaultClient)`, `[cC]lient\.(?:Get|Head|Post\w*)`, `webclient\.New`,
	`net\.Dial(?:Timeout|TCP|UDP|Unix)?`, `tls\.Dial\w*`, `DialContext`, `HandshakeContext`, `Lookup(?:SRV|Host|IP\w*|NetIP|TXT|CNAME|Addr)`,
	`sql\.Open\w*`, `stdlib\.OpenDB`, `pgx\.Connect\w*`, `push\.New`, `prometheus\.(?:Query\w*|Series|LabelValues)`, `minio\.New\w*`,
	`RetrieveWithCredContext`,
	`oidc\.New(?:Provider|RemoteKeySet)`, `Exchange`, `UserInfo`, `smtp\.\w+`, `exec\.Command\w*`,
}, "|") + `)$`)

// TestSweepCoversEveryRequestInSource finds the requests in the source of everything that this package
// imports. TestSweep finds those on the wire, but only if its configurations cause them.
func TestSweepCoversEveryRequestInSource(t *testing.T) {
	t.Parallel()
	found := map[string]bool{}
	requestSites(t, "internal/run/app", map[string]bool{}, found)

	for _, row := range sweepRows() {
		for _, site := range row.sites {
			if _, ok := found[site]; !ok {
				t.Errorf("the row %s names %q, which makes no request", row.kind, site)
			}
			found[site] = true
		}
	}
	for _, e := range sweptElsewhere {
		if !hasTest(t, e.dir, e.test) {
			t.Errorf("%s has no %s, which is meant to cover %s", e.dir, e.test, e.sites)
		}
		maps.DeleteFunc(found, func(site string, _ bool) bool { return strings.HasPrefix(site, e.sites) })
	}

	for _, site := range slices.Sorted(maps.Keys(found)) {
		if !found[site] {
			t.Errorf("%q makes a request, and needs a row in sweepRows", site)
		}
	}
}

// requestSites adds the sites of a package and of those that it imports, as "file expression".
func requestSites(t *testing.T, dir string, visited, found map[string]bool) {
	if visited[dir] {
		return
	}
	visited[dir] = true
	names, err := filepath.Glob(filepath.Join(sweepRoot, dir, "*.go"))
	etcdtest.OK(t, err)

	for _, name := range slices.DeleteFunc(names, func(n string) bool { return strings.HasSuffix(n, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		etcdtest.OK(t, err)
		ast.Inspect(file, func(n ast.Node) bool {
			if site := requestOf(n); site != "" {
				found[path.Join(dir, filepath.Base(name))+" "+site] = false
			}
			return true
		})

		for _, spec := range file.Imports {
			imported, err := strconv.Unquote(spec.Path.Value)
			etcdtest.OK(t, err)
			if own, ok := strings.CutPrefix(imported, sweepModule); ok {
				requestSites(t, own, visited, found)
			}
		}
	}
}

func requestOf(n ast.Node) string {
	switch n := n.(type) {
	case *ast.CompositeLit:
		if n.Type != nil && types.ExprString(n.Type) == "http.Client" {
			return "http.Client"
		}
	case *ast.SelectorExpr:
		if m := requesting.FindStringSubmatch(types.ExprString(n)); m != nil {
			return m[1]
		}
	}
	return ""
}

func hasTest(t *testing.T, dir, test string) bool {
	names, err := filepath.Glob(filepath.Join(sweepRoot, dir, "*_test.go"))
	etcdtest.OK(t, err)
	return slices.ContainsFunc(names, func(name string) bool {
		text, err := os.ReadFile(name)
		etcdtest.OK(t, err)
		return strings.Contains(string(text), "func "+test+"(")
	})
}
