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
	// keyFetchTimeout limits the total time of the programs and requests needed to obtain one set of keys. It is
	// needed because the S3 client does not pass on its caller's deadline.
	keyFetchTimeout = 30 * time.Second
	// maxResponseSize is the maximum size of a response or program output that contains keys, in bytes.
	maxResponseSize = 1 << 20
)

// Keys is the [credentials.Provider] for a store. It rereads the config and credentials files for each
// request, and caches temporary keys until a file changes or most of their lifetime has passed.
type Keys struct {
	config   config.ObjectStore
	endpoint string

	mu           sync.Mutex
	fileContents [2]string // contents of the files when the keys were obtained
	keys         credentials.Value
	renewAt      time.Time // zero: the keys do not expire
}

// IsExpired always returns true, so that the client retrieves the keys for every request.
func (*Keys) IsExpired() bool { return true }

// Retrieve returns the keys for a request.
func (k *Keys) Retrieve() (credentials.Value, error) { return k.RetrieveWithCredContext(nil) }

// RetrieveWithCredContext returns the keys for a request. It contacts the services that issue keys through
// the store's transport, so the same CAs are trusted.
func (k *Keys) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	cc = cmp.Or(cc, &credentials.CredContext{})
	ctx, cancel := context.WithTimeoutCause(cmp.Or(cc.Context, context.Background()), keyFetchTimeout, fmt.Errorf("no response within %s", keyFetchTimeout))
	defer cancel()

	client := webclient.New(cmp.Or(cmp.Or(cc.Client, http.DefaultClient).Transport, http.DefaultTransport), keyFetchTimeout, maxResponseSize)
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

	keys, err := k.current(ctx, client)
	if err != nil {
		return credentials.Value{}, flattenError(err)
	}
	keys.SignerType = credentials.SignatureV4
	return keys, nil
}

// Secrets returns the parts of the most recently used keys, so that callers can keep them out of messages.
func (k *Keys) Secrets() []string {
	k.mu.Lock()
	defer k.mu.Unlock()

	return []string{k.keys.SessionToken, k.keys.SecretAccessKey, k.keys.AccessKeyID}
}

// current returns the keys for the current contents of the files, from the cache if possible.
func (k *Keys) current(ctx context.Context, client *http.Client) (credentials.Value, error) {
	k.mu.Lock()
	defer k.mu.Unlock()

	p, err := loadProfiles(k.config)
	if err != nil {
		return credentials.Value{}, err
	}
	files := [2]string{p.config.text, p.credentials.text}
	cached := k.keys.AccessKeyID != "" && files == k.fileContents
	if cached && (k.renewAt.IsZero() || wallClockNow().Before(k.renewAt)) {
		return k.keys, nil
	}

	keys, err := k.fetch(ctx, client, p)
	if err != nil {
		if !cached || expired(k.keys) {
			return credentials.Value{}, err
		}
		keys = k.keys // keep using the old keys until they expire, so that an upload can continue
	}

	k.fileContents, k.keys, k.renewAt = files, keys, time.Time{}
	if !keys.Expiration.IsZero() {
		k.renewAt = wallClockNow().Add(keys.Expiration.Sub(wallClockNow()) / 5 * 4)
	}
	return keys, nil
}

// fetch fetches new keys. It fails if the profile's endpoint has changed, because the keys would be for
// another store.
func (k *Keys) fetch(ctx context.Context, client *http.Client, p *profiles) (credentials.Value, error) {
	endpoint, _, err := p.storeEndpoint()
	if err != nil {
		return credentials.Value{}, err
	}
	if endpoint.String() != k.endpoint {
		return credentials.Value{}, fmt.Errorf("the endpoint of the profile %s has changed: the next attempt will use the new endpoint", config.Quote(p.selected.name))
	}

	obtain, err := p.source()
	if err != nil {
		return credentials.Value{}, err
	}
	return obtain(ctx, client)
}

// wallClockNow returns the current time without the monotonic reading, which does not advance while the machine is suspended.
func wallClockNow() time.Time { return time.Now().Round(0) }

// expired reports whether keys are temporary and have expired.
func expired(keys credentials.Value) bool {
	return !keys.Expiration.IsZero() && !wallClockNow().Before(keys.Expiration)
}
