package objectstore

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup/objectstore/access"
)

// maxAttempts is the maximum number of times that a request is sent if the store is busy or the connection breaks.
const maxAttempts = 3

// connect returns the backend for a whole bucket. It sends no request yet. The client follows no redirects, so
// signed requests reach only the endpoint that was configured.
func connect(bucket string, c config.ObjectStore) (*Backend, error) {
	store, err := access.Find(c)
	if err != nil {
		return nil, fmt.Errorf("object store: %w", err)
	}
	transport, err := newTransport(store.CAFile)
	if err != nil {
		return nil, err
	}

	client, err := minio.New(store.Endpoint.Host, &minio.Options{
		Creds: credentials.New(store.Keys), Secure: store.Endpoint.Scheme == "https", Transport: stallTransport{transport}, MaxRetries: maxAttempts,
		Region:       store.Region,
		BucketLookup: map[string]minio.BucketLookupType{"true": minio.BucketLookupPath, "false": minio.BucketLookupDNS}[store.PathStyle],
	})
	if err != nil {
		return nil, fmt.Errorf("object store %s: %w", store.Endpoint, err)
	}
	if !store.IsDefault {
		pinEndpoint(client, bucket, store.Region)
	}
	return &Backend{client: client, keys: store.Keys, bucket: bucket}, nil
}

// pinEndpoint keeps the client from replacing an Amazon endpoint with the dual-stack name of the region, or with
// that of us-east-1 if it does not know the region. Its only setting for a fixed host is the one for transfer
// acceleration, which has no other effect (makeTargetURL in minio-go's api.go).
//
// If the endpoint may not serve the bucket, the client still derives the name from the region, with the endpoint's
// choice of IP versions. So it does for a bucket with dots, for which it rejects that setting.
func pinEndpoint(client *minio.Client, bucket, region string) {
	endpoint := client.EndpointURL()
	client.SetS3EnableDualstack(strings.Contains(endpoint.Host, "dualstack."))

	if servesRegion(*endpoint, region) && !strings.Contains(bucket, ".") {
		client.SetS3TransferAccelerate(endpoint.Host)
	}
}

// servesRegion reports whether an Amazon endpoint has the objects of the configured region, which may be empty.
// The global endpoint belongs to us-east-1, and the control endpoint of S3 Express serves no objects.
func servesRegion(endpoint url.URL, region string) bool {
	named := s3utils.GetRegionFromURL(endpoint)
	return cmp.Or(region, named) == cmp.Or(named, "us-east-1") && !s3utils.IsAmazonExpressRegionalEndpoint(endpoint)
}

// newTransport returns an HTTP transport that trusts the CAs in caFile, or the system's CAs if caFile is empty.
func newTransport(caFile string) (*http.Transport, error) {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.DisableCompression = true // a compressed backup must arrive as it is stored
	t.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12}
	if caFile == "" {
		return t, nil
	}
	pool, err := textfile.ReadPool(caFile)
	if err != nil {
		return nil, fmt.Errorf("load the object store's CA certificates: %w", err)
	}
	t.TLSClientConfig.RootCAs = pool
	return t, nil
}
