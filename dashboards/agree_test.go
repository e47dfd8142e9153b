package dashboards

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// madeEnd is the end of recordings that a test makes up. It lies between two steps of a subquery.
var madeEnd = time.Date(2026, time.January, 1, 1, 0, 45, 0, time.UTC)

// quotaCases have the phases of each series. EtcdDatabaseFillingUp fires exactly while filling has a value.
var quotaCases = []struct{ name, estimate, filling, want string }{
	{name: "pause-between-steps", estimate: "+Inf", filling: "3600", want: "1 hour [orange]"},
	{name: "slowed-down", estimate: "604800", filling: "129600", want: "1 day [orange]"},
	{name: "exporter-restarted", filling: "3600", want: "1 hour [orange]"},
	{name: "one-import", estimate: "600", want: "10 minutes [orange]"},
	{name: "sped-up", estimate: "300", filling: "3600", want: "5 minutes [orange]"},
	{name: "slow", estimate: "604800", want: "1 week"},
	{name: "repaired", estimate: "+Inf", filling: "60 _", want: "not growing [blue]"},
	{name: "no-estimate", want: "unknown [gray]"},
	{name: "reached", estimate: "0", want: "FULL [red]"},
	{name: "no-rules", estimate: "3600", want: "1 hour [orange]"},
}

// alarmCases have the phases of each series. Only atAlarm and alert need the rules.
var alarmCases = []struct{ name, count, puts, atAlarm, exporter, alert, want string }{
	{name: "busy", puts: "1 2 3 4 5 6 7", want: noAlarm},
	{name: "idle", puts: "1", want: ": unknown [gray]"},
	{name: "idle-with-exporter", puts: "1", exporter: "0", want: noAlarm},
	{name: "full", count: "_ _ 2 2", puts: "1 2 3 3", want: raisedAlarm},
	{name: "full-just-now", count: strings.Repeat("1 ", 30) + "2", puts: "1 2 3 4 5 6 7", want: raisedAlarm},
	{name: "full-again", count: "_ 2 1 2", puts: "1 2 3 4", want: raisedAlarm},
	{name: "full-after-restart", count: "3 _ 1", puts: "9 _ 2", want: raisedAlarm},
	{name: "full-and-unscraped", count: "2 _", puts: "1 _", alert: "1", want: ": unknown [gray]"},
	{name: "written-with-held-alert", count: "2", puts: "3", atAlarm: "2", alert: "1", want: noAlarm},
	{name: "disarmed-with-held-alert", count: "2", puts: "1", exporter: "1 0", alert: "1", want: noAlarm},
	{name: "full-without-count", puts: "1 2 3 4 5 6 7", exporter: "0 1", want: raisedAlarm},
	{name: "full-with-rules", count: "_ 2", puts: "1 2", atAlarm: "_ 2", want: raisedAlarm},
	{name: "written-with-rules", count: "2", puts: "3", atAlarm: "2", want: noAlarm},
	{name: "written", count: "_ 2 2 2", puts: "1 2 3 3", want: noAlarm},
	{name: "count-fell", count: "_ 3 2", puts: "1", want: noAlarm},
	{name: "disarmed-for-exporter", count: "2", puts: "1", atAlarm: "1", exporter: "1 0", want: noAlarm},
}

const noAlarm, raisedAlarm = ": none [green]", " NOSPACE: RAISED [red]"

func TestStatusPanelsAgreeWithAlerts(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	made := recording{End: madeEnd}
	add := func(metric, labels, values string) {
		if values != "" {
			made.add(metric, labels, phases(strings.Fields(values)...))
		}
	}

	for _, c := range quotaCases {
		member := "member=a cluster=" + c.name
		add("etcd_monitor_cluster_up", "cluster="+c.name, "1")
		add("etcd_monitor_member_db_seconds_to_quota", member, c.estimate)
		add("etcd_monitor:db_filling_seconds", member, c.filling)
	}
	for _, c := range alarmCases {
		target := "job=etcd instance=a cluster=" + c.name
		add("up", target, "1")
		add("etcd_server_id", target+" server_id=1", "1")
		add("etcd_debugging_server_alarms", target+" server_id=1 alarm_type=NOSPACE", c.count)
		add("etcd_mvcc_put_total", target, c.puts)
		add("etcd_server:puts_at_alarm", target, c.atAlarm)
		add("etcd_monitor_member_alarm_active", "member=a alarm=NOSPACE cluster="+c.name, c.exporter)
		add("ALERTS", "alertname=EtcdServerAlarmActive alertstate=firing alarm=NOSPACE cluster="+c.name, c.alert)
	}

	all := bundled(t)
	s := made.replay(t).see(t, map[string]*grafanatest.Dashboard{
		"cluster": titled(all["cluster"], "Time to quota"),
		"fleet":   titled(all["fleet"], "Clusters"),
		"native":  titled(all["native"], "etcd alarms"),
	}, nil)
	for _, c := range quotaCases {
		s.shows(t, "cluster/Time to quota", " "+c.name+": "+c.want)
		s.shows(t, "fleet/Clusters/table", "Time to quota: "+strings.Replace(c.want, "unknown", "–", 1))
	}
	for _, c := range alarmCases {
		s.shows(t, "native/etcd alarms", " "+c.name+c.want)
	}
}
