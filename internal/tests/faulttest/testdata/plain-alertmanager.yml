# An Alertmanager that knows nothing of etcd-monitor, with the default timing.
route:
  receiver: slack
  group_by: [alertname]
  routes:
    - {matchers: ['severity = "critical"'], receiver: pagerduty}
inhibit_rules:
  - source_matchers: ['severity = "critical"']
    target_matchers: ['severity = "warning"']
    equal: [alertname, instance]
receivers:
  - {name: slack, slack_configs: [{api_url: 'http://127.0.0.1/'}]}
  - {name: pagerduty, pagerduty_configs: [{routing_key: key, url: 'http://127.0.0.1/'}]}
