// Package access finds the endpoint of an object store and its access keys, in our
// configuration and where the AWS CLI finds them: in variables and profiles.
//
// Whatever cannot be used is an error, because the alternative is a request without keys, or to
// Amazon S3 instead of the user's store. No error has a value from a profile or the output of a
// program.
//
// The SDK of AWS makes the requests for roles and logins, and minio-go those for the role of a
// container or machine. Neither chooses where keys come from; docs/decisions.md has the reasons.
package access

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Store says how to reach an object store.
type Store struct {
	Endpoint  *url.URL
	Region    string // empty: ask the store
	PathStyle string // as in [config.ObjectStore]
	CAFile    string // empty: the CAs of the system
	Keys      *Keys
}

// Find returns the store of a configuration. It reads files, but sends no request and starts
// no program.
func Find(c config.ObjectStore) (Store, error) {
	p, err := load(c)
	if err != nil {
		return Store{}, opaque(err)
	}

	store, err := p.store()
	if err != nil {
		return Store{}, opaque(err)
	}
	if _, err := p.source(); err != nil {
		return Store{}, opaque(err)
	}

	store.Keys = &Keys{config: c, endpoint: store.Endpoint.String()}
	return store, nil
}

// opaque keeps only the text of an error. Callers would take a missing file of keys for a
// missing backup, and a failed request for keys for one to the store.
func opaque(err error) error { return errors.New(err.Error()) }

// profiles is what the two files of the AWS CLI held at one moment.
type profiles struct {
	own                 config.ObjectStore
	config, credentials *file
	chosen              profile
}

// A profile is the sections of one name in both files.
type profile struct {
	name                    string
	section                 // the settings of both files
	inConfig, inCredentials section
}

// load reads the files, and chooses the profile.
func load(c config.ObjectStore) (*profiles, error) {
	p := &profiles{own: c}
	var err error
	if p.config, err = readFile(variable("AWS_CONFIG_FILE"), "config"); err != nil {
		return nil, err
	}
	named := cmp.Or(option("backup.s3.credentials_file", c.CredentialsFile), variable("AWS_SHARED_CREDENTIALS_FILE"))
	if p.credentials, err = readFile(named, "credentials"); err != nil {
		return nil, err
	}
	if c.CredentialsFile != "" && p.credentials.absent != nil {
		return nil, p.credentials.absent
	}

	name := cmp.Or(option("backup.s3.profile", c.Profile), variable("AWS_PROFILE"), variable("AWS_DEFAULT_PROFILE"))
	var found bool
	p.chosen, found = p.profile(cmp.Or(name.value, "default"))
	if !found && p.chosen.name != "default" {
		return nil, name.errorf("refers to the profile %s, which is not in %s", config.Quote(name.value), p.paths())
	}
	return p, nil
}

// profile returns the profile with that name. The word "profile" belongs in the headers of one
// file and not of the other; a header in the form of the other file still says what is meant.
func (p *profiles) profile(name string) (_ profile, found bool) {
	inConfig := p.config.section("profile "+name, name)
	inCredentials := p.credentials.section(name, "profile "+name)
	return profile{name, merge(inConfig, inCredentials), inConfig, inCredentials}, inConfig != nil || inCredentials != nil
}

// merge returns the settings of two sections. The second takes precedence.
func merge(first, second section) section {
	all := section{}
	maps.Copy(all, first)
	maps.Copy(all, second)
	return all
}

// paths names both files for an error.
func (p *profiles) paths() string {
	name := func(f *file) string {
		if f.sections == nil {
			return f.path + " (not found)"
		}
		return f.path
	}
	return fmt.Sprintf("%s or %s", name(p.credentials), name(p.config))
}
