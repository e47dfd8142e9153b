package etcd

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

const (
	// maxWatchedKey is how many bytes of a key are kept, which is more than any event shows.
	maxWatchedKey = 4 << 10
	// watchPartSize is how many bytes of a response, not counting values, make up one part.
	watchPartSize = 64 << 10
)

var errMalformed = status.Error(codes.Internal, "decode the response: it is malformed")

// watchReader decodes the responses of a watch while they arrive. It discards the values and returns the rest in
// parts, so that the memory it needs does not depend on the size of a response.
//
// No limit on that size would do, because a watch that fails meets the same response when it resumes. A member
// splits a response at its --max-request-bytes plus 512 KiB, but never splits an event (sendFragments in etcd's
// server/etcdserver/api/v3rpc/watch.go), and that flag has no maximum. etcd's gRPC proxy ignores the request for
// fragments, and sends up to 1,000 revisions at once (watchBatchMaxRevs in server/storage/mvcc/watcher_group.go).
type watchReader struct {
	part *pb.WatchResponse // the latest part, which is marked as a fragment if more of its batch follows

	unread     fieldReader // the rest of the current response
	isFragment bool        // whether the member marked the current response as a fragment
}

// next reads the next part. It returns io.EOF if the stream has ended between two responses.
func (w *watchReader) next(body io.Reader) error {
	part := &pb.WatchResponse{}
	if w.unread.N > 0 {
		part.Header, part.Fragment = w.part.Header, w.isFragment // etcd sends both ahead of the events.
	} else {
		size, err := readPrefix(body)
		if err != nil {
			return err
		}
		w.unread.R, w.unread.N = bufio.NewReader(io.LimitReader(body, int64(size))), int64(size)
	}

	fields, err := w.unread.readFields(part.ProtoReflect().Descriptor())
	if errors.Is(err, errMalformed) {
		return err
	}
	if err != nil {
		return errors.Join(io.ErrUnexpectedEOF, err)
	}
	if err := (proto.UnmarshalOptions{Merge: true}).Unmarshal(fields, part); err != nil {
		return status.Errorf(codes.Internal, "decode the response: %v", err)
	}

	w.part, w.isFragment = part, part.Fragment
	part.Fragment = part.Fragment || w.unread.N > 0
	return nil
}

// fieldReader reads the fields of a protobuf message, of which N bytes are left.
type fieldReader struct {
	io.LimitedReader

	buffer [1]byte
}

// ReadByte implements io.ByteReader.
func (f *fieldReader) ReadByte() (byte, error) {
	if f.N == 0 {
		return 0, errMalformed
	}
	_, err := io.ReadFull(f, f.buffer[:])
	return f.buffer[0], err
}

// readFields returns the encoded fields up to the end of the message, or until they fill a part.
func (f *fieldReader) readFields(message protoreflect.MessageDescriptor) ([]byte, error) {
	var fields []byte
	for f.N > 0 && len(fields) < watchPartSize {
		tag, err := binary.ReadUvarint(f)
		if err != nil {
			return nil, err
		}
		n, err := binary.ReadUvarint(f) // This is the field's value, or its length.
		if err != nil {
			return nil, err
		}

		fields = protowire.AppendVarint(fields, tag)
		switch number, kind := protowire.DecodeTag(tag); {
		case kind == protowire.VarintType:
			fields = protowire.AppendVarint(fields, n)
		case kind == protowire.BytesType && n <= uint64(f.N):
			content, err := f.readContent(message.Fields().ByNumber(number), int64(n))
			if err != nil {
				return nil, err
			}
			fields = protowire.AppendBytes(fields, content)
		default:
			return nil, errMalformed
		}
	}
	return fields, nil
}

// readContent reads a field of size bytes, and returns what is kept of it. field is nil if it is unknown.
func (f *fieldReader) readContent(field protoreflect.FieldDescriptor, size int64) ([]byte, error) {
	if field != nil && field.Message() != nil {
		inner := &fieldReader{R: f, N: size}
		fields, err := inner.readFields(field.Message())
		if err == nil && inner.N > 0 {
			return nil, errMalformed // No header or event fills a part on its own.
		}
		return fields, err
	}

	var kept []byte
	if field != nil && field.Name() != "value" {
		kept = make([]byte, min(size, maxWatchedKey))
	}
	if _, err := io.ReadFull(f, kept); err != nil {
		return nil, err
	}

	_, err := io.CopyN(io.Discard, f, size-int64(len(kept)))
	return kept, err
}
