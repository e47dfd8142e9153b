package access

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// instanceRole returns the source enabled by backup.s3.instance_role: the role of the pod or container if it
// has one, and otherwise the machine's role.
func (p *profiles) instanceRole() (source, error) {
	if !p.storeConfig.InstanceRole {
		return nil, nil
	}
	return firstSource(p.webIdentityFromEnv, containerSource, p.metadataService)
}

// containerVariable returns the variable with the address at which ECS or EKS provides keys to this container.
func containerVariable() setting {
	return cmp.Or(envSetting("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"), envSetting("AWS_CONTAINER_CREDENTIALS_FULL_URI"))
}

// containerSource returns the source for this container's IAM role, or nil if it has none.
func containerSource() (source, error) {
	address := containerVariable()
	if !address.isSet() {
		return nil, nil
	}

	// minio-go selects the provider from the environment and would give this variable precedence.
	if other := envSetting("AWS_WEB_IDENTITY_TOKEN_FILE"); other.isSet() {
		return nil, other.errorf("conflicts with the container's IAM role: unset it, or use web_identity_token_file in the profile")
	}
	return withValidation(address, metadataSource("")), nil
}

// metadataService returns the source for this machine's IAM role.
func (p *profiles) metadataService() (source, error) {
	// minio-go selects the provider from the environment and would give these variables precedence.
	if other := cmp.Or(envSetting("AWS_WEB_IDENTITY_TOKEN_FILE"), containerVariable()); other.isSet() {
		return nil, other.errorf("conflicts with the instance role: unset it or change credential_source")
	}
	off := envSetting("AWS_EC2_METADATA_DISABLED")
	if disabled, err := off.enabled(); disabled || err != nil {
		return nil, cmp.Or(err, off.errorf("disables the metadata service, which the instance role requires: unset the variable"))
	}

	settings := p.selected.section
	address := credentials.DefaultIAMRoleEndpoint
	mode := cmp.Or(envSetting("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"), settings["ec2_metadata_service_endpoint_mode"])
	if strings.EqualFold(mode.value, "IPv6") {
		address = "http://[fd00:ec2::254]"
	}
	if s := cmp.Or(envSetting("AWS_EC2_METADATA_SERVICE_ENDPOINT"), settings["ec2_metadata_service_endpoint"]); s.isSet() {
		if u, err := url.Parse(s.value); err != nil || u.Host == "" {
			return nil, s.errorf("must be a URL such as %s", credentials.DefaultIAMRoleEndpoint)
		}
		address = strings.TrimRight(s.value, "/")
	}
	return withValidation(setting{name: "the metadata service"}, metadataSource(address)), nil
}

// metadataSource returns a source that queries the instance metadata service at address, or the container
// credentials service if address is empty.
func metadataSource(address string) source {
	return func(ctx context.Context, client *http.Client) (credentials.Value, error) {
		iam := credentials.IAM{Endpoint: address}
		return iam.RetrieveWithCredContext(&credentials.CredContext{Client: client, Context: ctx})
	}
}
