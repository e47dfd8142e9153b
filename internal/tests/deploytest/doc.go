// Package deploytest contains only tests. They cover the Helm chart, manifests, systemd units and packages in the
// deploy directory. They run in that directory, so relative paths start there.
package deploytest
