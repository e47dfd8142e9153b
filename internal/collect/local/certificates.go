package local

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// inspectFiles checks the certificates, keys, WAL directory and log file that etcd will open at its next start.
func (m *machine) inspectFiles(c *candidate) {
	read := func(flag string) []byte {
		name := c.Settings.Value(flag)
		if name == "" {
			return nil
		}

		file, text := m.inspectFile(c, name)
		file.Certificates = certificatesIn(text)
		file.OtherBlocks = len(blocksIn(text)) > len(file.Certificates)
		c.Files[flag] = file
		return text
	}
	invalid := func(flag, why string) {
		file := c.Files[flag]
		file.Invalid = why
		c.Files[flag] = file
	}

	for _, prefix := range []string{"", "client-", "peer-", "peer-client-"} {
		cert, key := read(prefix+"cert-file"), read(prefix+"key-file")
		if cert == nil || key == nil {
			continue
		}

		// Validate the pair as etcd does. Our own parser is more lenient.
		if _, err := tls.X509KeyPair(cert, key); err != nil {
			if len(c.Files[prefix+"cert-file"].Certificates) == 0 {
				invalid(prefix+"cert-file", err.Error())
			} else {
				invalid(prefix+"key-file", textfile.KeyRequirement+": "+err.Error())
			}
		}
	}

	for _, flag := range []string{"trusted-ca-file", "peer-trusted-ca-file"} {
		if text := read(flag); c.Files[flag].OtherBlocks {
			invalid(flag, "it contains a key or something else that is not a certificate")
		} else if text != nil && len(c.Files[flag].Certificates) == 0 {
			invalid(flag, "it contains no PEM certificate")
		}
	}

	if dir := c.Settings.Value("wal-dir"); dir != "" {
		c.Files["wal-dir"] = host.File{Path: m.inspectPath(c, dir, true, func(string) []requiredAccess { return nil })}
	}
	if outputs := logFilesOf(c.Settings); len(outputs) > 0 {
		path := m.inspectPath(c, outputs[0], true, func(path string) []requiredAccess { return []requiredAccess{{path, writeAccess}} })
		path.NoDirectory = path.Missing && NearestExistingPath(path.OnHost) != filepath.Dir(path.OnHost) && !c.mayBeAvailable(path.OnHost, true)
		c.Files["log-outputs"] = host.File{Path: path}
	}
}

func logFilesOf(s host.Settings) []string {
	return slices.DeleteFunc(strings.Split(s.Value("log-outputs"), ","), func(output string) bool {
		return slices.Contains([]string{"", "default", "stderr", "stdout", "systemd/journal"}, output) || strings.HasPrefix(output, "/dev/")
	})
}

func blocksIn(text []byte) (all []*pem.Block) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		all = append(all, block)
	}
	return all
}

func certificatesIn(text []byte) (all []*x509.Certificate) {
	for _, block := range blocksIn(text) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, c)
		}
	}
	return all
}
