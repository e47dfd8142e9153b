package objectstore

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Of splits the address of an object into a backend and the object's name within it. The address is taken
// literally: the key may contain wildcard characters, a leading slash or consecutive slashes.
func Of(address string, c config.ObjectStore) (*Backend, string, error) {
	scheme, rest, _ := strings.Cut(address, "://")
	bucket, key, _ := strings.Cut(rest, "/")
	b, err := At(scheme+"://"+bucket, c)
	if err != nil {
		return nil, "", err
	}

	root, name := path.Split(key)
	if name == "" || name == "." || name == ".." {
		return nil, "", fmt.Errorf("%s is a directory: expected the address of a backup, such as s3://bucket/prefix/name.db", config.Quote(address))
	}
	b.root = root
	return b, name, nil
}

// CheckTarget returns an error if address is unsuitable for a new backup, because the backup would not end up
// where the user expects it.
func CheckTarget(address string) error {
	_, key, err := config.ParseObjectAddress(address)
	if err != nil {
		return err
	}

	directory, _ := path.Split(key)
	if strings.ContainsAny(directory, "*?") {
		return fmt.Errorf("%s contains a pattern: specify the exact directory to save the backup in", config.Quote(address))
	}
	if slices.ContainsFunc(strings.Split(directory, "/"), func(name string) bool { return name == "." || name == ".." }) {
		return fmt.Errorf("%s contains a \".\" or \"..\" path segment, which object stores handle inconsistently: remove the segment", config.Quote(address))
	}
	return nil
}
