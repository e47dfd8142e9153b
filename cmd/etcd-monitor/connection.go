package main

import (
	"os"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// This file decides how the commands in a report reach its cluster.

// connections returns the connection to each cluster in the configuration, by name. It must be called before any
// clusters are discovered on this host.
func (s *settings) connections(file *config.File) map[string]config.Connection {
	usesFile := s.file == "" || s.ctlCanReadFile()

	byName := map[string]config.Connection{}
	for _, c := range file.Clusters() {
		c = config.WithAbsolutePaths(c)
		if usesFile {
			byName[c.Name] = file.Connection(c)
		} else {
			byName[c.Name] = config.ConnectByFlags(c)
		}
	}
	return byName
}

// ctlCanReadFile reports whether the configuration file is valid without our flags, which ctl applies only after it has
// read the file. A pipe cannot be read again.
func (s *settings) ctlCanReadFile() bool {
	_, _, err := config.Reload(s.file, config.Overrides{LookupEnv: os.LookupEnv})
	return err == nil
}

// printableSettings returns a cluster's settings as printed commands can express them.
func printableSettings(c config.Cluster, v *cluster.Verdict) config.Cluster {
	// The local member's name may resolve only in its container, unless other members have responded at theirs.
	singleMember := len(slices.DeleteFunc(slices.Clone(v.Members), func(m cluster.Member) bool { return m.Status == nil })) <= 1
	return host.PrintableConfig(config.WithAbsolutePaths(config.WithoutAliases(c, singleMember)))
}

// connection returns how commands reach a cluster whose settings were found on this host.
func (h *localCluster) connection(found config.Cluster, v *cluster.Verdict) config.Connection {
	c := h.configured.With(found)
	switch {
	case len(h.Members) == 0:
		return c
	case h.discovered && !h.Members[0].GetsLogin(): // The file's credentials are not for this member.
		c = config.ConnectByFlags(found)
	case !h.discovered && h.Members[0].InContainer: // The paths of its certificates are valid only in this process.
		found.TLS.CAFile, found.TLS.CertFile, found.TLS.KeyFile = h.givenTLS.CAFile, h.givenTLS.CertFile, h.givenTLS.KeyFile
		c = h.configured.With(found)
	}
	c = c.NamedLocally(h.localName)

	// Recovering from a lost quorum requires the member's systemd unit and file paths, which ctl only gets with
	// --local.
	mayNeedRecovery := h.vantage() == cluster.OnDefaultMemberHost && !cluster.IsTrue(v.HasQuorum) && len(v.List) > 1
	if h.localCtlWorks && (h.discovered || mayNeedRecovery) {
		return c.Local()
	}
	return c
}
