package access

import (
	"context"
	"crypto/sha1"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// issuer stands for all services that issue keys. Their ID is the role's name.
type issuer struct {
	variables string // direct every service to it
	url       string

	mu       sync.Mutex
	requests []string
	instead  http.HandlerFunc
}

func startIssuer(t *testing.T) *issuer {
	t.Helper()
	i := &issuer{}
	server := httptest.NewServer(i)
	t.Cleanup(server.Close)
	i.url = server.URL
	i.variables = " AWS_ENDPOINT_URL=" + i.url + " AWS_EC2_METADATA_SERVICE_ENDPOINT=" + i.url
	return i
}

// namespace is the attribute of the root element in every response of STS.
const namespace = ` xmlns="https://sts.amazonaws.com/doc/2011-06-15/"`

var signedBy = regexp.MustCompile(`Credential=(\w+)/\d+/([\w-]+)/sts/`)

func (i *issuer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()

	facts := []string{r.URL.Path, r.Header.Get("X-Amz-Security-Token"), r.Header.Get("X-Amz-Sso_bearer_token")}
	if m := signedBy.FindStringSubmatch(r.Header.Get("Authorization")); m != nil {
		facts = append(facts, m[1]+"@"+m[2])
	}
	for _, name := range []string{"RoleArn", "RoleSessionName", "ExternalId", "DurationSeconds", "WebIdentityToken", "account_id", "role_name"} {
		facts = append(facts, r.FormValue(name))
	}
	i.requests = append(i.requests, strings.Join(strings.Fields(strings.Join(facts, " ")), " "))

	end := time.Now().Add(time.Hour)
	switch action := r.FormValue("Action"); {
	case i.instead != nil:
		i.instead(w, r)
	case action != "":
		fmt.Fprintf(w, "<%[1]sResponse"+namespace+"><%[1]sResult><Credentials><AccessKeyId>%[2]s</AccessKeyId><SecretAccessKey>%[3]s</SecretAccessKey>"+
			"<SessionToken>token-%[2]s</SessionToken><Expiration>%[4]s</Expiration></Credentials></%[1]sResult></%[1]sResponse>",
			action, r.FormValue("RoleArn"), secret, end.Format(time.RFC3339))
	case r.URL.Path == "/federation/credentials":
		fmt.Fprintf(w, `{"roleCredentials":{"accessKeyId":"sso","secretAccessKey":%q,"expiration":%d}}`, secret, end.UnixMilli())
	case strings.HasSuffix(r.URL.Path, "/token"), strings.HasSuffix(r.URL.Path, "/security-credentials/"):
		fmt.Fprint(w, "machine")
	default:
		id := r.URL.Path[strings.LastIndex(r.URL.Path, "/")+1:]
		fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":%q,"Expiration":%q}`, id, secret, end.Format(time.RFC3339))
	}
}

// answer replaces the answers.
func (i *issuer) answer(with http.HandlerFunc) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.instead = with
}

// seen returns the requests since the last call.
func (i *issuer) seen() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	all := strings.Join(i.requests, ", ")
	i.requests = nil
	return all
}

const (
	keeper   = "[default]\nrole_arn = keeper\nrole_session_name = night\n"
	metadata = "/latest/api/token, /latest/meta-data/iam/security-credentials/, /latest/meta-data/iam/security-credentials/machine"
)

func TestEachSourceFetchesAndCachesKeys(t *testing.T) {
	i := startIssuer(t)
	person := "[person]\n" + pair("person")
	inContainer := "AWS_CONTAINER_CREDENTIALS_FULL_URI=" + i.url + "/container"
	for name, c := range map[string]struct {
		setup
		id, requests string
	}{
		"role": {
			setup{config: keeper + "source_profile = person\nexternal_id = outer\nduration_seconds = 900\nregion = eu-west-1", credentials: person},
			"keeper", "/ person@eu-west-1 keeper night outer 900",
		},
		"chain": {
			setup{config: keeper + "source_profile = b\n[profile b]\nrole_arn = middle\nsource_profile = person", credentials: person},
			"keeper", "/ person@us-east-1 middle etcd-monitor-TIME, / token-middle middle@us-east-1 keeper night",
		},
		"region of another store": {
			setup{config: keeper + "source_profile = person\nregion = rack_1", credentials: person}, "keeper", "/ person@rack_1 keeper night",
		},
		"own source": {setup{config: keeper + "source_profile = default", credentials: "[default]\n" + pair("self")}, "keeper", "/ self@us-east-1 keeper night"},
		"source in variables": {
			setup{config: keeper + "credential_source = Environment", variables: keysInVariables + " AWS_SESSION_TOKEN=t", own: config.ObjectStore{Profile: "default"}},
			"keeper", "/ t variable@us-east-1 keeper night",
		},
		"source in container":          {setup{config: keeper + "credential_source = EcsContainer", variables: inContainer}, "keeper", "/container, / container@us-east-1 keeper night"},
		"source in machine":            {setup{config: keeper + "credential_source = Ec2InstanceMetadata"}, "keeper", metadata + ", / machine@us-east-1 keeper night"},
		"web identity":                 {setup{config: keeper + "web_identity_token_file = ~/.aws/token"}, "keeper", "/ keeper night jwt"},
		"web identity with a duration": {setup{config: keeper + "web_identity_token_file = ~/.aws/token\nduration_seconds = 900"}, "keeper", "/ keeper night 900 jwt"},
		"global region":                {setup{config: keeper + "source_profile = person\nregion = aws-global", credentials: person}, "keeper", "/ person@us-east-1 keeper night"},
		"web identity in variables": {
			setup{credentials: "[default]\n" + pair("file"), variables: "AWS_WEB_IDENTITY_TOKEN_FILE=~/.aws/token AWS_ROLE_ARN=pod AWS_ROLE_SESSION_NAME=day"},
			"pod", "/ pod day jwt",
		},
		"container":            {setup{variables: inContainer}, "container", "/container"},
		"files over container": {setup{variables: inContainer, credentials: "[default]\n" + pair("file")}, "file", ""},
		"instance role":        {setup{own: config.ObjectStore{InstanceRole: true}, variables: keysInVariables}, "machine", metadata},
		"single sign-on": {
			setup{config: "[default]\nsso_session = firm\nsso_account_id = 1111\nsso_role_name = Keeper\n[sso-session firm]\nsso_region = eu-west-1"},
			"sso", "/federation/credentials login 1111 Keeper",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c.variables += i.variables
			store := c.find(t)
			write(t, "token", "jwt\n")
			write(t, fmt.Sprintf("sso/cache/%x.json", sha1.Sum([]byte("firm"))), `{"accessToken": "login"}`)

			wantKeys(t, store, c.id)
			wantKeys(t, store, c.id) // needs no request
			if got := regexp.MustCompile(`\d{10}`).ReplaceAllString(i.seen(), "TIME"); got != c.requests {
				t.Errorf("requests: %s", got)
			}
		})
	}
}

func TestTemporaryKeysAreRenewedBeforeExpiry(t *testing.T) {
	i := startIssuer(t)
	store := setup{config: keeper + "web_identity_token_file = ~/.aws/token", variables: i.variables}.find(t)
	write(t, "token", "old")
	wantKeys(t, store, "keeper")
	if left := time.Until(store.Keys.renewAt); left < 40*time.Minute || left > 50*time.Minute {
		t.Errorf("keys for an hour are renewed after %s", left)
	}

	past := time.Now().Add(-time.Second)
	write(t, "token", "new")
	store.Keys.renewAt = past
	wantKeys(t, store, "keeper")
	if got := i.seen(); got != "/ keeper night old, / keeper night new" {
		t.Errorf("requests: %s", got)
	}

	i.answer(http.NotFound)
	store.Keys.renewAt = past
	wantKeys(t, store, "keeper") // they are still valid

	store.Keys.renewAt, store.Keys.keys.Expiration = past, past
	_, err := store.Keys.Retrieve()
	wantError(t, err, "HTTP status 404")
}

func TestSTSErrorsAreReportedWithoutSecrets(t *testing.T) {
	i, elsewhere := startIssuer(t), startIssuer(t)
	text := func(status int, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, status) }
	}
	for want, answer := range map[string]http.HandlerFunc{
		"Value '<ExternalId>' is wrong (ValidationError)": text(400, "<ErrorResponse"+namespace+"><Error><Code>ValidationError</Code><Message>Value '"+secret+"' is wrong</Message></Error></ErrorResponse>"),
		"no (NotImplemented)":                             text(501, "<Error><Code>NotImplemented</Code><Message>no</Message></Error>"),
		"AccessKeyId or SecretAccessKey is missing":       text(200, "<AssumeRoleResponse"+namespace+"><AssumeRoleResult><Credentials/></AssumeRoleResult></AssumeRoleResponse>"),
		"did not return a valid STS response":             text(200, "<AssumeRoleResponse/>"),
		"valid STS response (HTTP status 200)":            text(200, "<AssumeRoleResponse"+namespace+"><AssumeRoleResult><Credentials><Expiration>"+secret+"</Expiration>"),
		"the response has more than":                      text(200, strings.Repeat(" ", maxResponseSize+1)),
		"HTTP status 200":                                 text(200, secret),
		"HTTP status 307":                                 http.RedirectHandler(elsewhere.url, http.StatusTemporaryRedirect).ServeHTTP,
	} {
		i.answer(answer)
		store := setup{config: keeper + "source_profile = default\nexternal_id = " + secret + "\n" + pair("person"), variables: i.variables}.find(t)
		_, err := store.Keys.Retrieve()
		wantError(t, err, want)
		wantError(t, err, "config:2: role_arn provided no access keys")
	}
	if got := elsewhere.seen(); got != "" {
		t.Errorf("a redirect was followed: %s", got)
	}
}

func TestWebIdentityErrorsHideTheToken(t *testing.T) {
	i := startIssuer(t)
	i.answer(func(w http.ResponseWriter, r *http.Request) {
		refusal := "<Error><Code>Invalid</Code><Message>" + r.FormValue("WebIdentityToken") + "</Message></Error>"
		http.Error(w, "<ErrorResponse"+namespace+">"+refusal+"</ErrorResponse>", http.StatusBadRequest)
	})
	store := setup{config: keeper + "web_identity_token_file = ~/.aws/token", variables: i.variables}.find(t)
	write(t, "token", secret)

	_, err := store.Keys.Retrieve()
	wantError(t, err, "<WebIdentityToken> (Invalid)")
}

// loggedIn returns a store whose keys come from IAM Identity Center.
func loggedIn(t *testing.T, region, variables string) Store {
	t.Helper()
	store := setup{config: "[default]\nsso_start_url = firm\nsso_account_id = 1\nsso_role_name = plumTree\nsso_region = " + region, variables: variables}.find(t)
	write(t, fmt.Sprintf("sso/cache/%x.json", sha1.Sum([]byte("firm"))), `{"accessToken": "`+secret+`"}`)
	return store
}

func TestSSOPortalHostDependsOnRegion(t *testing.T) {
	for region, want := range map[string]string{"eu-west-1": "eu-west-1.amazonaws.com", "cn-north-1": "cn-north-1.amazonaws.com.cn"} {
		if got, err := (setup{}).profiles(t).serviceURL("sso", "portal.sso", newSetting("sso_region", region)); got != "https://portal.sso."+want {
			t.Errorf("%s: %s, %v", region, got, err)
		}
	}
}

func TestSSOErrorsAreReportedWithoutSecrets(t *testing.T) {
	i := startIssuer(t)
	for _, c := range []struct {
		status     int
		body, want string
	}{
		{status: 401, body: `{"message": "` + secret + `"}`, want: "run aws sso login"},
		{status: 403, body: `{"message": "` + secret + `"}`, want: "HTTP status 403"},
		{status: 200, body: secret, want: "did not return a valid IAM Identity Center response"},
		{status: 200, body: "null", want: "did not return a valid IAM Identity Center response"},
		{status: 200, body: `{"roleCredentials": {}}`, want: "is missing"},
		{status: 200, body: strings.Repeat(" ", maxResponseSize+1), want: "the response has more than"},
	} {
		i.answer(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, c.body, c.status) })
		_, err := loggedIn(t, "a", i.variables).Keys.Retrieve()
		wantError(t, err, c.want)
		wantError(t, err, "config:4: sso_role_name provided no access keys")
	}
}

func TestUnresponsiveSTSAndSSOTimeOut(t *testing.T) {
	i := startIssuer(t)
	i.answer(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	check := func(store Store) {
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		_, err := store.Keys.RetrieveWithCredContext(&credentials.CredContext{Context: ctx})
		wantError(t, err, "deadline exceeded")
	}
	check(loggedIn(t, "a", i.variables))
	check(setup{config: keeper + "source_profile = default\n" + pair("person"), variables: i.variables}.find(t))
}

// The AWS CLI and the SDKs ask the metadata service if they find no other keys.
func TestMetadataServiceIsOptIn(t *testing.T) {
	machine, failing := startIssuer(t), startIssuer(t)
	failing.answer(http.NotFound)
	variables := " AWS_EC2_METADATA_DISABLED=false AWS_EC2_METADATA_SERVICE_ENDPOINT=" + machine.url + " AWS_ENDPOINT_URL=" + failing.url
	retrieve := func(s setup) error {
		s.variables += variables
		s.install(t)
		write(t, "token", "jwt")
		store, err := Find(s.own)
		if err == nil {
			_, err = store.Keys.Retrieve()
		}
		return err
	}

	for name, s := range map[string]setup{
		"nothing":              {},
		"profile without keys": {config: "[default]\nregion = a"},
		"own profile":          {config: "[profile east]", own: config.ObjectStore{Profile: "east"}},
		"source without keys":  {config: keeper + "source_profile = b\n[profile b]"},
		"failing role":         {config: keeper + "source_profile = default\n" + pair("person")},
		"failing web identity": {variables: "AWS_WEB_IDENTITY_TOKEN_FILE=~/.aws/token AWS_ROLE_ARN=pod"},
		"failing container":    {variables: "AWS_CONTAINER_CREDENTIALS_FULL_URI=" + failing.url},
		"missing login":        {config: "[default]\nsso_start_url = firm\nsso_region = a\nsso_account_id = 1\nsso_role_name = b"},
	} {
		err := retrieve(s)
		if got := machine.seen(); err == nil || got != "" {
			t.Errorf("%s: %v, requests: %s", name, err, got)
		}
	}

	err := retrieve(setup{own: config.ObjectStore{InstanceRole: true}})
	if got := machine.seen(); err != nil || got != metadata {
		t.Errorf("with instance_role: %v, requests: %s", err, got)
	}
}

func TestMissingTokenFilesAreReported(t *testing.T) {
	i := startIssuer(t)
	for text, want := range map[string]string{
		keeper + "web_identity_token_file = " + secret:                                                   "config:4: web_identity_token_file provided no access keys",
		"[default]\nsso_start_url = https://firm\nsso_region = a\nsso_account_id = 1\nsso_role_name = b": "run aws sso login",
	} {
		_, err := setup{config: text, variables: i.variables}.find(t).Keys.Retrieve()
		wantError(t, err, want)
	}
}

// program returns a store whose keys come from a shell script, with two quoted arguments.
func program(t *testing.T, script string) Store {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("the programs are shell scripts")
	}
	store := setup{config: "[default]\ncredential_process = sh 'my keys.sh' \"a #b\"\n  " + secret + "\n"}.find(t)
	write(t, "my keys.sh", script)
	t.Chdir(expandHome("~/.aws"))
	return store
}

func TestCredentialProcessRunsOnceUntilRenewal(t *testing.T) {
	store := program(t, `echo >> runs; printf '{"Version": 1, "AccessKeyId": "%s", "SecretAccessKey": "%s", "Expiration": "2099-01-01T00:00:00+0000"}' "$1$(grep -c '' runs)" "$2"`)
	wantKeys(t, store, "a #b1")
	wantKeys(t, store, "a #b1")
	store.Keys.renewAt = time.Now().Add(-time.Second)
	wantKeys(t, store, "a #b2")
}

func TestCredentialProcessErrorsHideSecrets(t *testing.T) {
	const keys = `echo '{"Version": 1, "AccessKeyId": "a", "SecretAccessKey": "` + secret + `"`
	for script, want := range map[string]string{
		`echo "$2"; echo "$2" >&2; exit 3`:                "exit status 3",
		`echo "$2"`:                                       "nothing but a JSON object",
		`echo '{"Version": 2}'`:                           "nothing but a JSON object",
		`echo '{"Version": 1}'`:                           "is missing",
		`exec yes "$2"`:                                   "printed more than",
		keys + `, "Expiration": "` + secret + `"}'`:       "must be a timestamp",
		keys + `, "Expiration": "2001-01-01T00:00:00Z"}'`: "have expired",
	} {
		_, err := program(t, script).Keys.Retrieve()
		wantError(t, err, want)
		wantError(t, err, "config:2: credential_process")
	}

	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	_, err := program(t, "exec sleep 600").Keys.RetrieveWithCredContext(&credentials.CredContext{Context: ctx})
	wantError(t, err, "the program was stopped")

	for _, command := range []string{secret, "plumTree"} {
		_, err = setup{config: "[default]\ncredential_process = " + command}.find(t).Keys.Retrieve()
		wantError(t, err, "cannot be started")
	}
}

func TestSplitCommand(t *testing.T) {
	for _, c := range []struct {
		command string
		windows bool
		want    []string
	}{
		{`one`, false, []string{"one"}},
		{`a\ b  'c "d\' "e \"f\" \g" '' $h;i`, false, []string{"a b", `c "d\`, `e "f" \g`, "", "$h;i"}},
		{`"C:\Program Files\keys.exe" it's C:\a \"`, true, []string{`C:\Program Files\keys.exe`, "it's", `C:\a`, `"`}},
	} {
		if got, closed := splitCommand(c.command, c.windows); !closed || !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, %t", c.command, got, closed)
		}
	}
}
