// Package snapshot takes backups of a cluster, plans how to restore a cluster from one, and writes the data of a
// restored member.
//
// A backup is tested with the code that restores it. That is etcdutl's own package, although it adds 2.2 MB to the
// binary: `etcdutl snapshot status` does not detect damage, and a reimplementation would have to follow etcd's formats.
package snapshot
