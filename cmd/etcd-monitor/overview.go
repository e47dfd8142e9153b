package main

// overview is the list of commands in --help. With the lines above it, it must fit two screens.
const overview = `
Monitor:
  serve       Serve /metrics, the status page and the API (the default)
  render      Print the bundled rules, dashboards and Alertmanager configuration
  check       Check a configuration, rule files, or a running Prometheus

Find out what is wrong:
  diagnose    Print the health, the cause of a fault, and what to do next
  explain     Read etcd's log, and say why it was slow or did not start
  top         Show live health in the terminal

Measure:
  benchmark   Put load on etcd or a disk, and push the result to a Pushgateway

Operate:
  ctl         Back up, defragment and repair; also all commands of etcdctl
  remedies    Test or reset the policies that repair automatically

Administer etcd-monitor:
  export      Export the stored history
  import      Import exported history into a database
  token       Create an access token for a program, such as Prometheus
  version     Print the version

The usual flags:
  --endpoints=URL,...          Client URLs of the members
  --cacert, --cert, --key      Files for TLS
  --config.file=FILE           A configuration file, for several clusters
  --web.listen-address=:8080   Where serve listens

"etcd-monitor <command> --help" shows its subcommands and all its flags.

Shell completion (put the line into ~/.bashrc or ~/.zshrc):
  eval "$(etcd-monitor --completion-script-bash)"
  eval "$(etcd-monitor --completion-script-zsh)"
`
