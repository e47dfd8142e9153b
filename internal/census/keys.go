package census

import (
	"bytes"
	"hash/maphash"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/kubernetes"
)

// maxDirectories limits memory. Keys in further directories are counted in the one above.
const maxDirectories = 1 << 18

// keys has every key of the database, with what is known about its latest revision. It needs
// about a hundred bytes for each, and no memory for revisions and values.
type keys struct {
	all []key
	// index is a hash table of positions in all, plus 1.
	index []slot
	seed  maphash.Seed
	// names are the keys without their directories, one after the other.
	names       []byte
	directories []directory
	byPath      map[string]uint32
}

type slot struct{ hash, at uint32 }

type key struct {
	revision  int64
	lease     int64
	name      int64  // where it begins in names
	length    uint32 // of the name
	size      uint32 // of the latest revision in bytes, 0 if it deleted the key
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
	k := &keys{index: make([]slot, 1<<10), seed: maphash.MakeSeed(), byPath: map[string]uint32{}}
	k.directory(nil)
	return k
}

// at returns the key with that name, which is added if it is new.
func (k *keys) at(name []byte) *key {
	hash := uint32(maphash.Bytes(k.seed, name))
	for i := hash; ; i++ {
		s := &k.index[i&uint32(len(k.index)-1)]
		if s.at == 0 {
			*s = slot{hash, uint32(len(k.all) + 1)}
			break
		}
		if found := &k.all[s.at-1]; s.hash == hash && k.is(found, name) {
			return found
		}
	}
	d := k.directory(name)
	rest := name[len(k.directories[d].path):]
	k.all = append(k.all, key{directory: d, name: int64(len(k.names)), length: uint32(len(rest))})
	k.names = append(k.names, rest...)
	if 4*len(k.all) > 3*len(k.index) {
		k.grow()
	}
	return &k.all[len(k.all)-1]
}

func (k *keys) is(found *key, name []byte) bool {
	path := k.directories[found.directory].path
	return len(name) == len(path)+int(found.length) && string(name[:len(path)]) == path && bytes.Equal(name[len(path):], k.name(found))
}

// name returns the name of a key in its directory.
func (k *keys) name(of *key) []byte { return k.names[of.name:][:of.length:of.length] }

func (k *keys) grow() {
	old := k.index
	k.index = make([]slot, 2*len(old))
	for _, s := range old {
		if s.at == 0 {
			continue
		}
		i := s.hash
		for k.index[i&uint32(len(k.index)-1)].at != 0 {
			i++
		}
		k.index[i&uint32(len(k.index)-1)] = s
	}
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

// learn notes the type of the objects in a directory. The object must be in its place, which
// shows where Kubernetes keeps its keys.
func (d *directory) learn(o kubernetes.Object, key []byte) {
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
