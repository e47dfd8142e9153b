package census

import (
	"bytes"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// maxDirectories limits memory use. Beyond it, keys in new directories are counted under a shorter prefix.
const maxDirectories = 1 << 18

// directoryLimit returns the number of directories at which path can no longer be added. Shorter prefixes have
// more spare room, so that a flood of directories is counted under its own prefix and not under the root.
func directoryLimit(path []byte) int {
	const levels, sparePerLevel = 5, 1024
	return maxDirectories + sparePerLevel*(levels-bytes.Count(path, []byte("/")))
}

// keyIndex indexes every key in the database, with details of its latest revision. It stores neither values nor
// older revisions.
type keyIndex struct {
	keys        []key
	byName      map[string]uint32 // each key's index in keys
	directories []directory
	byPath      map[string]uint32
}

type key struct {
	revision       int64
	lease          int64
	name           string // the key after its directory's path; a substring of its key in byName
	size           uint32 // bytes in the latest revision; 0 if that is a deletion
	subRevision    uint32 // sub-revision of the latest revision
	managedBytes   uint32
	revisions      uint32 // number of revisions stored in the database
	version        uint32 // number of writes since the key was created
	lastOccurred   uint32 // for a Kubernetes event, its last occurrence in Unix seconds
	directoryIndex uint32
	encrypted      bool
	overheadBytes  uint8 // the part of size that is neither key nor value
}

// directory holds the totals for the keys that are identical up to their last slash.
type directory struct {
	path string
	// merged is true if keys from subdirectories are counted here too, because maxDirectories was reached.
	merged bool
	Size
	// The API group and kind of the directory's Kubernetes objects, if it has any.
	group, kind string
	namespaced  bool
}

func newKeyIndex() *keyIndex {
	k := &keyIndex{byName: map[string]uint32{}, byPath: map[string]uint32{}}
	k.directory(nil)
	return k
}

// getOrAdd returns the entry for the named key, and creates it if necessary.
func (k *keyIndex) getOrAdd(name []byte) *key {
	if i, ok := k.byName[string(name)]; ok {
		return &k.keys[i]
	}

	full, d := string(name), k.directory(name)
	k.byName[full] = uint32(len(k.keys))
	k.keys = append(k.keys, key{directoryIndex: d, name: full[len(k.directories[d].path):]})
	return &k.keys[len(k.keys)-1]
}

// directory returns the index of a key's directory. It adds the directory if it is new and there is room.
func (k *keyIndex) directory(name []byte) uint32 {
	path := name[:bytes.LastIndexByte(name, '/')+1]
	if at, ok := k.byPath[string(path)]; ok {
		return at
	}
	if len(k.directories) < maxDirectories {
		return k.addDirectory(directory{path: string(path)})
	}

	for len(k.directories) >= directoryLimit(path) {
		path = path[:bytes.LastIndexByte(path[:len(path)-1], '/')+1]
		if at, ok := k.byPath[string(path)]; ok {
			k.directories[at].merged = true
			return at
		}
	}
	return k.addDirectory(directory{path: string(path), merged: true})
}

func (k *keyIndex) addDirectory(d directory) uint32 {
	at := uint32(len(k.directories))
	k.directories = append(k.directories, d)
	k.byPath[d.path] = at
	return at
}

// recordType records the type of the Kubernetes objects in a directory. It ignores an object that does not
// match its key, because the type is used to infer the API server's prefix.
func (d *directory) recordType(o kubernetes.Object, key []byte) {
	if d.kind != "" || d.merged {
		return
	}
	if _, ok := o.Resource(key); !ok {
		return
	}
	d.kind, d.namespaced = string(o.Kind), len(o.Namespace) > 0
	if group, _, ok := strings.Cut(string(o.APIVersion), "/"); ok {
		d.group = group
	}
}
