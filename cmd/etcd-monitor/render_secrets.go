package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// checkInlineSecrets returns an error if rendering the custom routes into dir, or to standard output if dir is "",
// would show their secrets to other users. Restricting the files is no way out: render does not know Alertmanager's user.
func checkInlineSecrets(c *config.File, dir string) error {
	if dir != "" && isClosedToOthers(dir) {
		return nil
	}

	lines := lists.Map(inlineSecrets(c), config.Problem.Error)
	if len(lines) == 0 {
		return nil
	}

	if dir == "" {
		dir = "DIR"
		lines = append(lines, "nothing was printed, because secrets are only written to a directory (--out=DIR)")
	} else {
		lines = append(lines, "nothing was written, because all users can read the files in "+dir+"; any secret that is there from an earlier run is still exposed")
	}
	return fmt.Errorf("%s\nto keep secrets in the routes, first close the directory to all but Alertmanager's group (on Debian, prometheus): "+
		"install -d -m 750 -g prometheus %s", strings.Join(lines, "\n"), display.ShellQuote(dir))
}

// inlineSecrets returns the values in the custom routes that other users must not read.
func inlineSecrets(c *config.File) (secrets []config.Problem) {
	// Most webhook URLs are no secret, and Alertmanager 0.25 cannot read one from a file.
	file := c.CustomRoutesFile()
	info, err := os.Stat(file)
	isPublic := err == nil && info.Mode()&0o004 != 0 && !isClosedToOthers(filepath.Dir(file))

	for _, secret := range c.Alerts().CustomRoutes().Secrets {
		if !secret.IsWebhookURL || !isPublic {
			secrets = append(secrets, secret.Problem)
		}
	}
	return secrets
}

// isClosedToOthers reports whether a directory, which need not exist yet, or one above it keeps other users out.
func isClosedToOthers(dir string) bool {
	resolved, err := filepath.EvalSymlinks(dir)
	if parent := filepath.Dir(dir); err != nil {
		return parent != dir && isClosedToOthers(parent)
	}
	if !filepath.IsAbs(resolved) {
		absolute, err := filepath.Abs(resolved)
		return err == nil && isClosedToOthers(absolute)
	}

	info, err := os.Stat(resolved)
	parent := filepath.Dir(resolved)
	return err == nil && info.Mode()&0o001 == 0 || parent != resolved && isClosedToOthers(parent)
}
