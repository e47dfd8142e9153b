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

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// confined reports whether we look at the member from within its root directory, as its user.
func (c *candidate) confined() bool { return c.Foreign || c.InContainer }

// unchecked notes what could not be looked at, once.
func (c *candidate) unchecked(what string, err error) {
	if note := fmt.Sprintf("%s could not be checked: %v.", what, err); !slices.Contains(c.Notes, note) {
		c.Notes = append(c.Notes, note)
	}
}

// userOrRoot takes a user who is not known for root: nobody else is then believed, and no space is taken to be reserved.
func (c *candidate) userOrRoot() host.User { return c.User.Or(host.User{}) }

// locate returns where we find a path of the member's settings, and the volume that has it. The path is "" if
// none has. Outside of a pod, the volume is the root directory.
func (c *candidate) locate(name string) (string, volume) {
	if !filepath.IsAbs(name) && c.dir == unresolved {
		return "", volume{inside: unresolved}
	}
	if !filepath.IsAbs(name) && !c.confined() {
		name = filepath.Join("/", c.dir, name)
	}
	if c.volumes == nil {
		return name, volume{onHost: "/"}
	}

	name = filepath.Clean(name)
	for _, v := range c.volumes {
		if rest, ok := strings.CutPrefix(name+"/", strings.TrimSuffix(v.inside, "/")+"/"); ok && v.onHost != "" {
			return filepath.Join(v.onHost, rest), v
		} else if ok {
			return "", v
		}
	}
	return "", volume{}
}

// need is a permission that etcd needs for a file or directory.
type need struct {
	path        string
	permissions uint32
}

// pathOf looks at a path of the settings. needs returns what etcd needs there, if it exists. If it does
// not, and etcd would create it, the directory above must allow that.
func (m *machine) pathOf(c *candidate, name string, created bool, needs func(path string) []need) host.Path {
	at, v := c.locate(name)
	p := host.Path{Name: name, OnHost: at, ReadOnly: v.readOnly}
	if at == "" {
		if v.inside == unresolved {
			p.Unchecked = "its working directory is only known when etcd starts"
		} else if v.inside != "" {
			p.Unchecked = "its volume is not a directory on the host"
		}
		return p
	}

	var needed []need
	switch info, err := os.Stat(at); {
	case err == nil:
		p.Mode, needed = info.Mode(), needs(at)
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		p.Missing = true
		if above := existingAbove(at); created && below(above, v.onHost) {
			needed = []need{{above, toChange | toEnter}}
		}
	default:
		p.Unchecked = textfile.Reason(err).Error()
		p.Denied = errors.Is(err, fs.ErrPermission) && !c.confined()
	}

	provided := c.mayProvide(at, created)
	if provided && p.Missing && !created {
		p.Unchecked = "it is missing, but may be provided when etcd starts"
	}
	if user, known := c.User.Get(); known && !provided && user.ID != 0 && !c.confined() && len(needed) > 0 {
		var err error
		if p.Refused, err = m.refusal(user, v.onHost, needed); err != nil {
			c.unchecked("The permissions of its user", err)
		}
	}
	if c.confined() {
		return p
	}

	// Without its place on the host, nothing reads it, and no step names it.
	if why := m.withheld(c.authors, needed...); why != "" {
		return host.Path{Name: name, Unchecked: why, Refused: p.Refused}
	}
	return p
}

func existingAbove(path string) string {
	for !exists(path) && filepath.Dir(path) != path {
		path = filepath.Dir(path)
	}
	return path
}

// refusal asks the kernel, as the user, so that access lists count, too. It returns the first file or directory
// that lacks a permission; nil if none does.
func (m *machine) refusal(user host.User, base string, needed []need) (*host.Refusal, error) {
	start, release, err := anchor(base)
	if err != nil {
		return nil, err
	}
	defer release()
	denied := func(path string, permissions uint32) bool {
		rest, _ := filepath.Rel(base, path) // Both are absolute.
		return errors.Is(mayUse(filepath.Join(start, rest), permissions), fs.ErrPermission)
	}

	refused, above := "", false
	err = asUser(user, "", "", func() {
		for _, n := range needed {
			if !denied(n.path, n.permissions) {
				continue
			}
			refused = n.path
			for dir := filepath.Dir(n.path); len(dir) >= len(base) && dir != "/" && denied(dir, toEnter); dir = filepath.Dir(dir) {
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

// readConfigFiles adds the keys of the configuration file to the settings of the next start and of the process.
func (m *machine) readConfigFiles(c *candidate) {
	c.Files = map[string]host.File{}
	if file, text, ok := m.addKeys(c, &c.Settings); ok {
		c.Files["config-file"] = file
		if !c.Generated && !c.confined() && host.CanAppendKeys(text) && m.mayLend(c, file.OnHost, toChange) {
			c.Site.ConfigFile = file.OnHost
		}
	}
	if c.Process == nil {
		return
	}

	if file, _, ok := m.addKeys(c, &c.Process.Settings); ok && !c.Generated {
		info, err := os.Stat(file.OnHost)
		c.Process.FileChanged = err != nil || info.ModTime().Sub(c.Process.Started) > clockSlack && !c.Process.Started.IsZero()
	}
}

func (m *machine) addKeys(c *candidate, s *host.Settings) (_ host.File, content []byte, named bool) {
	setting, named := s.ConfigFile()
	name, known := setting.Value.Text()
	if !known {
		s.Partial = s.Partial || named
		return host.File{}, nil, false
	}

	// Its keys are all that counts, so it no longer matters what else we could not see.
	file, text := m.fileOf(c, name)
	if text != nil && !c.confined() {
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
		keys[i].Origin = cmp.Or(c.written[key.Name], key.Origin)
	}

	s.All, s.Partial = slices.Concat(s.All, keys), text == nil || err != nil
	return file, text, true
}

// fileOf looks at a file that etcd reads, and returns its content; nil if we cannot read it.
func (m *machine) fileOf(c *candidate, name string) (host.File, []byte) {
	file := host.File{Path: m.pathOf(c, name, false, func(path string) []need { return []need{{path, toRead}} })}
	if file.OnHost == "" || file.Missing || file.Unchecked != "" {
		return file, nil
	}

	text, err := readFile(file.OnHost)
	switch {
	case file.Mode.IsDir():
		file.Invalid = "it is a directory"
	case err != nil:
		file.Unchecked, file.Denied = textfile.Reason(err).Error(), errors.Is(err, fs.ErrPermission) && !c.confined()
	default:
		return file, append([]byte{}, text...)
	}
	return file, nil
}
