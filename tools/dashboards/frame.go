package main

// dashboardTag is set on every bundled dashboard, so that the dashboards can link to each other.
const dashboardTag = "etcd-monitor"

// newDashboard returns a dashboard with the settings that all dashboards share, and no panels.
func newDashboard(name, title, description string) *dashboard {
	return &dashboard{
		UID: "etcd-monitor-" + name, Title: title, Description: description, Tags: []string{"etcd", dashboardTag},
		SchemaVersion: schemaVersion, Version: 1, GraphTooltip: 1, Refresh: "30s", Timezone: "browser",
		Time: timeRange{"now-1h", "now"}, Annotations: list[annotation]{List: []annotation{}},
		Links: []link{
			{Title: "etcd", Type: "dashboards", Icon: "external link", Tags: []string{dashboardTag}, IncludeVars: true, KeepTime: true},
			{Title: "Runbooks", Type: "link", Icon: "doc", Tooltip: "What to do about each alert", URL: runbookBaseURL, Tags: []string{}, TargetBlank: true},
		},
		Templating: list[variable]{List: []variable{{
			Name: "datasource", Label: "Data source", Type: "datasource", Query: "prometheus", Refresh: 1,
			// Grafana offers the default data source as an option only if it is the saved value. If the default is not
			// a Prometheus, it selects the first one by name (DataSourceVariable and MultiValueVariable in grafana/scenes).
			Current: map[string]any{"selected": true, "text": "default", "value": "default"},
		}}},
	}
}

// addVariable adds a dashboard variable that offers the values of a label. Its "All" value is a regular
// expression, because Grafana would otherwise insert every value into each query.
func (d *dashboard) addVariable(name, label, query string) {
	d.Templating.List = append(d.Templating.List, variable{
		Name: name, Label: label, Type: "query", Datasource: &selectedDatasource, Definition: query,
		Query:   map[string]any{"query": query, "refId": "PrometheusVariableQueryEditor-VariableQuery", "qryType": 1},
		Refresh: 2, Sort: 1, Multi: true, IncludeAll: true, AllValue: ".+",
		Current: map[string]any{"selected": true, "text": []string{"All"}, "value": []string{"$__all"}},
	})
}

// clusterVariableQuery returns a variable query for the clusters that have metric. The query needs its cluster matcher,
// because that is where dashboards.Render inserts the matchers for prometheus.keep_labels.
func clusterVariableQuery(metric string) string {
	return "label_values(" + metric + `{cluster!=""}, cluster)`
}

// addClusterOrJobVariable adds the cluster variable. Series without a cluster label use their job as the
// cluster name, as do the alerts that link to the dashboard. The selector argument must omit its closing
// brace, because another matcher is appended to it.
func (d *dashboard) addClusterOrJobVariable(selector string) {
	seen := func(matcher string) string { return "last_over_time(" + selector + matcher + "}[$__range])" }
	d.addQueryResultVariable("cluster", "Cluster", aggregate("group", perCluster, seen(`cluster!=""`)+" or "+jobAsCluster(seen(`cluster=""`))))
}

// addQueryResultVariable adds a dashboard variable whose options come from the results of query. The name
// argument names both the variable and the Prometheus label to read.
func (d *dashboard) addQueryResultVariable(name, label, query string) {
	d.addVariable(name, label, "query_result("+query+")")
	v := &d.Templating.List[len(d.Templating.List)-1]
	v.Query = map[string]any{"query": v.Definition, "refId": "PrometheusVariableQueryEditor-VariableQuery", "qryType": 3}
	v.Regex = `/\b` + name + `="([^"]*)"/`
}

// addAnnotations adds annotations, which mark events that explain changes in the graphs.
func (d *dashboard) addAnnotations(all ...annotation) {
	for _, a := range all {
		a.Datasource, a.Enable, a.Step = selectedDatasource, true, "60s"
		d.Annotations.List = append(d.Annotations.List, a)
	}
}

// leaderChangeAnnotation is the annotation for leader changes. It takes the time of a change from the metric's value,
// which is more precise than the scrape time.
var leaderChangeAnnotation = annotation{
	Name: "Leader changes", IconColor: "purple", TagKeys: "cluster", TitleFormat: "New leader", TextFormat: "{{cluster}}",
	Expr: clusterScope.gauge(perCluster, "etcd_monitor_cluster_leader_since_timestamp_seconds") + " * 1000", UseValueForTime: true,
}

var membershipAnnotation = annotation{
	Name: "Membership changes", IconColor: "blue", TagKeys: "cluster", TitleFormat: "Members added, removed or promoted", TextFormat: "{{cluster}}",
	Expr: aggregate("max", perCluster, "increase("+clusterScope.selector("etcd_monitor_cluster_membership_changes_total")+"[$__rate_interval])") + " > 0",
}

var defragAnnotation = annotation{
	Name: "Defragmentations", IconColor: "orange", TagKeys: "cluster,member", TitleFormat: "Defragmentation", TextFormat: "{{cluster}} {{member}}",
	Expr: memberScope.gauge(perMember, "etcd_monitor_member_defrag_inflight") + " > 0",
}
