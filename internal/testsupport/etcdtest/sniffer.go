package etcdtest

import (
	"bufio"
	"bytes"
	"net/http"
	"strings"
)

// maxHeaderBytes is the maximum number of bytes to buffer while waiting for the end of an HTTP request header.
const maxHeaderBytes = 16 << 10

// sniffer inspects the requests on a connection between peers. It finds out
// which member opened the connection, and in which direction the connection
// carries raft messages. All peers use the same IP address, but identify
// themselves in a header, and all requests on a connection come from one
// member.
type sniffer struct {
	senderID     string // the dialling member's ID, in hex
	isRaftStream bool   // true for a Raft stream, in which the HTTP response carries the messages

	head []byte // the part of a request received so far
	done bool
}

// feed parses the next bytes of the connection. It returns true once, when they reveal which member opened
// the connection. On a nil sniffer it always returns false.
func (s *sniffer) feed(data []byte) bool {
	if s == nil || s.done {
		return false
	}
	s.head = append(s.head, data...)
	for {
		end := bytes.Index(s.head, []byte("\r\n\r\n"))
		if end < 0 {
			s.done = len(s.head) > maxHeaderBytes
			return false
		}
		r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(s.head[:end+4])))
		if err != nil {
			s.done = true
			return false
		}
		if s.senderID = r.Header.Get("X-Server-From"); s.senderID != "" {
			s.isRaftStream = strings.HasPrefix(r.URL.Path, "/raft/stream")
			s.done, s.head = true, nil
			return true
		}
		// This request does not name its sender. If it has no body, it is a health probe, and the next
		// request on the connection may name one. If it has a body, it is not a Raft message, so stop
		// inspecting.
		if s.done = r.ContentLength != 0; s.done {
			return false
		}
		s.head = s.head[end+4:]
	}
}
