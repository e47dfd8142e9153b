package etcd

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
	"testing/iotest"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// encodedChanges returns a response with this many changes in revision 7, as it is sent.
func encodedChanges(t testing.TB, changes int, fragment bool) []byte {
	t.Helper()
	response := &pb.WatchResponse{Header: &pb.ResponseHeader{ClusterId: 1, Revision: 9}, Fragment: fragment}
	for i := range changes {
		kv := &mvccpb.KeyValue{Key: fmt.Append(nil, "keys/", i), Value: []byte("value"), ModRevision: 7}
		response.Events = append(response.Events, &mvccpb.Event{Kv: kv})
	}

	sent, err := encode(response)
	etcdtest.OK(t, err)
	return sent
}

// The parts of a response are small and have every change once. Only the last part of a batch completes its revision.
func TestWatchReaderSplitsLargeResponses(t *testing.T) {
	const changes = 20_000
	body := bytes.NewReader(append(encodedChanges(t, changes, true), encodedChanges(t, changes, false)...))

	var reader watchReader
	for read := 0; read < 2*changes; {
		etcdtest.OK(t, reader.next(body))
		if size := proto.Size(reader.part); size > 2*watchPartSize {
			t.Fatalf("a part has %d bytes", size)
		}

		for _, event := range reader.part.Events {
			if string(event.Kv.Key) != fmt.Sprint("keys/", read%changes) || len(event.Kv.Value) > 0 {
				t.Fatalf("change %d is %v", read, event)
			}
			read++
		}

		want := Position{Cluster: 1, Revision: 7}
		if read == 2*changes {
			want.Revision++
		}
		if got := (Position{}).after(reader.part); got != want {
			t.Fatalf("after %d changes, the position is %v, want %v", read, got, want)
		}
	}
}

// FuzzWatchReader: no input causes a panic, and a response that breaks off is never taken for the end of the stream.
func FuzzWatchReader(f *testing.F) {
	whole := encodedChanges(f, 2, true)
	for length := range len(whole) + 1 {
		f.Add(whole[:length])
	}
	f.Add([]byte{0, 0, 0, 0, 3, 0x0a, 0xff, 0xff})
	f.Add([]byte{0, 0xff, 0xff, 0xff, 0xff, 0x5a, 0xff, 0xff, 0xff, 0x7f})

	f.Fuzz(func(t *testing.T, sent []byte) {
		err := new(watchReader).next(bytes.NewReader(sent))
		ended := errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF)
		truncated := len(sent) < len(whole) && bytes.HasPrefix(whole, sent)
		if ended != (len(sent) == 0) || truncated && err == nil {
			t.Errorf("%x gives %v", sent, err)
		}
	})
}

// FuzzWatchReaderAgreesWithProtobuf: a response that both decoders accept has the same changes and ends at the same
// position, however the network cuts it up.
func FuzzWatchReaderAgreesWithProtobuf(f *testing.F) {
	long := &mvccpb.KeyValue{Key: bytes.Repeat([]byte("k"), maxWatchedKey+1), ModRevision: 7}
	deletions, err := encode(&pb.WatchResponse{Events: []*mvccpb.Event{{Type: mvccpb.Event_DELETE, Kv: long, PrevKv: long}}})
	etcdtest.OK(f, err)
	f.Add(deletions)
	f.Add(encodedChanges(f, 2, true))
	f.Add(encodedChanges(f, 2, false))

	f.Fuzz(func(t *testing.T, sent []byte) {
		want := &pb.WatchResponse{}
		if len(sent) > watchPartSize || decodeUpTo(bytes.NewReader(sent), want, len(sent)) != nil {
			return
		}
		var reader watchReader
		if err := reader.next(iotest.OneByteReader(bytes.NewReader(sent))); err != nil {
			return
		}

		same := func(got, want *mvccpb.Event) bool {
			key := want.GetKv().GetKey()
			return got.Type == want.Type && got.GetKv().GetModRevision() == want.GetKv().GetModRevision() &&
				bytes.Equal(got.GetKv().GetKey(), key[:min(len(key), maxWatchedKey)])
		}
		if got := reader.part; !slices.EqualFunc(got.Events, want.Events, same) || (Position{}).after(got) != (Position{}).after(want) {
			t.Errorf("%x gives %v, want %v", sent, got, want)
		}
	})
}
