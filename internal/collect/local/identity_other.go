//go:build !linux

package local

import (
	"errors"
	"io/fs"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// These stubs are never called, because Look returns early on systems other than Linux.

const (
	readAccess = 1 << iota
	writeAccess
	searchAccess
)

func asUser(host.User, string, string, func()) error { return errors.ErrUnsupported }

func checkAccess(string, uint32) error { return errors.ErrUnsupported }

func anchor(string) (string, func(), error) { return "", func() {}, errors.ErrUnsupported }

func ownerOf(fs.FileInfo) (uid, gid int, inLocks string) { return -1, -1, "" }

func spaceAt(string, bool) (host.Disk, bool, error) { return host.Disk{}, false, errors.ErrUnsupported }

func allocatedBytes(info fs.FileInfo) int64 { return info.Size() }
