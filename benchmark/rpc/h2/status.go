package h2

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"golang.org/x/net/http2"
	"google.golang.org/grpc/codes"
)

// outcomeOfTrailers converts a response's trailers to the outcome of the RPC.
func outcomeOfTrailers(h *headers, complete bool) outcome {
	if h.grpcStatus == "" {
		if h.status != "" && h.status != "200" {
			return nonGRPCOutcome(h)
		}
		return outcome{code: codes.Internal, message: "the server ended the call without a status"}
	}
	n, err := strconv.ParseUint(h.grpcStatus, 10, 32)
	switch {
	case err != nil:
		return outcome{code: codes.Unknown, message: fmt.Sprintf("malformed grpc-status %q", h.grpcStatus)}
	case n != uint64(codes.OK):
		return outcome{code: codes.Code(n), message: percentDecode(h.grpcMessage)}
	case !complete:
		return outcome{code: codes.Internal, message: "the server responded OK without a complete message"}
	}
	return outcome{}
}

// nonGRPCOutcome returns the outcome for a plain HTTP response. It uses gRPC's standard mapping from HTTP status
// codes to gRPC codes.
func nonGRPCOutcome(h *headers) outcome {
	code := codes.Unknown
	switch n, _ := strconv.Atoi(h.status); n {
	case http.StatusBadRequest:
		code = codes.Internal
	case http.StatusUnauthorized:
		code = codes.Unauthenticated
	case http.StatusForbidden:
		code = codes.PermissionDenied
	case http.StatusNotFound:
		code = codes.Unimplemented
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		code = codes.Unavailable
	}
	return outcome{code: code, message: fmt.Sprintf("not a gRPC server: HTTP status %q, content type %q", h.status, h.contentType)}
}

// isGRPC reports whether contentType is application/grpc or a variant such as application/grpc+proto.
func isGRPC(contentType string) bool {
	rest, ok := strings.CutPrefix(contentType, "application/grpc")
	return ok && (rest == "" || rest[0] == '+' || rest[0] == ';')
}

// outcomeOfReset converts the error code in an RST_STREAM frame to the outcome of the RPC.
func outcomeOfReset(code http2.ErrCode) outcome {
	o := outcome{code: codes.Internal, message: "the server reset the stream: " + code.String()}
	switch code {
	case http2.ErrCodeRefusedStream:
		o.code, o.unsent = codes.Unavailable, true
	case http2.ErrCodeCancel:
		o.code = codes.Canceled
	case http2.ErrCodeEnhanceYourCalm, http2.ErrCodeFlowControl:
		o.code = codes.ResourceExhausted
	case http2.ErrCodeInadequateSecurity:
		o.code = codes.PermissionDenied
	}
	return o
}

// percentDecode decodes the value of the grpc-message header. Invalid escapes are left unchanged.
func percentDecode(s string) string {
	i := strings.IndexByte(s, '%')
	if i < 0 {
		return s
	}
	var b strings.Builder
	for ; i >= 0; i = strings.IndexByte(s, '%') {
		b.WriteString(s[:i])
		if n, err := strconv.ParseUint(s[i+1:min(i+3, len(s))], 16, 8); err == nil && i+2 < len(s) {
			b.WriteByte(byte(n))
			s = s[i+3:]
			continue
		}
		b.WriteByte('%')
		s = s[i+1:]
	}
	b.WriteString(s)
	return b.String()
}
