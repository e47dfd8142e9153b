package access

import (
	"cmp"
	"net/url"
	"regexp"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// amazonS3 is the store if none is configured. The client replaces it with the host of the
// bucket's region.
const amazonS3 = "https://s3.amazonaws.com"

var (
	// separateCloud matches regions that the global endpoints of AWS know nothing about.
	separateCloud = regexp.MustCompile(`^(cn-|us-gov-|us-iso|eu-iso|eusc-)`)
	amazonHost    = regexp.MustCompile(`\.(amazonaws\.com(\.cn)?|api\.aws)$`)
)

// store returns everything but the keys.
func (p *profiles) store() (Store, error) {
	endpoint, err := p.storeEndpoint()
	if err != nil {
		return Store{}, err
	}
	store := Store{Endpoint: endpoint, PathStyle: p.own.PathStyle}

	// A profile has the region in which its user mostly works, and the AWS CLI follows Amazon S3
	// from there to that of the bucket. Our client does so only if it is given no region.
	region := p.region()
	if region.at == "" || endpoint.String() != amazonS3 || separateCloud.MatchString(region.value) {
		store.Region = region.value
	}

	if style := p.chosen.section["s3.addressing_style"]; style.given() && store.PathStyle == "" {
		pathStyle, ok := map[string]string{"path": "true", "virtual": "false", "auto": ""}[style.value]
		if !ok {
			return Store{}, style.errorf("must be path, virtual or auto")
		}
		store.PathStyle = pathStyle
	}

	ca := cmp.Or(option("backup.s3.ca_file", p.own.CAFile), variable("AWS_CA_BUNDLE"), p.chosen.section["ca_bundle"])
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
	return cmp.Or(option("backup.s3.region", p.own.Region), variable("AWS_REGION"), variable("AWS_DEFAULT_REGION"), p.chosen.section["region"])
}

// storeEndpoint returns the URL of the store.
func (p *profiles) storeEndpoint() (*url.URL, error) {
	s := option("backup.s3.endpoint", p.own.Endpoint)
	if !s.given() {
		var err error
		if s, err = p.endpoint("s3"); err != nil {
			return nil, err
		}
	}
	if !s.given() {
		return url.Parse(amazonS3)
	}

	if err := config.CheckStoreURL(s.value, p.own.AllowHTTP); err != nil {
		return nil, s.errorf("%w", err)
	}
	return url.Parse(s.value)
}

// endpoint returns the endpoint that is configured for a service. If none is given, Amazon's is
// meant.
func (p *profiles) endpoint(service string) (setting, error) {
	settings := p.chosen.section
	ignore, err := cmp.Or(variable("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"), settings["ignore_configured_endpoint_urls"]).enabled()
	if err != nil {
		return setting{}, err
	}
	if ignore {
		return setting{}, p.refuseFIPS(service)
	}

	if s := cmp.Or(variable(endpointVariable(service)), variable("AWS_ENDPOINT_URL")); s.given() {
		return s, nil
	}

	services, err := p.services()
	if err != nil {
		return setting{}, err
	}
	// The nested form in a profile is that of a plugin, which the manuals of several stores use.
	nested := service + ".endpoint_url"
	if s := cmp.Or(services[nested], settings[nested], settings[service+"api.endpoint_url"], settings["endpoint_url"]); s.given() {
		return s, nil
	}

	// The user may have meant another endpoint than Amazon's.
	if s := cmp.Or(settings["endpoint"], settings["endpoint-url"], settings["aws_endpoint_url"]); s.given() {
		return setting{}, s.errorf("is not a valid setting: use endpoint_url")
	}
	return setting{}, cmp.Or(p.config.absent, p.credentials.absent, p.refuseFIPS(service))
}

// endpointVariable returns the name of the variable with the endpoint of a service.
func endpointVariable(service string) string { return "AWS_ENDPOINT_URL_" + strings.ToUpper(service) }

// services returns the section with endpoints that the profile names, if it names one.
func (p *profiles) services() (section, error) {
	name := p.chosen.section["services"]
	if !name.given() {
		return nil, nil
	}

	title := "services " + name.value
	services := merge(p.config.section(title), p.credentials.section(title))
	switch {
	case len(services) == 0:
		return nil, name.errorf("refers to a [services NAME] section that is empty or missing in %s", p.config.path)
	case services["endpoint_url"].given():
		return nil, services["endpoint_url"].errorf("must be indented under a service line, such as \"s3 =\"")
	}
	return services, nil
}

// refuseFIPS returns an error if the user demands endpoints that comply with FIPS 140, as the
// default ones do not.
func (p *profiles) refuseFIPS(service string) error {
	s := cmp.Or(variable("AWS_USE_FIPS_ENDPOINT"), p.chosen.section["use_fips_endpoint"])
	if demanded, err := s.enabled(); !demanded {
		return err
	}
	return s.errorf("is not supported: set %s to the FIPS endpoint of your region", endpointVariable(service))
}
