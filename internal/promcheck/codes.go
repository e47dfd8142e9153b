package promcheck

// Code identifies a kind of finding. Scripts rely on these values.
type Code string

// Each code has a row in docs/prometheus.md, in the same order.
const (
	codeReloadFailed       Code = "reload_failed"
	codeVersionUnsupported Code = "version_unsupported"
	codeScrapeInterval     Code = "scrape_interval"
	codeScrapeTimeout      Code = "scrape_timeout"
	codeScrapeLimit        Code = "scrape_limit"
	codeEvaluationInterval Code = "evaluation_interval"

	codeTargetDown  Code = "target_down"
	codeTargetEmpty Code = "target_empty"

	codeNoRules              Code = "no_rules"
	codeSetUnused            Code = "set_unused"
	codeRulesMissing         Code = "rules_missing"
	codeRulesFailing         Code = "rules_failing"
	codeRulesDuplicated      Code = "rules_duplicated"
	codeRulesOutdated        Code = "rules_outdated"
	codeRulesOtherSettings   Code = "rules_other_settings"
	codeClusterNotCovered    Code = "cluster_not_covered"
	codeNoQuota              Code = "no_quota"
	codeExporterTakenForEtcd Code = "exporter_taken_for_etcd"

	codeNoSeries           Code = "no_series"
	codeClusterNotScraped  Code = "cluster_not_scraped"
	codeClusterUnreachable Code = "cluster_unreachable"
	codeSeriesMissing      Code = "series_missing"
	codeSeriesUneven       Code = "series_uneven"
	codeVolumeUnmatched    Code = "data_volume_unmatched"
	codeVolumeOnFewerHosts Code = "data_volume_on_fewer_hosts"

	codeNamesDiffer Code = "names_differ"
	codeNamesAlike  Code = "names_alike"
	codeNameMissing Code = "name_missing"

	codeExternalLabelHidden Code = "external_label_hidden"
	codeKeptLabelMissing    Code = "kept_label_missing"
	codeClusterLabelMissing Code = "cluster_label_missing"
	codeLabelReplaced       Code = "label_replaced"
	codeAlertsAlike         Code = "alerts_alike"

	codeNoAlertmanager    Code = "no_alertmanager"
	codeAlertsNotArriving Code = "alerts_not_arriving"

	codeAlertsReachNobody        Code = "alerts_reach_nobody"
	codeAlertsTurnedOff          Code = "alerts_turned_off"
	codePagesMutedAtTimes        Code = "pages_muted_at_times"
	codePagesDelayed             Code = "pages_delayed"
	codePagesGrouped             Code = "pages_grouped"
	codeGlobalConflict           Code = "global_conflict"
	codeTemplatesMissing         Code = "templates_missing"
	codeTelegramDefaultMessage   Code = "telegram_default_message"
	codeHelperAlertsSent         Code = "helper_alerts_sent"
	codeWatchdogLost             Code = "watchdog_lost"
	codeInhibitionsMutePages     Code = "inhibitions_mute_pages"
	codeAlertsAlwaysMuted        Code = "alerts_always_muted"
	codeInhibitionsCrossClusters Code = "inhibitions_cross_clusters"
	codeInhibitionsByOthers      Code = "inhibitions_by_others"
	codeInhibitionsMissing       Code = "inhibitions_missing"
	codeAlertsSilenced           Code = "alerts_silenced"
)
