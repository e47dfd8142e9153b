package access

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

var regionName = lazyregexp.New(`^[a-z0-9-]+$`)

// A service is the endpoint of a service that issues keys, such as STS. It is called through the AWS SDK.
type service struct {
	url    *string // if nil, the SDK derives Amazon's endpoint from the region
	region string
}

// service returns the configured endpoint of the named service, or Amazon's endpoint by default.
func (p *profiles) service(name string, region setting) (service, error) {
	s, err := p.endpoint(name)
	switch {
	case err != nil:
		return service{}, err
	case s.isSet() && config.CheckStoreURL(s.value, p.storeConfig.AllowHTTP) != nil:
		return service{}, s.errorf("must be a URL like https://%s.example, without a path; http needs backup.s3.allow_http", name)
	case s.isSet():
		// The SDK rejects a region that cannot be part of a host, but other stores allow any name.
		return service{url: new(strings.TrimRight(s.value, "/")), region: defaultRegion}, nil
	case region.value != "" && !regionName.MatchString(region.value):
		return service{}, region.errorf("must be a region name such as eu-west-1")
	}
	return service{region: cmp.Or(region.value, "aws-global")}, nil
}

// recordingClient is the HTTP client for one SDK call. It records the response so that we can build our own
// error messages, because the SDK's errors quote the parameters and the response.
type recordingClient struct {
	client *http.Client

	host   string
	status int
	body   []byte
	err    error // why there is no complete response
}

func newRecordingClient(client *http.Client) *recordingClient {
	return &recordingClient{client: client, err: errors.New("the request was not sent: check the region and the endpoint")}
}

// Do sends a request, and reads the whole response.
func (x *recordingClient) Do(request *http.Request) (*http.Response, error) {
	x.host, x.err = request.URL.Host, nil
	response, err := x.client.Do(request)
	if err == nil {
		defer response.Body.Close()
		x.status = response.StatusCode
		x.body, err = io.ReadAll(response.Body)
	}

	if failed, ok := errors.AsType[*url.Error](err); ok { // unwrap it, as it repeats the URL with its query
		err = failed.Err
	}
	if err != nil {
		x.err = fmt.Errorf("%s: %w", x.host, err)
		return nil, x.err
	}
	response.Body = io.NopCloser(bytes.NewReader(x.body))
	return response, nil
}
