package main

const availabilitySeries = "etcd_monitor:availability:ratio"

const aboutAvailability = "Share of the range with a quorum and no alarm that blocks writes. Unobserved time, as in a power cut, is left out. Requires the rules."

// availabilityQuery returns a query for the availability in the dashboard's range. It rounds down, because Grafana
// would round a short outage in a long range up to 100%.
func availabilityQuery() string {
	return "floor(1e5 * " + aggregate("min", perCluster, "avg_over_time("+clusterScope.selector(availabilitySeries)+"[$__range])") + ") / 1e5"
}

// unobservedQuery returns a query for the share of the dashboard's range in which the series is absent.
func unobservedQuery() string {
	steps := func(query string) string { return "count_over_time(" + query + "[$__range:$__interval])" }

	// If Prometheus itself stops, a series seems to go on for five minutes. Rules run at least every two.
	series := clusterScope.selector(availabilitySeries)
	recorded := aggregate("group", perCluster, series+" and last_over_time("+series+"[2m])")

	return firstPerCluster("1 - "+steps(recorded)+" / scalar("+steps("vector(1)")+")", knownClusters())
}

// inFineSteps makes $__interval as short as Grafana allows. By default, it depends on the panel's width.
func (p *panel) inFineSteps() *panel {
	p.MaxDataPoints = 10_000
	return p
}

func availabilityTile() *panel {
	return stat("Availability", aboutAvailability,
		instantQuery("{{cluster}} available", orNaNPerCluster(availabilityQuery())), instantQuery("{{cluster}} unobserved", unobservedQuery())).
		unit("percentunit").decimals(3).colors("blue").showSeriesNames().inFineSteps()
}

func availabilityTable() *panel {
	open := dashboardLink("Show this cluster", "etcd-monitor-cluster", "cluster").forTableCell()
	return table("Availability", aboutAvailability,
		[]column{{title: "Cluster", label: "cluster", link: &open}},
		column{title: "Availability", query: availabilityQuery(), unit: "percentunit", decimals: new(3)},
		column{title: "Unobserved", query: unobservedQuery(), unit: "percentunit", decimals: new(3)},
	).sortBy("Availability").inFineSteps().size(12, 8).id(1001)
}
