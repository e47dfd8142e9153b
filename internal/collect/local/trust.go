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

// firstPerson is the lowest ID that distributions give to a person or a person's group (UID_MIN in login.defs(5)).
const firstPerson = 1000

// influence says who, besides root and us, decides what is at a path.
type influence struct {
	// doubt says which stranger can replace the file; "" if only system users and the member's own user can.
	doubt string
	// linkers own the links on the way, and authors can write the file itself. The owner of a directory is
	// neither: a file that it puts there belongs to it, and one of root still has root's words.
	linkers, authors []host.User
}

// influenceOn follows a path as the kernel does. own is the user of the member.
func (a accounts) influenceOn(path string, own host.User) (in influence) {
	const maxLinks = 40 // as in Linux
	at, rest, links, public := "/", strings.Split(path, "/"), 0, false
	for len(rest) > 0 && links < maxLinks {
		at, rest = filepath.Join(at, rest[0]), rest[1:]
		info, err := os.Lstat(at)
		if err != nil {
			if !errors.Is(err, fs.ErrPermission) { // Otherwise, it has not been read either.
				in.doubt = cmp.Or(in.doubt, at+" no longer exists") // and with it, who had written it
			}
			return in
		}

		writers, doubt := a.writersOf(at, info, own, public)
		in.doubt, in.authors = cmp.Or(in.doubt, doubt), writers
		public = public || (info.IsDir() && info.Mode()&0o002 != 0)
		if info.Mode()&fs.ModeSymlink == 0 {
			continue
		}

		target, _ := os.Readlink(at) // If that fails, so does reading the file.
		if links++; filepath.IsAbs(target) {
			at = "/"
		} else {
			at = filepath.Dir(at)
		}
		in.linkers, rest = append(in.linkers, writers...), append(strings.Split(target, "/"), rest...)
	}
	return in
}

// writersOf returns who, besides root and us, can change a file, directory or link, and names a stranger among them.
// Below a public directory such as /tmp, a system user is a stranger too, because no installer has given it anything there.
func (a accounts) writersOf(path string, info fs.FileInfo, own host.User, public bool) (writers []host.User, doubt string) {
	stranger := func(u host.User) bool { return u.ID != own.ID && (u.ID >= firstPerson || public) }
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
		if gid != own.Group && (gid >= firstPerson || slices.ContainsFunc(members, stranger)) {
			doubt = fmt.Sprintf("the group %d can write %s", gid, path)
		}
	}
	return writers, doubt
}

// admits reports whether files may describe a member, and adds those who can write them to its authors. If a
// stranger can, the host says so.
func (m *machine) admits(c *candidate, files ...string) bool {
	for _, file := range files {
		if why := m.addAuthors(c, file); why != "" {
			m.note("%s is not trusted because %s.", file, why)
			return false
		}
	}
	return true
}

// addAuthors is admits for one file. It returns why that is not believed; "" if it is.
func (m *machine) addAuthors(c *candidate, file string) (doubt string) {
	in := m.accounts.influenceOn(file, c.userOrRoot())
	if in.doubt != "" {
		return in.doubt
	}

	for _, author := range slices.Concat(in.linkers, in.authors) {
		if !slices.ContainsFunc(c.authors, func(known host.User) bool { return known.ID == author.ID }) {
			c.authors = append(slices.Clip(c.authors), author)
		}
		if author.ID != c.userOrRoot().ID {
			c.Author = author.Name
		}
	}
	return ""
}

// trusts is admits for the files that say where we look for members. Only root and we may be their authors.
func (m *machine) trusts(files ...string) bool {
	for _, file := range files {
		var c candidate
		if !m.admits(&c, file) {
			return false
		}
		if c.Author != "" {
			m.note("%s is not trusted because the user %s can write it.", file, c.Author)
			return false
		}
	}
	return true
}

// overreaches reports whether a unit names a file of variables that one of its authors may not read. The host then says so.
func (m *machine) overreaches(u *unit) bool {
	for _, named := range u.service["EnvironmentFile"] {
		for _, file := range glob(strings.TrimPrefix(named.Text, "-")) {
			if why := m.withheldFrom(named, file); why != "" {
				m.note("%s is not trusted because it refers to %s: %s.", u.files[0], file, why)
				return true
			}
		}
	}
	return false
}

// withheldFrom is withheld for reading a file that a line of a unit names.
func (m *machine) withheldFrom(line host.Word, file string) (why string) {
	in := m.accounts.influenceOn(line.Origin.File, host.User{})
	return m.withheld(slices.Concat(in.linkers, in.authors), need{file, toRead})
}

// withheld says why root must not use these files: one of the users who can choose their paths lacks a permission, and
// would borrow it from us. It returns "" if none does.
func (m *machine) withheld(authors []host.User, needed ...need) (why string) {
	if os.Geteuid() != 0 {
		return ""
	}

	for _, n := range needed {
		info, err := os.Stat(n.path)
		if err != nil {
			continue // There is nothing to use.
		}

		owner, _, _ := ownerOf(info)
		for _, user := range slices.Concat(authors, m.accounts.influenceOn(n.path, host.User{}).linkers) {
			if user.ID == owner { // A pod gets such a file through a mount, whatever the directories above it allow.
				continue
			}
			if refused, err := m.refusal(user, "/", []need{n}); refused != nil || err != nil {
				return fmt.Sprintf("the user %s controls this path but does not have permission to access it", user.Name)
			}
		}
	}
	return ""
}

// mayLend reports whether we may use a file for the member, with these permissions. A confined member is looked at
// with its own rights anyway.
func (m *machine) mayLend(c *candidate, path string, permissions uint32) bool {
	return c.confined() || m.withheld(c.authors, need{path, permissions}) == ""
}
