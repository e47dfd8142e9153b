package benchmark

import (
	"bufio"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/http2"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// replyTreatment decides what happens to the next reply.
type replyTreatment func() (delay time.Duration, fail bool)

// replyRelay forwards connections to a member, and can delay or fail single gRPC replies.
type replyRelay struct {
	listener  net.Listener
	treatment atomic.Pointer[replyTreatment]
}

func startReplyRelay(t *testing.T, target string) *replyRelay {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	etcdtest.OK(t, err)
	r := &replyRelay{listener: listener}
	r.treatReplies(func() (time.Duration, bool) { return 0, false })

	var running sync.WaitGroup
	t.Cleanup(func() {
		_ = listener.Close()
		running.Wait()
	})
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { r.forward(client, target) })
		}
	})
	return r
}

func (r *replyRelay) Endpoints() []string { return []string{r.listener.Addr().String()} }

func (r *replyRelay) treatReplies(treatment replyTreatment) { r.treatment.Store(&treatment) }

// forward serves one connection until either side closes it. The benchmark reports any error on the way.
func (r *replyRelay) forward(client net.Conn, target string) {
	var sending sync.WaitGroup
	defer sending.Wait()
	defer func() { _ = client.Close() }()

	requests := bufio.NewReader(client)
	method, _ := requests.Peek(3)
	isHTTP2 := string(method) == http2.ClientPreface[:3]

	member, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	sending.Go(func() {
		_, _ = io.Copy(member, requests)
		_ = member.Close()
	})

	if isHTTP2 {
		r.copyFrames(bufio.NewWriter(client), bufio.NewReader(member))
	} else {
		_, _ = io.Copy(client, member)
	}
}

func (r *replyRelay) copyFrames(to *bufio.Writer, from *bufio.Reader) {
	framer := http2.NewFramer(to, nil)
	var payload []byte
	for {
		header, err := http2.ReadFrameHeader(from)
		if err != nil {
			return
		}
		payload = slices.Grow(payload[:0], int(header.Length))[:header.Length]
		if _, err := io.ReadFull(from, payload); err != nil {
			return
		}

		// The trailers complete a reply. They follow even a reset, because they update the table of headers.
		if header.Type == http2.FrameHeaders && header.Flags.Has(http2.FlagHeadersEndStream) {
			delay, fail := (*r.treatment.Load())()
			time.Sleep(delay)
			if fail {
				_ = framer.WriteRSTStream(header.StreamID, http2.ErrCodeInternal)
			}
		}

		// The writer keeps its first error for Flush.
		_ = framer.WriteRawFrame(header.Type, header.Flags, header.StreamID, payload)
		if from.Buffered() == 0 && to.Flush() != nil {
			return
		}
	}
}
