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
	"syscall"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// isSandboxed reports whether the member must be inspected as its own user and inside its own root directory.
func (c *candidate) isSandboxed() bool { return c.Foreign || c.InContainer }

// noteUnchecked adds a note that something could not be checked, unless the member already has that note.
func (c *candidate) noteUnchecked(what string, err error) {
	c.Notes = lists.AppendNew(c.Notes, fmt.Sprintf("%s could not be checked: %v.", what, err))
}

// userOrRoot returns the member's user, or root if the user is unknown. Assuming root means that no
// additional user is trusted and that reserved disk space counts as available.
func (c *candidate) userOrRoot() host.User { return c.User.Or(host.User{}) }

// toHostPath translates a path in the member's settings into a path that this process can open, and returns the
// volume that contains it. The path is "" if no host volume contains it. For a member without mounts, the
// volume is the root directory.
func (c *candidate) toHostPath(name string) (string, volume) {
	if !filepath.IsAbs(name) && c.workingDir == unresolved {
		return "", volume{mountPath: unresolved}
	}
	if !filepath.IsAbs(name) && !c.isSandboxed() {
		name = filepath.Join("/", c.workingDir, name)
	}
	if c.volumes == nil {
		return name, volume{onHost: "/"}
	}

	name = filepath.Clean(name)
	for _, v := range c.volumes {
		if rest, ok := strings.CutPrefix(name+"/", strings.TrimSuffix(v.mountPath, "/")+"/"); ok && v.onHost != "" {
			return filepath.Join(v.onHost, rest), v
		} else if ok {
			return "", v
		}
	}
	return "", volume{}
}

// requiredAccess is a permission that etcd needs for a file or directory.
type requiredAccess struct {
	path        string
	permissions uint32
}

// inspectPath checks a path from the member's settings. If the path exists, needs returns the permissions that
// etcd requires there. If it is missing and created is true, etcd must be able to create it in the nearest
// existing parent directory.
func (m *machine) inspectPath(c *candidate, name string, created bool, needs func(path string) []requiredAccess) host.Path {
	at, v := c.toHostPath(name)
	p := host.Path{Name: name, OnHost: at, ReadOnly: v.readOnly}
	if at == "" {
		if v.mountPath == unresolved {
			p.Unchecked = "its working directory is only known when etcd starts"
		} else if v.mountPath != "" {
			p.Unchecked = "its volume is not a directory on the host"
		}
		return p
	}

	var needed []requiredAccess
	switch info, err := os.Stat(at); {
	case err == nil:
		p.Mode, needed = info.Mode(), needs(at)
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		p.Missing = true
		if above := NearestExistingPath(at); created && isUnder(above, v.onHost) {
			needed = []requiredAccess{{above, writeAccess | searchAccess}}
		}
	default:
		p.Unchecked = textfile.Reason(err).Error()
		p.Denied = errors.Is(err, fs.ErrPermission) && !c.isSandboxed()
	}

	provided := c.mayBeAvailable(at, created)
	if provided && p.Missing && !created {
		p.Unchecked = "it is missing, but may be provided when etcd starts"
	}
	if user, known := c.User.Get(); known && !provided && user.ID != 0 && !c.isSandboxed() && len(needed) > 0 {
		var err error
		if p.Refused, err = m.firstDeniedAccess(user, v.onHost, needed); err != nil {
			c.noteUnchecked("The permissions of its user", err)
		}
	}
	if c.isSandboxed() {
		return p
	}

	// If root must not access the path, leave OnHost empty, so that nothing reads the path and no suggested
	// command mentions it.
	if why := m.denialReason(c.authors, needed...); why != "" {
		return host.Path{Name: name, Unchecked: why, Refused: p.Refused}
	}
	return p
}

// NearestExistingPath returns path, or the nearest directory above it that exists.
func NearestExistingPath(path string) string {
	for !exists(path) && filepath.Dir(path) != path {
		path = filepath.Dir(path)
	}
	return path
}

// firstDeniedAccess returns the first file or directory for which user lacks a needed permission, or nil if there is
// none. It asks the kernel as that user, so ACLs are taken into account.
func (m *machine) firstDeniedAccess(user host.User, base string, needed []requiredAccess) (*host.Refusal, error) {
	start, release, err := anchor(base)
	if err != nil {
		return nil, err
	}
	defer release()
	denied := func(path string, permissions uint32) bool {
		rest, _ := filepath.Rel(base, path) // Rel cannot fail, because both paths are absolute.
		return errors.Is(checkAccess(filepath.Join(start, rest), permissions), fs.ErrPermission)
	}

	refused, above := "", false
	err = asUser(user, "", "", func() {
		for _, n := range needed {
			if !denied(n.path, n.permissions) {
				continue
			}
			refused = n.path
			for dir := filepath.Dir(n.path); len(dir) >= len(base) && dir != "/" && denied(dir, searchAccess); dir = filepath.Dir(dir) {
				refused, above = dir, len(dir) < len(needed[0].path)
			}
			return
		}
	})
	if err != nil || refused == "" {
		return nil, err
	}

	info, err := os.Stat(refused)
	if err != nil {
		return nil, err
	}
	owner, _, _ := ownerOf(info)
	return &host.Refusal{User: user, Path: refused, Owner: m.accounts.name(owner), Mode: info.Mode(), Above: above}, nil
}

// readConfigFiles merges etcd's configuration file into the settings for the next start and into those of the
// running process.
func (m *machine) readConfigFiles(c *candidate) {
	c.Files = map[string]host.File{}
	if file, text, ok := m.addConfigFileKeys(c, &c.Settings); ok {
		c.Files["config-file"] = file
		if !c.Generated && !c.isSandboxed() && host.CanAppendKeys(text) && m.mayAccessFor(c, file.OnHost, writeAccess) {
			c.Site.ConfigFile = file.OnHost
		}
	}
	if c.Process == nil {
		return
	}

	if file, _, ok := m.addConfigFileKeys(c, &c.Process.Settings); ok && !c.Generated {
		info, err := os.Stat(file.OnHost)
		c.Process.FileChanged = err != nil || info.ModTime().Sub(c.Process.Started) > clockSlack && !c.Process.Started.IsZero()
	}
}

func (m *machine) addConfigFileKeys(c *candidate, s *host.Settings) (_ host.File, content []byte, named bool) {
	setting, named := s.ConfigFile()
	name, known := setting.Value.Text()
	if !known {
		s.Partial = s.Partial || named
		return host.File{}, nil, false
	}

	// The configuration file overrides all flags and variables, so it does not matter if some of those are unknown.
	file, text := m.inspectFile(c, name)
	if text != nil && !c.isSandboxed() {
		file.Unchecked = m.addAuthors(c, file.OnHost)
	}
	if file.Unchecked != "" {
		text = nil
	}
	keys, err := host.Keys(name, text)
	if errors.Is(err, host.ErrUnsupportedYAML) {
		file.Unchecked = err.Error()
	} else if err != nil {
		file.Invalid = err.Error()
	}
	for i, key := range keys {
		keys[i].Origin = cmp.Or(c.keyOrigins[key.Name], key.Origin)
	}

	s.All, s.Partial = slices.Concat(s.All, keys), text == nil || err != nil
	return file, text, true
}

// inspectFile checks a file that etcd reads and returns its contents, or nil if it cannot be read.
func (m *machine) inspectFile(c *candidate, name string) (host.File, []byte) {
	file := host.File{Path: m.inspectPath(c, name, false, func(path string) []requiredAccess { return []requiredAccess{{path, readAccess}} })}
	if file.OnHost == "" || file.Missing || file.Unchecked != "" {
		return file, nil
	}

	text, err := readFile(file.OnHost)
	switch {
	case file.Mode.IsDir():
		file.Invalid = "it is a directory"
	case err != nil:
		file.Unchecked, file.Denied = textfile.Reason(err).Error(), errors.Is(err, fs.ErrPermission) && !c.isSandboxed()
	default:
		return file, append([]byte{}, text...)
	}
	return file, nil
}
