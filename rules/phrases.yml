# Texts that several alerts share. In the files of exporter/ and native/, tools/rules replaces ${NAME} with the text,
# ${kind} with the alert's kind, and ${runbook} with the name of its runbook. A text may use other texts.

# A description begins with the cause, if the exporter has found one. topk picks the exporter that sees the most, and
# the range bridges a lost scrape. A recorded series could be one evaluation late, and miss the first notification.
cause: |-
  {{ range printf "topk(1, ${causes}} or on () last_over_time(${causes}}[2m]))"
  $labels.cluster $labels.cluster ${print_cause}
cause_of_member: |-
  {{ range printf "topk(1, ${causes},member=%q} or on () last_over_time(${causes},member=%q}[2m]))"
  $labels.cluster $labels.member $labels.cluster $labels.member ${print_cause}
cause_of_alarm: |-
  {{ range printf "topk(1, ${causes},member=%q,subject=%q} or on () last_over_time(${causes},member=%q,subject=%q}[2m]))"
  $labels.cluster $labels.member $labels.alarm $labels.cluster $labels.member $labels.alarm ${print_cause}
cause_of_finding: |-
  {{ range printf "topk(1, ${causes},member=%q,subject=%q} or on () last_over_time(${causes},member=%q,subject=%q}[2m]))"
  $labels.cluster $labels.member $labels.code $labels.cluster $labels.member $labels.code ${print_cause}
cause_of_certificate: |-
  {{ range printf "topk(1, ${causes},subject=%q} or on () last_over_time(${causes},subject=%q}[2m]))"
  $labels.cluster ${certificate} $labels.cluster ${certificate} ${print_cause}
causes: etcd_monitor_cluster_cause{cluster=%q,kind='${kind}'
certificate: (print $labels.subject " of " (or $labels.file $labels.endpoint))
print_cause: '| query }}{{ .Labels.cause }} {{ end -}}'

# What one more failure would do.
tolerance: |-
  {{ range printf "max by (cluster) (etcd_monitor_cluster_failure_tolerance{cluster=%q})" $labels.cluster | query -}}
  {{ if gt (value .) 0.0 }}The cluster would keep its quorum after one more failure
  {{- else if eq (value .) 0.0 }}One more failure would cost the cluster its quorum {{- else }}The cluster has lost
  its quorum. Do not remove members{{ end }} {{- else }}Check the quorum before you stop a member{{ end }}.

# People paste commands into a shell, so the only label that they use is the cluster, in quotes.
diagnose: etcd-monitor diagnose ${cluster_flags}
cluster_flags: --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='{{ reReplaceAll "'" "'\\''" $labels.cluster }}'

runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/${runbook}.md
cluster_dashboard: /d/etcd-monitor-cluster?var-cluster={{ $labels.cluster | urlquery }}
native_dashboard: /d/etcd-monitor-native?var-cluster={{ $labels.cluster | urlquery }}
