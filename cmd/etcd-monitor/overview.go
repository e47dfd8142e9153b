package main

// overview is the list of commands in --help. The whole help text must fit on two screens.
const overview = `
Monitor:
  serve       Serve /metrics, the status page and the API (the default)
  render      Print the bundled rules, dashboards and Alertmanager configuration
  check       Check a configuration, rule files, or a running Prometheus

Find out what is wrong:
  diagnose    Report cluster health, the cause of a fault, and what to do next
  explain     Find out from etcd's log why etcd was slow or failed to start
  top         Show live cluster health in the terminal

Measure:
  benchmark   Load-test etcd or a disk and push the results to a Pushgateway

Operate:
  ctl         Back up, defragment and repair, or run any etcdctl command
  remedies    Test or reset the automatic remediation policies

Administer etcd-monitor:
  export      Export the stored history
  import      Import exported history into a database
  token       Create an access token for a program such as Prometheus
  version     Print the version

Common flags (before or after the command):
  --endpoints=URL,...          Client URLs of the members
  --cacert, --cert, --key      TLS certificate and key files
  --config.file=FILE           Configuration file (needed for several clusters)
  --web.listen-address=:8080   Address to listen on

"etcd-monitor <command> --help" lists a command's subcommands and flags.

Shell completion (add the matching line to ~/.bashrc or ~/.zshrc):
  eval "$(etcd-monitor --completion-script-bash)"
  eval "$(etcd-monitor --completion-script-zsh)"
`
