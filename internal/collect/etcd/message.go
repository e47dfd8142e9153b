package etcd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// gRPC is HTTP/2 with a convention: a call is a POST, each message has a prefix
// of five bytes, and the outcome is in the trailers. This file is that
// convention.

const (
	// maxResponse bounds the size of a response. 4 MiB holds a list of tens of
	// thousands of members; etcd's own client would accept 2 GiB.
	maxResponse = 4 << 20
	// prefixSize is the size of the prefix: whether the message is compressed, and
	// its length.
	prefixSize  = 5
	contentType = "application/grpc"
)

var (
	// errCompressed: we never ask for compression.
	errCompressed = status.Error(codes.Internal, "the server sent a compressed response, although compression was not requested")
	errNoResponse = status.Error(codes.Internal, "the server ended the call without a response")
)

// encode returns the message with its prefix.
func encode(message any) ([]byte, error) {
	m, ok := message.(proto.Message)
	if !ok {
		return nil, status.Errorf(codes.Internal, "%T is not a protobuf message", message)
	}
	b, err := proto.MarshalOptions{}.MarshalAppend(make([]byte, prefixSize, prefixSize+proto.Size(m)), m)
	if err != nil {
		return nil, status.Errorf(codes.Internal, "encode the request: %v", err)
	}
	binary.BigEndian.PutUint32(b[1:], uint32(len(b)-prefixSize))
	return b, nil
}

// readPrefix returns the size of the next message, in bytes. It returns io.EOF if there is none.
func readPrefix(r io.Reader) (uint32, error) {
	var prefix [prefixSize]byte
	if _, err := io.ReadFull(r, prefix[:]); err != nil {
		return 0, err
	}
	if prefix[0] != 0 {
		return 0, errCompressed
	}
	return binary.BigEndian.Uint32(prefix[1:]), nil
}

// A partialDecoder reads a message of any size, and keeps only part of it.
type partialDecoder interface {
	decode(message io.Reader, size int64) error
}

// decodeUpTo reads one message of at most limit bytes. It returns io.EOF if there is none.
func decodeUpTo(r io.Reader, message any, limit int) error {
	size, err := readPrefix(r)
	if err != nil {
		return err
	}
	if partial, ok := message.(partialDecoder); ok {
		return partial.decode(io.LimitReader(r, int64(size)), int64(size))
	}
	if int64(size) > int64(limit) {
		return status.Errorf(codes.ResourceExhausted, "received message larger than max (%d vs. %d)", size, limit)
	}

	b := make([]byte, min(size, 64<<10)) // a length alone must not cost memory
	if _, err := io.ReadFull(r, b); err != nil {
		return errors.Join(io.ErrUnexpectedEOF, err)
	}
	if rest := int64(size) - int64(len(b)); rest > 0 {
		long := bytes.NewBuffer(b)
		if _, err := io.CopyN(long, r, rest); err != nil {
			return errors.Join(io.ErrUnexpectedEOF, err)
		}
		b = long.Bytes()
	}

	m, ok := message.(proto.Message)
	if !ok {
		return status.Errorf(codes.Internal, "%T is not a protobuf message", message)
	}
	if err := proto.Unmarshal(b, m); err != nil {
		return status.Errorf(codes.Internal, "decode the response: %v", err)
	}
	return nil
}

// baseHeaders are the headers of a call without metadata. Nothing may change them.
var baseHeaders = http.Header{
	"Content-Type": {contentType},
	"te":           {"trailers"}, // as it is sent, or net/http would convert it for every call
	"User-Agent":   {"etcd-monitor"},
}

// headers returns the headers of a call, with the metadata of ctx.
func headers(ctx context.Context) http.Header {
	md, _ := metadata.FromOutgoingContext(ctx)
	if len(md) == 0 {
		return baseHeaders
	}
	h := maps.Clone(baseHeaders)
	for key, values := range md {
		h[http.CanonicalHeaderKey(key)] = values
	}
	return h
}

// headerError returns the error of a response that is not one of gRPC, or whose
// headers already have the outcome of the call; nil if messages follow.
func headerError(r *http.Response) error {
	if _, ended := r.Header["Grpc-Status"]; ended {
		return cmp.Or(trailerError(r.Header), errNoResponse)
	}
	if r.StatusCode != http.StatusOK {
		return status.Errorf(codeOf(r.StatusCode), "unexpected HTTP status code received from server: %s", r.Status)
	}
	if r.Header.Get("Content-Type") == contentType {
		return nil
	}
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind != contentType && !strings.HasPrefix(kind, contentType+"+") {
		return status.Errorf(codes.Unknown, "received unexpected content-type %q", r.Header.Get("Content-Type"))
	}
	return nil
}

// trailerError returns the error in the trailers of a call, or nil if it succeeded.
func trailerError(trailer http.Header) error {
	text := trailer.Get("Grpc-Status")
	code, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return status.Errorf(codes.Internal, "the server ended the call without a valid status (%q)", text)
	}
	if codes.Code(code) == codes.OK {
		return nil
	}
	message := trailer.Get("Grpc-Message")
	if unescaped, err := url.PathUnescape(message); err == nil {
		message = unescaped
	}
	return status.Error(codes.Code(code), message)
}

// codeOf maps the HTTP status of a server or proxy that does not speak gRPC, as
// the specification of gRPC does.
func codeOf(httpStatus int) codes.Code {
	switch httpStatus {
	case http.StatusBadRequest:
		return codes.Internal
	case http.StatusUnauthorized:
		return codes.Unauthenticated
	case http.StatusForbidden:
		return codes.PermissionDenied
	case http.StatusNotFound:
		return codes.Unimplemented
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return codes.Unavailable
	}
	return codes.Unknown
}
