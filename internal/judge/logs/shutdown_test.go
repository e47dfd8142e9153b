package logs

import (
	"strings"
	"testing"
)

func TestShutdownSideEffectsAreNotReportedAsCauses(t *testing.T) {
	fatal := func(message, err string) string { return line(2, "fatal", message, `,"error":"`+err+`"`) }
	systemd := func(end string) string {
		return "2026-03-04T11:12:03+0000 h systemd[1]: etcd.service: Main process exited, " + end + "\n"
	}
	const journal = "2026-03-04T11:12:02+0000 h etcd[7]: "
	var (
		removed  = line(1, "warn", "server error", `,"error":"the member has been permanently removed from the cluster"`)
		sigterm  = line(1, "info", "received signal; shutting down", `,"signal":"terminated"`)
		starts   = line(2, "info", "starting an etcd server", "")
		stopping = fatal("listener failed", "server is stopping")
		broken   = fatal("listener failed", "accept: invalid argument")
		exited   = systemd("code=exited, status=1/FAILURE")
	)

	for name, c := range map[string]struct{ log, ids, summary string }{
		"removed":                 {log: removed + stopping, ids: "member_removed"},
		"removed, another error":  {log: removed + fatal("failed to begin tx", "database not open"), ids: "member_removed"},
		"a full disk":             {log: fatal("x", "no space left on device") + fatal("listener failed", "mux: server closed"), ids: "disk_full"},
		"for no logged reason":    {log: stopping, ids: "crashed", summary: "already shutting down"},
		"a signal":                {log: sigterm + broken, summary: "SIGTERM"},
		"a panic on the way out":  {log: sigterm + "panic: send on closed channel\n", summary: "SIGTERM"},
		"systemd notes that exit": {log: journal + sigterm + journal + stopping + exited, summary: "SIGTERM"},
		"systemd loses patience":  {log: journal + sigterm + systemd("code=killed, status=9/KILL"), summary: "SIGTERM"},
		"etcd 3.4":                {log: "2026-03-04 11:12:13.000000 N | pkg/osutil: received interrupt signal, shutting down...\n", summary: "SIGINT"},
		"a dump of the stacks":    {log: starts + "SIGQUIT: quit\n", ids: "killed", summary: "SIGQUIT"},

		"the next process":       {log: sigterm + starts + broken, ids: "listener_failed"},
		"it logs no start":       {log: sigterm + "flag provided but not defined: -x\n", ids: "flag_unknown"},
		"it logs nothing at all": {log: journal + sigterm + exited, ids: "crashed"},
		"it panics at once":      {log: sigterm + line(1, "info", "closed etcd server", "") + "panic: a novelty\n", ids: "crashed"},
		"much later":             {log: sigterm + line(900, "fatal", "a novelty", ""), ids: "crashed"},
	} {
		if r := explain(t, c.log); ids(r) != c.ids || !strings.Contains(r.Summary, c.summary) {
			t.Errorf("%s: got %q: %s", name, ids(r), r.Summary)
		}
	}
}
