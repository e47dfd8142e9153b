package hosttest

// way is one that systemd, a shell or an installer allows for writing a set-up that works.
//
// It may take one setting, as {flag}, {VARIABLE} and {value}. {etcd} is the program with its other flags, and
// {flags} are only those. The rest is in /etc/etcd.env.
type way struct {
	name    string
	setting string // "" for any

	unit   string // lines of [Service]; ExecStart={etcd} is added if it has no command
	script string // run by sh -c, in place of that
	before string // a script that prepares the machine
	// known says that the way is plain, so that a missing certificate must still be found.
	known bool
}

var unitWays = []way{
	{name: "plain", known: true},
	{name: "Environment", unit: `Environment="{VARIABLE}={value}" GOGC=50`, known: true},
	{name: "a variable as a value", unit: "Environment=V={value}\nExecStart={etcd} --{flag}=${V}", known: true},
	{name: "a variable as flags", unit: "Environment=\"ETCD_ARGS=--{flag} '{value}'\"\nExecStart={etcd} $ETCD_ARGS $DAEMON_ARGS", known: true},
	{name: "a helper with the prefix of etcd", unit: "Environment=ETCD_HOME={value}\nExecStart={etcd} --{flag} ${ETCD_HOME}", known: true},
	{name: "an optional file", unit: "EnvironmentFile=-/etc/default/%p", known: true},
	{name: "UnsetEnvironment", unit: "Environment={VARIABLE}=wrong\nUnsetEnvironment={VARIABLE}\nExecStart={etcd} --{flag}={value}", known: true},
	{name: "the prefix @", unit: "ExecStart=-@/usr/local/sbin/etcd etcd-main {flags}", known: true},
	{name: "the prefix +", unit: "ExecStart=+{etcd}", before: "chown root " + pki + "*", known: true},
	{name: "the prefix :", setting: "log-level", unit: "ExecStart=:{etcd} --initial-cluster-token ${A} --{flag}={value}", known: true},
	{name: "specifiers", setting: "data-dir", unit: "StateDirectory=etcd\nExecStart={etcd} --data-dir=%S/%N --initial-cluster-token=%m%%", known: true},
	{name: "an escape", setting: "name", unit: `ExecStart={etcd} --name node\x2da`, known: true},
	{name: "launchers", unit: "ExecStart=/usr/bin/nice -n 1 env {VARIABLE}={value} {etcd}", known: true},
	{name: "env -u", unit: "Environment={VARIABLE}=wrong\nExecStart=/usr/bin/env -u {VARIABLE} {etcd} --{flag}={value}"},
	{name: "the manager's variable", before: "systemctl set-environment {VARIABLE}={value}", known: true},
	{name: "the manager's variable as a value", unit: "ExecStart={etcd} --{flag} ${V}", before: "systemctl set-environment V={value}", known: true},
	{name: "set-environment before the start", unit: "ExecStartPre=+/bin/systemctl set-environment V={value}\nExecStart={etcd} --{flag} ${V}"},
	{
		name: "a file that is written before the start",
		unit: "RuntimeDirectory=member\nEnvironmentFile=-/run/member/env\nExecStartPre=/bin/sh -c 'echo {VARIABLE}={value} >/run/member/env'",
	},
	{
		name: "a file that is written anew", before: "echo {VARIABLE}=stale >/etc/made.env",
		unit: "EnvironmentFile=/etc/made.env\nExecStartPre=+/bin/sh -c 'echo {VARIABLE}={value} >/etc/made.env'",
	},
	{
		name: "a credential", setting: "key-file", before: "chown root {value}", known: true,
		unit: "LoadCredential=key:{value}\nExecStart={etcd} --key-file ${CREDENTIALS_DIRECTORY}/key",
	},
	{name: "a credential by its specifier", setting: "peer-key-file", unit: "LoadCredential=key:{value}\nEnvironment={VARIABLE}=%d/key", known: true},
	{name: "a credential by its path", setting: "key-file", unit: "LoadCredential=key:{value}\nEnvironment={VARIABLE}=/run/credentials/etcd.service/key", known: true},
	{name: "StateDirectory", setting: "data-dir", unit: "StateDirectory=etcd\nExecStart={etcd} --data-dir ${STATE_DIRECTORY}", before: "rmdir " + dataDir, known: true},
	{name: "a directory that systemd creates", unit: "StateDirectory=etcd\nWorkingDirectory=" + dataDir, before: "rmdir " + dataDir, known: true},
	{name: "a directory that a command creates", unit: "ExecStartPre=+/bin/mkdir -p " + dataDir + "\nExecStartPre=+/bin/chown etcd " + dataDir, before: "rmdir " + dataDir, known: true},
	{name: "DynamicUser", unit: "User=etcd-dynamic\nDynamicUser=on\nStateDirectory=etcd", before: "rmdir " + dataDir + "; chmod a+r " + pki + "*", known: true},
	{name: "a group by its number", unit: "SupplementaryGroups=4242", before: "chown root:4242 " + pki + "*; chmod 640 " + pki + "*", known: true},
	{name: "a capability", unit: "AmbientCapabilities=CAP_DAC_READ_SEARCH", before: "chown root " + pki + "*"},
	{name: "BindPaths", setting: "peer-key-file", unit: "BindReadOnlyPaths=" + pki + ":/srv\nExecStart={etcd} --{flag}=/srv/peer.key", known: true},
	{name: "a relative path", setting: "key-file", unit: "WorkingDirectory=" + pki + "\nExecStart={etcd} --{flag}=server.key", known: true},
	{
		name: "RootDirectory", before: "mkdir -p /srv/root/opt; touch /srv/root/opt/etcd",
		unit: "RootDirectory=/srv/root\nMountAPIVFS=yes\nStateDirectory=etcd\nBindReadOnlyPaths=/usr/local/sbin/etcd:/opt/etcd " + pki + " -/lib -/lib64\nExecStart=/opt/etcd {flags}",
	},
	{
		name: "a wrapper", unit: "Environment={VARIABLE}=wrong\nExecStart=/srv/start {flags}",
		before: `printf '#!/bin/sh\nexport {VARIABLE}={value}\nexec /usr/local/sbin/etcd "$@"\n' >/srv/start; chmod +x /srv/start`,
	},
	{
		name: "a wrapper that is called etcd", unit: "ExecStart=/srv/etcd start {flags}",
		before: `printf '#!/bin/sh\nshift\nexec /usr/local/sbin/etcd --{flag}={value} "$@"\n' >/srv/etcd; chmod +x /srv/etcd`,
	},
	{
		name: "quotes in a file of variables", unit: "EnvironmentFile=/etc/made.env", known: true,
		before: `printf '%s\n' '; it is {VARIABLE}=wrong' " {VARIABLE} = '' \"{value}\"  " "NOTE=it's" 'MORE="a' '{VARIABLE}=wrong"' >/etc/made.env`,
	},
	{
		name: "a command on several lines", known: true,
		unit: "ExecStart=/bin/sh -c \"GOMAXPROCS=$(nproc) exec {etcd} \\\n# a comment\n  --{flag}=\\\"{value}\\\"\"",
	},
}

var shellWays = []way{
	{name: "a substitution", script: `exec {etcd} --{flag} $(echo "{value}" | tr -d ' ')`},
	{name: "backquotes", script: "exec {etcd} --{flag}=`echo {value}`"},
	{name: "a substitution as flags", script: "exec {etcd} $(echo --{flag} {value})"},
	{name: "a default", script: `exec {etcd} --{flag} "${V:-{value}}"`},
	{name: "redirections", script: "exec /usr/local/sbin/etcd </dev/null 1>>/dev/null {flags} 2>&1 --{flag}={value}", known: true},
	{name: "a pipe", script: "{etcd} 2>&1 | cat", known: true},
	{name: "export", script: "set -eu; export A=1 {VARIABLE}={value} && exec {etcd}", known: true},
	{name: "a variable of the shell", script: `V='--{flag} {value}'; NONE=; exec {etcd} $V $NONE --initial-cluster-token "$V" # --wrong`, known: true},
	{name: "a variable that is not exported", script: "{VARIABLE}={value}; exec {etcd} --{flag}=${VARIABLE}"},
	{name: "single quotes", script: `V=; exec {etcd} --initial-cluster-token '$V;' --{flag}={value}`, known: true},
	{name: "cd", setting: "key-file", script: "cd " + pki + " && exec {etcd} --{flag} server.key"},
	{name: "a pattern", setting: "key-file", script: "exec {etcd} --{flag} " + pki + "serv*.key"},
	{name: "source", script: "set -a; . /etc/made.env; exec {etcd}", unit: "Environment={VARIABLE}=wrong", before: "echo export {VARIABLE}={value} >/etc/made.env"},
	{name: "unset", script: "unset {VARIABLE}; exec {etcd} --{flag}={value}", unit: "Environment={VARIABLE}=wrong"},
	{name: "a condition", script: "export {VARIABLE}={value}; if false; then export {VARIABLE}=wrong; fi; exec {etcd}"},
	{name: "branches", script: "if true; then exec {etcd}; else exec etcd --wrong; fi"},
	{name: "a copy", setting: "key-file", script: "cp {value} " + dataDir + "/key; exec {etcd} --{flag} " + dataDir + "/key"},
}

// rewrite is another spelling of a file, by a regular expression.
type rewrite struct{ name, old, with string }

var configRewrites = []rewrite{
	{name: "an anchor", old: `(?m)^name: (.*)`, with: "x-name: &name $1\nname: *name"},
	{name: "a merge", old: `(?s)client-transport-security:(.*peer-transport-security:).*`, with: "client-transport-security: &tls$1\n  <<: *tls\n"},
	{name: "a merge that replaces", old: `(?m)^(listen-peer-urls: .*)`, with: "listen-peer-urls: wrong\n<<: [{$1}, {listen-peer-urls: wrong}]"},
	{name: "keys twice", old: `^`, with: "election-timeout: wrong\nclient-transport-security: {client-key-file: /none, auto-tls: 5}\n"},
	{name: "a key that is emptied", old: `$`, with: "max-wals: wrong\nmax-wals:\n"},
	{name: "upper case", old: `(?m)^(client|peer)-transport-security`, with: "$1-Transport-Security"},
	{name: "a second document", old: `(?s)^(.*)$`, with: "%YAML 1.1\n---\n$1---\nelection-timeout: [wrong\n"},
	{name: "numbers", old: `(?s)quota-backend-bytes: \d+(.*)`, with: "quota-backend-bytes: 8e9${1}max-wals: 0x10\nmax-txn-ops: 1_000\nmax-snapshots: !!int '5'\n"},
	{name: "booleans", old: `: true`, with: ": On"},
	{name: "a folded value", old: `(?m)^(listen-client-urls:) ([^,\n]*),`, with: "$1 >-\n  $2,\n  "},
	{name: "line ends of Windows", old: `\n`, with: "\r\n"},
}

var manifestRewrites = []rewrite{
	{name: "a variable", old: `(?s)--name=node-a(.*?\n)(    image:)`, with: "--name=$$(NAME)$1    env: [{name: NAME, value: node-a}]\n$2"},
	{
		name: "the address of the pod", old: `(?s)--listen-peer-urls=\S+(.*?\n)(    image:)`,
		with: "--listen-peer-urls=https://$$(IP):2380$1    env: [{name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]\n$2",
	},
	{name: "an alias", old: `(?s)^(.*?)--name=node-a`, with: "x-name: &name --name=node-a\n$1*name"},
	{name: "a merge", old: `(?m)^      name: etcd-certs`, with: "      <<: {name: etcd-certs}"},
	{name: "yes", old: `hostNetwork: true`, with: "hostNetwork: yes"},
	{name: "args", old: `    - etcd\n`, with: "    - etcd\n    args:\n"},
}
