package config

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// exampleSecrets are the dummy values that the example configurations use in place of secrets.
var exampleSecrets = []string{
	"your-password", "https://hooks.slack.com/services/YOUR/WEBHOOK/URL", "your-integration-key",
	"https://your-webhook-endpoint.com/alerts", "Bearer your-token",
}

const placeholderMessage = "has a placeholder like ${NAME}, but etcd-monitor does not expand variables: " +
	"substitute it first (for example with envsubst), or put the secret in a file"

var (
	// wholePlaceholder matches a value that consists entirely of a placeholder: ${NAME}, $(NAME), {{ .Name
	// }}, $ETCD_PASSWORD, <password>, or text that SOPS or Ansible Vault should have decrypted. A name after
	// a bare dollar sign or in angle brackets must contain a word such as PASS or TOKEN, because some real
	// passwords look similar.
	wholePlaceholder = lazyregexp.New(`^(\$?\{\{.+\}\}|\$\{[A-Za-z_][^{}]*\}|\$\([A-Za-z_][\w.-]*\)` +
		`|\$[A-Z0-9_]*(PASS|PWD|_PW|SECRET|TOKEN|KEY|URL|DSN|CREDENTIAL)[A-Z0-9_]*` +
		`|<[\w .-]*(?i:pass|pwd|secret|token|key|url|dsn|credential|your|redacted)[\w .-]*>` +
		`|ENC\[AES256_GCM,.*|\$ANSIBLE_VAULT;(?s:.*))$`)
	// embeddedPlaceholder matches a placeholder within a longer value. It is stricter than wholePlaceholder,
	// because random passwords can contain the same special characters.
	embeddedPlaceholder = lazyregexp.New(`\$\{[A-Z][A-Z0-9_]{2,}(:?[-?+=][^{}]*)?\}|\$\([A-Z][A-Z0-9_]{2,}\)|\{\{-? *[.$]?[A-Za-z][^{}]* *-?\}\}`)
	// compoundSecret matches URLs, database connection strings and HTTP credentials. Each of their
	// parts can be a placeholder.
	compoundSecret      = lazyregexp.New(`^[a-z][a-z0-9+.-]*://|\bpassword *=|^(Basic|Bearer|Token) `)
	secretPartSeparator = lazyregexp.New(`[\s/:@=&?]+`)
)

// isPlaceholder reports whether a secret still contains a placeholder that a deployment tool should have
// replaced. A dollar sign alone does not make a password a placeholder.
func isPlaceholder(secret string) bool {
	secret = strings.TrimSpace(secret)
	return wholePlaceholder.MatchString(secret) || embeddedPlaceholder.MatchString(secret) ||
		compoundSecret.MatchString(secret) && slices.ContainsFunc(secretPartSeparator.Split(secret, -1), wholePlaceholder.MatchString)
}

// checkPlaceholders records an error for each secret that is still a placeholder. It skips disabled sections.
func (d *document) checkPlaceholders() {
	for path, s := range d.settings {
		parts := strings.Split(path, ".")
		if parts[0] == "alerts" && !d.channelEnabled(parts[1]) || parts[0] == "storage" && !get[bool](d, "storage.enabled") {
			continue
		}
		switch v := s.value.(type) {
		case Secret:
			d.checkPlaceholder(s.origin, path, v)
		case map[string]Secret:
			for name, secret := range v {
				d.checkPlaceholder(s.origin, path+"."+name, secret)
			}
		}
	}
}

func (d *document) checkPlaceholder(o Origin, path string, s Secret) {
	switch {
	case slices.Contains(exampleSecrets, s.Reveal()):
		d.fail(o, path, "is still the placeholder from the example")
	case isPlaceholder(s.Reveal()):
		d.fail(o, path, "%s", placeholderMessage)
	}
}
