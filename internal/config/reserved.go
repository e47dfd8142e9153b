package config

import (
	"errors"
	"fmt"
	"strings"
)

// reservedPrefixes lists the default key prefixes of well-known programs.
var reservedPrefixes = []struct{ prefix, owner string }{
	{prefix: "/apisix", owner: "Apache APISIX"},
	{prefix: "/bootstrap", owner: "K3s"},
	{prefix: "/calico", owner: "Calico"},
	{prefix: "/cilium", owner: "Cilium"},
	{prefix: "/coreos.com", owner: "flannel and other CoreOS tools"},
	{prefix: "/kubernetes.io", owner: "OpenShift"},
	{prefix: "/openshift.io", owner: "OpenShift"},
	{prefix: "/pd", owner: "TiKV"},
	{prefix: "/registry", owner: "Kubernetes"},
	{prefix: "/service", owner: "Patroni"},
	{prefix: "/skydns", owner: "CoreDNS"},
	{prefix: "/stolon", owner: "Stolon"},
	{prefix: "/tidb", owner: "TiDB"},
	{prefix: "/traefik", owner: "Traefik"},
	{prefix: "/vault", owner: "Vault"},
	{prefix: "/vitess", owner: "Vitess"},
}

// CheckPrefix returns an error if a key prefix overlaps with that of a well-known program.
// Leading and trailing slashes make no difference.
func CheckPrefix(prefix string) error {
	own := strings.Trim(prefix, "/") + "/"
	if own == "/" {
		return errors.New("must not be empty: an empty prefix overlaps with all other keys")
	}
	for _, r := range reservedPrefixes {
		others := r.prefix[1:] + "/"
		if strings.HasPrefix(own, others) || strings.HasPrefix(others, own) {
			return fmt.Errorf("overlaps with %s, which belongs to %s: writing there could destroy data", r.prefix, r.owner)
		}
	}
	return nil
}
