package config

import (
	"slices"

	"go.yaml.in/yaml/v4"
)

// replacedKeys maps obsolete keys to their replacements. Released versions accept these keys without using them,
// so they cause only a warning and have no effect.
var replacedKeys = map[string]string{
	"api.auth.mode":            "the keys of each authentication method, such as api.auth.oidc.issuer_url",
	"api.auth.protect_metrics": "api.auth.reading",
	"api.auth.oauth2":          "api.auth.oidc or api.auth.introspection",
	"api.auth.tokens":          "api.auth.tokens_file",
	"api.auth.roles":           "api.auth.bindings",
	"api.auth.jwt.secret_file": "api.auth.jwt.public_key_file",
	"api.auth.jwt.jwks_file":   "api.auth.jwt.public_key_file",
	"api.auth.jwt.jwks_url":    "api.auth.oidc.issuer_url",
	"api.auth.jwt.roles_claim": "api.auth.groups_claim",
	"api.auth.jwt.leeway":      "api.auth.leeway",
}

// skipObsoleteKey reports whether the key at path is obsolete and must be skipped. If so, it records a warning, or an
// error for an unsupported api.auth.mode. The node v is the key's value, and section is the mapping that
// contains the key.
func (d *document) skipObsoleteKey(section *yaml.Node, path string, v *yaml.Node, at Origin) bool {
	instead, old := replacedKeys[path]
	switch {
	case path == "api.auth.mode" && v.Value != "none": // ignoring another mode would leave the server unprotected
		d.fail(at, path, "no longer supports any value but \"none\": use %s", instead)
	case old:
		d.warnNoEffect(at, path, "has no effect: use %s", instead)
	case path == "api.auth.jwt" && slices.ContainsFunc(section.Content, func(n *yaml.Node) bool { return n.Value == "mode" }):
		d.warnNoEffect(at, path, "has no effect while api.auth.mode is set: remove api.auth.mode")
	default:
		return false
	}
	return true
}
