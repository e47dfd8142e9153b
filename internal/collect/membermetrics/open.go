package membermetrics

// This file passes a member's metrics on as text, for /proxy.

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// Open requests the member's own metrics, as text of at most 4 MiB. Reading them to the end
// also updates the digest and the quota, or fails if they are another member's. The caller must close the reader.
//
// The caller needs a response of its own and sets its pace, so it neither waits for other requests nor holds them up.
func (r *Reader) Open(ctx context.Context, member cluster.ID) (io.ReadCloser, error) {
	s, err := r.sourceOf(ctx, member)
	if err != nil {
		return nil, err
	}

	ctx, cancel := r.untilClosed(ctx)
	at := time.Now()
	body, err := r.open(ctx, s)
	if err != nil {
		cancel()
		r.lookElsewhere(s)
		return nil, err
	}

	done := func(e exposition) error {
		r.mu.Lock()
		defer r.mu.Unlock()

		err := r.accept(s, e, at)
		r.storeDigest(s, e, at, at, err)
		if err != nil {
			s.dropConnection()
			return err
		}
		if s.member() != member {
			return errOtherMember
		}
		return nil
	}
	return &parsingBody{ReadCloser: etcd.OnClose(body, cancel), parser: newParser(r.memberIDs()), done: done}, nil
}

// sourceOf returns the source of the member's metrics. If it is not known, it first identifies all
// sources whose member is unknown.
func (r *Reader) sourceOf(ctx context.Context, member cluster.ID) (*source, error) {
	if s := r.bestSource(member); s != nil {
		return s, nil
	}

	for pending, ended := r.identify(); ; pending-- {
		if s := r.bestSource(member); s != nil {
			return s, nil
		}
		if pending == 0 {
			return nil, errNoSource
		}

		if !background.Await(ctx, ended) {
			return nil, ctx.Err()
		}
	}
}

// bestSource returns the member's source that has gone longest without a failure, or nil if it has none.
func (r *Reader) bestSource(member cluster.ID) (best *source) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.sources {
		if s.member() == member && (best == nil || s.failed.Before(best.failed)) {
			best = s
		}
	}
	return best
}

// identify has the sources that count as no member's read in the background, sharing any request in progress.
// The channel receives a value as each is done.
func (r *Reader) identify() (asked int, ended chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()

	ended = make(chan struct{}, len(r.sources))
	for _, s := range r.sources {
		if s.member() == 0 {
			r.ask(r.ctx, s, Want{MaxAge: r.opts.Timeout, Priority: Immediate}, func() { ended <- struct{}{} })
			asked++
		}
	}
	return asked, ended
}

// lookElsewhere records that a source has failed, and identifies the unknown ones. An upgrade may have moved the
// metrics to another of the configured ports.
func (r *Reader) lookElsewhere(broken *source) {
	r.mu.Lock()
	broken.failed = time.Now()
	r.mu.Unlock()

	r.identify()
}

// parsingBody is a response body that is parsed while the caller reads it. The result is dropped
// unless the caller reads to the end.
type parsingBody struct {
	io.ReadCloser
	parser *parser // nil after the end or an error
	done   func(exposition) error
}

func (s *parsingBody) Read(p []byte) (int, error) {
	n, err := s.ReadCloser.Read(p)
	if s.parser == nil {
		return n, err
	}
	_, _ = s.parser.Write(p[:n]) // It never fails.
	if errors.Is(err, io.EOF) {
		if e, invalid := s.parser.finish(); invalid == nil {
			err = cmp.Or(s.done(e), err)
		}
	}
	if err != nil {
		s.parser = nil
	}
	return n, err
}
