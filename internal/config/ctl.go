package config

import (
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Ctl returns the `etcd-monitor ctl` command with the flags needed to connect to the cluster without a
// configuration file. The result is quoted for a shell and never contains the password.
func (c Cluster) Ctl() string {
	words := []string{"etcd-monitor", "ctl"}
	for _, f := range []struct{ name, value string }{
		{name: "platform", value: string(c.Site.Name)},
		{name: "endpoints", value: strings.Join(c.Endpoints, ",")},
		{name: "cacert", value: c.TLS.CAFile},
		{name: "cert", value: c.TLS.CertFile},
		{name: "key", value: c.TLS.KeyFile},
		{name: "user", value: c.Auth.Username},
	} {
		if f.value != "" {
			words = append(words, "--"+f.name+"="+display.ShellQuote(f.value))
		}
	}
	if c.TLS.InsecureSkipVerify {
		words = append(words, "--insecure-skip-tls-verify=true")
	}
	return strings.Join(words, " ")
}
