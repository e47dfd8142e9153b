package config

import (
	"cmp"
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// These are the values of Access.Reading. They give read access to everybody, to any authenticated user, or
// only to users who have a role binding.
const (
	Everybody     = "everybody"
	Authenticated = "authenticated"
	Bound         = "bound"
)

// Role is a set of permissions. Each role includes the permissions of the roles before it in Roles.
type Role string

// These are the roles that a Binding can grant.
const (
	Viewer   Role = "viewer"   // can read
	Operator Role = "operator" // can modify clusters
	Admin    Role = "admin"    // can read the audit log and reload the configuration
)

// Roles lists all roles, least privileged first.
var Roles = []Role{Viewer, Operator, Admin}

// Includes reports whether role r has all permissions of other.
func (r Role) Includes(other Role) bool {
	return slices.Index(Roles, r) >= slices.Index(Roles, other) && slices.Contains(Roles, r)
}

// Access holds the authorization rules. The zero Access permits nothing.
type Access struct {
	Reading  string // Everybody, Authenticated or Bound
	Bindings []Binding
}

// Binding grants a role to users and groups. Bindings never deny a permission, because a user could otherwise
// gain permissions by leaving a group.
type Binding struct {
	Role   Role     `key:"role"`
	Users  []string `key:"users"` // such as oidc:ann
	Groups []string `key:"groups"`
	// Clusters selects clusters by name, and Labels selects them by label. At most one of the two is set. If
	// both are empty, the binding applies to all clusters.
	Clusters []string          `key:"clusters"`
	Labels   map[string]string `key:"labels"`
}

// All reports whether the binding applies to all clusters.
func (b *Binding) All() bool { return len(b.Clusters) == 0 && len(b.Labels) == 0 }

// Covers reports whether the binding applies to the cluster with the given name and labels.
func (b *Binding) Covers(name string, labels map[string]string) bool {
	if len(b.Clusters) > 0 {
		return slices.Contains(b.Clusters, name)
	}
	return matchesLabels(labels, b.Labels)
}

// Identity configures the authentication methods other than passwords and client certificates, which are set
// in the web configuration file.
type Identity struct {
	TokensFile    string        `key:"tokens_file,file"` // "" if not configured, as for the other files and URLs
	UserClaim     string        `key:"username_claim"`
	GroupsClaim   string        `key:"groups_claim"`
	Leeway        time.Duration `key:"leeway"`
	MaxLifetime   time.Duration `key:"max_lifetime"`
	OIDC          OIDC          `key:"oidc"`
	JWT           JWT           `key:"jwt"`
	Introspection Introspection `key:"introspection"`
	ExternalURL   *url.URL      // public URL of etcd-monitor; nil if unknown
}

// OIDC configures an OpenID Connect provider.
type OIDC struct {
	IssuerURL        string        `key:"issuer_url"`
	ClientID         string        `key:"client_id"`
	ClientSecretFile string        `key:"client_secret_file,file"`
	Audience         string        `key:"audience"`
	Algorithms       []string      `key:"algorithms"`
	Login            bool          `key:"login"` // users can log in on the status page
	Scopes           []string      `key:"scopes"`
	Session          time.Duration `key:"session"`
}

// JWT configures the verification of tokens that the operator signs with a private key.
type JWT struct {
	PublicKeyFile string   `key:"public_key_file,file"`
	Issuer        string   `key:"issuer"`
	Audience      string   `key:"audience"`
	Algorithms    []string `key:"algorithms"`
}

// Introspection configures the endpoint that verifies opaque tokens.
type Introspection struct {
	URL              string `key:"url"`
	ClientID         string `key:"client_id"`
	ClientSecretFile string `key:"client_secret_file,file"`
	Audience         string `key:"audience"`
}

// Access returns the authorization rules.
func (f *File) Access() Access {
	return Access{Reading: get[string](f.c.doc, "api.auth.reading"), Bindings: f.c.doc.bindings()}
}

func (d *document) bindings() []Binding {
	return lists.Map(d.elementPaths("api.auth.bindings"), func(path string) Binding { return decode[Binding](d, path) })
}

// Identity returns the authentication settings.
func (f *File) Identity() Identity {
	i := decode[Identity](f.c.doc, "api.auth")
	i.OIDC.Audience = cmp.Or(i.OIDC.Audience, i.OIDC.ClientID)
	i.ExternalURL = f.ExternalURL()
	return i
}

// AuthMethods lists the authentication methods. In a binding, each user and group is prefixed with one of these names.
var AuthMethods = []string{"password", "certificate", "token", "oidc", "jwt", "introspection"}

// checkBindingSubject validates a user or group in a binding. The prefix that names the authentication method is
// required. Without it, a user who can choose a name at one provider could get the permissions of the user
// with the same name at another provider.
func checkBindingSubject(v any) error {
	method, name, ok := strings.Cut(v.(string), ":")
	if !ok || name == "" || !slices.Contains(AuthMethods, method) {
		return fmt.Errorf("does not start with an authentication method (%s) and a colon", strings.Join(AuthMethods, ", "))
	}
	return nil
}

// checkProviderURL checks a URL that tokens and client secrets are sent to.
func checkProviderURL(v any) error {
	if err := checkWebURL(v); err != nil {
		return err
	}
	if u, err := url.Parse(v.(string)); err == nil && u.Scheme == "http" && !isLocalHost(u.Hostname()) {
		return errors.New("must use https, because credentials are sent to this URL")
	}
	return nil
}

func isLocalHost(host string) bool {
	return host == "localhost" || host == "127.0.0.1" || host == "::1"
}

// checkAuth checks that the keys under api.auth are consistent and that the files they refer to are valid.
func (d *document) checkAuth(clusters []Cluster) {
	const at = "api.auth."
	d.checkRequiredKeys(at, "oidc.issuer_url", "oidc.client_id")
	d.checkRequiredKeys(at, "oidc.client_id", "oidc.issuer_url")
	d.checkRequiredKeys(at, "jwt.public_key_file", "jwt.issuer", "jwt.audience")
	d.checkRequiredKeys(at, "jwt.issuer", "jwt.public_key_file")
	d.checkRequiredKeys(at, "jwt.audience", "jwt.public_key_file")
	d.checkRequiredKeys(at, "introspection.url", "introspection.client_id", "introspection.client_secret_file", "introspection.audience")
	d.checkRequiredKeys(at, "introspection.client_id", "introspection.url")
	d.checkLogin()

	if data, ok := d.readReferencedFile(at + "tokens_file"); ok {
		if _, err := ParseTokens(data); err != nil {
			d.failForFile(at+"tokens_file", err.Error())
		}
	}
	if data, ok := d.readReferencedFile(at + "jwt.public_key_file"); ok {
		if _, err := ParsePublicKeys(data); err != nil {
			d.failForFile(at+"jwt.public_key_file", err.Error())
		}
	}

	for _, name := range []string{"oidc.client_secret_file", "introspection.client_secret_file"} {
		d.checkNotBlank(at + name)
	}

	for _, path := range d.elementPaths("api.auth.bindings") {
		d.checkBinding(path, clusters)
	}
}

// checkRequiredKeys records an error if key is set but one of the other keys is not. All keys are relative to section.
func (d *document) checkRequiredKeys(section, key string, others ...string) {
	for _, other := range others {
		if d.hasValue(section+key) && !d.hasValue(section+other) {
			d.fail(d.settings[section+key].origin, section+key, "needs %s", section+other)
		}
	}
}

func (d *document) checkLogin() {
	const login = "api.auth.oidc.login"
	if !get[bool](d, login) {
		return
	}
	at := d.settings[login].origin
	if !d.hasValue("api.auth.oidc.issuer_url") {
		d.fail(at, login, "needs api.auth.oidc.issuer_url")
	}
	u, err := url.Parse(get[string](d, "api.external_url"))
	if err != nil || u.Host == "" || u.Scheme != "https" && !isLocalHost(u.Hostname()) {
		d.fail(at, login, "needs an https URL in api.external_url, because the session cookie is bound to that URL")
	}
	if scopes := get[[]string](d, "api.auth.oidc.scopes"); !slices.Contains(scopes, "openid") {
		d.fail(d.settings["api.auth.oidc.scopes"].origin, "api.auth.oidc.scopes", "must contain openid")
	}
}

// checkBinding checks one binding. Unknown cluster names are errors: a typo would lock a user
// out, or grant access to a cluster that gets that name later.
func (d *document) checkBinding(path string, clusters []Cluster) {
	users, groups := get[[]string](d, path+".users"), get[[]string](d, path+".groups")
	if len(users)+len(groups) == 0 && !d.hasProblem(path) {
		d.fail(d.sections[path], path, "must have users or groups")
	}

	names, labels := d.settings[path+".clusters"], d.settings[path+".labels"]
	clusterNames, _ := names.value.([]string)
	pairs, _ := labels.value.(map[string]string)
	switch {
	case names.value != nil && labels.value != nil:
		d.failConflict(path+".clusters", path+".labels")
	case names.value != nil && len(clusterNames) == 0 && !d.hasProblem(path+".clusters"):
		d.fail(names.origin, path+".clusters", "must not be empty: omit it to select all clusters")
	case labels.value != nil && len(pairs) == 0 && !d.hasProblem(path+".labels"):
		d.fail(labels.origin, path+".labels", "must not be empty: omit it to select all clusters")
	}

	d.checkClustersExist(path, clusters)
	if get[string](d, path+".role") == string(Viewer) && get[string](d, "api.auth.reading") == Everybody {
		d.warnNoEffect(d.sections[path], path, "has no effect: api.auth.reading is %s", Everybody)
	}
	d.warnDisabledAuthMethods(path + ".users")
	d.warnDisabledAuthMethods(path + ".groups")
}

// authMethodKeys maps each authentication method to the key that enables it. Passwords and certificates are
// absent because they are enabled in the web configuration file.
var authMethodKeys = map[string]string{
	"token":         "api.auth.tokens_file",
	"oidc":          "api.auth.oidc.issuer_url",
	"jwt":           "api.auth.jwt.public_key_file",
	"introspection": "api.auth.introspection.url",
}

// warnDisabledAuthMethods warns about each user or group in a binding that refers to a disabled authentication method.
func (d *document) warnDisabledAuthMethods(path string) {
	for i, s := range get[[]string](d, path) {
		method, _, _ := strings.Cut(s, ":")
		if key := authMethodKeys[method]; key != "" && !d.hasValue(key) {
			d.warnNoEffect(d.settings[path].itemOrigin(i), path, "%s has no effect: it needs %s", Quote(s), key)
		}
	}
}

// ParsePublicKeys parses PEM data, which must contain at least one public key or certificate.
func ParsePublicKeys(data []byte) ([]crypto.PublicKey, error) {
	var keys []crypto.PublicKey
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		var key any
		var err error
		switch block.Type {
		case "PUBLIC KEY":
			key, err = x509.ParsePKIXPublicKey(block.Bytes)
		case "RSA PUBLIC KEY":
			key, err = x509.ParsePKCS1PublicKey(block.Bytes)
		case "CERTIFICATE":
			var c *x509.Certificate
			c, err = x509.ParseCertificate(block.Bytes)
			if err == nil {
				key = c.PublicKey
			}
		default:
			return nil, fmt.Errorf("PEM block %s is not a public key", Quote(block.Type))
		}

		if err != nil {
			return nil, fmt.Errorf("cannot parse public key number %d", len(keys)+1)
		}
		keys = append(keys, key)
	}

	if len(keys) == 0 {
		return nil, errors.New("no public key found")
	}
	return keys, nil
}
