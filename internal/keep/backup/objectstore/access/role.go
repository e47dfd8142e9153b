package access

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/signer"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// maxToken is the maximum size of a file with a token, in bytes. STS accepts 20,000 characters.
const maxToken = 64 << 10

// role returns the role of a profile, which is assumed with the keys of its source.
func (p *profiles) role(of profile, via []string) (source, error) {
	if err := p.unsupported(of.section["mfa_serial"]); err != nil {
		return nil, err
	}
	sourceKeys, err := p.sourceOfRole(of, via)
	if err != nil {
		return nil, err
	}

	arn := of.section["role_arn"]
	call, err := p.newCall("AssumeRole", arn, of.section["role_session_name"], of.section["duration_seconds"])
	if err != nil {
		return nil, err
	}
	if id := of.section["external_id"].value; id != "" {
		call.form.Set("ExternalId", id)
	}

	return checked(arn, func(ctx context.Context, client *http.Client) (credentials.Value, error) {
		keys, err := sourceKeys(ctx, client)
		if err != nil {
			return credentials.Value{}, err
		}
		return call.send(ctx, client, keys)
	}), nil
}

// webIdentityInVariables returns the role that a platform such as EKS has given this process.
func (p *profiles) webIdentityInVariables() (source, error) {
	token := variable("AWS_WEB_IDENTITY_TOKEN_FILE")
	if !token.given() {
		return nil, nil
	}
	settings := p.chosen.section
	return p.webIdentity(token, cmp.Or(variable("AWS_ROLE_ARN"), settings["role_arn"]),
		cmp.Or(variable("AWS_ROLE_SESSION_NAME"), settings["role_session_name"]), setting{})
}

// webIdentity returns a role that is assumed with the token in a file.
func (p *profiles) webIdentity(file, arn, session, duration setting) (source, error) {
	if !arn.given() {
		return nil, file.errorf("needs a role: set role_arn in a profile, or AWS_ROLE_ARN beside the variable")
	}
	call, err := p.newCall("AssumeRoleWithWebIdentity", arn, session, duration)
	if err != nil {
		return nil, err
	}

	return checked(file, func(ctx context.Context, client *http.Client) (credentials.Value, error) {
		token, err := textfile.ReadRegular(expandHome(file.value), maxToken)
		if err != nil {
			return credentials.Value{}, textfile.Reason(err)
		}
		call.form.Set("WebIdentityToken", strings.TrimSpace(string(token)))
		return call.send(ctx, client, credentials.Value{})
	}), nil
}

// A call is a request to the Security Token Service (STS). Those of minio-go have no session
// name for a web identity, and return the service's message with the values that it quotes.
type call struct {
	url, region string
	form        url.Values
}

// newCall prepares a request for the keys of a role.
func (p *profiles) newCall(action string, arn, session, duration setting) (*call, error) {
	if arn.value == "" {
		return nil, arn.errorf("is empty: the value belongs on the line of its name")
	}
	form := url.Values{
		"Action": {action}, "Version": {credentials.STSVersion}, "RoleArn": {arn.value},
		"RoleSessionName": {cmp.Or(session.value, fmt.Sprintf("etcd-monitor-%d", now().Unix()))},
	}
	if duration.given() {
		if seconds, err := strconv.Atoi(duration.value); err != nil || seconds <= 0 {
			return nil, duration.errorf("must be a number of seconds, such as 3600")
		}
		form.Set("DurationSeconds", duration.value)
	}

	address, err := p.tokenService(arn)
	return &call{url: address, region: cmp.Or(p.region().value, "us-east-1"), form: form}, err
}

// tokenService returns the URL of STS for a role.
func (p *profiles) tokenService(arn setting) (string, error) {
	store, err := p.storeEndpoint()
	if err != nil {
		return "", err
	}
	configured, err := p.endpoint("sts")
	if err != nil {
		return "", err
	}

	// The keys and tokens of another store are none of Amazon's business. A role in variables
	// is the exception, because it is EKS that sets them.
	if !configured.given() && !amazonHost.MatchString(store.Hostname()) && arn.at != "" {
		return "", arn.errorf("needs the service that issues the keys of %s: set AWS_ENDPOINT_URL_STS, which is often the URL of the store", store.Host)
	}
	return p.serviceURL("sts", "sts", p.region())
}

// issued is the keys in an answer of STS.
type issued struct {
	AccessKeyID                   string `xml:"AccessKeyId"`
	SecretAccessKey, SessionToken string
	Expiration                    time.Time
}

// send returns the keys of the role. A call with a web identity needs no keys to sign it.
func (c *call) send(ctx context.Context, client *http.Client, keys credentials.Value) (credentials.Value, error) {
	form := c.form.Encode()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url+"/", strings.NewReader(form))
	if err != nil {
		return credentials.Value{}, err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if keys.SessionToken != "" {
		request.Header.Set("X-Amz-Security-Token", keys.SessionToken)
	}
	if keys.AccessKeyID != "" {
		request.Header.Set("X-Amz-Content-Sha256", fmt.Sprintf("%x", sha256.Sum256([]byte(form))))
		request = signer.SignV4STS(*request, keys.AccessKeyID, keys.SecretAccessKey, c.region)
	}

	status, body, err := send(client, request)
	if err != nil {
		return credentials.Value{}, err
	}

	var answer struct {
		Role          issued `xml:"AssumeRoleResult>Credentials"`
		WebIdentity   issued `xml:"AssumeRoleWithWebIdentityResult>Credentials"`
		Error         struct{ Code, Message string }
		Code, Message string // a store that has no STS answers as S3 does
	}
	err = xml.Unmarshal(body, &answer)
	if code := cmp.Or(answer.Error.Code, answer.Code); code != "" {
		message := c.mask(cmp.Or(answer.Error.Message, answer.Message), keys)
		return credentials.Value{}, fmt.Errorf("%s rejected the request: %s (%s)", request.URL.Host, message, code)
	}
	if err != nil || status != http.StatusOK {
		return credentials.Value{}, fmt.Errorf("%s did not answer as STS does (HTTP status %d): check AWS_ENDPOINT_URL_STS", request.URL.Host, status)
	}

	got := cmp.Or(answer.Role, answer.WebIdentity)
	return credentials.Value{
		AccessKeyID: got.AccessKeyID, SecretAccessKey: got.SecretAccessKey,
		SessionToken: got.SessionToken, Expiration: got.Expiration,
	}, nil
}

// mask returns the first line of a message of the service, with names instead of the values that
// it was sent.
func (c *call) mask(message string, keys credentials.Value) string {
	var pairs []string
	add := func(value, name string) {
		if value != "" {
			pairs = append(pairs, value, "<"+name+">")
		}
	}
	for _, name := range []string{"WebIdentityToken", "RoleArn", "ExternalId", "RoleSessionName"} {
		add(c.form.Get(name), name)
	}
	add(keys.SessionToken, "SessionToken")
	add(keys.AccessKeyID, "AccessKeyId")

	line, _, _ := strings.Cut(strings.NewReplacer(pairs...).Replace(message), "\n")
	return line
}
