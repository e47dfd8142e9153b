// Package access determines the endpoint and the access keys of an object store. It reads
// etcd-monitor's configuration and the same environment variables and profiles as the AWS CLI.
//
// Any unusable setting is an error, because ignoring it would send requests without keys, or to
// Amazon S3 instead of the user's store. Errors never contain a value from a profile or the output
// of a program.
//
// minio-go's providers send the requests for roles, web identities, containers and machines. The rest is ours,
// because two libraries were tried:
//
//   - With the AWS SDK's config package (v1.33.9) linked, three members on 32 processors take 50.5 to 51.3 MB of
//     resident memory. The limit is 50 MB.
//   - minio-go's reader of the files (v7.4.1) cuts a secret key at "#", returns empty keys for a role or for names in
//     upper case, and quotes a malformed line with its secret. It cannot run a credential_process that is quoted or
//     has no arguments. Its SSO login is part of that reader.
package access

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Store holds the settings for connecting to an object store.
type Store struct {
	Endpoint  *url.URL
	IsDefault bool   // no endpoint is configured, so any of Amazon's names for the bucket's region will do
	Region    string // empty: ask the store
	PathStyle string // as in [config.ObjectStore]
	CAFile    string // empty: the CAs of the system
	Keys      *Keys
}

// Find resolves the connection settings for a configured object store. It reads files, but does not send
// requests or start programs.
func Find(c config.ObjectStore) (Store, error) {
	p, err := loadProfiles(c)
	if err != nil {
		return Store{}, flattenError(err)
	}

	store, err := p.store()
	if err != nil {
		return Store{}, flattenError(err)
	}
	if _, err := p.source(); err != nil {
		return Store{}, flattenError(err)
	}

	store.Keys = &Keys{config: c, endpoint: store.Endpoint.String()}
	return store, nil
}

// flattenError returns an error that has the text of err but does not wrap it. Otherwise callers would mistake a
// missing credentials file for a missing backup, or a failed request for keys for a failed request to the
// store.
func flattenError(err error) error { return errors.New(err.Error()) }

// profiles is a snapshot of the AWS CLI's config and credentials files.
type profiles struct {
	storeConfig         config.ObjectStore
	config, credentials *file
	selected            profile
}

// A profile combines the sections with the same name from the config and credentials files.
type profile struct {
	name                    string
	section                 // the settings of both files
	inConfig, inCredentials section
}

// loadProfiles reads the config and credentials files and selects the profile to use.
func loadProfiles(c config.ObjectStore) (*profiles, error) {
	p := &profiles{storeConfig: c}
	var err error
	if p.config, err = readFile(envSetting("AWS_CONFIG_FILE"), "config"); err != nil {
		return nil, err
	}
	named := cmp.Or(newSetting("backup.s3.credentials_file", c.CredentialsFile), envSetting("AWS_SHARED_CREDENTIALS_FILE"))
	if p.credentials, err = readFile(named, "credentials"); err != nil {
		return nil, err
	}
	if c.CredentialsFile != "" && p.credentials.missingErr != nil {
		return nil, p.credentials.missingErr
	}

	name := cmp.Or(newSetting("backup.s3.profile", c.Profile), envSetting("AWS_PROFILE"), envSetting("AWS_DEFAULT_PROFILE"))
	var found bool
	p.selected, found = p.profile(cmp.Or(name.value, "default"))
	if !found && p.selected.name != "default" {
		return nil, name.errorf("refers to the profile %s, which is not in %s", config.Quote(name.value), p.paths())
	}
	return p, nil
}

// profile returns the profile with the given name. Section headers should have the prefix "profile" in the
// config file but not in the credentials file. Both forms are accepted in both files, because the meaning is
// clear.
func (p *profiles) profile(name string) (_ profile, found bool) {
	inConfig := p.config.section("profile "+name, name)
	inCredentials := p.credentials.section(name, "profile "+name)
	return profile{name, mergeSections(inConfig, inCredentials), inConfig, inCredentials}, inConfig != nil || inCredentials != nil
}

// mergeSections returns the settings of two sections. The second takes precedence.
func mergeSections(first, second section) section {
	all := section{}
	maps.Copy(all, first)
	maps.Copy(all, second)
	return all
}

// paths returns the paths of both files, for use in an error message.
func (p *profiles) paths() string {
	name := func(f *file) string {
		if f.sections == nil {
			return f.path + " (not found)"
		}
		return f.path
	}
	return fmt.Sprintf("%s or %s", name(p.credentials), name(p.config))
}
