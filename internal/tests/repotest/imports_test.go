package repotest

import (
	"fmt"
	"slices"
	"strings"
)

const module = "github.com/etcd-monitor/etcd-monitor"

// pure lists packages that may import only the standard library.
var pure = []string{"internal/cluster"}

// forbidden lists imports that the order of the folders would allow. A row also applies to the packages below
// these directories.
var forbidden = []struct{ from, to, why string }{
	{from: "internal/change/ctl", to: "benchmark", why: "a backup must not depend on the benchmark: use internal/pushgateway"},
}

// owner lists the packages that may import a library, given as a prefix of import
// paths. The longest matching prefix applies. Tests may import any library unless
// tests is set.
type owner struct {
	library, packages string
	instead           string // what other packages use
	tests             bool   // applies to tests, too
}

var owners = []owner{
	{library: "github.com/go-kit/log", packages: "internal/base/logging", instead: "log/slog"},
	{library: "github.com/tjhop/slog-gokit", packages: "internal/base/logging", instead: "log/slog"},
	{library: "gopkg.in/natefinch/lumberjack.v2", packages: "internal/base/logging", instead: "logging.File"},
	{library: "github.com/gdamore/tcell", packages: "internal/show/diagnose/top", instead: "what internal/show/diagnose/top shows"},
	{library: "go.uber.org/zap", packages: "internal/base/logging internal/testsupport/etcdtest internal/testsupport/oracle", instead: "a *slog.Logger, or logging.SilentZap"},
	{library: "github.com/alecthomas/kingpin", packages: "internal/cli internal/change/ctl cmd/etcd-monitor cmd/etcd-monitor-operator", instead: "an options struct"},
	{library: "go.etcd.io/etcd/client", packages: "internal/collect/etcd internal/collect/observe internal/change/ops benchmark internal/testsupport/etcdtest internal/testsupport/oracle internal/tests/drill internal/testsupport/incident", instead: "what internal/collect/observe or internal/change/ops offers"},
	{library: "go.etcd.io/etcd/client/pkg/v3/fileutil", packages: "internal/diskbench", instead: "os"},
	{library: "go.etcd.io/etcd/client/pkg/v3/types", packages: "internal/change/ops/snapshot internal/testsupport/etcdtest", instead: "the types of internal/cluster"},
	{library: "go.etcd.io/etcd/api", packages: "internal/collect/etcd internal/collect/observe internal/change/ops internal/change/ops/snapshot benchmark internal/testsupport/etcdtest internal/testsupport/etcdtest/fake internal/tests/drill internal/testsupport/witness tools/benchcompare", instead: "the types of internal/cluster"},
	{library: "go.etcd.io/bbolt", packages: "internal/collect/datadir internal/testsupport/etcdtest", instead: "internal/collect/datadir"},
	{library: "go.etcd.io/etcd/server", packages: "internal/change/ops/snapshot internal/testsupport/etcdtest", instead: "internal/testsupport/etcdtest, in tests", tests: true},
	{library: "go.etcd.io/etcd/etcdctl", packages: "internal/change/ctl", instead: "the verb ctl"},
	{library: "go.etcd.io/etcd/etcdutl", packages: "internal/change/ops/snapshot internal/testsupport/etcdtest", instead: "what internal/change/ops offers"},
	{library: "github.com/prometheus/client_golang", packages: "collector benchmark internal/pushgateway internal/collect/census internal/show/api internal/run/app internal/run/operator", instead: "values that collector exports"},
	{library: "github.com/prometheus/client_golang/api", packages: "internal/testsupport/grafanatest", instead: "a store.Archive"},
	{library: "github.com/prometheus/common", packages: "internal/pushgateway internal/alerting/filecheck internal/alerting/routing internal/base/promql internal/promcheck internal/show/alert internal/show/api internal/keep/store/prometheus cmd/etcd-monitor cmd/etcd-monitor-operator internal/testsupport/etcdtest internal/testsupport/grafanatest internal/testsupport/alerttest tools/demo tools/mutate", instead: "what internal/config offers"},
	{library: "github.com/prometheus/common/expfmt", packages: "collector internal/testsupport/etcdtest", instead: "what collector exports, or a test"},
	{library: "github.com/prometheus/client_model", packages: "collector internal/testsupport/etcdtest", instead: "what collector exports, or a test"},
	{library: "github.com/prometheus/prometheus", packages: "internal/base/promql", instead: "internal/base/promql"},
	{library: "github.com/prometheus/exporter-toolkit", packages: "internal/httpserver cmd/etcd-monitor", instead: "internal/httpserver"},
	{library: "github.com/prometheus/alertmanager", packages: "internal/alerting/filecheck internal/alerting/routing internal/promcheck", instead: "rules"},
	{library: "github.com/prometheus/alertmanager/api/v2", packages: "internal/show/alert", instead: "internal/show/alert"},
	{library: "github.com/yuin/goldmark", instead: "HTML that make generate renders"},
	{library: "github.com/minio/minio-go", packages: "internal/keep/backup/objectstore internal/keep/backup/objectstore/access", instead: "a backup.Backend"},
	{library: "github.com/aws", instead: "an access.Store, which takes less memory"},
	{library: "github.com/jackc/pgx", packages: "internal/keep/store/sql internal/testsupport/postgrestest", instead: "internal/keep/store"},
	{library: "modernc.org/sqlite", packages: "internal/keep/store/sql", instead: "internal/keep/store"},
	{library: "github.com/klauspost/compress", packages: "internal/keep/backup internal/base/compress internal/collect/etcdlog", instead: "backup.FindDatabase or compress.Coding"},
	{library: "k8s.io", packages: "api/etcd/v1alpha1 internal/run/operator cmd/etcd-monitor-operator", instead: "the configuration that an operator writes"},
	{library: "github.com/coreos/go-oidc", packages: "internal/httpserver", instead: "internal/httpserver"},
	{library: "golang.org/x/text", packages: "internal/base/textfile", instead: "internal/base/textfile"},
	{library: "go.yaml.in/yaml", packages: "internal/config internal/host internal/collect/local internal/run/operator internal/alerting/yamlnode internal/alerting/rulefile internal/alerting/testfile tools/rules internal/alerting/routing internal/alerting/filecheck internal/promcheck internal/testsupport/setups tools/mutate", instead: "what internal/config offers"},
	{library: "go.yaml.in/yaml/v2", packages: "internal/httpserver internal/host", instead: "what internal/config offers"}, // to read files as the toolkit and etcd do
	{library: "github.com/HdrHistogram/hdrhistogram-go", packages: "benchmark", instead: "what benchmark reports"},
	{library: "golang.org/x/net/http2", packages: "benchmark/rpc/h2 tools/benchcompare", instead: "net/http"},
}

// listed is a package as printed by `go list -json`.
type listed struct {
	ImportPath                         string
	Imports, TestImports, XTestImports []string
}

// short returns a package's path inside the module, "." for the root; ok is false
// for packages of other modules.
func short(path string) (string, bool) {
	if path == module {
		return ".", true
	}
	return strings.CutPrefix(path, module+"/")
}

// within reports whether path is prefix or below it.
func within(path, prefix string) bool {
	rest, ok := strings.CutPrefix(path, prefix)
	return ok && (rest == "" || rest[0] == '/')
}

// isForTests reports whether a package or a file is not part of the product.
func isForTests(path string) bool {
	return within(path, "tools") || within(path, "internal/tests") || within(path, "internal/testsupport")
}

// violations returns a message for every import that the order of the folders or the tables here do not allow.
func violations(order folderOrder, packages []listed) []string {
	var out []string
	for _, p := range packages {
		name, _ := short(p.ImportPath)
		if !order.knows(name) {
			out = append(out, fmt.Sprintf("the folder of %s is missing in the picture in %s", name, pictureFile))
			continue
		}

		for _, imported := range p.Imports {
			out = append(out, checkImport(order, name, imported, false)...)
		}
		for _, imported := range slices.Concat(p.TestImports, p.XTestImports) {
			out = append(out, checkImport(order, name, imported, true)...)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// inputAndOutput are the packages of the standard library that judge must do without.
var inputAndOutput = []string{"os", "os/exec", "net/http", "syscall", "database/sql"}

// checkImport checks whether the package name may import path.
func checkImport(order folderOrder, name, path string, test bool) []string {
	if !test && folderOf(name) == "judge" && slices.Contains(inputAndOutput, path) {
		return []string{fmt.Sprintf("%s imports %s, but judge does no I/O", name, path)}
	}

	to, ours := short(path)
	if !ours {
		return checkLibrary(name, path, test)
	}
	for _, f := range forbidden {
		if within(name, f.from) && within(to, f.to) {
			return []string{fmt.Sprintf("%s imports %s, but %s", name, to, f.why)}
		}
	}

	switch {
	case isForTests(name), test && isForTests(to):
	case isForTests(to): // These packages contain etcd's server.
		return []string{fmt.Sprintf("%s imports %s outside its tests", name, to)}
	case !order.allows(name, to):
		return []string{fmt.Sprintf("%s imports %s, but the folder %s is not below %s", name, to, folderOf(to), folderOf(name))}
	}
	return nil
}

// checkLibrary checks whether the package name may import path, which is not ours.
func checkLibrary(name, path string, test bool) []string {
	host, _, _ := strings.Cut(path, "/")
	if !strings.Contains(host, ".") {
		return nil // the standard library
	}
	if !test && slices.Contains(pure, name) {
		return []string{fmt.Sprintf("%s imports %s, but may import only the standard library", name, path)}
	}
	var row *owner
	for i, o := range owners {
		if within(path, o.library) && (row == nil || len(o.library) > len(row.library)) {
			row = &owners[i]
		}
	}
	if row == nil || test && !row.tests || slices.Contains(strings.Fields(row.packages), name) {
		return nil
	}
	return []string{fmt.Sprintf("%s imports %s, which only %s may import: use %s", name, path, row.packages, row.instead)}
}
