package operator

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// volume is the directory that we share with the exporter. As the kubelet does, we write each
// version to a directory of its own, and then redirect a symbolic link to it: the exporter
// never finds a new certificate beside an old key.
type volume struct {
	dir   string
	files map[string][]byte // the files of the current version; nil if not known
}

// current is the name of the symbolic link.
const current = "current"

// ConfigFile returns the path of the exporter's configuration file in a volume.
func ConfigFile(dir string) string { return filepath.Join(dir, current, configFile) }

// Prepare writes the configuration without any EtcdCluster, so that the exporter can start.
// It does nothing if there is a configuration already: after a restart, the API server may
// not be reachable.
func Prepare(dir string, base []byte) error {
	if _, err := os.Stat(ConfigFile(dir)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	files, _, err := configuration(base, nil)
	if err != nil {
		files = map[string][]byte{configFile: base} // the exporter reports what is wrong
	}
	return (&volume{dir: dir}).publish(files)
}

// write writes the configuration with the targets. Those that the exporter would refuse are
// left out, and get a fault. If base itself is invalid, the exporter gets only that, to
// report it, and continues with the old configuration.
func (v *volume) write(base []byte, targets []*target) error {
	alone, own, err := configuration(base, nil)
	if err != nil {
		return errors.Join(err, v.reject(base))
	}
	if _, err := v.check(alone); err != nil {
		if _, invalid := errors.AsType[config.Problems](err); !invalid {
			return err // The volume may be full.
		}
		return errors.Join(err, v.reject(alone[configFile]))
	}

	enforceLimits(targets, len(alone[configFile]), own)
	for {
		var warnings []config.Warning
		files, _, err := configuration(base, targets)
		if err == nil {
			warnings, err = v.check(files)
		}
		if err == nil {
			assignWarnings(warnings, own, targets)
			return v.publish(files)
		}

		problems, ok := errors.AsType[config.Problems](err)
		if !ok || !v.assignFaults(problems, base, own, targets) {
			return err
		}
	}
}

// check returns the warnings and the errors that the exporter would have with the files.
func (v *volume) check(files map[string][]byte) (warnings []config.Warning, err error) {
	dir, err := v.stage(files)
	if err == nil {
		_, warnings, err = config.Load(filepath.Join(dir, configFile), config.Overrides{})
	}
	return warnings, errors.Join(err, os.RemoveAll(dir))
}

// secrets returns the Secrets that an earlier process has published, by cluster.
func (v *volume) secrets() (map[string]*secret, error) {
	dir := filepath.Join(v.dir, current)
	text, err := os.ReadFile(filepath.Join(dir, secretsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var found map[string]*secret
	if err := json.Unmarshal(text, &found); err != nil {
		return nil, err
	}

	maps.DeleteFunc(found, func(_ string, s *secret) bool { return s == nil })
	for label, s := range found {
		s.files = map[string][]byte{}
		for _, key := range secretKeys {
			content, err := os.ReadFile(filepath.Join(dir, filepath.FromSlash(s.path(label, key))))
			switch {
			case err == nil:
				s.files[key] = content
			case !errors.Is(err, fs.ErrNotExist):
				return nil, err
			}
		}
	}
	return found, nil
}

// publish makes the files the current version.
func (v *volume) publish(files map[string][]byte) error {
	if v.files != nil && maps.EqualFunc(files, v.files, bytes.Equal) {
		return nil
	}

	dir, err := v.stage(files)
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}

	link := filepath.Join(v.dir, current)
	if err := replace(link, func(next string) error { return os.Symlink(filepath.Base(dir), next) }); err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}

	v.files = files
	return v.removeAllBut(filepath.Base(dir))
}

// completeFile exists in the volume once a configuration had all objects.
const completeFile = "complete"

// markComplete notes that for later processes in this pod.
func (v *volume) markComplete() error {
	return os.WriteFile(filepath.Join(v.dir, completeFile), nil, 0o600)
}

func (v *volume) complete() bool {
	_, err := os.Stat(filepath.Join(v.dir, completeFile))
	return err == nil
}

// removeAllBut removes the other versions, also those that a killed process has left.
func (v *volume) removeAllBut(version string) error {
	entries, err := os.ReadDir(v.dir)
	for _, entry := range entries {
		if name := entry.Name(); strings.HasPrefix(name, "version-") && name != version {
			err = errors.Join(err, os.RemoveAll(filepath.Join(v.dir, name)))
		}
	}
	return err
}

// replace replaces a file or a link by the one that create makes, but only if that succeeds. What
// a killed process has left there is never used.
func replace(name string, create func(next string) error) error {
	next := name + ".next"
	err := os.RemoveAll(next)
	if err == nil {
		err = create(next)
	}
	if err == nil {
		return os.Rename(next, name)
	}
	return errors.Join(err, os.RemoveAll(next))
}

// reject replaces only the configuration file, by an invalid one. The exporter still needs
// the other files.
func (v *volume) reject(file []byte) error {
	v.files = nil
	return replace(ConfigFile(v.dir), func(next string) error { return os.WriteFile(next, file, 0o600) })
}

// stage writes files to a new directory.
func (v *volume) stage(files map[string][]byte) (dir string, err error) {
	if dir, err = os.MkdirTemp(v.dir, "version-"); err != nil {
		return "", err
	}
	for name, content := range files {
		file := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			return dir, err
		}
		if err := os.WriteFile(file, content, 0o600); err != nil {
			return dir, err
		}
	}
	return dir, nil
}
