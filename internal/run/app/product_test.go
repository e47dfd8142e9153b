package app

import (
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// product is a running release binary.
type product struct {
	pid int
	url string
}

// build builds the binary as make build does, and installs it.
func build(t testing.TB) string {
	t.Helper()
	binary := buildtest.Program(t, buildtest.Exporter)
	// Programs are unpacked from an archive, in small pieces. Of a file that was written in large
	// ones, the kernel maps up to twice as much.
	from, err := os.Open(binary)
	etcdtest.OK(t, err)
	defer from.Close()
	installed, err := os.OpenFile(binary+"-installed", os.O_CREATE|os.O_WRONLY, 0o755)
	etcdtest.OK(t, err)
	_, err = io.CopyBuffer(struct{ io.Writer }{installed}, struct{ io.Reader }{from}, make([]byte, 32<<10))
	etcdtest.OK(t, errors.Join(err, installed.Close()))
	return installed.Name()
}

// run starts the binary, waits until it serves, and stops it with the test.
func run(t testing.TB, binary string, flags ...string) product {
	t.Helper()
	suite.Starts(t, binary)

	addr, err := freeport.Addr()
	etcdtest.OK(t, err)
	cmd := exec.Command(binary, append([]string{"--web.listen-address=" + addr, "--log.level=warn"}, flags...)...)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	etcdtest.OK(t, etcdtest.StartCommand(cmd))
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	p := product{cmd.Process.Pid, "http://" + addr}
	etcdtest.Eventually(t, 2*time.Minute, "the exporter is ready", func() bool {
		resp, err := http.Get(p.url + "/-/ready")
		if err != nil {
			return false
		}
		return resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	})
	return p
}

// scrape reads the whole exposition, and keeps the connection.
func (p product) scrape(t testing.TB) []byte {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, p.url+"/metrics", nil)
	etcdtest.OK(t, err)
	req.Header.Set("Accept-Encoding", "gzip") // as Prometheus does; the time to decompress does not count
	resp, err := http.DefaultClient.Do(req)
	etcdtest.OK(t, err)
	body, err := io.ReadAll(resp.Body)
	etcdtest.OK(t, err)
	etcdtest.OK(t, resp.Body.Close())
	if resp.StatusCode != http.StatusOK {
		t.Fatalf("GET /metrics: %s", resp.Status)
	}
	return body
}
