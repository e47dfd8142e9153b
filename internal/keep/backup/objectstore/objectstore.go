// Package objectstore keeps backups in a bucket of an S3-compatible store.
//
// It uses minio-go, which adds 2.6 MB to the binary. The AWS SDK is not used for this because it
// queries the cloud's metadata service by default and sends checksums that other stores reject.
package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup/objectstore/access"
)

// maxObjects limits the size of a listing, in case the bucket holds many unrelated objects.
const maxObjects = 100_000

// Backend is a part of a bucket: the objects below a prefix, or those that match a pattern.
// A slash separates directories, as in a file system.
type Backend struct {
	client  *minio.Client
	keys    *access.Keys
	bucket  string
	root    string // prefix of all names; empty, or ends with a slash
	pattern string // relative to root; empty means everything

	records   recordCache
	versioned atomic.Bool // see KeepsVersions
}

// At returns the backend for an address such as s3://bucket/prefix or s3://bucket/prefix/east-*. It sends no
// request, so wrong keys or a wrong bucket are only detected later.
func At(address string, c config.ObjectStore) (*Backend, error) {
	bucket, key, err := config.ParseObjectAddress(address)
	if err != nil {
		return nil, err
	}
	b, err := connect(bucket, c)
	if err != nil {
		return nil, err
	}

	if i := strings.IndexAny(key, `*?[`); i >= 0 {
		start := strings.LastIndex(key[:i], "/") + 1
		b.root, b.pattern = key[:start], key[start:]
	} else if prefix := strings.Trim(key, "/"); prefix != "" {
		b.root = prefix + "/"
	}
	return b, nil
}

// Find returns the backend for a configured address, which is either a directory or a part of an object store.
func Find(address string, c config.ObjectStore) (backup.Backend, error) {
	if config.IsObjectAddress(address) {
		return At(address, c)
	}
	return backup.At(address), nil
}

// Path implements [backup.Backend].
func (b *Backend) Path(name string) string { return "s3://" + b.bucket + "/" + b.root + name }

// List implements [backup.Backend]. Incomplete uploads are not listed. A missing bucket is an error, because
// it is never created automatically.
func (b *Backend) List(ctx context.Context) ([]backup.File, error) {
	// List only the objects that start with the pattern's literal prefix.
	literal, _, _ := strings.Cut(strings.NewReplacer("?", "*", "[", "*", `\`, "*").Replace(b.pattern), "*")
	tags := map[string]string{}
	files, err := b.list(ctx, literal, tags)
	if err != nil {
		return nil, err
	}

	if literal != "" { // hidden records do not start with this prefix, so list them separately
		records, err := b.list(ctx, backup.HiddenDirectory+"/."+literal, tags)
		if err != nil && !errors.Is(err, fs.ErrPermission) { // access keys may be limited to the prefix
			return nil, err
		}
		files = append(records, files...)
		slices.SortFunc(files, func(a, b backup.File) int { return strings.Compare(a.Name, b.Name) })
	}
	b.records.updateETags(tags)
	return files, nil
}

// list returns the backend's objects whose names start with literal, and adds their ETags to tags.
func (b *Backend) list(ctx context.Context, literal string, tags map[string]string) ([]backup.File, error) {
	var files []backup.File
	for o := range b.client.ListObjectsIter(withObserver(ctx, newPageValidator()), b.bucket, minio.ListObjectsOptions{Prefix: b.root + literal, Recursive: true}) {
		if o.Err != nil {
			return nil, b.explain("list", literal, o.Err)
		}

		name, below := strings.CutPrefix(o.Key, b.root)
		if _, repeated := tags[name]; repeated || !below || name == "" { // an empty name is a directory marker
			continue
		}

		included, named, err := selectsObject(b.pattern, name)
		switch {
		case err != nil:
			return nil, fmt.Errorf("%s: %w", b.Path(b.pattern), err)
		case included:
			tags[name] = o.ETag
			files = append(files, backup.File{
				Name: name, Size: o.Size, Time: o.LastModified.UTC(), Checksum: o.ETag, Named: named,
			})
		}
		if len(files) > maxObjects {
			return nil, fmt.Errorf("%s has more than %d objects: specify the backup directory itself, or a file name pattern", b.Path(""), maxObjects)
		}
	}
	return files, ctx.Err()
}

// selectsObject reports whether pattern matches name or one of its parent directories, as it would on disk. named is
// true if the pattern selects the object itself by name.
func selectsObject(pattern, name string) (included, named bool, err error) {
	above, record := backup.DescribedBackup(name)
	if strings.HasSuffix(name, "/") { // an empty directory
		return false, false, nil
	}
	if pattern == "" {
		return true, false, nil
	}
	// A key is not a clean path: it may contain a leading slash or consecutive slashes.
	for ; above != ""; above = above[:max(0, strings.LastIndex(above, "/"))] {
		if ok, err := matchGlob(pattern, above); ok || err != nil {
			return ok, !record && above == name && strings.Trim(path.Base(pattern), "*") != "", err
		}
	}
	return false, false, nil
}

// matchGlob is path.Match, but **/ stands for any number of directories, including none.
func matchGlob(pattern, name string) (bool, error) {
	before, after, deep := strings.Cut(pattern, "**/")
	if !deep {
		return path.Match(pattern, name)
	}
	for depth := range strings.Count(name, "/") + 1 {
		if ok, err := path.Match(before+strings.Repeat("*/", depth)+after, name); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}
