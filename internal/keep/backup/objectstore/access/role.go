package access

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsxml "github.com/aws/aws-sdk-go-v2/aws/protocol/xml"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/aws-sdk-go-v2/service/sts/types"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

const (
	// maxTokenSize is the maximum size of a file with a token, in bytes. STS accepts 20,000 characters.
	maxTokenSize = 64 << 10
	// defaultRegion is the signing region if none is configured.
	defaultRegion = "us-east-1"
)

// assumeRoleSource returns a source that assumes a profile's role, using the keys from its source_profile or credential_source.
func (p *profiles) assumeRoleSource(of profile, via []string) (source, error) {
	if err := p.rejectUnsupported(of.section["mfa_serial"]); err != nil {
		return nil, err
	}
	sourceKeys, err := p.sourceOfRole(of, via)
	if err != nil {
		return nil, err
	}

	arn := of.section["role_arn"]
	call, err := p.newCall(arn, of.section["role_session_name"], of.section["duration_seconds"])
	if err != nil {
		return nil, err
	}
	if id := of.section["external_id"].value; id != "" {
		call.input.ExternalId = &id
	}

	return withValidation(arn, func(ctx context.Context, client *http.Client) (credentials.Value, error) {
		keys, err := sourceKeys(ctx, client)
		if err != nil {
			return credentials.Value{}, err
		}
		return call.assumeWithKeys(ctx, newRecordingClient(client), keys)
	}), nil
}

// webIdentityFromEnv returns the source for the web identity role that a platform such as EKS has set in
// the environment, or nil.
func (p *profiles) webIdentityFromEnv() (source, error) {
	token := envSetting("AWS_WEB_IDENTITY_TOKEN_FILE")
	if !token.isSet() {
		return nil, nil
	}
	settings := p.selected.section
	return p.webIdentity(token, cmp.Or(envSetting("AWS_ROLE_ARN"), settings["role_arn"]),
		cmp.Or(envSetting("AWS_ROLE_SESSION_NAME"), settings["role_session_name"]), setting{})
}

// webIdentity returns a source that assumes a role with the web identity token in a file.
func (p *profiles) webIdentity(file, arn, session, duration setting) (source, error) {
	if !arn.isSet() {
		return nil, file.errorf("requires a role: set role_arn in the profile or AWS_ROLE_ARN in the environment")
	}
	call, err := p.newCall(arn, session, duration)
	if err != nil {
		return nil, err
	}

	return withValidation(file, func(ctx context.Context, client *http.Client) (credentials.Value, error) {
		token, err := textfile.ReadRegular(expandHome(file.value), maxTokenSize)
		if err != nil {
			return credentials.Value{}, textfile.Reason(err)
		}
		return call.assumeWithToken(ctx, newRecordingClient(client), strings.TrimSpace(string(token)))
	}), nil
}

// stsCall is a request to the Security Token Service (STS). The SDK's providers (stscreds) are not used,
// because they would shorten a session to 15 minutes and panic if a response lacks a field.
type stsCall struct {
	service service
	region  string // signing region
	input   sts.AssumeRoleInput
}

// newCall prepares a request for the keys of a role.
func (p *profiles) newCall(arn, session, duration setting) (*stsCall, error) {
	if arn.value == "" {
		return nil, arn.errorf("is empty: put the value on the same line as the name")
	}
	input := sts.AssumeRoleInput{RoleArn: &arn.value, RoleSessionName: new(cmp.Or(session.value, fmt.Sprintf("etcd-monitor-%d", wallClockNow().Unix())))}
	if duration.isSet() {
		seconds, err := strconv.ParseInt(duration.value, 10, 32)
		if err != nil || seconds <= 0 {
			return nil, duration.errorf("must be a number of seconds, such as 3600")
		}
		input.DurationSeconds = new(int32(seconds))
	}

	s, err := p.tokenService(arn)
	return &stsCall{service: s, region: cmp.Or(p.region().value, defaultRegion), input: input}, err
}

// tokenService returns the STS endpoint at which to assume a role.
func (p *profiles) tokenService(arn setting) (service, error) {
	store, _, err := p.storeEndpoint()
	if err != nil {
		return service{}, err
	}
	configured, err := p.endpoint("sts")
	if err != nil {
		return service{}, err
	}

	// If the store is not Amazon S3, require an STS endpoint, so that the store's keys or tokens are not sent
	// to Amazon. A role from environment variables is exempt, because EKS sets those variables.
	if !configured.isSet() && !amazonHost.MatchString(store.Hostname()) && arn.at != "" {
		return service{}, arn.errorf("requires an STS endpoint for %s: set AWS_ENDPOINT_URL_STS (often the same URL as the object store)", store.Host)
	}
	return p.service("sts", p.region())
}

// client returns an STS client that does not retry, because the store's client already does.
func (c *stsCall) client(x *recordingClient) *sts.Client {
	options := sts.Options{BaseEndpoint: c.service.url, Region: c.service.region, HTTPClient: x, Retryer: aws.NopRetryer{}}
	return sts.New(options, sts.WithSigV4SigningRegion(c.region))
}

// assumeWithKeys assumes the role, signing the request with the given keys.
func (c *stsCall) assumeWithKeys(ctx context.Context, x *recordingClient, keys credentials.Value) (credentials.Value, error) {
	answer, err := c.client(x).AssumeRole(ctx, &c.input, func(o *sts.Options) {
		o.Credentials = aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{AccessKeyID: keys.AccessKeyID, SecretAccessKey: keys.SecretAccessKey, SessionToken: keys.SessionToken}, nil
		})
	})
	if err != nil || answer.Credentials == nil {
		return credentials.Value{}, c.maskedError(x, keys, "")
	}
	return keysFromSTS(answer.Credentials), nil
}

// assumeWithToken assumes the role with a web identity.
func (c *stsCall) assumeWithToken(ctx context.Context, x *recordingClient, token string) (credentials.Value, error) {
	answer, err := c.client(x).AssumeRoleWithWebIdentity(ctx, &sts.AssumeRoleWithWebIdentityInput{
		RoleArn: c.input.RoleArn, RoleSessionName: c.input.RoleSessionName, DurationSeconds: c.input.DurationSeconds, WebIdentityToken: &token,
	})
	if err != nil || answer.Credentials == nil {
		return credentials.Value{}, c.maskedError(x, credentials.Value{}, token)
	}
	return keysFromSTS(answer.Credentials), nil
}

// keysFromSTS converts the credentials in an STS response to minio-go's type.
func keysFromSTS(c *types.Credentials) credentials.Value {
	return credentials.Value{
		AccessKeyID: aws.ToString(c.AccessKeyId), SecretAccessKey: aws.ToString(c.SecretAccessKey),
		SessionToken: aws.ToString(c.SessionToken), Expiration: aws.ToTime(c.Expiration),
	}
}

// maskedError returns the error for a failed call, with the given keys and token masked.
func (c *stsCall) maskedError(x *recordingClient, keys credentials.Value, token string) error {
	if x.err != nil {
		return x.err
	}
	for _, likeS3 := range []bool{false, true} { // a store without STS returns an S3-style error
		if e, err := awsxml.GetErrorResponseComponents(bytes.NewReader(x.body), likeS3); err == nil && e.Code != "" {
			return fmt.Errorf("%s rejected the request: %s (%s)", x.host, c.mask(e.Message, keys, token), e.Code)
		}
	}
	return fmt.Errorf("%s did not return a valid STS response (HTTP status %d): check AWS_ENDPOINT_URL_STS", x.host, x.status)
}

// mask returns the first line of an STS error message, with the values from the request replaced by their
// parameter names.
func (c *stsCall) mask(message string, keys credentials.Value, token string) string {
	var pairs []string
	add := func(value, name string) {
		if value != "" {
			pairs = append(pairs, value, "<"+name+">")
		}
	}
	add(token, "WebIdentityToken")
	add(*c.input.RoleArn, "RoleArn")
	add(aws.ToString(c.input.ExternalId), "ExternalId")
	add(*c.input.RoleSessionName, "RoleSessionName")
	add(keys.SessionToken, "SessionToken")
	add(keys.AccessKeyID, "AccessKeyId")

	line, _, _ := strings.Cut(strings.NewReplacer(pairs...).Replace(message), "\n")
	return line
}
