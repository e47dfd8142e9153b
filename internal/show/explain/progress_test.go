package explain

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"time"
)

func TestProgressLineIsDrawnAndErased(t *testing.T) {
	p := &Progress{Total: 4096}
	if _, err := io.Copy(io.Discard, p.Count(t.Context(), strings.NewReader(strings.Repeat("x", 1024)))); err != nil {
		t.Fatal(err)
	}

	screen, terminal := io.Pipe()
	stop := p.Show(terminal, time.Millisecond)
	first := make([]byte, 100)
	n, _ := screen.Read(first)
	go func() {
		stop()
		terminal.Close()
	}()
	rest, _ := io.ReadAll(screen)
	if !bytes.Contains(first[:n], []byte("1 KiB of 4 KiB (25%)")) || !bytes.HasSuffix(rest, []byte("   \r")) {
		t.Errorf("got %q, then %q", first[:n], rest)
	}
}
