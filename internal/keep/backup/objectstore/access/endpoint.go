package access

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// amazonS3 is the default endpoint. The client replaces it with the endpoint for the bucket's region.
const amazonS3 = "https://s3.amazonaws.com"

var (
	// otherPartitionRegion matches the regions of separate AWS partitions, which the global endpoints do not serve.
	otherPartitionRegion = lazyregexp.New(`^(cn-|us-gov-|us-iso|eu-iso|eusc-)`)
	amazonHost           = lazyregexp.New(`\.(amazonaws\.com(\.cn)?|api\.aws)$`)
)

// store returns the connection settings, without Keys.
func (p *profiles) store() (Store, error) {
	endpoint, isDefault, err := p.storeEndpoint()
	if err != nil {
		return Store{}, err
	}
	store := Store{Endpoint: endpoint, IsDefault: isDefault, PathStyle: p.storeConfig.PathStyle}

	// For Amazon S3, ignore a region that comes from a profile: it is only the user's default, and the bucket
	// may be elsewhere. The AWS CLI would follow a redirect to the bucket's region, but our client looks that
	// region up only if it is given none.
	region := p.region()
	if region.at == "" || endpoint.String() != amazonS3 || otherPartitionRegion.MatchString(region.value) {
		store.Region = region.value
	}

	if style := p.selected.section["s3.addressing_style"]; style.isSet() && store.PathStyle == "" {
		pathStyle, ok := map[string]string{"path": "true", "virtual": "false", "auto": ""}[style.value]
		if !ok {
			return Store{}, style.errorf("must be path, virtual or auto")
		}
		store.PathStyle = pathStyle
	}

	ca := cmp.Or(newSetting("backup.s3.ca_file", p.storeConfig.CAFile), envSetting("AWS_CA_BUNDLE"), p.selected.section["ca_bundle"])
	store.CAFile = expandHome(ca.value)
	if ca.at != "" && ca.value != "" {
		if _, err := textfile.ReadPool(store.CAFile); err != nil {
			return Store{}, ca.errorf("refers to a file that cannot be used: %w", textfile.Reason(err))
		}
	}
	return store, nil
}

// region returns the region that is configured, if any.
func (p *profiles) region() setting {
	return cmp.Or(newSetting("backup.s3.region", p.storeConfig.Region), envSetting("AWS_REGION"), envSetting("AWS_DEFAULT_REGION"), p.selected.section["region"])
}

// storeEndpoint returns the URL of the store, and whether that is the default because none is configured.
func (p *profiles) storeEndpoint() (endpoint *url.URL, isDefault bool, err error) {
	s := newSetting("backup.s3.endpoint", p.storeConfig.Endpoint)
	if !s.isSet() {
		if s, err = p.endpoint("s3"); err != nil {
			return nil, false, err
		}
	}
	if s.isSet() {
		if err := config.CheckStoreURL(s.value, p.storeConfig.AllowHTTP); err != nil {
			return nil, false, s.errorf("%w", err)
		}
	}

	endpoint, err = url.Parse(cmp.Or(s.value, amazonS3))
	return endpoint, !s.isSet(), err
}

// endpoint returns the configured endpoint of a service. An unset result means Amazon's default endpoint.
func (p *profiles) endpoint(service string) (setting, error) {
	settings := p.selected.section
	ignore, err := cmp.Or(envSetting("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"), settings["ignore_configured_endpoint_urls"]).enabled()
	if err != nil {
		return setting{}, err
	}
	if ignore {
		return setting{}, p.rejectFIPS(service)
	}

	if s := cmp.Or(envSetting(endpointVariable(service)), envSetting("AWS_ENDPOINT_URL")); s.isSet() {
		return s, nil
	}

	services, err := p.services()
	if err != nil {
		return setting{}, err
	}
	// Also accept endpoint_url nested under the service name in a profile. That syntax comes from an AWS CLI
	// plugin that the manuals of several stores use.
	nested := service + ".endpoint_url"
	if s := cmp.Or(services[nested], settings[nested], settings[service+"api.endpoint_url"], settings["endpoint_url"]); s.isSet() {
		return s, nil
	}

	// Reject misspelt settings, because the user probably did not mean to use Amazon's endpoint.
	if s := cmp.Or(settings["endpoint"], settings["endpoint-url"], settings["aws_endpoint_url"]); s.isSet() {
		return setting{}, s.errorf("is not a valid setting: use endpoint_url")
	}
	return setting{}, cmp.Or(p.config.missingErr, p.credentials.missingErr, p.rejectFIPS(service))
}

// endpointVariable returns the name of the environment variable that sets a service's endpoint.
func endpointVariable(service string) string { return "AWS_ENDPOINT_URL_" + strings.ToUpper(service) }

// services returns the [services NAME] section that the profile refers to, or nil if it refers to none.
func (p *profiles) services() (section, error) {
	name := p.selected.section["services"]
	if !name.isSet() {
		return nil, nil
	}

	title := "services " + name.value
	services := mergeSections(p.config.section(title), p.credentials.section(title))
	switch {
	case len(services) == 0:
		return nil, name.errorf("refers to a [services NAME] section that is empty or missing in %s", p.config.path)
	case services["endpoint_url"].isSet():
		return nil, services["endpoint_url"].errorf("must be indented under a service line, such as \"s3 =\"")
	}
	return services, nil
}

// rejectFIPS returns an error if the user requires FIPS 140 endpoints, because the default endpoints are not
// compliant.
func (p *profiles) rejectFIPS(service string) error {
	s := cmp.Or(envSetting("AWS_USE_FIPS_ENDPOINT"), p.selected.section["use_fips_endpoint"])
	if demanded, err := s.enabled(); !demanded {
		return err
	}
	return s.errorf("is not supported: set %s to the FIPS endpoint of your region", endpointVariable(service))
}
