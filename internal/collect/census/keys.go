package census

import (
	"bytes"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// maxDirectories limits memory use. Beyond it, keys in new directories are counted under a shorter prefix.
const maxDirectories = 1 << 18

// keyIndex indexes every key in the database, with details of its latest revision. It stores neither values nor
// older revisions.
type keyIndex struct {
	directoryIndex

	keys   []key
	byName map[string]uint32 // each key's index in keys
}

// directoryIndex numbers the directories of keys, in bounded memory.
type directoryIndex struct {
	directories []directory
	byPath      map[string]uint32
	// Beyond limit, only short paths are added. Each level further up has spare room for that many more, so that a
	// flood of directories is counted under its own prefix and not under the root.
	limit, spare int
	truncated    bool // the limit was exceeded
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
	// merged is true if keys from subdirectories are counted here too, because the index was full.
	merged bool
	Size
	// The API group and kind of the directory's Kubernetes objects, if it has any.
	group, kind string
	namespaced  bool
}

// newDirectoryIndex returns an index for a whole database. It begins with the root.
func newDirectoryIndex() directoryIndex {
	x := directoryIndex{byPath: map[string]uint32{}, limit: maxDirectories, spare: 1024}
	x.directory(nil)
	return x
}

func newKeyIndex() keyIndex {
	return keyIndex{directoryIndex: newDirectoryIndex(), byName: map[string]uint32{}}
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
func (x *directoryIndex) directory(name []byte) uint32 {
	own := name[:bytes.LastIndexByte(name, '/')+1]
	if at, ok := x.byPath[string(own)]; ok {
		return at
	}

	x.truncated = x.truncated || len(x.directories) >= x.limit
	path := own
	at, exists := uint32(0), false
	for !exists && !x.hasRoomFor(path) {
		path = path[:bytes.LastIndexByte(path[:len(path)-1], '/')+1]
		at, exists = x.byPath[string(path)]
	}

	if !exists {
		at = uint32(len(x.directories))
		x.directories = append(x.directories, directory{path: string(path)})
		x.byPath[x.directories[at].path] = at
	}
	if len(path) < len(own) {
		x.directories[at].merged = true
	}
	return at
}

func (x *directoryIndex) hasRoomFor(path []byte) bool {
	const levels = 5
	return len(path) == 0 || len(x.directories) < x.limit+x.spare*max(levels-bytes.Count(path, []byte("/")), 0)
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
