package httpserver

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/internal/base/compress"
)

// Body is a response body that is fully buffered in memory, so that a slow client does not block the code
// that produced it.
type Body struct {
	contentEncoding string // Content-Encoding; "" if uncompressed
	bytes           []byte
}

// ReadBody buffers all data in from as the response body for r. It compresses the body if the client accepts
// compression.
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
	return &Body{contentEncoding: coding, bytes: buf.Bytes()}, err
}

// Send writes content as the response to r. It compresses the content if the client accepts compression.
func Send(w http.ResponseWriter, r *http.Request, content []byte) error {
	body, err := ReadBody(r, bytes.NewReader(content))
	if err == nil {
		body.Send(w)
	}
	return err
}

// SendGzipped is like Send, for content that is kept compressed. size is its original length. If the client does not
// accept compression, the content is expanded as the client reads it.
func SendGzipped(w http.ResponseWriter, r *http.Request, content []byte, size int) error {
	if coding, _ := compress.Coding(r); coding != "" {
		(&Body{contentEncoding: coding, bytes: content}).Send(w)
		return nil
	}

	plain, err := gzip.NewReader(bytes.NewReader(content))
	if err != nil {
		return err
	}
	release := hold(w, content)
	defer release()

	w.Header().Add("Vary", "Accept-Encoding")
	w.Header().Set("Content-Length", strconv.Itoa(size))
	_, _ = io.Copy(w, plain) // fails only if the client is gone
	return nil
}

// Send writes b to w and ignores write errors. Set any other headers before calling it.
func (b *Body) Send(w http.ResponseWriter) {
	h := w.Header()
	h.Add("Vary", "Accept-Encoding")
	if b.contentEncoding != "" {
		h.Set("Content-Encoding", b.contentEncoding)
	}
	h.Set("Content-Length", strconv.Itoa(len(b.bytes)))
	_, _ = w.Write(b.bytes)
}
