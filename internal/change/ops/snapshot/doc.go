// Package snapshot takes backups of a cluster, tests them by restoring them, and prints the commands that
// restore a cluster from a backup.
//
// The test restore uses etcdutl's own package, although that adds 2.2 MB to the binary. `etcdutl snapshot
// status` does not detect damage, and a reimplementation would not prove that etcd's code can restore the
// backup.
package snapshot
