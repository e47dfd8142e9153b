package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

const (
	// maxTokenSize is the maximum size of a file with a token, in bytes. STS accepts 20,000 characters.
	maxTokenSize = 64 << 10
	// defaultRegion is the signing region if none is configured.
	defaultRegion = "us-east-1"
	// globalRegion is the AWS CLI's name for the endpoints that belong to no region.
	globalRegion = "aws-global"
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
	call.options.ExternalID = of.section["external_id"].value

	return withValidation(arn, func(ctx context.Context, client *http.Client) (credentials.Value, error) {
		keys, err := sourceKeys(ctx, client)
		if err != nil {
			return credentials.Value{}, err
		}
		return call.assumeWithKeys(ctx, client, keys)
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
		return call.assumeWithToken(ctx, client, strings.TrimSpace(string(token)))
	}), nil
}

// stsCall is a request to the Security Token Service (STS).
type stsCall struct {
	url     string
	options credentials.STSAssumeRoleOptions // without keys
}

// newCall prepares a request for the keys of a role.
func (p *profiles) newCall(arn, session, duration setting) (*stsCall, error) {
	if arn.value == "" {
		return nil, arn.errorf("is empty: put the value on the same line as the name")
	}
	options := credentials.STSAssumeRoleOptions{
		RoleARN:         arn.value,
		RoleSessionName: cmp.Or(session.value, fmt.Sprintf("etcd-monitor-%d", wallClockNow().Unix())),
		Location:        p.region().value,
	}
	if options.Location == "" || options.Location == globalRegion {
		options.Location = defaultRegion
	}
	if duration.isSet() {
		seconds, err := strconv.Atoi(duration.value)
		if err != nil || seconds <= 0 {
			return nil, duration.errorf("must be a number of seconds, such as 3600")
		}
		options.DurationSeconds = seconds
	}

	url, err := p.tokenService(arn)
	return &stsCall{url: url, options: options}, err
}

// tokenService returns the STS endpoint at which to assume a role.
func (p *profiles) tokenService(arn setting) (string, error) {
	store, _, err := p.storeEndpoint()
	if err != nil {
		return "", err
	}
	configured, err := p.endpoint("sts")
	if err != nil {
		return "", err
	}

	// If the store is not Amazon S3, require an STS endpoint, so that the store's keys or tokens are not sent
	// to Amazon. A role from environment variables is exempt, because EKS sets those variables.
	if !configured.isSet() && !amazonHost.MatchString(store.Hostname()) && arn.at != "" {
		return "", arn.errorf("requires an STS endpoint for %s: set AWS_ENDPOINT_URL_STS (often the same URL as the object store)", store.Host)
	}
	return p.serviceURL("sts", "sts", p.region())
}

// assumeWithKeys assumes the role, signing the request with the given keys.
func (c *stsCall) assumeWithKeys(ctx context.Context, client *http.Client, keys credentials.Value) (credentials.Value, error) {
	role := &credentials.STSAssumeRole{STSEndpoint: c.url, Options: c.options}
	role.Options.AccessKey, role.Options.SecretKey, role.Options.SessionToken = keys.AccessKeyID, keys.SecretAccessKey, keys.SessionToken
	return c.retrieve(ctx, client, role, keys, "")
}

// assumeWithToken assumes the role with a web identity.
func (c *stsCall) assumeWithToken(ctx context.Context, client *http.Client, token string) (credentials.Value, error) {
	role := &credentials.STSWebIdentity{STSEndpoint: c.url, RoleARN: c.options.RoleARN}
	role.GetWebIDTokenExpiry = func() (*credentials.WebIdentityToken, error) {
		return &credentials.WebIdentityToken{Token: token, Expiry: c.options.DurationSeconds}, nil
	}

	naming := *client
	naming.Transport = sessionNamer{name: c.options.RoleSessionName, next: client.Transport}
	return c.retrieve(ctx, &naming, role, credentials.Value{}, token)
}

// sessionNamer puts the name of the session into a request of [credentials.STSWebIdentity], which has no field
// for it. A role's trust policy can require that name.
type sessionNamer struct {
	name string
	next http.RoundTripper
}

func (s sessionNamer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if err := errors.Join(r.ParseForm(), r.Body.Close()); err != nil {
		return nil, err
	}

	r.PostForm.Set("RoleSessionName", s.name)
	form := r.PostForm.Encode()
	r.Body, r.GetBody, r.ContentLength = io.NopCloser(strings.NewReader(form)), nil, int64(len(form))
	return s.next.RoundTrip(r)
}

// retrieve asks for the role's keys. Its errors mask the keys and the token that the request carries.
func (c *stsCall) retrieve(ctx context.Context, client *http.Client, role credentials.Provider, keys credentials.Value, token string) (credentials.Value, error) {
	client, x := record(client)
	issued, err := role.RetrieveWithCredContext(&credentials.CredContext{Client: client, Context: ctx})
	if err == nil || x.err != nil {
		return issued, x.err
	}

	if refusal, ok := errors.AsType[credentials.ErrorResponse](err); ok && refusal.STSError.Code != "" {
		return credentials.Value{}, fmt.Errorf("%s rejected the request: %s (%s)", x.host, c.mask(refusal.STSError.Message, keys, token), refusal.STSError.Code)
	}
	return credentials.Value{}, fmt.Errorf("%s did not return a valid STS response (HTTP status %d): check AWS_ENDPOINT_URL_STS", x.host, x.status)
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
	add(c.options.RoleARN, "RoleArn")
	add(c.options.ExternalID, "ExternalId")
	add(c.options.RoleSessionName, "RoleSessionName")
	add(keys.SessionToken, "SessionToken")
	add(keys.AccessKeyID, "AccessKeyId")

	line, _, _ := strings.Cut(strings.NewReplacer(pairs...).Replace(message), "\n")
	return line
}
