package config

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// ObjectStore holds the connection settings for an S3-compatible store. A field that is not set falls back to
// the corresponding AWS_* environment variable, then to the AWS CLI profile, and then to the Amazon S3
// default.
type ObjectStore struct {
	Endpoint string `key:"endpoint"` // URL without a path
	Region   string `key:"region"`   // if empty, the store is queried for its region
	// PathStyle is "true" if the bucket is part of the path and "false" if it is part of the host name. If it
	// is empty, the style is chosen based on the endpoint.
	PathStyle       string `key:"path_style"`
	CAFile          string `key:"ca_file,file"`
	CredentialsFile string `key:"credentials_file,file"` // in the format of ~/.aws/credentials
	Profile         string `key:"profile"`               // profile to use from the credentials file
	// InstanceRole enables fetching credentials from the cloud provider's instance metadata service. If it is
	// false, the service is used only if the AWS CLI profile asks for it.
	InstanceRole bool `key:"instance_role"`
	// AllowHTTP allows plain HTTP for endpoints that are not on this host.
	AllowHTTP bool `key:"allow_http"`
}

var objectStoreKeys = []key{
	{
		path: "backup.s3", kind: kindSection, precondition: requireObjectStore,
		doc: "Object store settings for backups whose location is an address like `s3://bucket/prefix`. " +
			"For keys that are not set here, the usual AWS_ environment variables apply.",
	},
	{
		path: "backup.s3.endpoint", kind: kindText, derivedDefault: "AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, the profile's setting, or Amazon S3",
		check: checkStoreURLSyntax, doc: "URL of a compatible store, such as `https://minio.example:9000`.",
	},
	{
		path: "backup.s3.region", kind: kindText, derivedDefault: "AWS_REGION, the profile's setting, or the region that the store reports",
		doc: "Region of the bucket.",
	},
	{path: "backup.s3.path_style", kind: kindWord, def: "auto", check: oneOf("auto", "true", "false"), doc: "Whether the bucket is part of the path instead of the host name. `auto` means false for Amazon S3 and for other providers that are known to expect the bucket in the host name, and true for all others."},
	{
		path: "backup.s3.ca_file", kind: kindFile, derivedDefault: "AWS_CA_BUNDLE, the profile's setting, or the system's CAs",
		precondition: requireSchemeNot("endpoint", "http"),
		doc:          "File containing the CA certificates used to verify the store.",
	},
	{
		path: "backup.s3.credentials_file", kind: kindFile, derivedDefault: "AWS_SHARED_CREDENTIALS_FILE, or ~/.aws/credentials",
		doc: "File containing access keys, in AWS CLI format. " +
			"It takes precedence over keys in environment variables and is read again for each request.",
	},
	{
		path: "backup.s3.profile", kind: kindText, derivedDefault: "AWS_PROFILE, or `default`",
		doc: "Profile to use from the credentials file. It also takes precedence over keys in environment variables.",
	},
	{
		path: "backup.s3.instance_role", kind: kindBool, def: "false",
		doc: "Get credentials from the cloud provider's instance metadata service. " +
			"If false, the service is used only if the profile sets credential_source = Ec2InstanceMetadata.",
	},
	{path: "backup.s3.allow_http", kind: kindBool, def: "false", precondition: requireSchemeNot("endpoint", "https"), doc: "Allow an http endpoint that is not on this host. Anyone who can see the network traffic can then read the backups, which on Kubernetes contain all Secrets."},
}

// objectStore decodes the backup.s3 section.
func (d *document) objectStore() ObjectStore {
	s := decode[ObjectStore](d, "backup.s3")
	if s.PathStyle == "auto" {
		s.PathStyle = ""
	}
	return s
}

// checkObjectStore checks the endpoint and the files that are configured in backup.s3.
func (d *document) checkObjectStore() {
	const at = "backup.s3."
	c := d.objectStore()
	if s := d.settings[at+"endpoint"]; c.Endpoint != "" {
		if err := CheckStoreURL(c.Endpoint, c.AllowHTTP); err != nil {
			d.fail(s.origin, at+"endpoint", "%s %s", Quote(c.Endpoint), err)
		}
	}
	d.checkCAFile(at + "ca_file")
	d.readReferencedFile(at + "credentials_file")
}

// objectScheme is the prefix of object store addresses.
const objectScheme = "s3://"

// IsObjectAddress reports whether a location is in an object store, and not a file.
func IsObjectAddress(location string) bool { return strings.HasPrefix(location, objectScheme) }

// bucketName matches bucket names that follow the rules common to all S3-compatible stores.
var bucketName = lazyregexp.New(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)

// ParseObjectAddress splits s3://bucket/key. The key may be empty, end with a slash, or
// contain a pattern.
func ParseObjectAddress(address string) (bucket, key string, err error) {
	rest, ok := strings.CutPrefix(address, objectScheme)
	if !ok {
		return "", "", fmt.Errorf("%s does not begin with %s", Quote(address), objectScheme)
	}
	bucket, key, _ = strings.Cut(rest, "/")
	if !bucketName.MatchString(bucket) {
		return "", "", fmt.Errorf("%s: %s is not a valid bucket name: expected s3://bucket/prefix", Quote(address), Quote(bucket))
	}
	if strings.HasPrefix(key, "/") || strings.Contains(key, "//") {
		return "", "", fmt.Errorf("%s contains an empty directory name", Quote(address))
	}
	return bucket, key, nil
}

// parseLocation accepts a file name or pattern, or an address in an object store.
func parseLocation(s string) (any, error) {
	if _, err := filepath.Match(s, ""); err != nil {
		return nil, errors.New("is not a valid pattern: [ has no matching ]")
	}
	if open, end := strings.Index(s, "{"), strings.LastIndex(s, "}"); open >= 0 && strings.Contains(s[open:max(open, end)], ",") {
		return nil, errors.New("uses {a,b} alternatives, which are not supported: " +
			"use * instead, or specify the directory (files other than backups are ignored)")
	}
	if !IsObjectAddress(s) {
		return parseFile(s)
	}
	if _, _, err := ParseObjectAddress(s); err != nil {
		return nil, errors.New("is not an address like s3://bucket/prefix")
	}
	return s, nil
}

// checkStoreURLSyntax checks only the syntax of backup.s3.endpoint. Whether plain HTTP is allowed is left to checkObjectStore.
func checkStoreURLSyntax(v any) error { return CheckStoreURL(v.(string), true) }

// CheckStoreURL validates the URL of an object store. Plain HTTP is accepted only for a loopback host, unless
// allowHTTP is set.
func CheckStoreURL(text string, allowHTTP bool) error {
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "":
		return errors.New("is not a URL like https://minio.example:9000")
	case u.User != nil:
		return errors.New("must not contain access keys")
	case strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != "":
		return errors.New("is not a URL like https://minio.example:9000: put the bucket in the backup location instead, as in s3://bucket/prefix")
	}
	if ip := net.ParseIP(u.Hostname()); u.Scheme == "http" && !allowHTTP && u.Hostname() != "localhost" && !ip.IsLoopback() {
		return errors.New("uses plain http, so backups of all the cluster's data would be sent without encryption: " +
			"use https, or set backup.s3.allow_http")
	}
	return nil
}
