{{/* The alerts about etcd's disks. files/data-volume.yml has their rules, written for one example of a cluster. */}}

{{/* Returns the clusters whose disks are watched, as JSON. One without data_volume stands for the preset's nodes. */}}
{{- define "etcd-monitor.disks" -}}
{{- $config := include "etcd-monitor.config" . | fromYaml }}
{{- $onNodes := include "etcd-monitor.place" . | fromYaml }}
{{- /* A preset may only lend its certificates for an etcd on other machines. */}}
{{- range .Values.endpoints }}{{ if not (regexMatch `(^|//)(localhost|127\.[0-9.]+|\[::1\]|):[0-9]+` .) }}{{ $onNodes = false }}{{ end }}{{ end }}

{{- $watched := list }}
{{- range $i, $cluster := $config.clusters | default (compact (list $config.etcd)) }}
{{- $byDefault := and $onNodes (eq $i 0) (not (hasKey $cluster "data_volume")) }}
{{- if or .data_volume $byDefault }}{{ $watched = append $watched $cluster }}{{ end }}
{{- end }}
{{- toJson $watched }}
{{- end }}

{{/* Puts these clusters into .rules, in place, as internal/alerting/rulefile/data_volume.go does. */}}
{{- define "etcd-monitor.disks.apply" -}}
{{- $root := .root }}
{{- $site := include "etcd-monitor.site" $root | fromYaml }}
{{- $clusters := include "etcd-monitor.disks" $root | fromJsonArray }}

{{- range $i, $rule := .rules }}
{{- if has .record (list "etcd_monitor:volume_avail_bytes" "etcd_monitor:volume_inodes_free_ratio") }}
{{- $terms := list }}
{{- range $clusters }}{{ $terms = append $terms (include "etcd-monitor.disks.term" (dict "root" $root "cluster" . "index" $i)) }}{{ end }}
{{- $_ := set $rule "expr" (include "etcd-monitor.disks.union" $terms) }}
{{- else if eq (.alert | default "") "EtcdDataVolumeNoRoomToDefragment" }}
{{- /* node_exporter's targets need not agree with etcd's on a kept label. */}}
{{- $_ := set $rule "expr" (replace (prepend $site.keep $site.cluster | join ", " | printf "(%s)") (printf "(%s)" $site.cluster) .expr) }}
{{- end }}
{{- end }}

{{- $mayHoldImages := and (not (first $clusters).data_volume) (include "etcd-monitor.place" $root | fromYaml).data }}
{{- if $mayHoldImages }}{{ include "etcd-monitor.disks.allowForKubelet" . }}{{ end }}
{{- end }}

{{/* Joins a list of terms as a balanced tree, which costs Prometheus less than a long chain. */}}
{{- define "etcd-monitor.disks.union" -}}
{{- $middle := div (len .) 2 }}
{{- if le (len .) 8 }}{{ join "\nor " . }}
{{- else }}{{ printf "(%s)\nor (%s)" (include "etcd-monitor.disks.union" (slice . 0 $middle)) (include "etcd-monitor.disks.union" (slice . $middle)) }}
{{- end }}
{{- end }}

{{/* Returns the expression of the rule at .index for .cluster. */}}
{{- define "etcd-monitor.disks.term" -}}
{{- $keep := (include "etcd-monitor.site" .root | fromYaml).keep }}
{{- $labels := include "etcd-monitor.keptLabels" (list .root .cluster) | fromYaml }}
{{- /* With receivers, every alert has this label, and the rules join alerts with series. */}}
{{- if and .root.Values.alertmanager.receivers (has "namespace" $keep) }}{{ $_ := set $labels "namespace" .root.Release.Namespace }}{{ end }}

{{- /* Other kept labels come from node_exporter's targets or, with a preset, from ours. */}}
{{- $without := ternary $keep (keys $labels) (empty .cluster.data_volume) }}
{{- $example := include "etcd-monitor.fill" (dict "root" .root "file" "files/data-volume.yml" "without" $without) | fromYaml }}
{{- $name := .cluster.name | default "default" }}

{{- /* The user's texts go in last, so that nothing is replaced in them. */}}
{{- $expr := "" }}
{{- $parts := list }}
{{- range (index (first $example.groups).rules .index).expr | splitList `job="node"` }}
{{- $parts = append $parts (replace `"default"` (replace "$" "$$" $name | printf "%+q") .) }}
{{- end }}
{{- if .cluster.data_volume }}
{{- $expr = join (include "etcd-monitor.matchers" .cluster.data_volume) $parts }}
{{- else }}
{{- $anyMountpoint := include "etcd-monitor.disks.mountpoints" .root | fromJsonArray | join "|" | printf "mountpoint=~%q" }}
{{- $ofNodes := include "etcd-monitor.disks.ofNodes" (dict "root" .root "name" $name) }}
{{- $expr = printf "%s\n* on (instance, mountpoint) group_left (%s) (%s)" (join $anyMountpoint $parts) (join ", " $keep) $ofNodes }}
{{- end }}

{{- range $label := $keep }}{{ with get $labels $label }}
{{- $expr = printf `label_replace(%s, %q, %+q, "", "")` $expr $label (replace "$" "$$" .) }}
{{- end }}{{ end }}
{{- $expr }}
{{- end }}

{{/* Returns patterns for the mount points that may hold the preset's data, the longest first, as JSON. */}}
{{- define "etcd-monitor.disks.mountpoints" -}}
{{- $place := include "etcd-monitor.place" . | fromYaml }}
{{- $patterns := compact (list $place.volume) }}
{{- with $directory := $place.data }}
{{- /* The data-dir of k3s and RKE2 holds both the certificates and the data. */}}
{{- $certificates := $.Values.tls.hostDirectory | default $place.directory | clean }}
{{- if hasSuffix "/server/tls/etcd" $certificates }}{{ $directory = print (trimSuffix "/tls/etcd" $certificates) "/db/etcd" }}{{ end }}
{{- range splitList "/" $directory }}
{{- $patterns = append $patterns (regexQuoteMeta $directory) }}
{{- $directory = dir $directory }}
{{- end }}
{{- end }}
{{- toJson $patterns }}
{{- end }}

{{/* Returns a query that is 1 for the longest of those mount points on each node whose pod monitors the cluster .name. */}}
{{- define "etcd-monitor.disks.ofNodes" -}}
{{- $site := include "etcd-monitor.site" .root | fromYaml }}
{{- $longest := list }}
{{- range include "etcd-monitor.disks.mountpoints" .root | fromJsonArray }}
{{- /* A file system that node_exporter cannot measure has only the second metric. The one above it must not stand in. */}}
{{- $longest = append $longest (printf `last_over_time({__name__=~"node_filesystem_(avail_bytes|readonly)",mountpoint=~%q}[5m])` .) }}
{{- end }}

{{- /* The kubelet evicts our pod when the disk is filling, so a node counts for another day. */}}
{{- /* Our own pods identify the nodes, because host names need not be node names, and kube-state-metrics may be missing. */}}
{{- $pods := `(up{etcd_node!=""} or on (etcd_node) last_over_time(up{etcd_node!=""}[1d]))` }}
{{- $pods = printf "%s and on (job, instance) last_over_time(etcd_monitor_cluster_up{%s=%q}[1d])" $pods $site.cluster .name }}

{{- /* node_exporter's instance is the node's address with a port or, at some sites, the node's name. */}}
label_replace(group by (instance, mountpoint) (
  {{ join "\n  or on (instance) " $longest }}
), "host", "$1", "instance", "(.+?)(:[0-9]+)?")
* on (host) group_left ({{ join ", " $site.keep }}) topk by (host) (1, group by ({{ prepend $site.keep "host" | join ", " }}) (
  label_replace({{ $pods }}, "host", "$1", "etcd_node", "(.+)")
  or label_replace({{ $pods }}, "host", "$1", "instance", "(.+)")
))
{{ end }}

{{/*
Changes .rules for a file system that also holds images. The kubelet lets them fill it to 85 %, and then deletes some.
The forecasts that need a steady fall of 12 minutes or more stay as they are, because pulls end sooner.
*/}}
{{- define "etcd-monitor.disks.allowForKubelet" -}}
{{- $shared := list }}
{{- range include "etcd-monitor.disks.mountpoints" .root | fromJsonArray }}
{{- if not (regexMatch "/(etcd|server|db)$" .) }}{{ $shared = append $shared . }}{{ end }}
{{- end }}
{{- $matcher := join "|" $shared | printf "{mountpoint=~%q}" }}

{{- /* No preset's kubelet lets the free space stay below 5 %, and pulls do not take a quarter of the disk. */}}
{{- $free := print "node_filesystem_avail_bytes" $matcher }}
{{- $size := print "node_filesystem_size_bytes" $matcher }}
{{- $mayBePulls := printf "(%s > 0.05 * %s and max_over_time(%s[15m]) - %s < 0.25 * %s)" $free $size $free $free $size }}
{{- $wasLower := "etcd_monitor:volume_avail_bytes >= min_over_time(etcd_monitor:volume_avail_bytes[6h] offset 90m)" }}

{{- range $rule := .rules }}
{{- if eq (.record | default "") "etcd_monitor:volume_fall_bytes:burst" }}
{{- $_ := set $rule "expr" (printf "%s\nunless on (instance, mountpoint) %s" .expr $mayBePulls) }}
{{- else if and (eq (.alert | default "") "EtcdDataVolumeFillingUp") (eq (dig "labels" "severity" "" .) "warning") }}
{{- /* A negative value is about inodes. */}}
{{- $freedBefore := printf "%s\nand on (instance, mountpoint) %s" $wasLower $mayBePulls }}
{{- $_ := set $rule "expr" (printf "(%s)\nunless on (instance, mountpoint) (%s)\nor (%s) < 0" .expr $freedBefore .expr) }}
{{- end }}
{{- end }}
{{- end }}
