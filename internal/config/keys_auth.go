package config

import "time"

// signatureAlgorithm checks that a token signature algorithm is allowed. Algorithms with a shared secret are
// excluded, because an attacker could use the configured public key as that secret.
var signatureAlgorithm = oneOf("RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA")

// authKeys configure authentication and authorization.
var authKeys = []key{
	{
		path: "api.auth", kind: kindSection,
		doc: "Authentication (in addition to the passwords and client certificates in `--web.config.file`) and authorization. " +
			"All methods can be used at the same time. See [Security](security.md#require-a-login).",
	},
	{
		path: "api.auth.reading", kind: kindText, def: Everybody, check: oneOf(Everybody, Authenticated, Bound),
		doc: "Who has read access: `everybody` who can reach the port, any `authenticated` user, or only `bound` users, " +
			"who see only the clusters in their bindings.",
	},
	{
		path: "api.auth.bindings", kind: kindSectionList,
		doc: "Roles for users and groups, optionally limited to certain clusters. Bindings are additive: none of them takes permissions away.",
	},
	{path: "api.auth.bindings[].role", kind: kindText, def: string(Viewer), check: oneOf(string(Viewer), string(Operator), string(Admin)), doc: "`viewer` can read; `operator` can also modify clusters, if `api.enable_admin` and `operations` allow it; `admin` can also change the members of a cluster, read the audit log and reload the configuration."},
	{path: "api.auth.bindings[].users", kind: kindList, check: each(checkBindingSubject), doc: "Users, each prefixed with the authentication method: `password:ann`, `certificate:prometheus`, `token:ci`, `oidc:ann@example.com`, `jwt:job`, `introspection:ann`."},
	{path: "api.auth.bindings[].groups", kind: kindList, check: each(checkBindingSubject), doc: "Groups, prefixed in the same way: `oidc:sre`, `token:ci`, `jwt:jobs`, `introspection:sre`."},
	{
		path: "api.auth.bindings[].clusters", kind: kindList, check: each(notEmpty),
		doc: "Names of the clusters that the binding applies to. " +
			"If neither `clusters` nor `labels` is set, the binding applies to all clusters.",
	},
	{path: "api.auth.bindings[].labels", kind: kindMap, check: checkLabelNames, doc: "Selects clusters by their labels, instead of `clusters`. All of the labels must match."},
	{
		path: "api.auth.tokens_file", kind: kindFile,
		doc: "File containing the hashes of static tokens, created with `etcd-monitor token`. It is reloaded when it changes.",
	},
	{
		path: "api.auth.username_claim", kind: kindText, def: "sub", check: notEmpty, needsRestart: true, precondition: requireAnyOf("api.auth.oidc.issuer_url", "api.auth.jwt.public_key_file", "api.auth.introspection.url"),
		doc: "Token claim that contains the user name. " +
			"`email` is accepted only if the token states that the provider has verified the address (`email_verified`). " +
			"Do not use a claim that users can edit themselves.",
	},
	{
		path: "api.auth.groups_claim", kind: kindText, def: "groups", check: notEmpty, needsRestart: true, precondition: requireAnyOf("api.auth.oidc.issuer_url", "api.auth.jwt.public_key_file", "api.auth.introspection.url"),
		doc: "Token claim that contains the groups. Use dots for nested claims, as in `realm_access.roles`.",
	},
	{path: "api.auth.leeway", kind: kindDuration, def: "30s", check: durationWithin(0, 5*time.Minute), needsRestart: true, precondition: requireAnyOf("api.auth.oidc.issuer_url", "api.auth.jwt.public_key_file"), doc: "Allowed clock skew when checking the validity period of a token."},
	{path: "api.auth.max_lifetime", kind: kindDuration, def: "1d", check: durationWithin(time.Minute, 366*day), needsRestart: true, precondition: requireAnyOf("api.auth.oidc.issuer_url", "api.auth.jwt.public_key_file"), doc: "Maximum lifetime of a token. Tokens with a longer lifetime are rejected."},
	{path: "api.auth.oidc", kind: kindSection, precondition: requireAnyOf("issuer_url"), doc: "An OpenID Connect provider, for bearer tokens and for logging in to the status page."},
	{path: "api.auth.oidc.issuer_url", kind: kindText, check: checkProviderURL, needsRestart: true, doc: "Issuer URL of the provider, exactly as in its discovery document."},
	{path: "api.auth.oidc.client_id", kind: kindText, needsRestart: true, doc: "Client ID registered for etcd-monitor with the provider."},
	{
		path: "api.auth.oidc.client_secret_file", kind: kindFile, needsRestart: true, precondition: requireTrue("login"),
		doc: "File containing the client secret. It is read for each login. Omit it for a public client.",
	},
	{path: "api.auth.oidc.audience", kind: kindText, derivedDefault: "`client_id`", needsRestart: true, doc: "Required audience of bearer tokens."},
	{path: "api.auth.oidc.algorithms", kind: kindList, def: "RS256", check: each(signatureAlgorithm), needsRestart: true, doc: "Accepted signature algorithms."},
	{
		path: "api.auth.oidc.login", kind: kindBool, def: "false", needsRestart: true,
		doc: "Let users log in on the status page. Requires `api.external_url`, which must be https unless it is localhost. " +
			"Register that URL followed by `/login/callback` as a redirect URI with the provider.",
	},
	{path: "api.auth.oidc.scopes", kind: kindList, def: "openid,profile,email", check: each(notEmpty), needsRestart: true, precondition: requireTrue("login"), doc: "Scopes to request at login."},
	{path: "api.auth.oidc.session", kind: kindDuration, def: "1h", check: durationWithin(time.Minute, 7*day), needsRestart: true, precondition: requireTrue("login"), doc: "Duration of a login session. Group membership is read at login, so changes take effect only at the next login."},
	{path: "api.auth.jwt", kind: kindSection, precondition: requireAnyOf("public_key_file"), doc: "JSON Web Tokens signed with your own key."},
	{
		path: "api.auth.jwt.public_key_file", kind: kindFile, needsRestart: true,
		doc: "PEM file containing the public keys. It is reloaded when it changes.",
	},
	{path: "api.auth.jwt.issuer", kind: kindText, needsRestart: true, doc: "Required issuer of the tokens."},
	{path: "api.auth.jwt.audience", kind: kindText, needsRestart: true, doc: "Required audience of the tokens."},
	{path: "api.auth.jwt.algorithms", kind: kindList, def: "RS256", check: each(signatureAlgorithm), needsRestart: true, doc: "Accepted signature algorithms."},
	{path: "api.auth.introspection", kind: kindSection, precondition: requireAnyOf("url"), doc: "Opaque tokens, verified by their issuer (OAuth 2.0 Token Introspection)."},
	{path: "api.auth.introspection.url", kind: kindText, check: checkProviderURL, needsRestart: true, doc: "URL of the introspection endpoint. Responses are cached for up to one minute."},
	{path: "api.auth.introspection.client_id", kind: kindText, needsRestart: true, doc: "Client ID registered for etcd-monitor with the issuer."},
	{
		path: "api.auth.introspection.client_secret_file", kind: kindFile, needsRestart: true,
		doc: "File containing the client secret. It is read for each request.",
	},
	{path: "api.auth.introspection.audience", kind: kindText, needsRestart: true, doc: "Required audience of the tokens."},
}
