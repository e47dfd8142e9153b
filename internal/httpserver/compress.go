package httpserver

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/internal/base/compress"
)

// Body is a complete response in memory, so that a slow client does not block its source.
type Body struct {
	coding string // "" for none
	bytes  []byte
}

// ReadBody reads the response to r completely, and compresses it if the client accepts
// that.
func ReadBody(r *http.Request, from io.Reader) (*Body, error) {
	coding, writer := compress.Coding(r)
	var buf bytes.Buffer
	if coding == "" {
		_, err := buf.ReadFrom(from)
		return &Body{bytes: buf.Bytes()}, err
	}
	z := writer(&buf)
	_, err := io.Copy(z, from)
	err = errors.Join(err, z.Close())
	return &Body{coding: coding, bytes: buf.Bytes()}, err
}

// Send sends content as the response to r, compressed if the client accepts that.
func Send(w http.ResponseWriter, r *http.Request, content []byte) error {
	body, err := ReadBody(r, bytes.NewReader(content))
	if err == nil {
		body.Send(w)
	}
	return err
}

// Send sends b. Set other headers before. Errors of the connection are ignored.
func (b *Body) Send(w http.ResponseWriter) {
	h := w.Header()
	h.Add("Vary", "Accept-Encoding")
	if b.coding != "" {
		h.Set("Content-Encoding", b.coding)
	}
	h.Set("Content-Length", strconv.Itoa(len(b.bytes)))
	_, _ = w.Write(b.bytes)
}
