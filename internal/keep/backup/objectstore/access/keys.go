package access

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/etcd-monitor/etcd-monitor/internal/base/webclient"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// timeout limits all programs and requests that are needed for one set of keys. The client
	// does not pass on the deadline of its caller.
	timeout = 30 * time.Second
	// maxAnswer is the maximum size of an answer with keys, in bytes.
	maxAnswer = 1 << 20
)

// Keys is the [credentials.Provider] of a store. It reads the files again for each request, and
// keeps temporary keys until a file changes or most of their time has passed.
type Keys struct {
	config   config.ObjectStore
	endpoint string

	mu    sync.Mutex
	files [2]string // the texts that led to the keys
	keys  credentials.Value
	renew time.Time // zero: the keys do not expire
}

// IsExpired makes the client ask for each request.
func (*Keys) IsExpired() bool { return true }

// Retrieve returns the keys for a request.
func (k *Keys) Retrieve() (credentials.Value, error) { return k.RetrieveWithCredContext(nil) }

// RetrieveWithCredContext returns the keys for a request. Services that issue keys are reached
// with the transport of the store, and so with its CAs.
func (k *Keys) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	cc = cmp.Or(cc, &credentials.CredContext{})
	ctx, cancel := context.WithTimeoutCause(cmp.Or(cc.Context, context.Background()), timeout, fmt.Errorf("no response within %s", timeout))
	defer cancel()

	client := webclient.New(cmp.Or(cmp.Or(cc.Client, http.DefaultClient).Transport, http.DefaultTransport), timeout, maxAnswer)
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

	keys, err := k.current(ctx, client)
	if err != nil {
		return credentials.Value{}, opaque(err)
	}
	keys.SignerType = credentials.SignatureV4
	return keys, nil
}

// current returns the keys that the files stand for now.
func (k *Keys) current(ctx context.Context, client *http.Client) (credentials.Value, error) {
	k.mu.Lock()
	defer k.mu.Unlock()

	p, err := load(k.config)
	if err != nil {
		return credentials.Value{}, err
	}
	files := [2]string{p.config.text, p.credentials.text}
	cached := k.keys.AccessKeyID != "" && files == k.files
	if cached && (k.renew.IsZero() || now().Before(k.renew)) {
		return k.keys, nil
	}

	keys, err := k.obtain(ctx, client, p)
	if err != nil {
		if !cached || expired(k.keys) {
			return credentials.Value{}, err
		}
		keys = k.keys // an upload goes on while they last; after that, the error is returned
	}

	k.files, k.keys, k.renew = files, keys, time.Time{}
	if !keys.Expiration.IsZero() {
		k.renew = now().Add(keys.Expiration.Sub(now()) / 5 * 4)
	}
	return keys, nil
}

// obtain returns new keys, unless they are meant for another store by now.
func (k *Keys) obtain(ctx context.Context, client *http.Client, p *profiles) (credentials.Value, error) {
	endpoint, err := p.storeEndpoint()
	if err != nil {
		return credentials.Value{}, err
	}
	if endpoint.String() != k.endpoint {
		return credentials.Value{}, fmt.Errorf("the endpoint of the profile %s has changed: the next attempt will use the new endpoint", config.Quote(p.chosen.name))
	}

	obtain, err := p.source()
	if err != nil {
		return credentials.Value{}, err
	}
	return obtain(ctx, client)
}

// now returns the time without its monotonic part, which stands still while a machine sleeps.
func now() time.Time { return time.Now().Round(0) }

// expired reports whether the time of temporary keys is over.
func expired(keys credentials.Value) bool {
	return !keys.Expiration.IsZero() && !now().Before(keys.Expiration)
}
