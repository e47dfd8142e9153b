//go:build unix

package textfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// TestRepeatedReadsRejectNamedPipes covers the readers that are used for each handshake, login or request.
func TestRepeatedReadsRejectNamedPipes(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}

	failure := func(_ any, err error) string { return fmt.Sprint(err) }
	for name, got := range map[string]string{
		"ReadRegular": failure(ReadRegular(pipe, MaxPEMBytes)), "Secret": failure(Secret(pipe)), "ReadPEM": failure(ReadPEM(pipe)),
		"ReadPool": failure(ReadPool(pipe)), "ReadCertificates": failure(ReadCertificates(pipe)), "ReadKeyPair": failure(ReadKeyPair(pipe, pipe)),
	} {
		if !strings.Contains(got, pipe+": not a regular file") {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// TestReadPoolAcceptsInheritedPipe: ctl accepts --cacert=<(...).
func TestReadPoolAcceptsInheritedPipe(t *testing.T) {
	out, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = out.Close() }()
	cert, _ := certificate(t, "a")
	if _, err := in.WriteString(cert); err != nil {
		t.Fatal(err)
	}
	_ = in.Close()

	if _, err := ReadPool(fmt.Sprintf("/dev/fd/%d", out.Fd())); err != nil {
		t.Error(err)
	}
}
