package access

import (
	"cmp"
	"context"
	"crypto/sha1"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sso"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// errLogin is returned for any unusable SSO login. Only the AWS CLI can renew a login.
var errLogin = errors.New("the SSO login is missing or has expired: run aws sso login with this profile")

// ssoSource returns the source for a profile's IAM Identity Center role. The user must have logged in with
// the AWS CLI.
func (p *profiles) ssoSource(of profile) (source, error) {
	role, account := of.section["sso_role_name"], of.section["sso_account_id"]
	origin := cmp.Or(role, account)
	if !origin.isSet() {
		return nil, nil
	}

	login, region := of.section["sso_start_url"], of.section["sso_region"]
	if name := of.section["sso_session"]; name.isSet() {
		title := "sso-session " + name.value
		session := mergeSections(p.config.section(title), p.credentials.section(title))
		if len(session) == 0 {
			return nil, name.errorf("refers to an [sso-session NAME] section that is empty or missing in %s", p.config.path)
		}
		login, region = name, cmp.Or(session["sso_region"], region)
	}
	if role.value == "" || account.value == "" || login.value == "" || region.value == "" {
		return nil, origin.errorf("is part of an incomplete SSO configuration: " +
			"set sso_role_name, sso_account_id, sso_region, and either sso_session or sso_start_url")
	}

	portal, err := p.service("sso", region)
	if err != nil {
		return nil, err
	}

	return withValidation(origin, func(ctx context.Context, client *http.Client) (credentials.Value, error) {
		token, err := loginToken(login.value)
		if err != nil {
			return credentials.Value{}, err
		}
		return fetchSSOKeys(ctx, newRecordingClient(client), portal, &sso.GetRoleCredentialsInput{AccessToken: &token, AccountId: &account.value, RoleName: &role.value})
	}), nil
}

// loginToken returns the token that the AWS CLI has cached for a session name or start URL. The cache file is
// named after the hash of that name or URL.
func loginToken(login string) (string, error) {
	path := expandHome(fmt.Sprintf("~/.aws/sso/cache/%x.json", sha1.Sum([]byte(login))))
	text, err := textfile.ReadRegular(path, maxTokenSize)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}

	var stored struct{ AccessToken string }
	if json.Unmarshal(text, &stored) != nil || stored.AccessToken == "" {
		return "", errLogin
	}
	return stored.AccessToken, nil
}

// fetchSSOKeys exchanges an SSO token for access keys at the IAM Identity Center portal.
func fetchSSOKeys(ctx context.Context, x *recordingClient, portal service, input *sso.GetRoleCredentialsInput) (credentials.Value, error) {
	client := sso.New(sso.Options{BaseEndpoint: portal.url, Region: portal.region, HTTPClient: x, Retryer: aws.NopRetryer{}})
	answer, err := client.GetRoleCredentials(ctx, input)
	switch {
	case x.err != nil:
		return credentials.Value{}, x.err
	case x.status == http.StatusUnauthorized:
		return credentials.Value{}, errLogin
	case x.status != http.StatusOK:
		return credentials.Value{}, fmt.Errorf("%s rejected the request (HTTP status %d): check that you have this role in this account", x.host, x.status)
	case err != nil || answer.RoleCredentials == nil:
		return credentials.Value{}, fmt.Errorf("%s did not return a valid IAM Identity Center response", x.host)
	}

	got := answer.RoleCredentials
	return credentials.Value{
		AccessKeyID: aws.ToString(got.AccessKeyId), SecretAccessKey: aws.ToString(got.SecretAccessKey),
		SessionToken: aws.ToString(got.SessionToken), Expiration: time.UnixMilli(got.Expiration),
	}, nil
}
