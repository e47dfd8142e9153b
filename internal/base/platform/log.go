package platform

import "strings"

// JournalUnit returns the systemd unit whose journal holds the member's log, or "" if the log is elsewhere.
func JournalUnit(s Site) string {
	if !strings.HasPrefix(s.Log()[0], "journalctl ") {
		return ""
	}
	return s.unit()
}
