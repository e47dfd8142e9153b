package census

import (
	"bytes"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/kubernetes"
)

// maxDirectories limits memory. Keys in further directories are counted in the one above.
const maxDirectories = 1 << 18

// keys has every key of the database, with what is known about its latest revision. It needs no
// memory for older revisions and for values.
type keys struct {
	all         []key
	byName      map[string]uint32 // positions in all
	directories []directory
	byPath      map[string]uint32
}

type key struct {
	revision  int64
	lease     int64
	name      string // without its directory; it shares its memory with the key of byName
	size      uint32 // of the latest revision in bytes, 0 if it deleted the key
	position  uint32 // of the latest revision in its transaction
	managed   uint32
	revisions uint32 // in the database, all of them
	version   uint32 // number of writes since it was created
	last      uint32 // when an event happened last, in seconds since 1970
	directory uint32
	encrypted bool
	framing   uint8 // the part of size that is neither key nor value
}

// directory is the part of keys up to the last slash.
type directory struct {
	path string
	// merged: it also has the keys of directories below.
	merged bool
	Size
	// The type of its objects, if they are of Kubernetes.
	group, kind string
	namespaced  bool
}

func newKeys() *keys {
	k := &keys{byName: map[string]uint32{}, byPath: map[string]uint32{}}
	k.directory(nil)
	return k
}

// at returns the key with that name, which is added if it is new.
func (k *keys) at(name []byte) *key {
	if i, ok := k.byName[string(name)]; ok {
		return &k.all[i]
	}

	full, d := string(name), k.directory(name)
	k.byName[full] = uint32(len(k.all))
	k.all = append(k.all, key{directory: d, name: full[len(k.directories[d].path):]})
	return &k.all[len(k.all)-1]
}

// directory returns the directory of a key.
func (k *keys) directory(name []byte) uint32 {
	path := name[:bytes.LastIndexByte(name, '/')+1]
	if at, ok := k.byPath[string(path)]; ok {
		return at
	}
	if len(k.directories) < maxDirectories {
		at := uint32(len(k.directories))
		k.directories = append(k.directories, directory{path: string(path)})
		k.byPath[k.directories[at].path] = at
		return at
	}
	for {
		path = path[:bytes.LastIndexByte(path[:len(path)-1], '/')+1]
		if at, ok := k.byPath[string(path)]; ok {
			k.directories[at].merged = true
			return at
		}
	}
}

// recordType notes the type of the objects in a directory. The object must be in its place, which
// shows where Kubernetes keeps its keys.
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
