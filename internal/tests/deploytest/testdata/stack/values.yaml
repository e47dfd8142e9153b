defaultRules:
  rules: {etcd: true}
  disabled: {}
