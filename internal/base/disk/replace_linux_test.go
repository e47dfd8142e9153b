package disk

import (
	"bytes"
	"errors"
	"testing"

	"golang.org/x/sys/unix"
)

func TestReplaceKeepsACL(t *testing.T) {
	const attribute = "system.posix_acl_access"
	acl := []byte{
		2, 0, 0, 0, // the version
		1, 0, 6, 0, 255, 255, 255, 255, // user::rw-
		2, 0, 4, 0, 216, 1, 0, 0, // user:472:r--
		4, 0, 0, 0, 255, 255, 255, 255, // group::---
		16, 0, 4, 0, 255, 255, 255, 255, // mask::r--
		32, 0, 0, 0, 255, 255, 255, 255, // other::---
	}
	root := withOldFile(t)
	err := unix.Setxattr("file", attribute, acl, 0)
	if errors.Is(err, errors.ErrUnsupported) {
		t.Skip("the file system has no ACLs")
	}
	ok(t, err)

	ok(t, Replace(root, []File{{Path: "file", Text: []byte("new"), Secret: true}}))

	kept := make([]byte, len(acl))
	if _, err := unix.Getxattr("file", attribute, kept); err != nil || !bytes.Equal(kept, acl) {
		t.Errorf("the ACL is %v: %v", kept, err)
	}
}
