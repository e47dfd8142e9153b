package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// The floor client is a minimal load generator that sends the same bytes as the others, and so gives a lower
// bound on their cost. It runs one goroutine per connection, which sends a new request for each response. It
// validates nothing, does not measure latency and works only against a healthy etcd.

// floorCommand is the first command-line argument that makes this program run as the floor client.
const floorCommand = "floor"

// floorConfig describes the load to generate. The floor process receives it as JSON in its second argument.
type floorConfig struct {
	Load, Endpoint string
	Ops            int
	Cert, Key      string // client certificate and key files; empty without TLS
}

// measureFloor runs the floor client in a separate process, because CPU time can be measured only for a whole process.
func measureFloor(ctx context.Context, o options, load string, c *etcdtest.Cluster) (measurement, error) {
	text, err := json.Marshal(floorConfig{load, c.Endpoints()[0], o.ops, c.ClientCert().CertFile, c.ClientCert().KeyFile})
	if err != nil {
		return measurement{}, err
	}
	self, err := os.Executable()
	if err != nil {
		return measurement{}, err
	}
	cmd := exec.CommandContext(ctx, self, floorCommand, string(text))
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return measurement{}, err
	}
	var m measurement
	_, err = fmt.Sscan(string(out), &m.clientCPU, &m.rate)
	return m, err
}

// runFloor is the entry point of the floor process. It generates the load that the JSON in text describes,
// then prints the CPU time per operation and the throughput.
func runFloor(text string) error {
	var o floorConfig
	if err := json.Unmarshal([]byte(text), &o); err != nil {
		return err
	}
	var left atomic.Int64
	left.Store(int64(o.Ops))
	all := make([]*floorConn, connections)
	for i := range all {
		var err error
		if all[i], err = dial(o, i, &left); err != nil {
			return err
		}
	}
	before, err := etcdtest.UsageOf(os.Getpid())
	if err != nil {
		return err
	}
	began := time.Now()
	done := make(chan error, len(all))
	for _, s := range all {
		go func() { done <- s.run() }()
	}
	for range all {
		if err := <-done; err != nil {
			return err
		}
	}
	took := time.Since(began)
	after, err := etcdtest.UsageOf(os.Getpid())
	fmt.Println(microsPerOp(after.CPU-before.CPU, o.Ops), float64(o.Ops)/took.Seconds())
	return err
}

// floorConn is an HTTP/2 connection of the floor client, with the state of its requests.
type floorConn struct {
	remainingOps               *atomic.Int64 // operations that remain to be started, shared by all connections
	conn                       net.Conn
	in, out                    []byte
	nextStreamID               uint32 // ID of the next HTTP/2 stream
	firstHeaders, laterHeaders []byte // HPACK-encoded headers of the first request and of later requests
	message                    []byte
	keySuffix                  []byte // the bytes within message that are changed to make each put's key unique
	inFlight                   int
}

func dial(o floorConfig, index int, left *atomic.Int64) (*floorConn, error) {
	scheme, host, _ := strings.Cut(o.Endpoint, "://")
	conn, err := (&net.Dialer{}).DialContext(context.Background(), "tcp", host)
	if err != nil {
		return nil, err
	}
	if scheme == "https" {
		pair, err := tls.LoadX509KeyPair(o.Cert, o.Key)
		if err != nil {
			return nil, err
		}
		conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{pair}, NextProtos: []string{http2.NextProtoTLS}}) // No verification is needed: this program started the member.
	}
	s := &floorConn{remainingOps: left, conn: conn, in: make([]byte, 0, 64<<10), nextStreamID: 1}
	var request proto.Message = &pb.RangeRequest{Key: []byte(readKey), Serializable: o.Load == "serializable read"}
	method := "Range"
	key := fmt.Appendf(nil, "floor/%02d/%023d", index, 0)
	if o.Load == "put" {
		method, request = "Put", &pb.PutRequest{Key: key, Value: bytes.Repeat([]byte("v"), 256)}
	}
	raw, err := proto.Marshal(request)
	if err != nil {
		return nil, err
	}
	s.message = append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(raw))), raw...)
	if at := bytes.Index(s.message, key); at >= 0 {
		s.keySuffix = s.message[at+len(key)-8 : at+len(key)]
	}
	var b bytes.Buffer
	headers := hpack.NewEncoder(&b)
	for _, block := range []*[]byte{&s.firstHeaders, &s.laterHeaders} {
		b.Reset()
		for _, h := range [][2]string{
			{":method", "POST"},
			{":scheme", scheme},
			{":path", "/etcdserverpb.KV/" + method},
			{":authority", host},
			{"content-type", "application/grpc"},
			{"te", "trailers"},
		} {
			if err := headers.WriteField(hpack.HeaderField{Name: h[0], Value: h[1]}); err != nil {
				return nil, err
			}
		}
		*block = bytes.Clone(b.Bytes())
	}
	s.out = append(s.out, http2.ClientPreface...)
	s.appendFrame(http2.FrameSettings, 0, 0, nil)
	s.appendFrame(http2.FrameWindowUpdate, 0, 0, []byte{0x7f, 0, 0, 0}) // a flow-control window large enough for all responses
	_, err = conn.Write(s.out)
	s.out = s.out[:0]
	return s, err
}

func (s *floorConn) appendFrame(t http2.FrameType, flags http2.Flags, id uint32, payload []byte) {
	n := len(payload)
	s.out = append(s.out, byte(n>>16), byte(n>>8), byte(n), byte(t), byte(flags))
	s.out = append(binary.BigEndian.AppendUint32(s.out, id), payload...)
}

// queueRequest queues the next request, if any operations remain.
func (s *floorConn) queueRequest() {
	n := s.remainingOps.Add(-1)
	if n < 0 {
		return
	}
	if s.keySuffix != nil {
		copy(s.keySuffix, strconv.FormatInt(1e7+n, 10))
	}
	headers := s.laterHeaders
	if s.nextStreamID == 1 {
		headers = s.firstHeaders
	}
	s.appendFrame(http2.FrameHeaders, http2.FlagHeadersEndHeaders, s.nextStreamID, headers)
	s.appendFrame(http2.FrameData, http2.FlagDataEndStream, s.nextStreamID, s.message)
	s.nextStreamID += 2
	s.inFlight++
}

func (s *floorConn) run() error {
	for range clients / connections {
		s.queueRequest()
	}
	for s.inFlight > 0 {
		if len(s.out) > 0 {
			if _, err := s.conn.Write(s.out); err != nil {
				return err
			}
			s.out = s.out[:0]
		}
		n, err := s.conn.Read(s.in[len(s.in):cap(s.in)])
		if err != nil {
			return err
		}
		s.in = s.in[:len(s.in)+n]
		if err := s.processFrames(); err != nil {
			return err
		}
	}
	return s.conn.Close()
}

// processFrames processes all complete frames in the read buffer.
func (s *floorConn) processFrames() error {
	const head = 9
	p := s.in
	for len(p) >= head {
		end := head + int(p[0])<<16 + int(p[1])<<8 + int(p[2])
		if len(p) < end {
			break
		}
		flags := http2.Flags(p[4])
		switch t := http2.FrameType(p[3]); {
		case t == http2.FrameHeaders && flags.Has(http2.FlagHeadersEndStream):
			s.inFlight--
			s.queueRequest()
		case t == http2.FrameSettings && !flags.Has(http2.FlagSettingsAck):
			s.appendFrame(t, http2.FlagSettingsAck, 0, nil)
		case t == http2.FramePing && !flags.Has(http2.FlagPingAck):
			s.appendFrame(t, http2.FlagPingAck, 0, p[head:end])
		case t == http2.FrameRSTStream, t == http2.FrameGoAway:
			return errors.New("the member ended a request")
		}
		p = p[end:]
	}
	s.in = s.in[:copy(s.in, p)]
	return nil
}
