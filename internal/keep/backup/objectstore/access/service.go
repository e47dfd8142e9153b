package access

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

var regionName = lazyregexp.New(`^[a-z0-9-]+$`)

// partitionDomains maps the first word or words of a region to its domain, unless that is amazonaws.com.
var partitionDomains = map[string]string{
	"cn-": "amazonaws.com.cn", "eusc-": "amazonaws.eu",
	"us-iso-": "c2s.ic.gov", "us-isob-": "sc2s.sgov.gov", "us-isof-": "csp.hci.ic.gov", "eu-isoe-": "cloud.adc-e.uk",
}

// serviceURL returns the configured endpoint of a service that issues keys. The default is Amazon's, whose
// name begins with host.
func (p *profiles) serviceURL(name, host string, region setting) (string, error) {
	s, err := p.endpoint(name)
	switch {
	case err != nil:
		return "", err
	case s.isSet() && config.CheckStoreURL(s.value, p.storeConfig.AllowHTTP) != nil:
		return "", s.errorf("must be a URL like https://%s.example, without a path; http needs backup.s3.allow_http", name)
	case s.isSet():
		return strings.TrimRight(s.value, "/"), nil
	case region.value == "" || region.value == globalRegion:
		return "https://" + host + ".amazonaws.com", nil
	case !regionName.MatchString(region.value):
		return "", region.errorf("must be a region name such as eu-west-1")
	}

	domain := "amazonaws.com"
	for prefix, other := range partitionDomains {
		if strings.HasPrefix(region.value, prefix) {
			domain = other
		}
	}
	return "https://" + host + "." + region.value + "." + domain, nil
}

// An exchange records the outcome of one request for keys. Our errors are built from it, because those of
// the decoders quote the response.
type exchange struct {
	next http.RoundTripper

	host   string
	status int
	err    error // why there is no complete response
}

// record returns a copy of client that reports to the exchange.
func record(client *http.Client) (*http.Client, *exchange) {
	recording, x := *client, &exchange{next: client.Transport}
	recording.Transport = x
	return &recording, x
}

// stsRoot matches the root element of an STS response. minio-go insists on Amazon's namespace there. The AWS SDK does
// not, so a store can omit it and work with other clients.
var stsRoot = lazyregexp.New(`(<\w+Response)\b[^>]*>`)

// RoundTrip sends a request, and reads the whole response.
func (x *exchange) RoundTrip(request *http.Request) (*http.Response, error) {
	x.host = request.URL.Host
	var body []byte
	response, err := x.next.RoundTrip(request)
	if err == nil {
		defer response.Body.Close()
		body, err = io.ReadAll(response.Body)
	}
	if err != nil {
		x.err = fmt.Errorf("%s: %w", x.host, err)
		return nil, x.err
	}

	body = stsRoot.ReplaceAll(body, []byte(`$1 xmlns="https://sts.amazonaws.com/doc/2011-06-15/">`))
	x.status, response.Body = response.StatusCode, io.NopCloser(bytes.NewReader(body))
	return response, nil
}
