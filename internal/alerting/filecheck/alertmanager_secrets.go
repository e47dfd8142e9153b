package filecheck

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// httpConfigPath matches sections in which relative file names are relative to the
// configuration file. Elsewhere they are relative to Alertmanager's working
// directory.
var httpConfigPath = lazyregexp.New(`\.(http_config|tls_config)\.`)

func namesFile(n *yaml.Node, path, key string) bool {
	return n.Value != "" && (strings.HasSuffix(key, "_file") || key == "files" && httpConfigPath.MatchString(path))
}

func dependsOnWorkingDirectory(name, path string) bool {
	return !filepath.IsAbs(name) && !httpConfigPath.MatchString(path)
}

// checkSecretName checks the name of a secret's file.
func (c *amChecker) checkSecretName(n *yaml.Node, path, key string) {
	switch {
	case !namesFile(n, path, key):
	case config.LooksLikeSecret(n.Value):
		c.addProblem(n, path, "is a URL or key, not the name of a file")
	case dependsOnWorkingDirectory(n.Value, path):
		// The value is not quoted, because it may be the secret itself.
		c.suspects.addProblem(n, path, "use an absolute path, because Alertmanager resolves this "+
			"path against its working directory instead of this file's directory")
	}
}

// checkSecretFile checks that a secret can be read from its file, if checkSecretName has accepted the name.
func (c *amChecker) checkSecretFile(n *yaml.Node, path, key string) {
	name := n.Value
	if c.freeForm[n] || !namesFile(n, path, key) || config.LooksLikeSecret(name) || dependsOnWorkingDirectory(name, path) {
		return
	}

	if !filepath.IsAbs(name) {
		name = filepath.Join(c.dir, name)
	}
	if err := checkSecretReadable(name); err != nil {
		c.addProblem(n, path, "%s: %s", name, err)
	}
}

// checkSecretReadable returns an error if a secret file is missing, unreadable or empty.
func checkSecretReadable(name string) error {
	data, err := textfile.ReadRegular(name, config.MaxFile)
	switch {
	case os.IsNotExist(err):
		return errors.New("file not found")
	case err != nil:
		return textfile.Reason(err)
	case len(bytes.TrimSpace(data)) == 0:
		return errors.New("is empty")
	}
	return nil
}
