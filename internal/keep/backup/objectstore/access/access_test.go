package access

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// secret must be in no error.
const secret = "Zk41/plumTree77+quartz"

// pair returns the lines of a section with keys.
func pair(id string) string {
	return "aws_access_key_id = " + id + "\naws_secret_access_key = " + secret + "\n"
}

// A setup is what a user has configured.
type setup struct {
	own                 config.ObjectStore
	variables           string // NAME=value, separated by spaces
	config, credentials string // texts of the files in ~/.aws
}

// install makes the setup that of this process, in a new home directory.
func (s setup) install(t *testing.T) {
	t.Helper()
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("USERPROFILE", home)

	for pair := range strings.FieldsSeq(s.variables) {
		name, value, _ := strings.Cut(pair, "=")
		t.Setenv(name, value)
	}
	for name, text := range map[string]string{"config": s.config, "credentials": s.credentials} {
		if text != "" {
			write(t, name, text)
		}
	}
}

// find installs the setup, and returns its store.
func (s setup) find(t *testing.T) Store {
	t.Helper()
	s.install(t)
	store, err := Find(s.own)
	if err != nil {
		t.Fatal(err)
	}
	return store
}

// profiles installs the setup, and reads its files.
func (s setup) profiles(t *testing.T) *profiles {
	t.Helper()
	s.install(t)
	p, err := loadProfiles(s.own)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// write writes a file below ~/.aws.
func write(t *testing.T, name, text string) {
	t.Helper()
	path := expandHome("~/.aws/" + name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
}

// wantKeys checks which keys the next request would be signed with.
func wantKeys(t *testing.T, store Store, id string) {
	t.Helper()
	keys, err := store.Keys.Retrieve()
	if err != nil || keys.AccessKeyID != id || keys.SecretAccessKey != secret || !keys.SignerType.IsV4() {
		t.Errorf("want the keys of %s: %+v, %v", id, keys, err)
	}
}

// wantError checks that an error has a text, has no secret, and does not pass for a missing backup.
func wantError(t *testing.T, err error, want string) {
	t.Helper()
	text := fmt.Sprint(err)
	if !strings.Contains(text, want) || strings.Contains(strings.ToLower(text), "plumtree") || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("want %q: %v", want, err)
	}
}

const keysInVariables = "AWS_ACCESS_KEY_ID=variable AWS_SECRET_ACCESS_KEY=" + secret

func TestAccessKeySourcePrecedence(t *testing.T) {
	const role = "role_arn = arn:a\nsource_profile = missing\n"
	both := "[default]\n" + pair("default") + "[east]\n" + pair("east")
	for name, c := range map[string]struct {
		setup
		want string
	}{
		"default":                    {setup{credentials: both}, "default"},
		"AWS_PROFILE":                {setup{credentials: both, variables: "AWS_PROFILE=east"}, "east"},
		"AWS_DEFAULT_PROFILE":        {setup{credentials: both, variables: "AWS_DEFAULT_PROFILE=east"}, "east"},
		"variables over AWS_PROFILE": {setup{credentials: both, variables: "AWS_PROFILE=east " + keysInVariables}, "variable"},
		"variables over a role":      {setup{config: "[default]\nmfa_serial = m\n" + role, variables: keysInVariables}, "variable"},
		"own profile over variables": {setup{credentials: both, variables: keysInVariables, own: config.ObjectStore{Profile: "east"}}, "east"},
		"own file over all": {setup{
			credentials: both, config: "[default]\n" + role, variables: keysInVariables, own: config.ObjectStore{CredentialsFile: "~/.aws/credentials"},
		}, "default"},
		"keys in config":            {setup{config: "[profile east]\n" + pair("config"), variables: "AWS_PROFILE=east"}, "config"},
		"credentials over config":   {setup{config: "[default]\n" + pair("config"), credentials: both}, "default"},
		"credentials over program":  {setup{config: "[default]\ncredential_process = false\n", credentials: both}, "default"},
		"name with a space":         {setup{config: "[profile \"far east\"]\n" + pair("far"), own: config.ObjectStore{Profile: "far east"}}, "far"},
		"header of the other file":  {setup{credentials: "[profile east]\n" + pair("east"), variables: "AWS_PROFILE=east"}, "east"},
		"file that is switched off": {setup{config: "nonsense", credentials: both, variables: "AWS_CONFIG_FILE=" + os.DevNull}, "default"},
	} {
		t.Run(name, func(t *testing.T) { wantKeys(t, c.find(t), c.want) })
	}
}

func TestAWSConfigFormattingVariantsAreAccepted(t *testing.T) {
	plain := "[default]\n" + pair("east") + "endpoint_url = https://east.example\n"
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(strings.ReplaceAll(plain, "\n", "\r\n"))) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	for name, text := range map[string]string{
		"byte-order mark": "\ufeff" + plain,
		"joined":          "\ufeff[west]\n" + pair("west") + "\ufeff" + plain,
		"CRLF":            strings.ReplaceAll(plain, "\n", "\r\n"),
		"CR":              strings.ReplaceAll(plain, "\n", "\r"),
		"UTF-16":          string(wide),
		"no last line":    strings.TrimSpace(plain),
		"comments":        "# caf\xe9\n" + strings.ReplaceAll(plain, "\n", " # why\n; more\n\n"),
		"upper case":      strings.NewReplacer("aws_access_key_id", "AWS_ACCESS_KEY_ID", "endpoint_url", "Endpoint_URL").Replace(plain),
		"indented":        strings.ReplaceAll(plain, "\n", "\n\t"),
		"colons":          strings.ReplaceAll(plain, " = ", ": "),
		"no spaces":       strings.ReplaceAll(plain, " = ", "="),
		"no-break spaces": strings.ReplaceAll(plain, " ", "\u00a0"),
		"quotes":          strings.ReplaceAll(plain, secret, `"`+secret+`"`),
		"twice":           plain + plain,
		"DEFAULT":         "[DEFAULT]\nendpoint_url = https://east.example\n[default]\n" + pair("east"),
	} {
		t.Run(name, func(t *testing.T) {
			store := setup{credentials: text}.find(t)
			wantKeys(t, store, "east")
			if store.Endpoint.Host != "east.example" {
				t.Errorf("endpoint %s", store.Endpoint)
			}
		})
	}
}

func TestFindResolvesEndpointAndRegion(t *testing.T) {
	const (
		general  = "[default]\nendpoint_url = https://profile\n"
		services = general + "services = own\n[services own]\nsts =\n  endpoint_url = https://sts\ns3 =\n  endpoint_url = https://services\n"
	)
	for _, c := range []struct {
		setup
		want string // endpoint, region, path style
	}{
		{setup{}, amazonS3},
		{setup{config: general}, "https://profile"},
		{setup{config: services}, "https://services"},
		{setup{config: "[default]\ns3 =\n  endpoint_url = https://nested\n  addressing_style = path\nregion = fr-par\n"}, "https://nested fr-par true"},
		{setup{config: "[default]\ns3 =\n  addressing_style = path\n", own: config.ObjectStore{PathStyle: "false"}}, amazonS3 + " false"},
		{setup{config: "[east]\nendpoint_url = https://east\n", variables: "AWS_PROFILE=east"}, "https://east"},
		{setup{config: general + "[profile east]\n", variables: "AWS_PROFILE=east"}, amazonS3},
		{setup{config: services, variables: "AWS_ENDPOINT_URL=https://all"}, "https://all"},
		{setup{variables: "AWS_ENDPOINT_URL=https://all AWS_ENDPOINT_URL_S3=https://s3"}, "https://s3"},
		{setup{variables: "AWS_ENDPOINT_URL_S3=https://s3", own: config.ObjectStore{Endpoint: "http://[::1]:9000"}}, "http://[::1]:9000"},
		{setup{variables: "AWS_ENDPOINT_URL=http://minio:9000", own: config.ObjectStore{AllowHTTP: true}}, "http://minio:9000"},
		{setup{config: general + "ignore_configured_endpoint_urls = true\n", variables: "AWS_ENDPOINT_URL=https://all"}, amazonS3},
		{setup{config: general + "ignore_configured_endpoint_urls = true\n", variables: "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=false"}, "https://profile"},
		{setup{variables: "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=TRUE", own: config.ObjectStore{Endpoint: "https://own"}}, "https://own"},
		{setup{config: general + "region = a\n", variables: "AWS_DEFAULT_REGION=b"}, "https://profile b"},
		{setup{config: "[default]\nregion = eu-west-1\n"}, amazonS3},
		{setup{config: "[default]\nregion = cn-north-1\n"}, amazonS3 + " cn-north-1"},
		{setup{variables: "AWS_REGION=eu-west-1 AWS_DEFAULT_REGION=b"}, amazonS3 + " eu-west-1"},
	} {
		c.variables += " " + keysInVariables
		store := c.find(t)
		if got := strings.Join(strings.Fields(store.Endpoint.String()+" "+store.Region+" "+store.PathStyle), " "); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

// What cannot be used is refused before any request, with its place and without its value.
func TestFindRejectsInvalidSettings(t *testing.T) {
	const (
		head = "[default]\n"
		role = head + "role_arn = arn:a\n"
	)
	keys := head + pair("a")
	for _, c := range []struct {
		setup
		want string
	}{
		{setup{}, "no access keys: set AWS_ACCESS_KEY_ID"},
		{setup{config: head + "region = a\n"}, `no access keys: the profile "default"`},
		{setup{credentials: head + "export AWS_SECRET_ACCESS_KEY=" + secret}, "no access keys"},
		{setup{variables: "AWS_PROFILE=east " + keysInVariables}, `AWS_PROFILE refers to the profile "east", which is not in`},
		{setup{variables: "AWS_SECRET_ACCESS_KEY=" + secret, credentials: keys}, "must be set together"},
		{setup{variables: "AWS_CONFIG_FILE=~/gone " + keysInVariables}, "gone, which does not exist"},
		{setup{variables: "AWS_CONFIG_FILE=~/.aws", credentials: keys}, "not a regular file"},
		{setup{own: config.ObjectStore{CredentialsFile: "~/gone"}, config: keys}, "backup.s3.credentials_file refers to"},

		{setup{credentials: head + "aws_access_key_id = a\naws_secret_access_key =\n" + secret}, "credentials:4: expected"},
		{setup{credentials: head + "aws_access_key_id = a\naws_secret_access_key =\n" + secret + "=="}, "credentials:3: aws_secret_access_key is empty"},
		{setup{credentials: head + "aws_access_key_id = a\naws_secret_access_key =\n  " + secret + "="}, "credentials:3: aws_secret_access_key is empty"},
		{setup{credentials: head + "aws_access_key_id = a\naws_secret_access_key " + secret}, "credentials:3: expected"},
		{setup{credentials: "Access key ID,Secret access key\na," + secret}, "credentials:1: expected"},
		{setup{credentials: pair("a")}, "credentials:1: expected a section"},
		{setup{credentials: "[" + secret}, "credentials:1: expected"},
		{setup{credentials: keys + "aws_secret_access_key = b"}, "credentials:4: this setting is already defined with a different value"},
		{setup{credentials: strings.Replace(keys, secret, "“"+secret+"”", 1)}, "credentials:3: aws_secret_access_key contains a curly quote"},
		{setup{credentials: head + pair("\uff41")}, "credentials:2: aws_access_key_id contains a non-ASCII character"},
		{setup{credentials: head + "aws_access_key_id = a", config: head + "aws_secret_access_key = " + secret}, "credentials:2: aws_access_key_id needs aws_secret"},

		{setup{config: role}, "config:2: role_arn needs source_profile"},
		{setup{config: role + "source_profile = " + secret}, "config:3: source_profile refers to a profile that is not in"},
		{setup{config: role + "source_profile = b\n[profile b]\n"}, "config:3: source_profile refers to a profile without access keys"},
		{setup{config: role + "source_profile = default"}, "config:3: source_profile creates a circular reference"},
		{setup{config: role + "source_profile = b\n[profile b]\nrole_arn = b\nsource_profile = default"}, "config:6: source_profile creates a circular reference"},
		{setup{config: role + "source_profile = b\ncredential_source = Environment"}, "are mutually exclusive"},
		{setup{config: role + "credential_source = " + secret}, "config:3: credential_source must be"},
		{setup{config: role + "credential_source = Environment"}, "credential_source needs AWS_ACCESS_KEY_ID"},
		{setup{config: role + "credential_source = EcsContainer"}, "credential_source needs AWS_CONTAINER"},
		{setup{config: role + "credential_source = Ec2InstanceMetadata", variables: "AWS_EC2_METADATA_DISABLED=true"}, "AWS_EC2_METADATA_DISABLED disables"},
		{setup{config: role + "source_profile = default\nmfa_serial = " + secret, credentials: keys}, "config:4: mfa_serial is not supported"},
		{setup{config: role + "source_profile = default\nduration_seconds = 1h", credentials: keys}, "config:4: duration_seconds must be"},
		{setup{config: role + "source_profile = default\nregion = " + secret, credentials: keys}, "config:4: region must be a region name"},
		{setup{config: role + "source_profile = default", credentials: keys, own: config.ObjectStore{Endpoint: "https://own"}}, "set AWS_ENDPOINT_URL_STS"},
		{setup{config: role + "source_profile = default", credentials: keys, variables: "AWS_ENDPOINT_URL_STS=http://sts"}, "allow_http"},
		{setup{variables: "AWS_WEB_IDENTITY_TOKEN_FILE=token"}, "requires a role"},
		{setup{config: head + "login_session = " + secret}, "config:2: login_session is not supported"},
		{setup{config: head + "sso_role_name = a"}, "config:2: sso_role_name is part of an incomplete SSO configuration"},
		{setup{config: head + "credential_process = echo '" + secret}, "config:2: credential_process has an unclosed quote"},

		{setup{credentials: keys, variables: "AWS_ENDPOINT_URL=http://minio:9000"}, "AWS_ENDPOINT_URL uses plain http"},
		{setup{credentials: keys, variables: "AWS_ENDPOINT_URL=minio:9000"}, "AWS_ENDPOINT_URL is not a URL"},
		{setup{credentials: keys + "endpoint_url = " + secret}, "credentials:4: endpoint_url is not a URL"},
		{setup{credentials: keys + "endpoint_url =\nhttps://own"}, "credentials:4: endpoint_url is not a URL"},
		{setup{credentials: keys + "endpoint = https://own"}, "credentials:4: endpoint is not a valid setting"},
		{setup{credentials: keys + "\u200bendpoint_url = https://own"}, "credentials:4: expected"},
		{setup{config: keys + "services = " + secret}, "config:4: services refers to a [services NAME] section"},
		{setup{config: keys + "services = a\n[services a]\ns3 =\nendpoint_url = https://own"}, "config:7: endpoint_url must be indented"},
		{setup{config: keys + "use_fips_endpoint = true"}, "config:4: use_fips_endpoint is not supported"},
		{setup{config: keys + "ignore_configured_endpoint_urls = yes"}, "must be true or false"},
		{setup{config: keys + "ca_bundle = " + secret}, "config:4: ca_bundle refers to a file that cannot be used"},
		{setup{config: keys + "s3 =\n  addressing_style = " + secret}, "config:5: s3.addressing_style must be"},
	} {
		c.install(t)
		_, err := Find(c.own)
		wantError(t, err, c.want)
	}
}

func TestKeysFollowChangesToCredentialsFile(t *testing.T) {
	const head = "[default]\nendpoint_url = https://east\n"
	store := setup{credentials: head + pair("old")}.find(t)
	wantKeys(t, store, "old")

	write(t, "credentials", head+pair("new"))
	wantKeys(t, store, "new")

	write(t, "credentials", head)
	_, err := store.Keys.Retrieve()
	wantError(t, err, "no access keys")

	write(t, "credentials", "[default]\nendpoint_url = https://west\n"+pair("west"))
	_, err = store.Keys.Retrieve()
	wantError(t, err, "has changed")
}

func TestSTSEndpointSelection(t *testing.T) {
	for variables, want := range map[string]string{
		"":                      "https://sts.amazonaws.com",
		"AWS_REGION=eu-west-1":  "https://sts.eu-west-1.amazonaws.com",
		"AWS_REGION=cn-north-1": "https://sts.cn-north-1.amazonaws.com.cn",
		"AWS_REGION=us-gov-west-1 AWS_ENDPOINT_URL_S3=https://a.vpce.amazonaws.com": "https://sts.us-gov-west-1.amazonaws.com",
		"AWS_REGION=us-iso-east-1":                                      "https://sts.us-iso-east-1.c2s.ic.gov",
		"AWS_ENDPOINT_URL=https://all/":                                 "https://all",
		"AWS_ENDPOINT_URL=https://all AWS_ENDPOINT_URL_STS=https://sts": "https://sts",
	} {
		p := setup{config: keeper, variables: variables}.profiles(t)
		if got, err := p.tokenService(p.selected.section["role_arn"]); got != want {
			t.Errorf("%s: %s, %v", variables, got, err)
		}
	}
}
