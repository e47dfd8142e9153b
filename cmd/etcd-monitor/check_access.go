package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// listeners returns the addresses on which serve would listen, or a description if they are unknown.
func (f *serveFlags) listeners(c *config.File) []string {
	if f.usesSystemdSocket() {
		return []string{"systemd's socket"}
	}

	addresses, _ := f.listenAddresses(c) // The check has already reported any error.
	return lists.Map(addresses, func(address string) string { return strings.TrimPrefix(address, "0.0.0.0") })
}

// printAccess prints who has access to what.
func printAccess(w io.Writer, f *config.File, listeners []string) {
	access, adminEnabled := f.Access(), f.API().Admin
	anybody := "anyone who can reach " + strings.Join(listeners, " or ")

	table := &strings.Builder{}
	row := func(who, permissions, clusters string) {
		fmt.Fprintf(table, "%s\t%s\t%s\n", who, permissions, clusters)
	}
	row("WHO", "MAY", "CLUSTERS")

	if access.Reading == config.Everybody {
		row(anybody, "read", "all")
	} else {
		row(anybody, "nothing", "")
	}
	if access.Reading == config.Authenticated {
		row("anyone who has logged in or presented a password, token or certificate", "read", "all")
	}

	operatorCount := 0
	for _, b := range access.Bindings {
		permissions := []string{"read"}
		writable := writableClusters(f, &b)
		if b.Role.Includes(config.Operator) && adminEnabled && len(writable) > 0 {
			permissions = append(permissions, "change "+strings.Join(writable, ", "))
			operatorCount++
		}
		if b.Role.Includes(config.Admin) {
			permissions = append(permissions, "see the audit log")
			if b.All() {
				permissions = append(permissions, "reload")
			}
		}
		row(strings.Join(subjects(&b), ", "), strings.Join(permissions, "; "), clustersOf(&b))
	}

	if operatorCount == 0 {
		row("nobody", "change anything", readOnlyReason(access, adminEnabled))
	}

	// Local callers get extra rights unless the server is behind a local proxy, which makes every request
	// look local.
	public := slices.ContainsFunc(listeners, func(address string) bool { return !etcd.Loopback("http://" + address) })
	if u := f.ExternalURL(); u == nil || public || etcd.Loopback(u.String()) {
		row("programs on this host", "reload; send alerts", "")
	}

	fmt.Fprint(w, display.Aligned(table.String()))
	fmt.Fprintln(w, "If serve runs with --web.config.file, callers also need the password or certificate that this file requires.")
}

func subjects(b *config.Binding) []string {
	list := slices.Clone(b.Users)
	for _, g := range b.Groups {
		list = append(list, "group "+g)
	}
	return list
}

func clustersOf(b *config.Binding) string {
	if b.All() {
		return "all"
	}
	list := slices.Clone(b.Clusters)
	for _, label := range slices.Sorted(maps.Keys(b.Labels)) {
		list = append(list, label+"="+b.Labels[label])
	}
	return strings.Join(list, ", ")
}

// writableClusters returns the names of the clusters that the role binding covers, omitting those without
// operations credentials.
func writableClusters(f *config.File, b *config.Binding) []string {
	var names []string
	for _, c := range f.Clusters() {
		if _, ok := c.ForOperations(); ok && b.Covers(c.Name, c.Labels) {
			names = append(names, c.Name)
		}
	}
	return names
}

// readOnlyReason explains why no user can modify a cluster through the API.
func readOnlyReason(access config.Access, adminEnabled bool) string {
	switch {
	case !adminEnabled:
		return "(api.enable_admin is false)"
	case !slices.ContainsFunc(access.Bindings, func(b config.Binding) bool { return b.Role.Includes(config.Operator) }):
		return "(api.auth.bindings has no operator)"
	}
	return "(none of the operators' clusters has operations credentials)"
}
