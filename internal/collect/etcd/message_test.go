package etcd

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestTrailerErrorDecodesGRPCStatus(t *testing.T) {
	for _, test := range []struct {
		status, message string
		code            codes.Code
		text            string
	}{
		{"0", "", codes.OK, ""},
		{"14", "etcdserver: no leader", codes.Unavailable, "etcdserver: no leader"},
		{"2", "100%25 full%0A", codes.Unknown, "100% full\n"},
		{"2", "100% full", codes.Unknown, "100% full"}, // not escaped as it should be
		{"", "", codes.Internal, "without a valid status"},
		{"-1", "", codes.Internal, "without a valid status"},
	} {
		err := trailerError(http.Header{"Grpc-Status": {test.status}, "Grpc-Message": {test.message}})
		if s := status.Convert(err); s.Code() != test.code || !strings.Contains(s.Message(), test.text) {
			t.Errorf("status %q with message %q is %v", test.status, test.message, err)
		}
	}
}

// The server at a port of etcd may be a proxy or a web server.
func TestHeaderErrorMapsHTTPResponsesToCodes(t *testing.T) {
	const grpc = "application/grpc"
	for _, test := range []struct {
		status int
		header http.Header
		code   codes.Code
	}{
		{200, http.Header{"Content-Type": {grpc}}, codes.OK},
		{200, http.Header{"Content-Type": {grpc + "+proto; charset=utf-8"}}, codes.OK},
		{200, http.Header{"Content-Type": {"text/html"}}, codes.Unknown},
		{200, http.Header{"Content-Type": {"application/grpcweb"}}, codes.Unknown},
		{200, http.Header{"Content-Type": {grpc}, "Grpc-Status": {"16"}}, codes.Unauthenticated},
		{200, http.Header{"Content-Type": {grpc}, "Grpc-Status": {"0"}}, codes.Internal},
		{401, nil, codes.Unauthenticated},
		{403, nil, codes.PermissionDenied},
		{404, nil, codes.Unimplemented},
		{500, nil, codes.Unknown},
		{503, nil, codes.Unavailable},
	} {
		if got := status.Code(headerError(&http.Response{StatusCode: test.status, Header: test.header})); got != test.code {
			t.Errorf("%d with %v is %v, want %v", test.status, test.header, got, test.code)
		}
	}
}

// FuzzDecode: any input gives a message, io.EOF or an error, and takes no more
// memory than its size.
func FuzzDecode(f *testing.F) {
	whole, err := encode(&pb.StatusResponse{Version: "3.7.3", Leader: 1})
	etcdtest.OK(f, err)
	f.Add(whole)
	f.Add(whole[:len(whole)-1])
	f.Add([]byte{})
	f.Add([]byte{0, 0, 0, 0, 0})
	f.Add([]byte{1, 0, 0, 0, 0})
	f.Add([]byte{0, 0xff, 0xff, 0xff, 0xff})
	f.Add([]byte{0, 0, 0x40, 0, 0, 1})
	f.Fuzz(func(t *testing.T, sent []byte) {
		var got pb.StatusResponse
		r := bytes.NewReader(sent)
		err := decodeUpTo(r, &got, maxResponse)
		switch {
		case err == nil:
			var want pb.StatusResponse
			if proto.Unmarshal(sent[prefixSize:len(sent)-r.Len()], &want) != nil || !proto.Equal(&got, &want) {
				t.Errorf("%x is decoded as %v", sent, &got)
			}
		case errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) && len(sent) > 0:
			t.Errorf("%x is treated as the end", sent)
		case len(sent) == 0 && !errors.Is(err, io.EOF):
			t.Errorf("empty input gives %v", err)
		}
	})
}
