package api

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// maxConcurrentProxyReads is the capacity of each semaphore in proxySlots.
	maxConcurrentProxyReads = 16
	// A member is late if it has not sent proxyHeadBytes of its metrics within proxyPatience.
	proxyHeadBytes = 4 << 10
	proxyPatience  = 100 * time.Millisecond
	// proxyBodyPatience is how long a member that began promptly keeps its slot, in case it stalls midway.
	proxyBodyPatience = time.Second
)

var errBusy = errors.New("too many concurrent requests for member metrics")

// proxySlots limits the memory for /proxy without letting silent members block other clusters. A request needs
// a prompt or a late slot to begin buffering metrics, but neither to wait for a late member.
type proxySlots struct {
	prompt, late chan struct{}

	mu        sync.Mutex               // guards byCluster
	byCluster map[string]chan struct{} // limits the open requests to each cluster
}

func newProxySlots() *proxySlots {
	return &proxySlots{
		prompt:    make(chan struct{}, maxConcurrentProxyReads),
		late:      make(chan struct{}, maxConcurrentProxyReads),
		byCluster: map[string]chan struct{}{},
	}
}

func (p *proxySlots) ofCluster(name string) chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byCluster[name] == nil {
		p.byCluster[name] = make(chan struct{}, maxConcurrentProxyReads)
	}
	return p.byCluster[name]
}

// proxyTurn holds the slots of one request.
type proxyTurn struct {
	slots    *proxySlots
	held     []chan struct{}
	patience *time.Timer // frees the prompt slot, unless it is stopped
}

// awaitTurn waits until a request may be sent to the named cluster. The caller must end the turn.
func (p *proxySlots) awaitTurn(ctx context.Context, name string) (*proxyTurn, error) {
	ofCluster := p.ofCluster(name)
	if err := takeSlot(ctx, ofCluster); err != nil {
		return nil, err
	}
	if err := takeSlot(ctx, p.prompt); err != nil {
		<-ofCluster
		return nil, err
	}

	patience := time.AfterFunc(proxyPatience, func() { <-p.prompt })
	return &proxyTurn{slots: p, held: []chan struct{}{ofCluster}, patience: patience}, nil
}

// awaitBuffer waits until the metrics of a member that has begun to send them may be buffered.
func (t *proxyTurn) awaitBuffer(ctx context.Context) error {
	if inTime := t.patience.Stop(); inTime {
		t.patience.Reset(proxyBodyPatience)
		return nil
	}

	if err := takeSlot(ctx, t.slots.late); err != nil {
		return err
	}
	t.held = append(t.held, t.slots.late)
	return nil
}

func (t *proxyTurn) end() {
	if wasRunning := t.patience.Stop(); wasRunning {
		<-t.slots.prompt
	}
	for _, slots := range t.held {
		<-slots
	}
}

func takeSlot(ctx context.Context, slots chan struct{}) error {
	select {
	case slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return errBusy
	}
}
