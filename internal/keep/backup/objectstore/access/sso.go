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
	"net/url"
	"time"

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

	portal, err := p.serviceURL("sso", "portal.sso", region)
	if err != nil {
		return nil, err
	}

	return withValidation(origin, func(ctx context.Context, client *http.Client) (credentials.Value, error) {
		token, err := loginToken(login.value)
		if err != nil {
			return credentials.Value{}, err
		}
		return fetchSSOKeys(ctx, client, portal, token, url.Values{"account_id": {account.value}, "role_name": {role.value}})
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
func fetchSSOKeys(ctx context.Context, client *http.Client, portal, token string, role url.Values) (credentials.Value, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, portal+"/federation/credentials?"+role.Encode(), http.NoBody)
	if err != nil {
		return credentials.Value{}, errors.New("the portal's address is invalid: check sso_region and AWS_ENDPOINT_URL_SSO")
	}
	request.Header.Set("X-Amz-Sso_bearer_token", token)

	var answer struct {
		RoleCredentials *struct {
			AccessKeyID, SecretAccessKey, SessionToken string
			Expiration                                 int64 // Unix milliseconds
		}
	}
	client, x := record(client)
	response, err := client.Do(request)
	if err == nil {
		defer response.Body.Close()
		err = json.NewDecoder(response.Body).Decode(&answer)
	}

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
		AccessKeyID: got.AccessKeyID, SecretAccessKey: got.SecretAccessKey, SessionToken: got.SessionToken, Expiration: time.UnixMilli(got.Expiration),
	}, nil
}
