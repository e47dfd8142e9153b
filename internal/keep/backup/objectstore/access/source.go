package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// A source obtains access keys. A function that looks for a source returns nil and no error if that kind of
// source is not configured.
type source func(context.Context, *http.Client) (credentials.Value, error)

// firstSource returns the first source or error that one of the functions finds.
func firstSource(finders ...func() (source, error)) (source, error) {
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
	chosen := func() (source, error) { return p.fromProfile(p.selected, nil) }
	finders := []func() (source, error){fromEnv, p.selectedRole, p.webIdentityFromEnv, chosen, containerSource}
	switch {
	case p.storeConfig.CredentialsFile != "" || p.storeConfig.Profile != "":
		finders = []func() (source, error){p.fromCredentialsFile, chosen, p.instanceRole}
	case p.storeConfig.InstanceRole:
		finders = []func() (source, error){p.instanceRole}
	}

	s, err := firstSource(finders...)
	switch {
	case s != nil || err != nil:
		return s, err
	case p.selected.inConfig == nil && p.selected.inCredentials == nil && p.storeConfig.CredentialsFile == "" && p.storeConfig.Profile == "":
		return nil, fmt.Errorf("no access keys: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or backup.s3.credentials_file; there is no profile \"default\" in %s",
			p.paths())
	}
	return nil, fmt.Errorf("no access keys: the profile %s in %s needs aws_access_key_id and aws_secret_access_key, role_arn, or credential_process",
		config.Quote(p.selected.name), p.paths())
}

// fromCredentialsFile returns a source for the keys in backup.s3.credentials_file. They take precedence over a role in
// a profile of the same name in the user's home directory.
func (p *profiles) fromCredentialsFile() (source, error) {
	if p.storeConfig.CredentialsFile == "" || p.selected.inCredentials["role_arn"].isSet() {
		return nil, nil
	}
	return p.selected.inCredentials.keys()
}

// selectedRole returns the source for the selected profile's role, or nil if there is no role or it uses a web
// identity.
func (p *profiles) selectedRole() (source, error) {
	if !p.selected.section["role_arn"].isSet() || p.selected.section["web_identity_token_file"].isSet() {
		return nil, nil
	}
	return p.assumeRoleSource(p.selected, nil)
}

// fromProfile returns the source that a profile defines. via lists the profiles whose source_profile settings
// led to this one.
func (p *profiles) fromProfile(of profile, via []string) (source, error) {
	// If a profile has both a role and keys, the role applies when the profile is selected, and the keys
	// apply when it is a source_profile. This lets a profile be its own source.
	hasKeys := of.section["aws_access_key_id"].isSet() || of.section["aws_secret_access_key"].isSet()
	switch token := of.section["web_identity_token_file"]; {
	case token.isSet():
		return p.webIdentity(token, of.section["role_arn"], of.section["role_session_name"], of.section["duration_seconds"])
	case of.section["role_arn"].isSet() && (len(via) == 0 || !hasKeys):
		return p.assumeRoleSource(of, via)
	}

	return firstSource(
		func() (source, error) { return p.ssoSource(of) },
		of.inCredentials.keys,
		func() (source, error) { return processSource(of.section["credential_process"]) },
		of.inConfig.keys,
		func() (source, error) { return nil, p.rejectUnsupported(of.section["login_session"]) },
	)
}

// sourceOfRole returns the source of the keys that are used to assume a profile's role.
func (p *profiles) sourceOfRole(of profile, via []string) (source, error) {
	name, kind := of.section["source_profile"], of.section["credential_source"]
	switch {
	case name.isSet() && kind.isSet():
		return nil, kind.errorf("and source_profile are mutually exclusive: remove one of them")
	case kind.isSet():
		return p.credentialSource(kind)
	case !name.isSet():
		return nil, of.section["role_arn"].errorf("needs source_profile, credential_source or web_identity_token_file")
	case slices.Contains(via, of.name) || slices.Contains(via, name.value):
		return nil, name.errorf("creates a circular reference: one of the profiles needs access keys")
	}

	next, found := p.profile(name.value)
	if !found {
		return nil, name.errorf("refers to a profile that is not in %s", p.paths())
	}
	s, err := p.fromProfile(next, append(via, of.name))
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
		s, err = fromEnv()
		needs = "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
	case "EcsContainer":
		s, err = containerSource()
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

// rejectUnsupported returns an error if s, a setting that only the AWS CLI supports, is present.
func (p *profiles) rejectUnsupported(s setting) error {
	if !s.isSet() {
		return nil
	}

	// This advice works even with AWS_PROFILE set: keys in environment variables take precedence over the
	// profile's, and the profile's endpoint still applies.
	const advice = `export the access keys with AWS CLI version 2: eval "$(aws configure export-credentials --format env)"`
	if p.storeConfig.CredentialsFile != "" || p.storeConfig.Profile != "" {
		return s.errorf("is not supported: replace backup.s3.profile and backup.s3.credentials_file with AWS_PROFILE and AWS_SHARED_CREDENTIALS_FILE, and %s",
			advice)
	}
	return s.errorf("is not supported: %s", advice)
}

// fromEnv returns a source for the keys in the environment variables, or nil if they are unset.
func fromEnv() (source, error) {
	id, secret := envSetting("AWS_ACCESS_KEY_ID"), envSetting("AWS_SECRET_ACCESS_KEY")
	if id.isSet() != secret.isSet() {
		return nil, errors.New("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together")
	}
	return staticSource(id, secret, cmp.Or(envSetting("AWS_SESSION_TOKEN"), envSetting("AWS_SECURITY_TOKEN")))
}

// keys returns a source for the keys in a section. The key ID and the secret key must both be in that
// section, so they never come from different files.
func (s section) keys() (source, error) {
	id, secret := s["aws_access_key_id"], s["aws_secret_access_key"]
	switch {
	case id.isSet() && !secret.isSet():
		return nil, id.errorf("needs aws_secret_access_key in the same section")
	case secret.isSet() && !id.isSet():
		return nil, secret.errorf("needs aws_access_key_id in the same section")
	}
	return staticSource(id, secret, cmp.Or(s["aws_session_token"], s["aws_security_token"]))
}

// pasteArtefact matches the invisible characters and curly quotes that can slip in when a key is copied from a web
// page or a chat.
var pasteArtefact = lazyregexp.New(`[\p{C}\p{Pi}\p{Pf}]`)

// staticSource validates static keys and returns a source for them, or nil if id is unset.
func staticSource(id, secret, token setting) (source, error) {
	if !id.isSet() {
		return nil, nil
	}
	for _, s := range []setting{id, secret} {
		if s.value == "" {
			return nil, s.errorf("is empty: put the value on the same line as the name")
		}
	}
	for _, s := range []setting{id, secret, token} {
		if pasteArtefact.MatchString(s.value) {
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

// withValidation wraps a source so that its errors name the setting it comes from. The wrapper rejects empty keys,
// with which the client would send unsigned requests, and expired keys.
func withValidation(origin setting, obtain source) source {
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
