package local

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// minRegularUID is the lowest UID or GID that distributions assign to regular, non-system accounts (UID_MIN in
// login.defs(5)).
const minRegularUID = 1000

// pathControl lists who, other than root and the current user, controls the contents of a path.
type pathControl struct {
	// untrustedReason explains how an untrusted user could replace the file. It is "" if only system users and the
	// member's own user can.
	untrustedReason string
	// symlinkOwners are the owners of the symlinks along the path, and authors are the users who can write
	// the file itself. Owners of parent directories need not be listed: if they replaced the file, they would
	// own the new one and so be among the authors.
	symlinkOwners, authors []host.User
}

// controlOf resolves a path one component at a time, as the kernel does, and returns who controls it. own
// is the member's user.
func (a accounts) controlOf(path string, own host.User) (in pathControl) {
	const maxLinks = 40 // Linux's symlink limit
	at, rest, links, public := "/", strings.Split(path, "/"), 0, false
	for len(rest) > 0 && links < maxLinks {
		at, rest = filepath.Join(at, rest[0]), rest[1:]
		info, err := os.Lstat(at)
		if err != nil {
			if !errors.Is(err, fs.ErrPermission) { // A permission error is harmless, because we could not read the file either.
				in.untrustedReason = cmp.Or(in.untrustedReason, at+" no longer exists") // Its owner can no longer be checked.
			}
			return in
		}

		writers, doubt := a.writersOf(at, info, own, public)
		in.untrustedReason, in.authors = cmp.Or(in.untrustedReason, doubt), writers
		public = public || (info.IsDir() && info.Mode()&0o002 != 0)
		if info.Mode()&fs.ModeSymlink == 0 {
			continue
		}

		target, _ := os.Readlink(at) // If the link is unreadable, reading the file fails too.
		if links++; filepath.IsAbs(target) {
			at = "/"
		} else {
			at = filepath.Dir(at)
		}
		in.symlinkOwners, rest = append(in.symlinkOwners, writers...), append(strings.Split(target, "/"), rest...)
	}
	return in
}

// writersOf returns the users, other than root and the current user, who can modify a file, directory or
// symlink. doubt is set if one of them is untrusted. Under a world-writable directory such as /tmp, system
// users are untrusted too, because no installer puts their files there.
func (a accounts) writersOf(path string, info fs.FileInfo, own host.User, public bool) (writers []host.User, doubt string) {
	stranger := func(u host.User) bool { return u.ID != own.ID && (u.ID >= minRegularUID || public) }
	other := func(u host.User) bool { return u.ID != 0 && u.ID != os.Geteuid() }

	uid, gid, _ := ownerOf(info)
	if owner := a.withID(uid); other(owner) {
		writers = append(writers, owner)
		if stranger(owner) {
			return writers, fmt.Sprintf("%s belongs to the user %s", path, owner.Name)
		}
	}

	sticky := info.IsDir() && info.Mode()&fs.ModeSticky != 0
	switch {
	case sticky, info.Mode()&fs.ModeSymlink != 0:
	case info.Mode()&0o002 != 0:
		doubt = "every user can write " + path
	case info.Mode()&0o020 != 0 && gid != 0:
		members := slices.DeleteFunc(slices.Clone(a.users), func(u host.User) bool {
			return !other(u) || (u.Group != gid && !slices.Contains(u.Groups, gid))
		})
		writers = append(writers, members...)
		if gid != own.Group && (gid >= minRegularUID || slices.ContainsFunc(members, stranger)) {
			doubt = fmt.Sprintf("the group %d can write %s", gid, path)
		}
	}
	return writers, doubt
}

// trustsDefinition reports whether the files can be trusted to define a member, and adds the users who can write them
// to c.authors. If an untrusted user can write one, it adds a note and returns false.
func (m *machine) trustsDefinition(c *candidate, files ...string) bool {
	for _, file := range files {
		if why := m.addAuthors(c, file); why != "" {
			m.note("%s is not trusted because %s.", file, why)
			return false
		}
	}
	return true
}

// addAuthors adds the users who can write file to c.authors. It returns the reason why the file is untrusted,
// or "" if it is trusted.
func (m *machine) addAuthors(c *candidate, file string) (doubt string) {
	in := m.accounts.controlOf(file, c.userOrRoot())
	if in.untrustedReason != "" {
		return in.untrustedReason
	}

	for _, author := range slices.Concat(in.symlinkOwners, in.authors) {
		if !slices.ContainsFunc(c.authors, func(known host.User) bool { return known.ID == author.ID }) {
			c.authors = append(slices.Clip(c.authors), author)
		}
		if author.ID != c.userOrRoot().ID {
			c.Author = author.Name
		}
	}
	return ""
}

// areFilesTrusted reports whether only root and the current user can write the files. This stricter check is for files
// that determine where to look for members.
func (m *machine) areFilesTrusted(files ...string) bool {
	for _, file := range files {
		var c candidate
		if !m.trustsDefinition(&c, file) {
			return false
		}
		if c.Author != "" {
			m.note("%s is not trusted because the user %s can write it.", file, c.Author)
			return false
		}
	}
	return true
}

// namesForbiddenEnvFile reports whether a unit names an environment file that one of the unit's authors is not allowed
// to read. If so, it adds a note.
func (m *machine) namesForbiddenEnvFile(u *unit) bool {
	for _, named := range u.service["EnvironmentFile"] {
		for _, file := range glob(strings.TrimPrefix(named.Text, "-")) {
			if why := m.unitDenialReason(named, file); why != "" {
				m.note("%s is not trusted because it refers to %s: %s.", u.files[0], file, why)
				return true
			}
		}
	}
	return false
}

// unitDenialReason returns why root must not read a file that is named on a line of a unit, or "" if root may read it.
func (m *machine) unitDenialReason(line host.Word, file string) (why string) {
	in := m.accounts.controlOf(line.Origin.File, host.User{})
	return m.denialReason(slices.Concat(in.symlinkOwners, in.authors), requiredAccess{file, readAccess})
}

// denialReason returns why root must not access these paths, or "" if it may. Access is denied if a user who
// controls a path lacks the needed permission, because that user would gain it through this process.
func (m *machine) denialReason(authors []host.User, needed ...requiredAccess) (why string) {
	if os.Geteuid() != 0 {
		return ""
	}

	for _, n := range needed {
		info, err := os.Stat(n.path)
		if err != nil {
			continue // A path that we cannot stat cannot be accessed through us either.
		}

		owner, _, _ := ownerOf(info)
		for _, user := range slices.Concat(authors, m.accounts.controlOf(n.path, host.User{}).symlinkOwners) {
			if user.ID == owner { // Allow the file's owner, whose pod could mount it even if a parent directory denies access.
				continue
			}
			if refused, err := m.firstDeniedAccess(user, "/", []requiredAccess{n}); refused != nil || err != nil {
				return fmt.Sprintf("the user %s controls this path but does not have permission to access it", user.Name)
			}
		}
	}
	return ""
}

// mayAccessFor reports whether we may access a path with these permissions on the member's behalf. That is always
// safe for a sandboxed member, which is inspected as its own user.
func (m *machine) mayAccessFor(c *candidate, path string, permissions uint32) bool {
	return c.isSandboxed() || m.denialReason(c.authors, requiredAccess{path, permissions}) == ""
}
