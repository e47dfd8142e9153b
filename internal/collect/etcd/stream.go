package etcd

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// stream is a call with several messages, in one direction or both.
type stream struct {
	ctx      context.Context // of the caller
	end      context.CancelFunc
	requests *io.PipeWriter
	answered chan struct{} // closed when the fields below are set
	response *http.Response
	err      error // why there is no response

	channel *channel
	link    *link
	method  string
	limit   int // of a response, in bytes
}

// NewStream implements grpc.ClientConnInterface. The stream ends with ctx, or when
// RecvMsg returns an error.
func (c *channel) NewStream(ctx context.Context, _ *grpc.StreamDesc, method string, options ...grpc.CallOption) (grpc.ClientStream, error) {
	c.calls.add(method)
	l, conn, err := c.connect(ctx)
	if err != nil {
		return nil, err
	}

	body, requests := io.Pipe()
	own, end := context.WithCancel(ctx)
	s := &stream{ctx: ctx, end: end, requests: requests, answered: make(chan struct{}), channel: c, link: l, method: method, limit: responseLimit(options)}

	request := c.request(own, method, body, -1)
	context.AfterFunc(own, func() {
		_ = requests.CloseWithError(own.Err()) // net/http may be waiting for the next message
		l.release()
	})

	started := c.background.Go(func() { // etcd answers only after the first message
		defer close(s.answered)
		s.response, s.err = conn.RoundTrip(request)
		if s.err != nil {
			s.err = c.explain(ctx, l, s.err)
		}
	})
	if !started {
		end()
		return nil, status.Error(codes.Canceled, "the connection is closed")
	}
	return s, nil
}

// SendMsg implements grpc.ClientStream.
func (s *stream) SendMsg(message any) error {
	b, err := encode(message)
	if err != nil {
		return err
	}
	if _, err := s.requests.Write(b); err != nil {
		return io.EOF // as documented: RecvMsg returns the reason
	}
	return nil
}

// CloseSend implements grpc.ClientStream.
func (s *stream) CloseSend() error { return s.requests.Close() }

// RecvMsg implements grpc.ClientStream.
func (s *stream) RecvMsg(message any) error {
	<-s.answered
	err := s.err
	if err == nil {
		err = headerError(s.response)
	}
	if err == nil {
		err = s.decode(message)
		if err == nil {
			return nil
		}
		err = cmp.Or(s.channel.ended(s.ctx, s.link, s.response, err), io.EOF)
	}
	s.end()
	return explainError(s.method, err)
}

// decode reads the next response into a protobuf message, or the next part of one into a watchReader.
func (s *stream) decode(message any) error {
	if w, ok := message.(*watchReader); ok {
		return w.next(s.response.Body)
	}
	return decodeUpTo(s.response.Body, message, s.limit)
}

// Header implements grpc.ClientStream.
func (s *stream) Header() (metadata.MD, error) {
	return nil, errors.New("response headers are not available on this stream")
}

// Trailer implements grpc.ClientStream.
func (s *stream) Trailer() metadata.MD { return nil }

// Context implements grpc.ClientStream.
func (s *stream) Context() context.Context { return s.ctx }
