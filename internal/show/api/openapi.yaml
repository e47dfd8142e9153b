# The description of the API, for readers and for generators of clients. The tests
# validate every response against it.
openapi: 3.0.3
info:
  title: etcd-monitor
  version: '1'
  license: {name: Apache-2.0, url: 'https://www.apache.org/licenses/LICENSE-2.0'}
  description: |-
    The state of etcd clusters. Responses show the last observation if it began less than a second ago, otherwise a new one, and include the time when it began.

    Unknown values are null, never 0, and `unavailable` gives the reason. IDs of etcd are hexadecimal strings, as in `etcdctl member list`. Times are RFC 3339 in UTC. Every response has an ETag.
servers:
  - {url: ../.., description: The server that serves this document.}
tags:
  - {name: clusters, description: State of clusters and their members.}
  - {name: metrics, description: Current values and history.}
  - {name: alerts, description: Alerts and silences.}
  - {name: events, description: Events of clusters and of etcd-monitor.}
  - {name: benchmarks, description: Load tests and their results.}
  - {name: operations, description: 'Changes to a cluster: first a plan, which a user then starts.'}
  - {name: process, description: etcd-monitor itself.}
  - {name: prometheus, description: Endpoints for Prometheus.}
paths:
  /health:
    get:
      operationId: getHealth
      summary: Health of etcd-monitor
      tags: [process]
      responses:
        '200':
          description: The health of etcd-monitor itself, not of the clusters.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Health'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/status:
    get:
      operationId: getStatus
      summary: State of a cluster
      tags: [clusters]
      description: The HTTP status is 200 even if the cluster is down, unless `fail_on_unhealthy` is set.
      parameters:
        - {$ref: '#/components/parameters/cluster'}
        - name: fail_on_unhealthy
          in: query
          description: Respond with status 503 if the state of the cluster is unhealthy or unknown.
          schema: {type: boolean}
      responses:
        '200':
          description: The state of a cluster.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ClusterStatus'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/cluster/status:
    get:
      operationId: getStatusOfCluster
      summary: State of a cluster
      tags: [clusters]
      description: The HTTP status is 200 even if the cluster is down, unless `fail_on_unhealthy` is set.
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
        - name: fail_on_unhealthy
          in: query
          description: Respond with status 503 if the state of the cluster is unhealthy or unknown.
          schema: {type: boolean}
      responses:
        '200':
          description: The state of a cluster.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ClusterStatus'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/members:
    get:
      operationId: getMembers
      summary: Members of a cluster
      tags: [clusters]
      parameters:
        - {$ref: '#/components/parameters/cluster'}
      responses:
        '200':
          description: The members of a cluster.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Members'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/cluster/members:
    get:
      operationId: getMembersOfCluster
      summary: Members of a cluster
      tags: [clusters]
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
      responses:
        '200':
          description: The members of a cluster.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Members'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/members/{id}:
    get:
      operationId: getMember
      summary: One member
      tags: [clusters]
      parameters:
        - {$ref: '#/components/parameters/cluster'}
        - name: id
          in: path
          description: Hexadecimal ID, or name.
          required: true
          schema: {type: string}
      responses:
        '200':
          description: A member of a cluster.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Member'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/cluster/members/{id}:
    get:
      operationId: getMemberOfCluster
      summary: One member
      tags: [clusters]
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
        - name: id
          in: path
          description: Hexadecimal ID, or name.
          required: true
          schema: {type: string}
      responses:
        '200':
          description: A member of a cluster.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Member'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/leader:
    get:
      operationId: getLeader
      summary: Current leader and leader changes
      tags: [clusters]
      parameters:
        - {$ref: '#/components/parameters/cluster'}
        - name: history
          in: query
          description: Maximum number of changes to list; the default is 100.
          schema: {type: integer, minimum: 1}
      responses:
        '200':
          description: The current leader and the last leader changes.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Leader'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/cluster/leader:
    get:
      operationId: getLeaderOfCluster
      summary: Current leader and leader changes
      tags: [clusters]
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
        - name: history
          in: query
          description: Maximum number of changes to list; the default is 100.
          schema: {type: integer, minimum: 1}
      responses:
        '200':
          description: The current leader and the last leader changes.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Leader'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters:
    get:
      operationId: getClusters
      summary: All clusters
      tags: [clusters]
      parameters:
        - name: state
          in: query
          description: Only clusters in these states.
          schema:
            type: array
            items:
              type: string
              enum: [healthy, degraded, unhealthy, unknown]
          style: form
          explode: true
        - name: label
          in: query
          description: Only clusters with all of these labels, each as name=value.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
      responses:
        '200':
          description: All clusters.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Clusters'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}:
    get:
      operationId: getCluster
      summary: One cluster
      tags: [clusters]
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
      responses:
        '200':
          description: A cluster in the list.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cluster'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/metrics/current:
    get:
      operationId: getFigures
      summary: Current values
      tags: [metrics]
      parameters:
        - {$ref: '#/components/parameters/cluster'}
      responses:
        '200':
          description: Current values of a cluster. Unless stated otherwise, each is the highest value of any member.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Figures'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/metrics/current:
    get:
      operationId: getFiguresOfCluster
      summary: Current values
      tags: [metrics]
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
      responses:
        '200':
          description: Current values of a cluster. Unless stated otherwise, each is the highest value of any member.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Figures'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/metrics/latency:
    get:
      operationId: getLatency
      summary: Latency of requests
      tags: [metrics]
      parameters:
        - {$ref: '#/components/parameters/cluster'}
      responses:
        '200':
          description: The latency of requests.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Latency'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/metrics/latency:
    get:
      operationId: getLatencyOfCluster
      summary: Latency of requests
      tags: [metrics]
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
      responses:
        '200':
          description: The latency of requests.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Latency'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/metrics/history:
    get:
      operationId: getHistory
      summary: History of metrics
      tags: [metrics]
      parameters:
        - {$ref: '#/components/parameters/cluster'}
        - name: metric
          in: query
          description: Only these metrics.
          schema:
            type: array
            items:
              type: string
              enum: [cluster_up, cluster_has_quorum, member_up, member_db_size_bytes, member_db_in_use_bytes, member_raft_lag_entries, member_rtt_seconds]
          style: form
          explode: true
        - name: from
          in: query
          description: RFC 3339 or Unix seconds; the default is `duration` before `to`.
          schema: {type: string}
        - name: to
          in: query
          description: RFC 3339 or Unix seconds; the default is now.
          schema: {type: string}
        - name: duration
          in: query
          description: For example 90s or 6h; the default is 1h.
          schema: {type: string}
        - name: step
          in: query
          description: Time between points, for example 1m; the default is to return all points.
          schema: {type: string}
        - name: aggregate
          in: query
          description: How the values within a step are combined; the default is avg.
          schema:
            type: string
            enum: [avg, min, max, last, p95]
        - name: limit
          in: query
          description: Maximum number of points of a series; 11000 is the default and the maximum.
          schema: {type: integer, minimum: 1}
        - name: source
          in: query
          description: Where to read from; auto uses memory, and the storage for older data.
          schema:
            type: string
            enum: [auto, memory, storage]
        - {$ref: '#/components/parameters/format'}
      responses:
        '200':
          description: 'History from memory or the configured storage. Without a `step`, a response from the storage has about a thousand points per series, and `step_seconds` is the time that each covers. If a CSV is `partial`, it has the header `Etcd-Monitor-Partial: true`.'
          content:
            application/json:
              schema: {$ref: '#/components/schemas/History'}
            text/csv:
              schema: {type: string}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/metrics/history:
    get:
      operationId: getHistoryOfCluster
      summary: History of metrics
      tags: [metrics]
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
        - name: metric
          in: query
          description: Only these metrics.
          schema:
            type: array
            items:
              type: string
              enum: [cluster_up, cluster_has_quorum, member_up, member_db_size_bytes, member_db_in_use_bytes, member_raft_lag_entries, member_rtt_seconds]
          style: form
          explode: true
        - name: from
          in: query
          description: RFC 3339 or Unix seconds; the default is `duration` before `to`.
          schema: {type: string}
        - name: to
          in: query
          description: RFC 3339 or Unix seconds; the default is now.
          schema: {type: string}
        - name: duration
          in: query
          description: For example 90s or 6h; the default is 1h.
          schema: {type: string}
        - name: step
          in: query
          description: Time between points, for example 1m; the default is to return all points.
          schema: {type: string}
        - name: aggregate
          in: query
          description: How the values within a step are combined; the default is avg.
          schema:
            type: string
            enum: [avg, min, max, last, p95]
        - name: limit
          in: query
          description: Maximum number of points of a series; 11000 is the default and the maximum.
          schema: {type: integer, minimum: 1}
        - name: source
          in: query
          description: Where to read from; auto uses memory, and the storage for older data.
          schema:
            type: string
            enum: [auto, memory, storage]
        - {$ref: '#/components/parameters/format'}
      responses:
        '200':
          description: 'History from memory or the configured storage. Without a `step`, a response from the storage has about a thousand points per series, and `step_seconds` is the time that each covers. If a CSV is `partial`, it has the header `Etcd-Monitor-Partial: true`.'
          content:
            application/json:
              schema: {$ref: '#/components/schemas/History'}
            text/csv:
              schema: {type: string}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/availability:
    get:
      operationId: getAvailability
      summary: Availability and outages
      tags: [metrics]
      parameters:
        - {$ref: '#/components/parameters/cluster'}
        - name: from
          in: query
          description: RFC 3339 or Unix seconds; the default is `duration` before `to`.
          schema: {type: string}
        - name: to
          in: query
          description: RFC 3339 or Unix seconds; the default is now.
          schema: {type: string}
        - name: duration
          in: query
          description: For example 6h or 30d; the default is 1h.
          schema: {type: string}
      responses:
        '200':
          description: What this instance has seen, and for the time before its start, what the configured storage has.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Availability'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/availability:
    get:
      operationId: getAvailabilityOfCluster
      summary: Availability and outages
      tags: [metrics]
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
        - name: from
          in: query
          description: RFC 3339 or Unix seconds; the default is `duration` before `to`.
          schema: {type: string}
        - name: to
          in: query
          description: RFC 3339 or Unix seconds; the default is now.
          schema: {type: string}
        - name: duration
          in: query
          description: For example 6h or 30d; the default is 1h.
          schema: {type: string}
      responses:
        '200':
          description: What this instance has seen, and for the time before its start, what the configured storage has.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Availability'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/thresholds:
    get:
      operationId: getThresholds
      summary: Thresholds of the alerts
      tags: [metrics]
      parameters:
        - {$ref: '#/components/parameters/cluster'}
      responses:
        '200':
          description: The alert thresholds of a cluster.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Thresholds'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/thresholds:
    get:
      operationId: getThresholdsOfCluster
      summary: Thresholds of the alerts
      tags: [metrics]
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
      responses:
        '200':
          description: The alert thresholds of a cluster.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Thresholds'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/backups:
    get:
      operationId: getBackups
      summary: Backups
      tags: [clusters]
      description: >-
        The backups of a cluster, newest first. With a database, this includes deleted ones.
        The response is 503 until their location has been checked, and while it cannot be read.
      parameters:
        - {$ref: '#/components/parameters/cluster'}
        - name: limit
          in: query
          description: Maximum number of backups; the default is 100, the maximum 1000.
          schema: {type: integer, minimum: 1}
      responses:
        '200':
          description: The backups.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Backups'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/remedies:
    get:
      operationId: getRemedies
      summary: Remedies
      tags: [clusters]
      description: >-
        What the remediation policies would do to a cluster now. Empty if remediation is off.
      parameters:
        - {$ref: '#/components/parameters/cluster'}
      responses:
        '200':
          description: The remedies.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Remedies'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/remedies/{policy}:
    post:
      operationId: approveRemedy
      summary: Approve a remedy
      tags: [operations]
      description: >-
        Carries out what a policy in the mode `approve` or `act` proposes now. The response is the operation.
      parameters:
        - {$ref: '#/components/parameters/cluster'}
        - {$ref: '#/components/parameters/policy'}
      responses:
        '202':
          description: The operation has started.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Operation'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/remedies/{policy}:
    post:
      operationId: approveRemedyOfCluster
      summary: Approve a remedy
      tags: [operations]
      description: >-
        Carries out what a policy in the mode `approve` or `act` proposes now. The response is the operation.
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
        - {$ref: '#/components/parameters/policy'}
      responses:
        '202':
          description: The operation has started.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Operation'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/remedies:
    get:
      operationId: getRemediesOfCluster
      summary: Remedies
      tags: [clusters]
      description: >-
        What the remediation policies would do to a cluster now. Empty if remediation is off.
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
      responses:
        '200':
          description: The remedies.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Remedies'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/backups:
    get:
      operationId: getBackupsOfCluster
      summary: Backups
      tags: [clusters]
      description: >-
        The backups of a cluster, newest first. With a database, this includes deleted ones.
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
        - name: limit
          in: query
          description: Maximum number of backups; the default is 100, the maximum 1000.
          schema: {type: integer, minimum: 1}
      responses:
        '200':
          description: The backups.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Backups'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/alerts:
    get:
      operationId: getAlerts
      summary: Firing alerts
      tags: [alerts]
      description: From Alertmanager if `alertmanager.urls` is set and it responds, otherwise those that it has sent to the webhook.
      parameters:
        - {$ref: '#/components/parameters/clusters'}
        - name: severity
          in: query
          description: Only with these severities.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
        - name: type
          in: query
          description: Only of these types.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
        - name: name
          in: query
          description: Only of these names.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
        - name: state
          in: query
          description: Only alerts in this state.
          schema:
            type: string
            enum: [all, active, suppressed]
      responses:
        '200':
          description: The firing alerts. If no source is ok, it is unknown whether any alerts are firing.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Alerts'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/alerts:
    get:
      operationId: getAlertsOfCluster
      summary: Firing alerts
      tags: [alerts]
      description: From Alertmanager if `alertmanager.urls` is set and it responds, otherwise those that it has sent to the webhook.
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
        - name: severity
          in: query
          description: Only with these severities.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
        - name: type
          in: query
          description: Only of these types.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
        - name: name
          in: query
          description: Only of these names.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
        - name: state
          in: query
          description: Only alerts in this state.
          schema:
            type: string
            enum: [all, active, suppressed]
      responses:
        '200':
          description: The firing alerts. If no source is ok, it is unknown whether any alerts are firing.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Alerts'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/alerts/history:
    get:
      operationId: getAlertHistory
      summary: Past alerts
      tags: [alerts]
      parameters:
        - {$ref: '#/components/parameters/clusters'}
        - name: severity
          in: query
          description: Only with these severities.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
        - name: type
          in: query
          description: Only of these types.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
        - name: name
          in: query
          description: Only of these names.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
        - {$ref: '#/components/parameters/since'}
        - {$ref: '#/components/parameters/until'}
        - name: limit
          in: query
          description: Maximum number of results; the default is 100, the maximum 1000.
          schema: {type: integer, minimum: 1}
      responses:
        '200':
          description: The last starts and ends of alerts that Alertmanager has sent to the webhook, newest first.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AlertHistory'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/alerts/history:
    get:
      operationId: getAlertHistoryOfCluster
      summary: Past alerts
      tags: [alerts]
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
        - name: severity
          in: query
          description: Only with these severities.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
        - name: type
          in: query
          description: Only of these types.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
        - name: name
          in: query
          description: Only of these names.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
        - {$ref: '#/components/parameters/since'}
        - {$ref: '#/components/parameters/until'}
        - name: limit
          in: query
          description: Maximum number of results; the default is 100, the maximum 1000.
          schema: {type: integer, minimum: 1}
      responses:
        '200':
          description: The last starts and ends of alerts that Alertmanager has sent to the webhook, newest first.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AlertHistory'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/silences:
    get:
      operationId: getSilences
      summary: Silences
      tags: [alerts]
      parameters:
        - name: state
          in: query
          description: Only silences in these states; the default is active and pending.
          schema:
            type: array
            items:
              type: string
              enum: [active, pending, expired]
          style: form
          explode: true
      responses:
        '200':
          description: Silences of Alertmanager.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Silences'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/alerts/webhook:
    post:
      operationId: postAlerts
      summary: Webhook for Alertmanager
      tags: [alerts]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, description: 'A notification of Alertmanager, version 4.'}
      responses:
        '202': {description: The alerts were accepted.}
        default:
          description: 'The alerts were rejected; the body has the reason. Allowed are callers with the token of the webhook or the role operator on all clusters. Without bindings, every authenticated caller may send alerts, and without authentication, programs on this host.'
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Error'}
  /api/v1/events:
    get:
      operationId: getEvents
      summary: Past events
      tags: [events]
      parameters:
        - {$ref: '#/components/parameters/clusters'}
        - {$ref: '#/components/parameters/eventType'}
        - {$ref: '#/components/parameters/eventSeverity'}
        - {$ref: '#/components/parameters/search'}
        - {$ref: '#/components/parameters/after'}
        - {$ref: '#/components/parameters/before'}
        - {$ref: '#/components/parameters/since'}
        - {$ref: '#/components/parameters/until'}
        - name: limit
          in: query
          description: Maximum number of results; the default is 100, the maximum 1000.
          schema: {type: integer, minimum: 1}
        - {$ref: '#/components/parameters/format'}
      responses:
        '200':
          description: Events, newest first.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Events'}
            text/csv:
              schema: {type: string}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/events:
    get:
      operationId: getEventsOfCluster
      summary: Past events
      tags: [events]
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
        - {$ref: '#/components/parameters/eventType'}
        - {$ref: '#/components/parameters/eventSeverity'}
        - {$ref: '#/components/parameters/search'}
        - {$ref: '#/components/parameters/after'}
        - {$ref: '#/components/parameters/before'}
        - {$ref: '#/components/parameters/since'}
        - {$ref: '#/components/parameters/until'}
        - name: limit
          in: query
          description: Maximum number of results; the default is 100, the maximum 1000.
          schema: {type: integer, minimum: 1}
        - {$ref: '#/components/parameters/format'}
      responses:
        '200':
          description: Events, newest first.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Events'}
            text/csv:
              schema: {type: string}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/events/stream:
    get:
      operationId: streamEvents
      summary: Stream of events
      tags: [events]
      parameters:
        - {$ref: '#/components/parameters/clusters'}
        - {$ref: '#/components/parameters/eventType'}
        - {$ref: '#/components/parameters/eventSeverity'}
        - {$ref: '#/components/parameters/search'}
        - {$ref: '#/components/parameters/after'}
        - name: Last-Event-ID
          in: header
          description: Continue after this event. Browsers send this header when they reconnect.
          schema: {type: string}
      responses:
        '200':
          description: 'Server-sent events: `id`, `event` with the type, and `data` with an Event as JSON. An idle stream has a comment every 15 seconds.'
          content:
            text/event-stream:
              schema: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/clusters/{cluster}/events/stream:
    get:
      operationId: streamEventsOfCluster
      summary: Stream of events
      tags: [events]
      parameters:
        - {$ref: '#/components/parameters/clusterPath'}
        - {$ref: '#/components/parameters/eventType'}
        - {$ref: '#/components/parameters/eventSeverity'}
        - {$ref: '#/components/parameters/search'}
        - {$ref: '#/components/parameters/after'}
        - name: Last-Event-ID
          in: header
          description: Continue after this event. Browsers send this header when they reconnect.
          schema: {type: string}
      responses:
        '200':
          description: 'Server-sent events: `id`, `event` with the type, and `data` with an Event as JSON. An idle stream has a comment every 15 seconds.'
          content:
            text/event-stream:
              schema: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/performance/benchmark:
    get:
      operationId: getBenchmarks
      summary: Current and recent benchmarks
      tags: [benchmarks]
      responses:
        '200':
          description: Current runs and the last 50 completed ones, newest first.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BenchmarkRuns'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: startBenchmark
      summary: Start a benchmark
      tags: [benchmarks]
      description: Puts load on etcd and writes to it, so it requires `--web.enable-admin-api` and the role operator on the cluster. Each cluster can have only one running benchmark.
      parameters:
        - {$ref: '#/components/parameters/cluster'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/BenchmarkRequest'}
      responses:
        '200':
          description: The benchmark has ended.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BenchmarkRun'}
        '202':
          description: It is running. The header Location has its address.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BenchmarkRun'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/performance/benchmark/{id}:
    get:
      operationId: getBenchmark
      summary: One benchmark, with its report
      tags: [benchmarks]
      parameters:
        - name: id
          in: path
          description: ID of the run.
          required: true
          schema: {type: string}
      responses:
        '200':
          description: A benchmark that is running or has ended.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/BenchmarkRun'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: cancelBenchmark
      summary: Cancel a benchmark
      tags: [benchmarks]
      parameters:
        - name: id
          in: path
          description: ID of the run.
          required: true
          schema: {type: string}
      responses:
        '204': {description: The benchmark ends as soon as it has removed its keys.}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/operations:
    get:
      operationId: getOperations
      summary: Planned, running and completed operations
      tags: [operations]
      responses:
        '200':
          description: The last 50 operations, newest first.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Operations'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: planOperation
      summary: Plan an operation
      tags: [operations]
      description: Changes nothing yet. Requires `--web.enable-admin-api`, a login in `operations` of the cluster, and the role operator on the cluster, or admin to change its members.
      parameters:
        - {$ref: '#/components/parameters/cluster'}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/OperationRequest'}
      responses:
        '201':
          description: The plan. The header Location has its address.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Operation'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/operations/{id}:
    get:
      operationId: getOperation
      summary: One operation, with the result of each step
      tags: [operations]
      parameters:
        - name: id
          in: path
          description: ID of the operation.
          required: true
          schema: {type: string}
      responses:
        '200':
          description: A planned, running or completed operation.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Operation'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: cancelOperation
      summary: Stop an operation after its current step
      tags: [operations]
      parameters:
        - name: id
          in: path
          description: ID of the operation.
          required: true
          schema: {type: string}
      responses:
        '204': {description: The operation ends after its current step.}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/operations/{id}/start:
    post:
      operationId: startOperation
      summary: Run a plan
      tags: [operations]
      description: Plans are valid for 15 minutes. Each step is checked again before it runs.
      parameters:
        - name: id
          in: path
          description: ID of the operation.
          required: true
          schema: {type: string}
      responses:
        '202':
          description: It is running. The header Location has its address.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Operation'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/version:
    get:
      operationId: getVersion
      summary: Version of etcd-monitor
      tags: [process]
      responses:
        '200':
          description: The version of etcd-monitor.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Version'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/config:
    get:
      operationId: getConfiguration
      summary: Active configuration
      tags: [process]
      responses:
        '200':
          description: The active configuration.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Configuration'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/openapi.yaml:
    get:
      operationId: getDocument
      summary: This document
      tags: [process]
      responses:
        '200':
          description: OpenAPI 3.0.
          content:
            application/yaml:
              schema: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /metrics:
    get:
      operationId: getMetrics
      summary: Metrics of all clusters
      tags: [prometheus]
      responses:
        '400': {$ref: '#/components/responses/Malformed'}
        '401': {$ref: '#/components/responses/Refused'}
        '403': {$ref: '#/components/responses/Refused'}
        '200':
          description: Prometheus exposition.
          content:
            text/plain:
              schema: {type: string}
            application/openmetrics-text:
              schema: {type: string}
  /probe:
    get:
      operationId: probe
      summary: Metrics of one cluster
      tags: [prometheus]
      parameters:
        - name: target
          in: query
          description: Name of the cluster.
          schema: {type: string}
      responses:
        '401': {$ref: '#/components/responses/Refused'}
        '403': {$ref: '#/components/responses/Refused'}
        '200':
          description: Prometheus exposition.
          content:
            text/plain:
              schema: {type: string}
            application/openmetrics-text:
              schema: {type: string}
        '400':
          description: 'The name of the cluster is missing or given twice, or the query is malformed.'
          content:
            text/plain:
              schema: {type: string}
        '404':
          description: There is no cluster with this name.
          content:
            text/plain:
              schema: {type: string}
  /sd:
    get:
      operationId: discoverTargets
      summary: Targets for Prometheus
      tags: [prometheus]
      responses:
        '400': {$ref: '#/components/responses/Malformed'}
        '401': {$ref: '#/components/responses/Refused'}
        '403': {$ref: '#/components/responses/Refused'}
        '200':
          description: HTTP service discovery.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Targets'}
        '503':
          description: The targets are not known yet, because etcd-monitor is starting.
          content:
            text/plain:
              schema: {type: string}
  /proxy:
    get:
      operationId: getMemberMetrics
      summary: A member's own metrics
      tags: [prometheus]
      parameters:
        - name: cluster
          in: query
          description: Name of the cluster.
          schema: {type: string}
        - name: member
          in: query
          description: Hexadecimal ID of the member.
          schema: {type: string}
      responses:
        '401': {$ref: '#/components/responses/Refused'}
        '403': {$ref: '#/components/responses/Refused'}
        '200':
          description: Prometheus exposition.
          content:
            text/plain:
              schema: {type: string}
            application/openmetrics-text:
              schema: {type: string}
        '400':
          description: A parameter is missing or invalid.
          content:
            text/plain:
              schema: {type: string}
        '404':
          description: There is no member with this ID.
          content:
            text/plain:
              schema: {type: string}
        '502':
          description: The metrics of the member cannot be read.
          content:
            text/plain:
              schema: {type: string}
        '503':
          description: Too many concurrent requests for metrics of members.
          content:
            text/plain:
              schema: {type: string}
        '504':
          description: The member does not respond in time.
          content:
            text/plain:
              schema: {type: string}
  /-/healthy:
    get:
      operationId: isHealthy
      summary: Liveness of etcd-monitor
      tags: [process]
      responses:
        '200':
          description: etcd-monitor is running.
          content:
            text/plain:
              schema: {type: string}
  /-/ready:
    get:
      operationId: isReady
      summary: Readiness of etcd-monitor
      tags: [process]
      responses:
        '200':
          description: Every cluster has been observed at least once.
          content:
            text/plain:
              schema: {type: string}
        '503':
          description: Not every cluster has been observed yet.
          content:
            text/plain:
              schema: {type: string}
  /api/v1/audit:
    get:
      operationId: getAudit
      summary: Audit log
      tags: [process]
      description: The last changes and rejected attempts, newest first. Requires the role admin.
      parameters:
        - name: limit
          in: query
          description: Maximum number of changes; the default is 100, the maximum 1000.
          schema: {type: integer, minimum: 1}
      responses:
        '200':
          description: The last changes.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Audit'}
        '304': {$ref: '#/components/responses/NotModified'}
        default: {$ref: '#/components/responses/Error'}
  /-/reload:
    post:
      operationId: reload
      summary: Reload the configuration
      tags: [process]
      responses:
        '200':
          description: The new configuration is active.
          content:
            text/plain:
              schema: {type: string}
        '401': {$ref: '#/components/responses/Refused'}
        '400': {$ref: '#/components/responses/Malformed'}
        '403':
          description: 'This requires the role admin on all clusters. Without bindings, every authenticated caller may reload, and without authentication, programs on this host.'
          content:
            text/plain:
              schema: {type: string}
        '500':
          description: The configuration cannot be loaded; the body has the reason.
          content:
            text/plain:
              schema: {type: string}
components:
  parameters:
    cluster:
      name: cluster
      in: query
      description: Name of the cluster; the default is the default cluster.
      schema: {type: string}
    policy:
      name: policy
      in: path
      description: Name of the remediation policy.
      required: true
      schema: {type: string}
    clusterPath:
      name: cluster
      in: path
      description: The cluster.
      required: true
      schema: {type: string}
    clusters:
      name: cluster
      in: query
      description: Only of these clusters.
      schema:
        type: array
        items: {type: string}
      style: form
      explode: true
    since:
      name: since
      in: query
      description: Only from this time on, in RFC 3339 or Unix seconds.
      schema: {type: string}
    until:
      name: until
      in: query
      description: Only before this time, in RFC 3339 or Unix seconds.
      schema: {type: string}
    format:
      name: format
      in: query
      description: Format of the response.
      schema:
        type: string
        enum: [json, csv]
    eventType:
      name: type
      in: query
      description: Only of these types.
      schema:
        type: array
        items: {$ref: '#/components/schemas/EventType'}
      style: form
      explode: true
    eventSeverity:
      name: severity
      in: query
      description: Only with these severities.
      schema:
        type: array
        items:
          type: string
          enum: [info, warning, critical]
      style: form
      explode: true
    search:
      name: q
      in: query
      description: Only events whose message contains this text.
      schema: {type: string}
    after:
      name: after
      in: query
      description: Only events after the one with this ID. A list has the next ones, up to `limit`, also from the storage. A stream has those in memory.
      schema: {type: string}
    before:
      name: before
      in: query
      description: Only events before the one with this ID, also from the storage.
      schema: {type: string}
  responses:
    Error:
      description: The request failed.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
    Refused:
      description: The caller lacks the permission, or must authenticate.
      content:
        text/plain:
          schema: {type: string}
    Malformed:
      description: The query of the URL is malformed.
      content:
        text/plain:
          schema: {type: string}
    NotModified: {description: The response has not changed since the ETag in If-None-Match.}
  schemas:
    Targets:
      description: Targets in the format of Prometheus' HTTP service discovery.
      type: array
      items:
        type: object
        additionalProperties: false
        required: [targets, labels]
        properties:
          targets:
            type: array
            items: {type: string}
          labels:
            type: object
            additionalProperties: {type: string}
    Audit:
      type: object
      additionalProperties: false
      required: [changes, count]
      properties:
        changes:
          type: array
          items: {$ref: '#/components/schemas/Change'}
        count: {type: integer}
    Change:
      description: A change, or a rejected attempt.
      type: object
      additionalProperties: false
      required: [time, user, auth, action, cluster, from, outcome, status, reason, request_id]
      properties:
        time: {type: string, format: date-time}
        user: {type: string, description: Empty if the caller was not authenticated.}
        auth: {type: string, description: 'How the user authenticated: password, certificate, token, oidc, jwt or introspection.'}
        action: {type: string, description: 'Method and route, or the name of an operation or remedy that has ended.'}
        cluster: {type: string, description: Empty if the change concerns no cluster.}
        from: {type: string, description: Address of the caller.}
        outcome: {type: string, enum: [done, refused, failed]}
        status: {type: integer, description: 'HTTP status of the response, or 0 if there is none.'}
        reason: {type: string, description: 'Why the change was rejected or failed. For an operation, its name, ID and members. For a remedy, also the figures before and after.'}
        request_id: {type: string}
    Error:
      description: The body of every response with status 400 or higher.
      type: object
      additionalProperties: false
      required: [error, code, request_id, timestamp]
      properties:
        error: {type: string, description: Error message.}
        code: {type: string, description: 'Stable, in snake_case.'}
        details: {type: object, description: 'What the error is about, such as `param`.'}
        request_id: {type: string, description: Also in the log and in the header X-Request-ID.}
        timestamp: {type: string, format: date-time}
    Gap:
      description: A field that is null, and the reason.
      type: object
      additionalProperties: false
      required: [field, reason]
      properties:
        field: {type: string}
        reason: {type: string}
    Health:
      description: The health of etcd-monitor itself, not of the clusters.
      type: object
      additionalProperties: false
      required: [status, service, version, uptime_seconds, timestamp]
      properties:
        status:
          type: string
          enum: [healthy, degraded]
          description: degraded until every cluster has been observed once.
        service: {type: string}
        version: {type: string}
        uptime_seconds: {type: number}
        timestamp: {type: string, format: date-time}
    Finding:
      description: Something that a check has found. docs/checks.md lists the checks.
      type: object
      additionalProperties: false
      required: [id, severity, source, text, figures, remark, steps]
      properties:
        id: {type: string, description: 'Stable, in snake_case. Later versions may have more.'}
        severity:
          type: string
          enum: [critical, unknown, warning, info]
        source: {type: string, description: 'The evidence: client_api, member_metrics, peer_ports, certificates or backups.'}
        member: {type: string, description: Absent if it concerns the whole cluster or several members.}
        members:
          type: array
          items: {type: string}
        text: {type: string}
        figures:
          type: array
          description: The measurements or errors that show it.
          items: {type: string}
        link: {type: string, description: To what others have written about it.}
        claim: {type: string, description: "What the text asserts about the member beyond the ID, such as nothing_listens. Usually absent."}
        since: {type: string, format: date-time, description: When it was first seen.}
        ended: {type: string, format: date-time, description: When it was last seen. Absent while it lasts.}
        explained_by: {type: string, description: The ID of an earlier finding in the list that can cause this one. Absent for a deepest cause.}
        remark: {type: boolean, description: It bears on no present fault.}
        steps:
          type: array
          description: What to do first.
          items: {$ref: '#/components/schemas/Advice'}
        runbook: {type: string, description: A URL.}
    Advice:
      description: Something to do, with shell commands.
      type: object
      additionalProperties: false
      required: [text, commands]
      properties:
        text: {type: string}
        commands:
          type: array
          items: {type: string}
    Reason:
      description: A finding that keeps a cluster from being healthy.
      type: object
      additionalProperties: false
      required: [code, severity, member, message, alert, since]
      properties:
        code: {type: string, description: The ID of the finding.}
        severity:
          type: string
          enum: [critical, unknown, warning]
        member: {type: string, description: Empty if the reason concerns the whole cluster.}
        message: {type: string}
        alert: {type: string, description: The alert whose runbook applies; empty if there is none.}
        since: {type: string, format: date-time, nullable: true, description: When the problem was first seen. It may be older than etcd-monitor's process.}
    VersionFinding:
      description: Something to know about the version that some members run.
      type: object
      additionalProperties: false
      required: [id, severity, members, text, link]
      properties:
        id: {type: string, description: The ID of the finding.}
        severity:
          type: string
          enum: [critical, warning, info]
          description: critical if the members must not run this version.
        members:
          type: array
          items: {type: string}
        text: {type: string}
        link: {type: string}
    Upgrade:
      description: An upgrade of all members.
      type: object
      additionalProperties: false
      required: [to, text, link]
      properties:
        to: {type: string, description: 'The version, or a later release of the same minor version.'}
        text: {type: string, description: What to consider; may be empty.}
        link: {type: string}
    Cause:
      description: A probable cause of a slow cluster. It does not change the state.
      type: object
      additionalProperties: false
      required: [id, kind, member, text, symptom, time, figures, next]
      properties:
        id: {type: string, description: The ID of the finding.}
        kind:
          type: string
          enum: [disk, cpu, network, large_reads, writes, maintenance, restart, unknown]
        member: {type: string, description: Empty if it concerns the whole cluster.}
        text: {type: string, description: The cause in one sentence. For the kind unknown it says what would show the cause.}
        symptom: {type: string, description: What it explains.}
        time: {type: string, format: date-time, description: When it was last seen.}
        figures:
          type: array
          items: {type: string}
        next:
          type: object
          additionalProperties: false
          required: [text, commands]
          properties:
            text: {type: string}
            commands:
              type: array
              items: {type: string}
    BlindSpot:
      description: Something that could not be checked. It does not change the state by itself.
      type: object
      additionalProperties: false
      required: [subject, member, where, reason, message, error]
      properties:
        subject: {type: string, description: One of the subjects in docs/metrics.md.}
        member: {type: string, description: Empty if it is not about one known member.}
        where: {type: string, description: 'The URL, file or key that was tried. It may be empty.'}
        reason: {type: string, description: One of the reasons in docs/metrics.md.}
        message: {type: string, description: What is unknown as a result.}
        error: {type: string, description: The error as it occurred. It may be empty.}
    EndpointError:
      description: An endpoint to which requests fail.
      type: object
      additionalProperties: false
      required: [endpoint, member, reason, message]
      properties:
        endpoint: {type: string}
        member: {type: string, description: Empty if the member behind the endpoint is unknown.}
        reason: {type: string, description: One of the reasons in docs/troubleshooting.md.}
        message: {type: string}
    Alarm:
      description: An active etcd alarm.
      type: object
      additionalProperties: false
      required: [type, member_id, member_name, first_seen]
      properties:
        type: {type: string}
        member_id: {type: string, pattern: '^[0-9a-f]{1,16}$', description: 0 if the alarm names no member.}
        member_name: {type: string, description: 'Empty if the alarm names no member, and the ID if the member is not in the member list.'}
        first_seen: {type: string, format: date-time, nullable: true, description: Null if the alarm is older than the events of etcd-monitor.}
    ClusterStatus:
      description: The state of a cluster.
      type: object
      additionalProperties: false
      required: [cluster, state, healthy, degraded, summary, leader_id, leader_name, has_leader, has_quorum, member_count, voter_count, learner_count, healthy_members, quorum_size, failure_tolerance, leader_changes,
        last_leader_change, network_partition, split_brain, revision_went_back, alarms, raft_term, version, versions, version_findings, upgrades, findings, reasons, probable_causes, blind_spots, errors, unavailable, last_check]
      properties:
        cluster: {type: string}
        state:
          type: string
          enum: [healthy, degraded, unhealthy, unknown]
        healthy: {type: boolean}
        degraded: {type: boolean, description: 'The cluster works, but needs attention.'}
        summary: {type: string, description: 'The most severe reason, after its deepest cause if it has one, or a text that says that the cluster is healthy.'}
        leader_id: {type: string, pattern: '^[0-9a-f]{1,16}$', nullable: true}
        leader_name: {type: string, nullable: true}
        has_leader: {type: boolean, nullable: true}
        has_quorum: {type: boolean, nullable: true, description: Confirmed by a linearizable read.}
        member_count: {type: integer, nullable: true, description: Voting members and learners.}
        voter_count: {type: integer, nullable: true}
        learner_count: {type: integer, nullable: true}
        healthy_members: {type: integer}
        quorum_size: {type: integer, nullable: true}
        failure_tolerance: {type: integer, nullable: true, description: How many more voting members can fail; negative without a quorum.}
        leader_changes: {type: integer, description: 'Observed in the last hour. Changes from before the start of etcd-monitor count only if events are stored.'}
        last_leader_change: {type: string, format: date-time, nullable: true, description: Null if none was observed.}
        network_partition: {type: boolean, description: A member that responds seems to be cut off from the others.}
        split_brain: {type: boolean, nullable: true}
        revision_went_back: {type: boolean, nullable: true, description: 'The revision fell within the last hour, as after a restore or a loss of all data.'}
        data_comparison:
          type: object
          description: The last comparison of the hashes of the members. Absent if there was none, as without --collector.hash.
          additionalProperties: false
          required: [time, members]
          properties:
            time: {type: string, format: date-time}
            members: {type: integer, description: How many members could be compared with each other.}
            differs: {type: boolean, description: Absent if no two members could be compared.}
        alarms:
          type: array
          items: {$ref: '#/components/schemas/Alarm'}
        raft_term: {type: integer, nullable: true}
        version: {type: string, nullable: true, description: The version that most members run.}
        versions:
          type: array
          items: {type: string}
        version_findings:
          type: array
          items: {$ref: '#/components/schemas/VersionFinding'}
          description: What is known about these versions, the most serious first.
        upgrades:
          type: array
          items: {$ref: '#/components/schemas/Upgrade'}
          description: The steps to the newest minor version of etcd, in this order. None can be skipped.
        findings:
          type: array
          description: All that was found. The worst fault comes first, its deepest cause before its symptoms, and remarks come last.
          items: {$ref: '#/components/schemas/Finding'}
        reasons:
          type: array
          items: {$ref: '#/components/schemas/Reason'}
        probable_causes:
          description: Why the cluster is slow, stalls or has lost its leader, or did in the last ten minutes. The most probable cause comes first. Empty if there was nothing to explain.
          type: array
          items: {$ref: '#/components/schemas/Cause'}
        blind_spots:
          type: array
          items: {$ref: '#/components/schemas/BlindSpot'}
        errors:
          type: array
          items: {$ref: '#/components/schemas/EndpointError'}
        unavailable:
          type: array
          items: {$ref: '#/components/schemas/Gap'}
          description: Which of the fields above are null because they are unknown, and the reasons.
        last_check: {type: string, format: date-time, description: When this observation began.}
    Cluster:
      description: A cluster in the list.
      type: object
      additionalProperties: false
      required: [name, default, labels, endpoints, state, healthy, summary, has_quorum, member_count, version, alerts, unavailable, last_check]
      properties:
        name: {type: string}
        cluster_id: {type: string, pattern: '^[0-9a-f]{1,16}$', description: etcd's ID of the cluster. Absent if it is unknown.}
        default: {type: boolean, description: Used for requests that name no cluster.}
        labels:
          type: object
          additionalProperties: {type: string}
        endpoints:
          type: array
          items: {type: string}
        state:
          type: string
          enum: [healthy, degraded, unhealthy, unknown]
        healthy: {type: boolean}
        summary: {type: string}
        has_quorum: {type: boolean, nullable: true}
        member_count: {type: integer, nullable: true}
        version: {type: string, nullable: true}
        alerts: {type: integer, nullable: true, description: 'Number of firing alerts. If `alertmanager.urls` is not set, it includes those that are not confirmed.'}
        unavailable:
          type: array
          items: {$ref: '#/components/schemas/Gap'}
          description: Which of the fields above are null because they are unknown, and the reasons.
        last_check: {type: string, format: date-time, nullable: true, description: Null before the first observation.}
    Clusters:
      description: All clusters.
      type: object
      additionalProperties: false
      required: [clusters, count]
      properties:
        clusters:
          type: array
          items: {$ref: '#/components/schemas/Cluster'}
        count: {type: integer}
    Member:
      description: A member of a cluster.
      type: object
      additionalProperties: false
      required: [id, name, peer_urls, client_urls, state, is_healthy, is_leader, is_learner, is_started, reachable, confirmed, partition_suspected, rtt_ms, db_size, db_size_in_use, quota_bytes, version,
        raft_term, raft_index, raft_applied_index, raft_lag_entries, revision, data_differs, alarms, errors, stalls, last_stall, cert_expires_at, unavailable]
      properties:
        id: {type: string, pattern: '^[0-9a-f]{1,16}$'}
        name: {type: string}
        peer_urls:
          type: array
          items: {type: string}
        client_urls:
          type: array
          items: {type: string}
        state:
          type: string
          enum: [healthy, degraded, unhealthy, unknown]
        is_healthy: {type: boolean}
        is_leader: {type: boolean, nullable: true, description: According to the member itself.}
        is_learner: {type: boolean}
        is_started: {type: boolean, description: False if the member was added but has never started.}
        reachable: {type: boolean, nullable: true}
        confirmed: {type: boolean, nullable: true, description: A linearizable read through this member succeeded.}
        partition_suspected: {type: boolean, nullable: true}
        rtt_ms: {type: number, nullable: true}
        db_size: {type: integer, nullable: true, description: Bytes.}
        db_size_in_use: {type: integer, nullable: true, description: Bytes.}
        quota_bytes: {type: number, nullable: true}
        version: {type: string, nullable: true}
        raft_term: {type: integer, nullable: true}
        raft_index: {type: integer, nullable: true}
        raft_applied_index: {type: integer, nullable: true}
        raft_lag_entries: {type: integer, nullable: true}
        revision: {type: integer, nullable: true}
        data_differs: {type: boolean, nullable: true, description: Its revision contradicted that of the other members within the last hour.}
        alarms:
          type: array
          items: {type: string}
        errors:
          type: array
          items: {$ref: '#/components/schemas/EndpointError'}
        stalls: {type: integer, nullable: true, description: Times that the member stood still for seconds since etcd-monitor started.}
        last_stall:
          type: object
          nullable: true
          additionalProperties: false
          required: [time, seconds, cause]
          properties:
            time: {type: string, format: date-time, description: When it was noticed to have ended.}
            seconds: {type: number, description: An estimate of its length.}
            cause: {type: string, enum: [disk, other, unknown]}
        cert_expires_at: {type: string, format: date-time, nullable: true}
        unavailable:
          type: array
          items: {$ref: '#/components/schemas/Gap'}
          description: Which of the fields above are null because they are unknown, and the reasons.
    Members:
      description: The members of a cluster.
      type: object
      additionalProperties: false
      required: [cluster, member_count, quorum_size, members, unavailable, timestamp]
      properties:
        cluster: {type: string}
        member_count: {type: integer}
        quorum_size: {type: integer, nullable: true}
        members:
          type: array
          items: {$ref: '#/components/schemas/Member'}
        unavailable:
          type: array
          items: {$ref: '#/components/schemas/Gap'}
          description: Which of the fields above are null because they are unknown, and the reasons.
        timestamp: {type: string, format: date-time}
    LeaderChange:
      description: A leader change.
      type: object
      additionalProperties: false
      required: [timestamp, old_leader_id, old_leader_name, new_leader_id, new_leader_name, term]
      properties:
        timestamp: {type: string, format: date-time}
        old_leader_id: {type: string, pattern: '^[0-9a-f]{1,16}$'}
        old_leader_name: {type: string}
        new_leader_id: {type: string, pattern: '^[0-9a-f]{1,16}$'}
        new_leader_name: {type: string}
        term: {type: integer}
    Leader:
      description: The current leader and the last leader changes.
      type: object
      additionalProperties: false
      required: [cluster, leader_id, leader_name, endpoint, has_leader, raft_term, last_change, leader_since, changes_last_hour, history, unavailable, timestamp]
      properties:
        cluster: {type: string}
        leader_id: {type: string, pattern: '^[0-9a-f]{1,16}$', nullable: true}
        leader_name: {type: string, nullable: true}
        endpoint: {type: string, nullable: true}
        has_leader: {type: boolean, nullable: true}
        raft_term: {type: integer, nullable: true}
        last_change: {type: string, format: date-time, nullable: true, description: Null if none was observed.}
        leader_since: {type: string, format: date-time, nullable: true}
        changes_last_hour: {type: integer, description: 'Observed, as `leader_changes` in the status.'}
        history:
          type: array
          items: {$ref: '#/components/schemas/LeaderChange'}
          description: Since the start of etcd-monitor, newest first. Earlier ones are in the events.
        unavailable:
          type: array
          items: {$ref: '#/components/schemas/Gap'}
          description: Which of the fields above are null because they are unknown, and the reasons.
        timestamp: {type: string, format: date-time}
    RequestRate:
      description: 'How often clients other than etcd-monitor request something.'
      type: object
      additionalProperties: false
      required: [name, per_second, failed_per_second]
      properties:
        name: {type: string}
        per_second: {type: number}
        failed_per_second: {type: number, description: Those that failed because of etcd.}
    MemberFigures:
      description: Current values of one member.
      type: object
      additionalProperties: false
      required: [id, name, request_rate, error_rate, read_latency_p50, read_latency_p95, read_latency_p99, write_latency_p50, write_latency_p95, write_latency_p99, db_size, db_size_in_use, db_quota, db_growth_rate_bytes_per_hour,
        disk_usage, disk_available_percent, proposal_committed, proposal_applied, proposal_pending, proposal_failed, memory_usage, cpu_usage, open_fds, network_in, network_out, active_connections, keys, watcher_count,
        slow_watcher_count, pending_events, client_versions, client_methods, fsync_duration_p95, fsync_duration_p99, commit_duration_p95, commit_duration_p99, unavailable]
      properties:
        id: {type: string, pattern: '^[0-9a-f]{1,16}$'}
        name: {type: string}
        request_rate: {type: number, nullable: true}
        error_rate: {type: number, nullable: true}
        read_latency_p50: {type: number, nullable: true}
        read_latency_p95: {type: number, nullable: true}
        read_latency_p99: {type: number, nullable: true}
        write_latency_p50: {type: number, nullable: true}
        write_latency_p95: {type: number, nullable: true}
        write_latency_p99: {type: number, nullable: true}
        db_size: {type: number, nullable: true}
        db_size_in_use: {type: number, nullable: true}
        db_quota: {type: number, nullable: true}
        db_growth_rate_bytes_per_hour: {type: number, nullable: true}
        disk_usage: {type: number, nullable: true}
        disk_available_percent: {type: number, nullable: true}
        proposal_committed: {type: number, nullable: true}
        proposal_applied: {type: number, nullable: true}
        proposal_pending: {type: number, nullable: true}
        proposal_failed: {type: number, nullable: true}
        memory_usage: {type: number, nullable: true}
        cpu_usage: {type: number, nullable: true}
        open_fds: {type: number, nullable: true}
        network_in: {type: number, nullable: true}
        network_out: {type: number, nullable: true}
        active_connections: {type: number, nullable: true}
        keys: {type: number, nullable: true}
        watcher_count: {type: number, nullable: true}
        slow_watcher_count: {type: number, nullable: true}
        pending_events: {type: number, nullable: true}
        client_versions:
          type: array
          items: {$ref: '#/components/schemas/RequestRate'}
          description: 'Who sends requests: by version of the client''s etcd library, most frequent first. `unknown` are clients that do not send it.'
        client_methods:
          type: array
          items: {$ref: '#/components/schemas/RequestRate'}
          description: What they request, most frequent first.
        fsync_duration_p95: {type: number, nullable: true}
        fsync_duration_p99: {type: number, nullable: true}
        commit_duration_p95: {type: number, nullable: true}
        commit_duration_p99: {type: number, nullable: true}
        unavailable:
          type: array
          items: {$ref: '#/components/schemas/Gap'}
          description: Which of the fields above are null because they are unknown, and the reasons.
    Figures:
      description: Current values of a cluster. Unless stated otherwise, each is the highest value of any member.
      type: object
      additionalProperties: false
      required: [cluster, timestamp, request_rate, error_rate, read_latency_p50, read_latency_p95, read_latency_p99, write_latency_p50, write_latency_p95, write_latency_p99, db_size, db_size_in_use, db_quota,
        db_growth_rate_bytes_per_hour, disk_usage, disk_available_percent, proposal_committed, proposal_applied, proposal_pending, proposal_failed, memory_usage, cpu_usage, open_fds, network_in, network_out,
        active_connections, keys, watcher_count, slow_watcher_count, pending_events, fsync_duration_p95, fsync_duration_p99, commit_duration_p95, commit_duration_p99, members, unavailable]
      properties:
        cluster: {type: string}
        timestamp: {type: string, format: date-time}
        request_rate: {type: number, nullable: true, description: 'Requests per second, without streams; the sum.'}
        error_rate: {type: number, nullable: true, description: Fraction of requests that fail because of etcd.}
        read_latency_p50: {type: number, nullable: true, description: Latency of linearizable reads in milliseconds.}
        read_latency_p95: {type: number, nullable: true, description: Latency of linearizable reads in milliseconds.}
        read_latency_p99: {type: number, nullable: true, description: Latency of linearizable reads in milliseconds.}
        write_latency_p50: {type: number, nullable: true, description: Latency of writes in milliseconds.}
        write_latency_p95: {type: number, nullable: true, description: Latency of writes in milliseconds.}
        write_latency_p99: {type: number, nullable: true, description: Latency of writes in milliseconds.}
        db_size: {type: number, nullable: true, description: Bytes.}
        db_size_in_use: {type: number, nullable: true, description: Bytes.}
        db_quota: {type: number, nullable: true, description: Bytes; the smallest.}
        db_growth_rate_bytes_per_hour: {type: number, nullable: true}
        disk_usage: {type: number, nullable: true, description: 'Size of the database in bytes, because etcd does not report the usage of its file system.'}
        disk_available_percent: {type: number, nullable: true, description: Percentage of the quota that is free; the smallest.}
        proposal_committed: {type: number, nullable: true}
        proposal_applied: {type: number, nullable: true}
        proposal_pending: {type: number, nullable: true}
        proposal_failed: {type: number, nullable: true, description: Since the members started; the sum.}
        memory_usage: {type: number, nullable: true, description: Bytes of resident memory.}
        cpu_usage: {type: number, nullable: true, description: Number of busy cores.}
        open_fds: {type: number, nullable: true}
        network_in: {type: number, nullable: true, description: 'Bytes per second, of everything in the network namespace of the members; the sum. etcd 3.6 and later.'}
        network_out: {type: number, nullable: true, description: Bytes per second; the sum. etcd 3.6 and later.}
        active_connections: {type: number, nullable: true, description: Open streams; the sum. etcd does not report its connections.}
        keys: {type: number, nullable: true, description: Number of keys.}
        watcher_count: {type: number, nullable: true, description: The sum.}
        slow_watcher_count: {type: number, nullable: true, description: 'Watchers that are behind; the sum.'}
        pending_events: {type: number, nullable: true, description: 'Events that still have to be sent to watchers; the sum.'}
        fsync_duration_p95: {type: number, nullable: true, description: Latency of WAL fsync in milliseconds.}
        fsync_duration_p99: {type: number, nullable: true, description: Latency of WAL fsync in milliseconds.}
        commit_duration_p95: {type: number, nullable: true, description: Latency of backend commits in milliseconds.}
        commit_duration_p99: {type: number, nullable: true, description: Latency of backend commits in milliseconds.}
        members:
          type: array
          items: {$ref: '#/components/schemas/MemberFigures'}
        unavailable:
          type: array
          items: {$ref: '#/components/schemas/Gap'}
          description: Which of the fields above are null because they are unknown, and the reasons.
    Window:
      description: Latency in milliseconds of the last 1000 probes of each member, limited to the last 10 minutes, or to 30 minutes as far as it takes to have 100 probes. Percentiles are those of the slowest member, and use the older probes only if they need them.
      type: object
      additionalProperties: false
      required: [p50, p95, p99, min, max, avg, samples, unavailable]
      properties:
        p50: {type: number, nullable: true}
        p95: {type: number, nullable: true}
        p99: {type: number, nullable: true}
        min: {type: number, nullable: true}
        max: {type: number, nullable: true}
        avg: {type: number, nullable: true}
        samples: {type: integer}
        unavailable:
          type: array
          items: {$ref: '#/components/schemas/Gap'}
          description: Which of the fields above are null because they are unknown, and the reasons.
    RequestLatency:
      description: One kind of request in the last 5 to 10 minutes, as one member measured it. It includes failed requests and etcd-monitor's probes. The percentiles are in seconds, and null if there was no request.
      type: object
      additionalProperties: false
      required: [member, op, source, period_seconds, requests, slow_requests, p50_seconds, p95_seconds, p99_seconds]
      properties:
        member: {type: string}
        op: {type: string, enum: [read, write, transaction]}
        source: {type: string, enum: [request_histogram, grpc_histogram, range_histogram]}
        period_seconds: {type: number}
        requests: {type: integer}
        slow_requests: {type: integer, description: How many took more than a second.}
        p50_seconds: {type: number, nullable: true}
        p95_seconds: {type: number, nullable: true}
        p99_seconds: {type: number, nullable: true}
    Latency:
      description: The latency of requests.
      type: object
      additionalProperties: false
      required: [cluster, read_latency, serializable_read_latency, write_latency, request_latency, network_latency, unavailable, timestamp]
      properties:
        cluster: {type: string}
        read_latency: {$ref: '#/components/schemas/Window'}
        serializable_read_latency: {$ref: '#/components/schemas/Window'}
        write_latency: {$ref: '#/components/schemas/Window'}
        request_latency:
          type: array
          items: {$ref: '#/components/schemas/RequestLatency'}
          description: The latency of all clients' requests, where the other fields describe probes. What a member does not measure has no entry.
        network_latency:
          type: object
          description: Round trip to each member in milliseconds.
          additionalProperties: {type: number, nullable: true}
        unavailable:
          type: array
          items: {$ref: '#/components/schemas/Gap'}
          description: Which of the fields above are null because they are unknown, and the reasons.
        timestamp: {type: string, format: date-time}
    Series:
      description: A metric of one member, or of the cluster. In stored history, a replacement with the same name continues the series of its predecessor.
      type: object
      additionalProperties: false
      required: [metric, labels, points]
      properties:
        metric: {type: string, description: 'As in /metrics, without `etcd_monitor_`.'}
        labels:
          type: object
          additionalProperties: {type: string}
        points:
          type: array
          description: Pairs of Unix time and value. Unknown values have no point.
          items:
            type: array
            minItems: 2
            maxItems: 2
            items: {type: number}
    History:
      description: History from memory or the configured storage.
      type: object
      additionalProperties: false
      required: [source, cluster, from, to, step_seconds, truncated, partial, series]
      properties:
        source:
          type: string
          enum: [memory, sqlite, postgresql, timescaledb, prometheus]
        cluster: {type: string}
        from: {type: string, format: date-time}
        to: {type: string, format: date-time}
        step_seconds: {type: number, description: Time between points; 0 if all points are included.}
        truncated: {type: boolean, description: Only the newest points are included because of the limit.}
        partial: {type: boolean, description: 'Points or whole series may be missing, because a part of the storage did not respond or has a gap. If `cluster_has_quorum` is asked for by name, it is also true if a step leaves out time in which the quorum was unknown.'}
        series:
          type: array
          items: {$ref: '#/components/schemas/Series'}
    Availability:
      description: How available a cluster was. It is available while it confirms a quorum and no alarm blocks writes.
      type: object
      additionalProperties: false
      required: [cluster, from, to, availability, availability_at_most, available_seconds, unavailable_seconds, unobserved_seconds, gap_seconds, partial, outages, unavailable]
      properties:
        cluster: {type: string}
        from: {type: string, format: date-time}
        to: {type: string, format: date-time, description: No later than the last check of the cluster.}
        availability: {type: number, nullable: true, description: 'The available share of the observed time and of gap_seconds, from 0 to 1; null if both are 0.'}
        availability_at_most: {type: number, nullable: true, description: 'The same, if the cluster was available during gap_seconds.'}
        available_seconds: {type: number}
        unavailable_seconds: {type: number}
        unobserved_seconds: {type: number, description: Time that could not be judged or was not recorded.}
        gap_seconds: {type: number, description: 'The part of unobserved_seconds in which no exporter was watching, and an outage cannot be ruled out.'}
        partial: {type: boolean, description: 'The storage returned only a part of this time, so the rest counts as unobserved.'}
        outages:
          type: array
          description: Oldest first.
          items: {$ref: '#/components/schemas/Outage'}
        unavailable:
          type: array
          items: {$ref: '#/components/schemas/Gap'}
          description: Which of the fields above are null because they are unknown, and the reasons.
    Outage:
      description: A time in which the cluster was unavailable. It may reach beyond the requested times.
      type: object
      additionalProperties: false
      required: [start, seconds, causes, ongoing]
      properties:
        start: {type: string, format: date-time}
        seconds: {type: number}
        causes:
          type: array
          description: In the order in which they appeared. `unreachable` means that no member responded to etcd-monitor.
          items: {type: string, enum: [election, no_quorum, unreachable, nospace, corrupt]}
        ongoing: {type: boolean}
    Threshold:
      description: A threshold of the bundled rules.
      type: object
      additionalProperties: false
      required: [name, value, origin]
      properties:
        name: {type: string, description: 'As in etcd_monitor_threshold, in base units.'}
        value: {type: number}
        origin: {type: string, description: 'Where the value comes from: flag, environment variable, place in the file, or default.'}
    Thresholds:
      description: The alert thresholds of a cluster.
      type: object
      additionalProperties: false
      required: [cluster, thresholds]
      properties:
        cluster: {type: string}
        thresholds:
          type: array
          items: {$ref: '#/components/schemas/Threshold'}
    Backup:
      description: A backup of a cluster.
      type: object
      additionalProperties: false
      required: [time, file, exists, by, size_bytes, sha256, revision, keys, proven_at]
      properties:
        time: {type: string, format: date-time, description: When it was taken.}
        file: {type: string, description: 'Name, without the directory.'}
        exists: {type: boolean, description: The file was there when etcd-monitor last checked.}
        by: {type: string, description: 'User and host that took it. Empty for backups of other tools, as are sha256, revision and keys.'}
        size_bytes: {type: integer, format: int64}
        sha256: {type: string, description: 'Of the whole file.'}
        revision: {type: integer, format: int64}
        keys: {type: integer, format: int64}
        proven_at: {type: string, format: date-time, nullable: true, description: 'When a test restore last succeeded; null if none did, or if the last one failed.'}
    Backups:
      description: The backups of a cluster.
      type: object
      additionalProperties: false
      required: [cluster, backups, count, location]
      properties:
        cluster: {type: string}
        backups:
          type: array
          items: {$ref: '#/components/schemas/Backup'}
        count: {type: integer, description: Length of the list. Only `location.found` says how many backups there are.}
        location: {$ref: '#/components/schemas/BackupLocation'}
    BackupLocation:
      description: What the last check found at the location of the backups.
      type: object
      additionalProperties: false
      required: [state, left_out, unread, warnings]
      properties:
        state: {type: string, enum: [not_configured, read]}
        found: {type: integer, description: Number of backups; absent if no location is configured.}
        newest: {type: string, format: date-time, description: When the newest backup was taken; absent if there is none.}
        left_out:
          description: The files that do not count as backups of the cluster.
          type: array
          items: {$ref: '#/components/schemas/BackupNote'}
        unread:
          description: The files whose content or record is unknown.
          type: array
          items: {$ref: '#/components/schemas/BackupNote'}
        warnings:
          description: Records of earlier versions that endanger the backups of another tool.
          type: array
          items: {type: string}
    BackupNote:
      description: Why a file is left out, or was not read.
      type: object
      additionalProperties: false
      required: [file, reason, text]
      properties:
        file: {type: string}
        reason: {type: string, description: As the label of `etcd_monitor_snapshots_left_out` or `etcd_monitor_snapshots_unread`.}
        text: {type: string}
    Remedies:
      description: What the remediation policies would do to a cluster now.
      type: object
      additionalProperties: false
      required: [cluster, remedies, count, failures]
      properties:
        cluster: {type: string}
        remedies:
          type: array
          items: {$ref: '#/components/schemas/Remedy'}
        count: {type: integer}
        failures:
          type: array
          description: The last remedy of each policy if it has failed, as long as the alert EtcdRemedyFailed fires for it.
          items: {$ref: '#/components/schemas/RemedyOutcome'}
        record:
          type: object
          description: What the cluster keeps about operations. Absent if remediation is off, without a login for operations, and before it was first read.
          additionalProperties: false
          required: [remedies, locks, lock_left_behind, error]
          properties:
            remedies:
              type: array
              description: The last remedies of all instances, oldest first.
              items: {$ref: '#/components/schemas/RemedyOutcome'}
            locks:
              type: array
              description: The operations that hold the lock of the cluster.
              items:
                type: object
                additionalProperties: false
                required: [id, operation, by, host, since]
                properties:
                  id: {type: string}
                  operation: {type: string}
                  by: {type: string}
                  host: {type: string}
                  since: {type: string, format: date-time}
            lock_left_behind: {type: boolean, description: Whether another process has held the lock for 15 minutes.}
            error: {type: string, description: 'Why the last reading has failed; the other fields are then from an earlier one, or empty. Empty if it has succeeded.'}
    RemedyOutcome:
      description: A remedy that was begun.
      type: object
      additionalProperties: false
      required: [policy, result, begun, ended, failure, by, host]
      properties:
        policy: {type: string}
        result: {type: string, enum: [running, helped, failed]}
        begun: {type: string, format: date-time}
        ended: {type: string, nullable: true, format: date-time, description: Null if no end is recorded.}
        failure: {type: string, description: Why it has failed; otherwise empty.}
        by: {type: string, description: 'The policy, or the user who approved it. Empty if that is not recorded.'}
        host: {type: string, description: The host of the etcd-monitor that carried it out. Empty if that is not recorded.}
    Remedy:
      description: What a policy would do.
      type: object
      additionalProperties: false
      required: [policy, trigger, action, mode, since, figures, plan, command, held_back_by, held_until, unchecked, last_failure]
      properties:
        policy: {type: string, description: Name of the policy.}
        trigger: {type: string}
        action: {type: string}
        mode: {type: string}
        since: {type: string, format: date-time, description: When the problem began.}
        figures:
          type: array
          description: The figures that the condition of the policy compares.
          items:
            type: object
            additionalProperties: false
            required: [name, value, member, condition]
            properties:
              name: {type: string}
              value: {type: number, description: 'A fraction of the quota, or a number of seconds.'}
              member: {type: string, description: The member that has this value.}
              condition: {type: string}
        plan: {$ref: '#/components/schemas/OperationPlan'}
        command: {type: string, description: The command that does the same.}
        held_back_by:
          type: array
          description: Why this should not be done now. Empty if nothing speaks against it.
          items: {type: string}
        held_until: {type: string, nullable: true, format: date-time, description: 'When the last of these reasons ends. Null if there is none, and if time alone does not end all of them.'}
        unchecked:
          type: array
          description: The guards that could not be checked, and why.
          items: {type: string}
        last_failure: {type: string, description: Why the last attempt failed; empty if there was none.}
    Alert:
      description: An alert, or the start or end of one.
      type: object
      additionalProperties: false
      required: [level, type, name, check, cluster, member, message, details, starts_at, ends_at, resolved, last_seen, state, silenced_by, inhibited_by, labels, annotations, fingerprint, runbook_url, source, not_confirmed_since]
      properties:
        level: {type: string, description: 'critical, warning or info.'}
        type: {type: string}
        name: {type: string}
        cluster: {type: string}
        member: {type: string}
        message: {type: string}
        details: {type: string}
        starts_at: {type: string, format: date-time}
        ends_at: {type: string, format: date-time, nullable: true, description: Null while the alert is firing.}
        resolved: {type: boolean}
        last_seen: {type: string, format: date-time, description: When Alertmanager last reported it.}
        state:
          type: string
          enum: [active, suppressed, unprocessed, resolved]
        silenced_by:
          type: array
          items: {type: string}
          description: IDs of the silences that apply.
        inhibited_by:
          type: array
          items: {type: string}
          description: Fingerprints of the alerts that inhibit this one.
        labels:
          type: object
          additionalProperties: {type: string}
        annotations:
          type: object
          additionalProperties: {type: string}
        fingerprint: {type: string}
        runbook_url: {type: string}
        check: {type: string, description: The ID of the check to which a bundled alert belongs; empty for other alerts.}
        source:
          type: string
          enum: [alertmanager, webhook]
        not_confirmed_since: {type: string, format: date-time, nullable: true, description: 'If it is not null, the alert may have ended since then: Alertmanager does not send the end of an alert that is muted, and its API is not configured or does not respond.'}
    AlertSource:
      description: A source of alerts, and whether it is available.
      type: object
      additionalProperties: false
      required: [name, ok, error]
      properties:
        name:
          type: string
          enum: [alertmanager, webhook]
        ok: {type: boolean}
        error: {type: string}
    Alerts:
      description: The firing alerts. If no source is ok, it is unknown whether any alerts are firing.
      type: object
      additionalProperties: false
      required: [active_alerts, count, sources]
      properties:
        active_alerts:
          type: array
          items: {$ref: '#/components/schemas/Alert'}
        count: {type: integer}
        sources:
          type: array
          items: {$ref: '#/components/schemas/AlertSource'}
    AlertHistory:
      description: The last starts and ends of alerts that Alertmanager has sent to the webhook, newest first.
      type: object
      additionalProperties: false
      required: [history, count, source, why_empty]
      properties:
        history:
          type: array
          items: {$ref: '#/components/schemas/Alert'}
        count: {type: integer}
        source:
          type: string
          enum: [webhook]
        why_empty: {type: string, description: 'If the list is empty and the webhook has received nothing since the start, the possible reasons and what to set. Otherwise empty.'}
    Silence:
      description: A silence of Alertmanager.
      type: object
      additionalProperties: false
      required: [id, state, matchers, comment, created_by, starts_at, ends_at]
      properties:
        id: {type: string}
        state:
          type: string
          enum: [active, pending, expired]
        matchers:
          type: array
          items: {type: string}
        comment: {type: string}
        created_by: {type: string}
        starts_at: {type: string, format: date-time}
        ends_at: {type: string, format: date-time}
    Silences:
      description: Silences of Alertmanager.
      type: object
      additionalProperties: false
      required: [silences, count]
      properties:
        silences:
          type: array
          items: {$ref: '#/components/schemas/Silence'}
        count: {type: integer}
    EventType:
      type: string
      enum: [cluster_connected, cluster_unreachable, cluster_reachable, quorum_lost, quorum_restored, cluster_replaced, leader_changed, split_brain_detected, split_brain_cleared, partition_detected, partition_healed, member_added,
        member_removed, member_promoted, member_started, member_down, member_up, member_stalled, version_changed, alarm_raised, alarm_cleared, endpoint_failed, endpoint_answers, endpoints_found, endpoints_not_found, keys_changed, alert_firing,
        alert_resolved, benchmark_finished, config_reloaded, config_rejected, remedy_proposed, remedy_succeeded, remedy_failed, lock_left_behind, revision_went_back, member_data_differs, keys_fell,
        remedy_started, operation_started, operation_succeeded, operation_failed, member_defragmenting, member_defragmented]
    Event:
      description: An event.
      type: object
      additionalProperties: false
      required: [id, time, type, severity, cluster, member, message, data]
      properties:
        id: {type: string, description: 'A decimal number that increases with each event, also across restarts.'}
        time: {type: string, format: date-time}
        type: {$ref: '#/components/schemas/EventType'}
        severity:
          type: string
          enum: [info, warning, critical]
        cluster: {type: string, description: Empty for events of etcd-monitor itself.}
        member: {type: string}
        message: {type: string}
        data: {type: object, description: 'Details by name. For an operation or a remedy, `by` says who ran it. For `operation_failed`, `state` is failed, refused or cancelled.'}
    Events:
      description: Events, newest first.
      type: object
      additionalProperties: false
      required: [events, count]
      properties:
        events:
          type: array
          items: {$ref: '#/components/schemas/Event'}
        count: {type: integer}
    BenchmarkProgress:
      description: Progress of a run.
      type: object
      additionalProperties: false
      required: [phase, elapsed_seconds, operations, total_operations, seconds_left, throughput_ops_per_second, errors]
      properties:
        phase: {type: string}
        elapsed_seconds: {type: number}
        operations: {type: integer}
        total_operations: {type: integer, nullable: true, description: Null if the run is limited by time.}
        seconds_left: {type: number, nullable: true}
        throughput_ops_per_second: {type: number}
        errors: {type: integer}
    BenchmarkRun:
      description: A benchmark that is running or has ended.
      type: object
      additionalProperties: false
      required: [id, cluster, type, state, by, started, ended, progress, error, report]
      properties:
        id: {type: string}
        cluster: {type: string}
        type: {type: string}
        state:
          type: string
          enum: [running, finished, failed, cancelled]
        outcome:
          type: string
          enum: [passed, missed, inconclusive, too_many_errors, failed, interrupted]
          description: Absent while it runs. A stored run may lack it too.
        by: {type: string, description: 'Who started it: schedule, api, or the name of a user.'}
        started: {type: string, format: date-time}
        ended: {type: string, format: date-time, nullable: true}
        progress:
          allOf:
            - {$ref: '#/components/schemas/BenchmarkProgress'}
          nullable: true
        error: {type: string}
        report: {type: object, nullable: true, description: 'The same as from `etcd-monitor benchmark`, see docs/benchmarking.md. Null in lists, and until there is one.'}
    BenchmarkRuns:
      description: Current runs and the last 50 completed ones, newest first.
      type: object
      additionalProperties: false
      required: [runs, count]
      properties:
        runs:
          type: array
          items: {$ref: '#/components/schemas/BenchmarkRun'}
        count: {type: integer}
    BenchmarkRequest:
      description: Settings of a run. The defaults are in `benchmark.default` of the configuration.
      type: object
      additionalProperties: false
      properties:
        cluster: {type: string, description: Name of the cluster; the default is the default cluster.}
        type:
          type: string
          description: The run reports `transaction` as `txn`.
          enum: [write, read, mixed, range, delete, txn, transaction, cas, lease, watch]
        operations: {type: integer, description: At most `benchmark.max_api_operations`.}
        connections: {type: integer}
        clients: {type: integer, description: Concurrent requests on each connection.}
        key_size: {type: integer, description: Bytes.}
        value_size: {type: integer, description: Bytes.}
        rate_limit: {type: number, description: Maximum operations per second; 0 for no limit.}
        read_ratio: {type: number}
        target_leader: {type: boolean}
        wait: {type: boolean, description: 'Respond when the run has ended, unless that takes too long.'}
    OperationRequest:
      description: Settings of an operation. The defaults are in `maintenance` of the configuration.
      type: object
      additionalProperties: false
      required: [operation]
      properties:
        cluster: {type: string, description: Name of the cluster; the default is the default cluster.}
        operation:
          type: string
          enum: [defragment, compact, repair_nospace, add_member, promote_member, remove_member, replace_member, update_member]
        members:
          type: array
          items: {type: string}
          description: 'Names, IDs or peer URLs. For a defragmentation, an empty list means all members. Operations on a single member require exactly one.'
        min_gain_bytes: {type: integer, description: Skip members whose database file would shrink by less than this.}
        min_quota_share: {type: number, description: 'Skip members whose file uses a smaller fraction of the quota, from 0 to 1.'}
        keep_revisions: {type: integer, description: 'How many revisions a compaction keeps, 1000 by default.'}
        allow_outage: {type: boolean, description: 'Accept that all clients must wait, which cannot be avoided with one or two voting members.'}
        ignore_watchers: {type: boolean, description: Accept that slow watchers miss events and must start again.}
        name: {type: string, description: Name of a new member.}
        peer_urls:
          type: array
          items: {type: string}
          description: 'Peer URLs of the new member, or those that `update_member` sets.'
    Operations:
      description: Operations, newest first.
      type: object
      additionalProperties: false
      required: [operations, count]
      properties:
        operations:
          type: array
          items: {$ref: '#/components/schemas/Operation'}
        count: {type: integer}
    Operation:
      description: An operation, from its plan to its result.
      type: object
      additionalProperties: false
      required: [id, cluster, by, state, created, plan, result]
      properties:
        id: {type: string}
        cluster: {type: string}
        by: {type: string, description: The user who planned the operation; after the start the user who started it.}
        state: {type: string, enum: [planned, running, done, failed, cancelled]}
        created: {type: string, format: date-time}
        plan: {$ref: '#/components/schemas/OperationPlan'}
        result:
          type: object
          nullable: true
          description: The result so far; null before the start.
          required: [operation, cluster, state, started, took_seconds, steps, gained_bytes]
          properties:
            operation: {type: string}
            cluster: {type: string}
            state: {type: string, enum: [running, done, failed, cancelled]}
            error: {type: string}
            started: {type: string, format: date-time}
            took_seconds: {type: number}
            gained_bytes: {type: integer, description: How much the database files shrank.}
            steps:
              type: array
              description: The steps that have begun.
              items: {$ref: '#/components/schemas/OperationStep'}
    OperationPlan:
      description: The steps of the operation. A plan with refusals cannot be started.
      type: object
      additionalProperties: false
      required: [operation, cluster, time, steps, left_out, refusals, advice]
      properties:
        operation: {type: string}
        cluster: {type: string}
        time: {type: string, format: date-time}
        steps:
          type: array
          items: {$ref: '#/components/schemas/OperationStep'}
        left_out:
          type: array
          description: Members that are skipped.
          items:
            type: object
            required: [member, why]
            properties:
              member: {type: string}
              why: {type: string}
        findings:
          type: array
          description: The findings about the cluster for which the plan is refused.
          items: {$ref: '#/components/schemas/Finding'}
        refusals:
          type: array
          items: {type: string}
        advice:
          type: array
          items: {type: string}
        settings:
          type: array
          description: 'Environment variables for a member that is added. The advice has the same settings as flags.'
          items: {type: string}
        key_groups:
          type: array
          description: 'All keys in groups for people to read, beginning with what holds the most data; only to repair NOSPACE, and only for users who may change the cluster.'
          items:
            type: object
            properties:
              name: {type: string, description: 'A key prefix. If * follows it, the group holds only those of its keys that are in no other group.'}
              keys: {type: integer}
              bytes: {type: integer, description: An estimate from a sample.}
              writes_per_key: {type: number}
              resource: {type: string, description: 'The Kubernetes resource, if the keys are its objects.'}
              mixed: {type: boolean, description: The keys may be of several kinds.}
        prefixes_omitted:
          type: object
          description: The keys that have none of the prefixes.
          properties:
            keys: {type: integer}
            bytes: {type: integer, description: An estimate from a sample.}
        prefixes:
          type: array
          description: 'Narrow prefixes for scripts, ordered by the size of all keys that share their first two path elements, then by their own. Present with key_groups.'
          items:
            type: object
            properties:
              prefix: {type: string}
              keys: {type: integer}
              bytes: {type: integer, description: An estimate from a sample.}
              writes_per_key: {type: number}
              resource: {type: string, description: 'The Kubernetes resource, if the keys are its objects.'}
              mixed: {type: boolean, description: The keys may be of several kinds because they are in several directories or have unlike names.}
    OperationStep:
      description: One step, with its result once it has begun.
      type: object
      additionalProperties: false
      required: [action, text]
      properties:
        action: {type: string, enum: [move_leader, defragment, compact, disarm, disarm_corrupt, remove_member, add_learner, await_member, promote_member, update_member]}
        member: {type: string}
        member_id: {type: string}
        text: {type: string}
        gain_bytes: {type: integer}
        standstill_seconds: {type: number, description: Estimate of how long the member will not respond.}
        revision: {type: integer}
        peer_urls:
          type: array
          items: {type: string}
        state: {type: string, enum: [running, done, needless, failed]}
        error: {type: string}
        warning: {type: string, description: What went wrong without making the step fail.}
        took_seconds: {type: number}
        gained_bytes: {type: integer}
        own_clients_waited_seconds: {type: number, description: The longest time that a read through this member took.}
        other_clients_waited_seconds: {type: number, description: The longest time that a read through the other members took.}
    Version:
      description: The version of etcd-monitor.
      type: object
      additionalProperties: false
      required: [version, revision, build_date, go_version, platform]
      properties:
        version: {type: string}
        revision: {type: string}
        build_date: {type: string}
        go_version: {type: string}
        platform: {type: string}
        configuration_hash: {type: string, description: The first 16 digits of the SHA-256 of the configuration file that is active.}
    Setting:
      description: A value of the configuration.
      type: object
      additionalProperties: false
      required: [key, value, origin]
      properties:
        key: {type: string}
        value: {type: string, description: YAML in one line; secrets are masked.}
        origin: {type: string, description: 'Where the value comes from: flag, environment variable, place in the file, or default.'}
    Configuration:
      description: The active configuration.
      type: object
      additionalProperties: false
      required: [settings]
      properties:
        settings:
          type: array
          items: {$ref: '#/components/schemas/Setting'}
