// Package snapshot takes backups of a cluster, tests them by restoring them, and
// prints the commands that restore a cluster from a backup.
//
// The test restores with etcdutl's own package, which adds 2.2 MB to the binary: `etcdutl
// snapshot status` does not detect damage, and code of our own would prove nothing about etcd's.
package snapshot
