package logs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// A release of etcd has its packages in other places, so these patterns cover 3.4 to 3.7. Each is
// matched against the end of a path, in a module or in the one repository of 3.4.
var (
	// runAtStart are the packages whose fatal lines and panics count. The v2 API, the proxies and the
	// handlers of requests do not run before a member serves.
	runAtStart = regexp.MustCompile(`(^|/)(etcdmain|embed|config|etcdserver|cindex|storage|schema|wal|backend|mvcc|lease|auth|` +
		`membership|snap|rafthttp|v3alarm|v3compactor|flags|raft)/\w+\.go$`)
	notAtStart = regexp.MustCompile(`_test\.go$|\.pb\.go$|gateway|grpc_proxy|testing\.go|_windows|_plan9|logger\.go$|zap_raft|verify\.go$|` +
		`(^|/)(tools|tests|contrib|functional|integration|etcdctl|clientv3|proxy|vendor)/`)

	// checkSettings are the files, and startFunctions the functions elsewhere, whose errors end the start.
	checkSettings = regexp.MustCompile(`(^|/)(etcdmain/(etcd|config)|embed/(config\w*|etcd)|(config|etcdserver)/config|etcdserver/bootstrap|` +
		`flags/\w+|types/urls|tlsutil/\w+|transport/listener|v3compactor/compactor|schema/(schema|migration)|storage/backend|etcdserver/backend|` +
		`wal/(wal|decoder)|auth/options|featuregate/feature_gate|v[23]discovery/discovery)\.go$`)
	startFunctions = []string{
		"NewServer", "getClusterFromRemotePeers", "ValidateClusterAndAssignIDs", "NewClusterFromURLsMap", "ValidateMaxLearnerConfig",
		"InitialCheck", "CheckInitialHashKV", "AssertNoV2StoreContent", "URLStringsEqual", "urlsEqual", "SRVGetCluster", "GetCluster",
	}

	isFatal     = regexp.MustCompile(`^(Fatal|Panic)(f|ln)?$|^panic$`)
	logsFailure = regexp.MustCompile(`^(Warn|Warning|Error)f?$`)
)

// exit is a way in which the source of etcd ends the process.
type exit struct {
	form    string // fatal; panic; warn, which os.Exit follows; or error, which is returned until main logs it
	message string // with the verbs of its format; for a panic without text, the function
}

// exitsIn returns the exits in the source below a directory. name is the directory in etcd's repository.
func exitsIn(t *testing.T, dir, name string) (all []exit) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, _ os.DirEntry, err error) error {
		inRepository := name + filepath.ToSlash(strings.TrimPrefix(path, dir))
		if err != nil || !strings.HasSuffix(path, ".go") || notAtStart.MatchString(inRepository) {
			return err
		}

		fatals, settings := runAtStart.MatchString(inRepository), checkSettings.MatchString(inRepository)
		if !fatals && !settings && !strings.Contains(inRepository, "/netutil/") && !strings.Contains(inRepository, "/srv/") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}

		for _, declaration := range file.Decls {
			function := ""
			if f, ok := declaration.(*ast.FuncDecl); ok {
				function = f.Name.Name
			}
			all = append(all, exitsOf(declaration, file.Name.Name+"."+function, fatals, settings || slices.Contains(startFunctions, function))...)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func exitsOf(declaration ast.Decl, function string, fatals, errs bool) (all []exit) {
	ast.Inspect(declaration, func(n ast.Node) bool {
		if block, ok := n.(*ast.BlockStmt); ok && fatals {
			all = append(all, lastWordsIn(block)...)
		}
		call, ok := n.(*ast.CallExpr)
		if !ok || len(call.Args) == 0 {
			return true
		}

		message := textOf(call.Args[0])
		switch receiver, name := calleeOf(call); {
		case fatals && isFatal.MatchString(name):
			if !strings.ContainsAny(verbs.ReplaceAllString(message, ""), "aeiou") {
				message = "in " + function
			}
			all = append(all, exit{form: strings.ToLower(name[:len("fatal")]), message: message})
			return false
		case errs && message != "" && (receiver == "fmt" && name == "Errorf" || receiver == "errors" && name == "New"):
			all = append(all, exit{form: "error", message: message})
		}
		return true
	})
	return all
}

// lastWordsIn returns the first warning or error of a block that calls os.Exit.
func lastWordsIn(block *ast.BlockStmt) []exit {
	first := ""
	for _, statement := range block.List {
		ast.Inspect(statement, func(n ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok && first == "" && len(call.Args) > 0 {
				if _, name := calleeOf(call); logsFailure.MatchString(name) {
					first = textOf(call.Args[0])
				}
			}
			return true
		})

		if expression, ok := statement.(*ast.ExprStmt); ok && first != "" {
			if call, ok := expression.X.(*ast.CallExpr); ok {
				if receiver, name := calleeOf(call); receiver == "os" && name == "Exit" && !isZero(call.Args[0]) {
					return []exit{{form: "warn", message: first}}
				}
			}
		}
	}
	return nil
}

func isZero(e ast.Expr) bool {
	literal, ok := e.(*ast.BasicLit)
	return ok && literal.Value == "0"
}

func calleeOf(call *ast.CallExpr) (receiver, name string) {
	switch f := call.Fun.(type) {
	case *ast.Ident:
		return "", f.Name
	case *ast.SelectorExpr:
		if x, ok := f.X.(*ast.Ident); ok {
			receiver = x.Name
		}
		return receiver, f.Sel.Name
	}
	return "", ""
}

var verbs = regexp.MustCompile(`%[-+#0-9.]*[a-zA-Z]`)

// textOf returns the text or format of an argument, on one line; "" if it has none.
func textOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value) // A number has no text.
		return strings.Join(strings.Fields(verbs.ReplaceAllString(text, "%v")), " ")
	case *ast.BinaryExpr:
		return strings.TrimSpace(textOf(e.X) + " " + textOf(e.Y))
	case *ast.CallExpr:
		if _, name := calleeOf(e); len(e.Args) > 0 && (name == "Sprintf" || name == "Errorf" || name == "New") {
			return textOf(e.Args[0])
		}
	}
	return ""
}
