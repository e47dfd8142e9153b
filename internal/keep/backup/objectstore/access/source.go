package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// A source obtains access keys. A function that looks for a source returns nil and no error if that kind of
// source is not configured.
type source func(context.Context, *http.Client) (credentials.Value, error)

// first returns the first source or error that one of the functions finds.
func first(finders ...func() (source, error)) (source, error) {
	for _, find := range finders {
		if s, err := find(); s != nil || err != nil {
			return s, err
		}
	}
	return nil, nil
}

// source selects the source of the access keys. etcd-monitor's own configuration takes precedence. Otherwise
// the order is the same as in the AWS CLI.
func (p *profiles) source() (source, error) {
	chosen := func() (source, error) { return p.inProfile(p.chosen, nil) }
	finders := []func() (source, error){inVariables, p.chosenRole, p.webIdentityInVariables, chosen, container}
	switch {
	case p.own.CredentialsFile != "" || p.own.Profile != "":
		finders = []func() (source, error){p.inOwnFile, chosen, p.instanceRole}
	case p.own.InstanceRole:
		finders = []func() (source, error){p.instanceRole}
	}

	s, err := first(finders...)
	switch {
	case s != nil || err != nil:
		return s, err
	case p.chosen.inConfig == nil && p.chosen.inCredentials == nil && p.own.CredentialsFile == "" && p.own.Profile == "":
		return nil, fmt.Errorf("no access keys: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or backup.s3.credentials_file; there is no profile \"default\" in %s",
			p.paths())
	}
	return nil, fmt.Errorf("no access keys: the profile %s in %s needs aws_access_key_id and aws_secret_access_key, role_arn, or credential_process",
		config.Quote(p.chosen.name), p.paths())
}

// inOwnFile returns a source for the keys in backup.s3.credentials_file. They take precedence over a role in
// a profile of the same name in the user's home directory.
func (p *profiles) inOwnFile() (source, error) {
	if p.own.CredentialsFile == "" || p.chosen.inCredentials["role_arn"].given() {
		return nil, nil
	}
	return p.chosen.inCredentials.keys()
}

// chosenRole returns the source for the selected profile's role, or nil if there is no role or it uses a web
// identity.
func (p *profiles) chosenRole() (source, error) {
	if !p.chosen.section["role_arn"].given() || p.chosen.section["web_identity_token_file"].given() {
		return nil, nil
	}
	return p.role(p.chosen, nil)
}

// inProfile returns the source that a profile defines. via lists the profiles whose source_profile settings
// led to this one.
func (p *profiles) inProfile(of profile, via []string) (source, error) {
	// If a profile has both a role and keys, the role applies when the profile is selected, and the keys
	// apply when it is a source_profile. This lets a profile be its own source.
	hasKeys := of.section["aws_access_key_id"].given() || of.section["aws_secret_access_key"].given()
	switch token := of.section["web_identity_token_file"]; {
	case token.given():
		return p.webIdentity(token, of.section["role_arn"], of.section["role_session_name"], of.section["duration_seconds"])
	case of.section["role_arn"].given() && (len(via) == 0 || !hasKeys):
		return p.role(of, via)
	}

	return first(
		func() (source, error) { return p.singleSignOn(of) },
		of.inCredentials.keys,
		func() (source, error) { return process(of.section["credential_process"]) },
		of.inConfig.keys,
		func() (source, error) { return nil, p.unsupported(of.section["login_session"]) },
	)
}

// sourceOfRole returns the source of the keys that are used to assume a profile's role.
func (p *profiles) sourceOfRole(of profile, via []string) (source, error) {
	name, kind := of.section["source_profile"], of.section["credential_source"]
	switch {
	case name.given() && kind.given():
		return nil, kind.errorf("and source_profile are mutually exclusive: remove one of them")
	case kind.given():
		return p.credentialSource(kind)
	case !name.given():
		return nil, of.section["role_arn"].errorf("needs source_profile, credential_source or web_identity_token_file")
	case slices.Contains(via, of.name) || slices.Contains(via, name.value):
		return nil, name.errorf("creates a circular reference: one of the profiles needs access keys")
	}

	next, found := p.profile(name.value)
	if !found {
		return nil, name.errorf("refers to a profile that is not in %s", p.paths())
	}
	s, err := p.inProfile(next, append(via, of.name))
	if s == nil && err == nil {
		return nil, name.errorf("refers to a profile without access keys")
	}
	return s, err
}

// credentialSource returns the source that a profile's credential_source setting specifies.
func (p *profiles) credentialSource(kind setting) (s source, err error) {
	var needs string
	switch kind.value {
	case "Environment":
		s, err = inVariables()
		needs = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
	case "EcsContainer":
		s, err = container()
		needs = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI or AWS_CONTAINER_CREDENTIALS_FULL_URI"
	case "Ec2InstanceMetadata":
		return p.metadataService()
	default:
		return nil, kind.errorf("must be Environment, EcsContainer or Ec2InstanceMetadata")
	}

	if s == nil && err == nil {
		return nil, kind.errorf("needs %s", needs)
	}
	return s, err
}

// unsupported returns an error if s, a setting that only the AWS CLI supports, is present.
func (p *profiles) unsupported(s setting) error {
	if !s.given() {
		return nil
	}

	// Keys in variables take precedence over AWS_PROFILE, whose endpoint still applies.
	const advice = `export the access keys with AWS CLI version 2: eval "$(aws configure export-credentials --format env)"`
	if p.own.CredentialsFile != "" || p.own.Profile != "" {
		return s.errorf("is not supported: replace backup.s3.profile and backup.s3.credentials_file with AWS_PROFILE and AWS_SHARED_CREDENTIALS_FILE, and %s",
			advice)
	}
	return s.errorf("is not supported: %s", advice)
}

// inVariables returns a source for the keys in the environment variables, or nil if they are unset.
func inVariables() (source, error) {
	id, secret := variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY")
	if id.given() != secret.given() {
		return nil, errors.New("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together")
	}
	return fixed(id, secret, cmp.Or(variable("AWS_SESSION_TOKEN"), variable("AWS_SECURITY_TOKEN")))
}

// keys returns a source for the keys in a section. The key ID and the secret key must both be in that
// section, so they never come from different files.
func (s section) keys() (source, error) {
	id, secret := s["aws_access_key_id"], s["aws_secret_access_key"]
	switch {
	case id.given() && !secret.given():
		return nil, id.errorf("needs aws_secret_access_key in the same section")
	case secret.given() && !id.given():
		return nil, secret.errorf("needs aws_access_key_id in the same section")
	}
	return fixed(id, secret, cmp.Or(s["aws_session_token"], s["aws_security_token"]))
}

// pasted matches the invisible characters and curly quotes that can slip in when a key is copied from a web
// page or a chat.
var pasted = regexp.MustCompile(`[\p{C}\p{Pi}\p{Pf}]`)

// fixed validates static keys and returns a source for them, or nil if id is unset.
func fixed(id, secret, token setting) (source, error) {
	if !id.given() {
		return nil, nil
	}
	for _, s := range []setting{id, secret} {
		if s.value == "" {
			return nil, s.errorf("is empty: put the value on the same line as the name")
		}
	}
	for _, s := range []setting{id, secret, token} {
		if pasted.MatchString(s.value) {
			return nil, s.errorf("contains a curly quote or an invisible character: remove it")
		}
	}
	if strings.ContainsFunc(id.value, func(c rune) bool { return c > unicode.MaxASCII }) { // it is sent in a header
		return nil, id.errorf("contains a non-ASCII character, such as a full-width letter")
	}

	return func(context.Context, *http.Client) (credentials.Value, error) {
		return credentials.Value{AccessKeyID: id.value, SecretAccessKey: secret.value, SessionToken: token.value}, nil
	}, nil
}

// checked wraps a source so that its errors name the setting it comes from. The wrapper rejects empty keys,
// with which the client would send unsigned requests, and expired keys.
func checked(origin setting, obtain source) source {
	return func(ctx context.Context, client *http.Client) (credentials.Value, error) {
		keys, err := obtain(ctx, client)
		switch {
		case err != nil:
			return credentials.Value{}, origin.errorf("provided no access keys: %w", err)
		case keys.AccessKeyID == "" || keys.SecretAccessKey == "":
			return credentials.Value{}, origin.errorf("provided no access keys: AccessKeyId or SecretAccessKey is missing")
		case expired(keys):
			return credentials.Value{}, origin.errorf("provided access keys that have expired according to this machine's clock")
		}
		return keys, nil
	}
}
