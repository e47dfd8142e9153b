package etcd

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// TestBrokenTLSFilesAreLoggedOnce: if a file breaks, its last good content stays in
// use. This is logged once when it begins and once when it ends, not at each
// handshake.
func TestBrokenTLSFilesAreLoggedOnce(t *testing.T) {
	t.Parallel()
	ca, err := etcdtest.NewCA(t.TempDir(), "ca")
	etcdtest.OK(t, err)
	pair, err := ca.Issue(etcdtest.Cert{Name: "monitor"})
	etcdtest.OK(t, err)
	replace := func(path, by string) {
		t.Helper()
		content, err := os.ReadFile(by)
		etcdtest.OK(t, err)
		etcdtest.OK(t, os.WriteFile(path, content, 0o600))
	}
	caFile, certFile := filepath.Join(t.TempDir(), "ca.pem"), filepath.Join(t.TempDir(), "cert.pem")
	replace(caFile, ca.File)
	replace(certFile, pair.CertFile)
	var log bytes.Buffer
	trust, err := newTrust(config.TLS{CAFile: caFile, CertFile: certFile, KeyFile: pair.KeyFile}, slog.New(slog.NewTextHandler(&log, nil)))
	etcdtest.OK(t, err)
	handshakes := func(wantBroken, wantAgain int) {
		t.Helper()
		for range 3 {
			roots, err := trust.currentRoots()
			if err != nil || roots == nil {
				t.Errorf("CAs %v, %v", roots, err)
			}
			if own, err := trust.currentPair(); err != nil || len(own.Certificate) == 0 {
				t.Errorf("certificate %v, %v", own, err)
			}
		}
		broken, again := strings.Count(log.String(), "level=ERROR"), strings.Count(log.String(), "is valid again")
		if broken != wantBroken || again != wantAgain {
			t.Errorf("logged %d failures and %d recoveries, want %d and %d:\n%s", broken, again, wantBroken, wantAgain, log.String())
		}
	}
	handshakes(0, 0)
	etcdtest.OK(t, os.WriteFile(caFile, []byte("half of a"), 0o600))
	handshakes(1, 0)
	etcdtest.OK(t, os.Remove(certFile))
	handshakes(2, 0)
	etcdtest.OK(t, os.Remove(caFile)) // broken in another way
	handshakes(3, 0)
	replace(caFile, ca.File)
	replace(certFile, pair.CertFile)
	handshakes(3, 2)
	for _, file := range []string{caFile, certFile} {
		if !strings.Contains(log.String(), file) {
			t.Errorf("%s is not named", file)
		}
	}
}
