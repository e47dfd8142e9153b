package collector

import "github.com/etcd-monitor/etcd-monitor/internal/fleet"

var alarmActive = gauge("etcd_monitor_member_alarm_active",
	"Whether the alarm is active for the member. Any member that responds can report it, even without a quorum. "+
		"An unknown member appears with its ID; the member label is empty if the alarm does not specify a member.", "cluster", "member", "alarm")

var alarmFamilies = []*family{alarmActive}

func collectAlarms(s *sink, view *fleet.View) {
	v := &view.Verdict
	for m := range v.EachMember {
		for alarm, on := range m.Alarms {
			s.add(alarmActive, boolToFloat(on), m.Label, alarm)
		}
	}
	for _, a := range v.StrayAlarms {
		s.add(alarmActive, 1, v.StrayLabel(a.Member), a.Type)
	}
}
