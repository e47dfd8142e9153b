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

// volume is the directory that the operator shares with the exporter. Like the kubelet, the operator writes
// each version to a new subdirectory and then switches a symbolic link to it, so that the exporter never sees
// a new certificate with an old key.
type volume struct {
	dir   string
	files map[string][]byte // the files of the current version; nil if not known
}

// currentLink is the name of the symbolic link to the current version's directory.
const currentLink = "current"

// ConfigFile returns the path of the exporter's configuration file in a volume.
func ConfigFile(dir string) string { return filepath.Join(dir, currentLink, configFile) }

// Prepare writes the base configuration without any EtcdClusters, so that the exporter can start. It keeps an
// existing configuration, because the API server may be unreachable after a restart.
func Prepare(dir string, base []byte) error {
	if _, err := os.Stat(ConfigFile(dir)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	files, _, err := renderFiles(base, nil)
	if err != nil {
		files = map[string][]byte{configFile: base} // The exporter will report the error.
	}
	return (&volume{dir: dir}).publish(files)
}

// write publishes the base configuration with the targets added. Targets that the exporter would reject are
// omitted and marked as invalid. If base itself is invalid, only base is written, so that the exporter
// reports the error and keeps running its previous configuration.
func (v *volume) write(base []byte, targets []*target) error {
	alone, own, err := renderFiles(base, nil)
	if err != nil {
		return errors.Join(err, v.writeInvalidConfig(base))
	}
	if _, _, err := v.check(base, nil); err != nil {
		if _, invalid := errors.AsType[config.Problems](err); !invalid {
			return err // An I/O error, such as a full volume.
		}
		return errors.Join(err, v.writeInvalidConfig(alone[configFile]))
	}

	enforceLimits(targets, len(alone[configFile]), own)
	for {
		files, warnings, err := v.check(base, targets)
		if err == nil {
			assignWarnings(warnings, own, targets)
			return v.publish(files)
		}

		problems, ok := errors.AsType[config.Problems](err)
		if !ok || !v.markInvalidTargets(problems, base, own, targets) {
			return err
		}
	}
}

// check returns the files for the targets, and the warnings and errors that the exporter would report for them.
func (v *volume) check(base []byte, targets []*target) (files map[string][]byte, warnings []config.Warning, err error) {
	if files, _, err = renderFiles(base, targets); err != nil {
		return nil, nil, err
	}

	dir, err := v.stage(files)
	if err == nil {
		_, warnings, err = config.Load(filepath.Join(dir, configFile), config.Overrides{})
	}
	return files, warnings, errors.Join(err, os.RemoveAll(dir))
}

// secrets returns the Secrets that a previous operator process wrote to the volume, keyed by cluster name.
func (v *volume) secrets() (map[string]*secret, error) {
	dir := filepath.Join(v.dir, currentLink)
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

// publish atomically makes files the current version, unless they are unchanged.
func (v *volume) publish(files map[string][]byte) error {
	if v.files != nil && maps.EqualFunc(files, v.files, bytes.Equal) {
		return nil
	}

	dir, err := v.stage(files)
	if err == nil {
		err = replaceAtomically(filepath.Join(v.dir, currentLink), func(next string) error { return os.Symlink(filepath.Base(dir), next) })
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}

	v.files = files
	return v.removeAllBut(filepath.Base(dir))
}

// completeFile is a marker file that is created once a configuration with all objects has been published.
const completeFile = "complete"

// markComplete creates completeFile, so that the pod stays ready when the operator restarts.
func (v *volume) markComplete() error {
	return os.WriteFile(filepath.Join(v.dir, completeFile), nil, 0o600)
}

func (v *volume) complete() bool {
	_, err := os.Stat(filepath.Join(v.dir, completeFile))
	return err == nil
}

// removeAllBut removes all other version directories, including any left behind by a killed process.
func (v *volume) removeAllBut(version string) error {
	entries, err := os.ReadDir(v.dir)
	for _, entry := range entries {
		if name := entry.Name(); strings.HasPrefix(name, "version-") && name != version {
			err = errors.Join(err, os.RemoveAll(filepath.Join(v.dir, name)))
		}
	}
	return err
}

// replaceAtomically atomically replaces a file or link with the one that create writes at a temporary path, but only if
// create succeeds. Anything that a killed process left at that path is removed first.
func replaceAtomically(name string, create func(next string) error) error {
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

// writeInvalidConfig overwrites only the configuration file with an invalid configuration, for the exporter to report.
// The credential files stay, because the exporter is still using them.
func (v *volume) writeInvalidConfig(file []byte) error {
	v.files = nil
	return replaceAtomically(ConfigFile(v.dir), func(next string) error { return os.WriteFile(next, file, 0o600) })
}

// stage writes files to a new version directory and returns its path.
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
