// Package s3test starts an S3-compatible server for tests.
package s3test

import (
	"bytes"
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
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Access keys of the server.
const (
	AccessKey = "monitor"
	SecretKey = "monitor-secret"
)

// Server is a server on a loopback address that runs until the test ends.
type Server struct {
	URL string
	Dir string // data directory, with one subdirectory per bucket and one file per object

	t      testing.TB
	binary string
	args   []string
	logs   bytes.Buffer
	cmd    *exec.Cmd
}

// Start starts a server with the given buckets and points the AWS_ environment variables at it.
func Start(t testing.TB, buckets ...string) *Server {
	t.Helper()
	suite.Starts(t, "an object store")

	address := freeport.For(t)
	dir, meta := t.TempDir(), t.TempDir()
	s := &Server{URL: "http://" + address, Dir: dir, t: t, binary: buildtest.Tool(t, "versitygw"), args: []string{
		"--access=" + AccessKey, "--secret=" + SecretKey, "--port=" + address, "--quiet", "--iam-dir=" + t.TempDir(), // without --iam-dir, an unknown access key gets the wrong error code
		"posix", "--sidecar=" + meta, dir, // keep metadata in files, as not every file system has extended attributes
	}}
	for _, b := range buckets {
		etcdtest.OK(t, os.Mkdir(filepath.Join(dir, b), 0o700))
	}
	SetAWSEnv(t, s.URL)
	t.Cleanup(func() {
		s.Kill()
		if t.Failed() {
			t.Logf("versitygw: %s", s.logs.String())
		}
	})
	s.Restart()
	return s
}

// SetAWSEnv clears the user's AWS_ environment variables. Unless url is empty, it then points them at that
// URL, with the access keys of a [Server].
func SetAWSEnv(t testing.TB, url string) {
	t.Helper()
	for _, kv := range os.Environ() {
		if name, _, _ := strings.Cut(kv, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("AWS_CONFIG_FILE", os.DevNull) // ignore the user's own AWS profiles
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", os.DevNull)
	if url == "" {
		return
	}
	t.Setenv("AWS_ENDPOINT_URL", url)
	t.Setenv("AWS_ACCESS_KEY_ID", AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", SecretKey)
}

// Restart starts the server again, with its data.
func (s *Server) Restart() {
	s.t.Helper()
	s.Kill()
	s.cmd = exec.Command(s.binary, s.args...)
	s.cmd.Stdout, s.cmd.Stderr = &s.logs, &s.logs
	etcdtest.OK(s.t, etcdtest.StartCommand(s.cmd))
	etcdtest.Eventually(s.t, 30*time.Second, "the object store to listen", s.isResponding)
}

// Kill stops the server at once, as a power failure does.
func (s *Server) Kill() {
	if s.cmd == nil {
		return
	}
	_ = s.cmd.Process.Kill()
	_ = s.cmd.Wait()
	s.cmd = nil
}

// isResponding reports whether the server is responding. The probe is unsigned and gets rejected, which counts as
// a response.
func (s *Server) isResponding() bool {
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.URL, nil)
	etcdtest.OK(s.t, err)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return false
	}
	return resp.Body.Close() == nil
}
