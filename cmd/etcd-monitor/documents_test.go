package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/s3test"
)

const repo = "../.."

// block is a fenced block of a document.
type block struct {
	where, language, text string
}

// TestCommandsOfDocuments runs the commands in the documentation: all sh
// blocks, in order, in a directory like a checkout, with a real cluster and an
// exporter that monitors it, and an object store. Commands that need what a test does not have
// (another host, docker, openssl) are in text blocks.
func TestCommandsOfDocuments(t *testing.T) {
	blocks := documentBlocks(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 3})
	s3test.Start(t, "bucket")
	d := newSandbox(t, e)
	ran, prometheus := 0, 0
	for _, b := range blocks {
		switch b.language {
		case "sh":
			ran++
			t.Run(b.where, func(t *testing.T) { d.run(t, b.text) })
		case "yaml":
			if strings.Contains(b.text, "scrape_configs:") || strings.Contains(b.text, "rule_files:") {
				prometheus++
				t.Run(b.where, func(t *testing.T) { checkPrometheus(t, b.text) })
			}
		case "text", "console", "json", "promql", "mermaid", "go", "ini", "alloy", "sql":
		default:
			t.Errorf("%s: unknown block language %q: use sh for commands to run, text or console for others", b.where, b.language)
		}
	}
	if ran == 0 || prometheus == 0 {
		t.Errorf("%d commands and %d configurations of Prometheus in the documents", ran, prometheus)
	}
}

// checkPrometheus checks a configuration with promtool, next to our rules.
func checkPrometheus(t *testing.T, text string) {
	dir := t.TempDir()
	file := filepath.Join(dir, "prometheus.yml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"etcd-monitor.rules.yml", "etcd-native.rules.yml"} {
		rules, err := filepath.Abs(filepath.Join(repo, "rules", name))
		if err == nil {
			err = os.Symlink(rules, filepath.Join(dir, name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.CommandContext(t.Context(), buildtest.Tool(t, "promtool"), "check", "config", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// documentBlocks returns the fenced blocks of the documentation, except for the
// runbooks, whose commands are for broken clusters.
func documentBlocks(t *testing.T) []block {
	t.Helper()
	names, err := filepath.Glob(repo + "/docs/*.md")
	if err != nil || len(names) == 0 {
		t.Fatalf("%d documents, %v", len(names), err)
	}
	var blocks []block
	for _, name := range append(names, repo+"/README.md", repo+"/CONTRIBUTING.md") {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		var open *block
		n := 0
		for line := range strings.Lines(string(text)) {
			n++
			fence, ok := strings.CutPrefix(strings.TrimSpace(line), "```")
			switch {
			case ok && open == nil:
				open = &block{where: fmt.Sprintf("%s:%d", filepath.Base(name), n), language: fence}
			case ok:
				blocks = append(blocks, *open)
				open = nil
			case open != nil:
				open.text += line
			case strings.HasPrefix(line, "    ") && !strings.HasPrefix(strings.TrimSpace(line), "*"):
				t.Errorf("%s:%d: indented code is not run: use a fenced block with a language", filepath.Base(name), n)
			}
		}
		if open != nil {
			t.Errorf("%s: the block is not closed", open.where)
		}
	}
	return blocks
}

// sandbox is a directory in which commands are run.
type sandbox struct {
	dir     string
	replace *strings.Replacer
	env     []string
}

func newSandbox(t *testing.T, e *etcdtest.Cluster) *sandbox {
	t.Helper()
	d := &sandbox{dir: t.TempDir()}
	entries, err := os.ReadDir(repo)
	if err != nil {
		t.Fatal(err)
	}
	root, err := filepath.Abs(repo)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if n := entry.Name(); n != "bin" && n != ".git" {
			if err := os.Symlink(filepath.Join(root, n), filepath.Join(d.dir, n)); err != nil {
				t.Fatal(err)
			}
		}
	}
	binary := filepath.Join(d.dir, "bin", "etcd-monitor")
	etcdtest.OK(t, buildtest.Compile(t.Context(), buildtest.Exporter, binary))
	if _, err := exec.LookPath("curl"); err != nil {
		exe, err := os.Executable()
		if err == nil {
			err = os.Symlink(exe, filepath.Join(d.dir, "bin", "curl"))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	members := strings.Join(e.Endpoints(), ",")
	address := freeport.For(t)
	d.env = append(os.Environ(), "PATH="+filepath.Dir(binary)+string(os.PathListSeparator)+os.Getenv("PATH"), "HOME="+os.Getenv("HOME"),
		"ETCDCTL_ENDPOINTS="+e.Endpoints()[0]) // in place of the default, localhost:2379
	d.replace = strings.NewReplacer(
		"localhost:2379", strings.TrimPrefix(e.Endpoints()[0], "http://"),
		"http://localhost:8080", "http://"+address, "localhost:8080", address,
		"https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379", members)
	d.serve(t, binary, members, address)
	return d
}

// serve runs the exporter until the test ends.
func (d *sandbox) serve(t *testing.T, binary, members, address string) {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, binary, "--endpoints="+members, "--web.listen-address="+address)
	cmd.Env, cmd.Dir = d.env, d.dir
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { stop(); _ = cmd.Wait() })
	etcdtest.Eventually(t, 20*time.Second, "the exporter to listen", func() bool {
		c, err := net.Dial("tcp", address)
		if err == nil {
			_ = c.Close()
		}
		return err == nil
	})
}

// run runs the commands in a shell that stops at the first failure.
func (d *sandbox) run(t *testing.T, commands string) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute) // make build may have to compile everything
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", d.replace.Replace(commands))
	cmd.Dir, cmd.Env = d.dir, d.env
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s\noutput:\n%s", err, commands, out)
	}
}

// runCurl acts as curl if the program was started under that name, for machines
// without curl. It supports only what the documents use: GET, with -fsS.
func runCurl() {
	if filepath.Base(os.Args[0]) != "curl" {
		return
	}
	for _, url := range os.Args[1:] {
		if url == "-fsS" {
			continue
		}
		if !strings.Contains(url, "://") {
			url = "http://" + url
		}
		resp, err := http.Get(url) //nolint:noctx // the test ends this process
		if err == nil && resp.StatusCode >= http.StatusBadRequest {
			err = errors.New(resp.Status)
		}
		if err == nil {
			_, err = io.Copy(os.Stdout, resp.Body)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(22)
		}
	}
	os.Exit(0)
}
