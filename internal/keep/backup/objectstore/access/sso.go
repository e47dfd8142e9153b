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

// errLogin is the remedy for every login that cannot be used. Only the AWS CLI renews one.
var errLogin = errors.New("the login is missing or has expired: run aws sso login with this profile")

// singleSignOn returns the role of a profile in IAM Identity Center, for which the user has
// logged in with the AWS CLI.
func (p *profiles) singleSignOn(of profile) (source, error) {
	role, account := of.section["sso_role_name"], of.section["sso_account_id"]
	origin := cmp.Or(role, account)
	if !origin.given() {
		return nil, nil
	}

	login, region := of.section["sso_start_url"], of.section["sso_region"]
	if name := of.section["sso_session"]; name.given() {
		title := "sso-session " + name.value
		session := merge(p.config.section(title), p.credentials.section(title))
		if len(session) == 0 {
			return nil, name.errorf("names a section [sso-session NAME] that is empty or not in %s", p.config.path)
		}
		login, region = name, cmp.Or(session["sso_region"], region)
	}
	if role.value == "" || account.value == "" || login.value == "" || region.value == "" {
		return nil, origin.errorf("is one of four settings that are needed together: sso_role_name, sso_account_id, sso_region, and sso_session or sso_start_url")
	}

	portal, err := p.serviceURL("sso", "portal.sso", region)
	if err != nil {
		return nil, err
	}
	address := portal + "/federation/credentials?" + url.Values{"account_id": {account.value}, "role_name": {role.value}}.Encode()

	return checked(origin, func(ctx context.Context, client *http.Client) (credentials.Value, error) {
		token, err := loginToken(login.value)
		if err != nil {
			return credentials.Value{}, err
		}
		return askPortal(ctx, client, address, token)
	}), nil
}

// loginToken returns the token that the AWS CLI has stored for a session or a start URL, in a
// file that is named by their hash.
func loginToken(login string) (string, error) {
	path := expandHome(fmt.Sprintf("~/.aws/sso/cache/%x.json", sha1.Sum([]byte(login))))
	text, err := textfile.ReadRegular(path, maxToken)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}

	var stored struct{ AccessToken string }
	if json.Unmarshal(text, &stored) != nil || stored.AccessToken == "" {
		return "", errLogin
	}
	return stored.AccessToken, nil
}

// askPortal returns the keys that the portal issues for a token.
func askPortal(ctx context.Context, client *http.Client, address, token string) (credentials.Value, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return credentials.Value{}, err
	}
	request.Header.Set("X-Amz-Sso_bearer_token", token)

	status, body, err := send(client, request)
	switch {
	case err != nil:
		return credentials.Value{}, err
	case status == http.StatusUnauthorized:
		return credentials.Value{}, errLogin
	case status != http.StatusOK:
		return credentials.Value{}, fmt.Errorf("%s rejected the request (HTTP status %d): check that you have this role in this account",
			request.URL.Host, status)
	}

	var answer struct {
		RoleCredentials struct {
			AccessKeyID, SecretAccessKey, SessionToken string
			Expiration                                 int64 // Unix time in milliseconds
		}
	}
	if json.Unmarshal(body, &answer) != nil {
		return credentials.Value{}, fmt.Errorf("%s did not answer as the portal of IAM Identity Center does", request.URL.Host)
	}
	got := answer.RoleCredentials
	return credentials.Value{
		AccessKeyID: got.AccessKeyID, SecretAccessKey: got.SecretAccessKey, SessionToken: got.SessionToken,
		Expiration: time.UnixMilli(got.Expiration),
	}, nil
}
