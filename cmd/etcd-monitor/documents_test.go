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

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/s3test"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const repo = "../.."

// TestCommandsOfDocumentsRunSuccessfully runs the commands in the documentation: all sh
// blocks, in order, in a directory like a checkout, with a real cluster and an
// exporter that monitors it, and an object store. Commands that need what a test does not have
// (another host, docker, openssl) are in text blocks.
func TestCommandsOfDocumentsRunSuccessfully(t *testing.T) {
	suite.Integration(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 3})
	s3test.Start(t, "bucket")
	d := newSandbox(t, e)

	ran := 0
	for _, b := range documentBlocks(t) {
		if b.language == "sh" {
			ran++
			t.Run(b.where, func(t *testing.T) { d.run(t, b.text) })
		}
	}
	if ran == 0 {
		t.Error("the documents have no commands")
	}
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

	suite.Starts(t, "etcd-monitor")
	binary := filepath.Join(d.dir, "bin", "etcd-monitor")
	etcdtest.OK(t, os.MkdirAll(filepath.Dir(binary), 0o755))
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
		resp, err := http.Get(url)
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
