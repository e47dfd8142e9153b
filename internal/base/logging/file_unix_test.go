//go:build unix

package logging

import (
	"io"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
)

func TestPipeIsNotRotated(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "pipe")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}

	var reading sync.WaitGroup
	defer reading.Wait()
	reader, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	const lines, length = 3, 400 << 10
	reading.Go(func() { _, _ = io.CopyN(io.Discard, reader, lines*length) })

	f, err := File{Path: path, MaxSize: 1}.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for range lines {
		if _, err := f.Write(make([]byte, length)); err != nil {
			t.Error(err)
		}
	}

	if files, err := os.ReadDir(dir); err != nil || len(files) != 1 {
		t.Errorf("want only the pipe: %v, %v", files, err)
	}
}
