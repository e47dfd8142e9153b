package faulttest

import (
	"cmp"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// shownByCommand is a pattern for what the command of a page must print, by the page's kind.
var shownByCommand = map[string]string{
	"quorum_lost":          `\[quorum_lost\]`,
	"cluster_unreachable":  `\[unreachable\]`,
	"network_partition":    `\[partition_suspected\]`,
	"split_brain":          `(?s)\[split_brain\].* leads .* leads .*MEMBERS.* leader .* leader `,
	"cluster_id_mismatch":  `(?s)\[cluster_id_mismatch\].*Its leader.*Its leader`,
	"alarm_active":         `NOSPACE`,
	"database_near_quota":  `\[(database_near_quota|alarm_active)\]`,
	"certificate_expiring": `\[certificate_expir(ed|ing)\]`,
	"wal_fsync_slow":       `\[(wal_fsync_slow|slow_disk)\]`,
	"revision_went_back":   `,revision_went_back,|"Revision" : 1\n`,
}

// firstCommandsAgree runs the command of each page that the fault must cause.
func (r *rig) firstCommandsAgree(s *scenario) {
	r.Helper()
	printed := map[string]string{}
	for _, page := range r.seen.pages(s.must) {
		command := page.Annotations["command"]
		if strings.HasPrefix(command, "journalctl ") { // No systemd runs the exporter here.
			continue
		}
		if printed[command] == "" {
			printed[command] = r.paste(command)
		}

		text := page.Annotations["description"] + "\n$ " + command + "\n" + printed[command]
		r.Logf("%s: %s", page.name(), text)

		want := cmp.Or(s.shows, shownByCommand[page.Labels["kind"]])
		if want == "" || !regexp.MustCompile(want).MatchString(printed[command]) {
			r.Errorf("the command of %s does not print %q", page.name(), want)
		}
		if !strings.Contains(page.Annotations["description"], s.says) {
			r.Errorf("%s does not say %q", page.name(), s.says)
		}
		r.noOtherCause(s, printed[command])
	}
}

// noOtherCause relies on the cluster's options: faults of the network need proxies, and no other
// fault has them.
func (r *rig) noOtherCause(s *scenario, printed string) {
	r.Helper()
	for cause, possible := range map[string]bool{"[slow_network]": s.cluster.Proxied, "[slow_disk]": !s.cluster.Proxied} {
		if !possible && strings.Contains(printed, cause) {
			r.Errorf("the command names the cause %s", cause)
		}
	}
}

// paste runs a command in a shell. The exporter's flags take the place of its configuration
// file, and of the search for a member on this host, where other tests have members too.
func (r *rig) paste(command string) string {
	r.Helper()
	var words []string
	for _, flag := range r.connectionFlags() {
		words = append(words, display.ShellQuote(flag))
	}

	command = strings.NewReplacer(
		" --config.file=/etc/etcd-monitor/etcd-monitor.yml --cluster='c1'", "",
		" --local", "",
		"localhost:8080", r.exporters[0].address,
	).Replace(command)
	function := `etcd-monitor() { "$0" "$@" ` + strings.Join(words, " ") + "; }; "

	cmd := suite.Command(r.T, "bash", "-c", function+command, exporterBinary)
	cmd.Env = append(os.Environ(), "no_proxy=*")
	out, _ := cmd.CombinedOutput() // A command that finds a fault exits with an error.
	return string(out)
}

// connectionFlags returns the flags with which the first exporter reaches the cluster.
func (r *rig) connectionFlags() []string {
	return slices.DeleteFunc(slices.Clone(r.exporters[0].cmd.Args), func(arg string) bool {
		name, _, _ := strings.Cut(arg, "=")
		return !slices.Contains([]string{"--endpoints", "--cacert", "--cert", "--key"}, name)
	})
}

// hardToShow returns faults that the exporter sees more easily than a new process does. They
// test the pages' commands, so they have no recordings and no row in the fault matrix.
func hardToShow() []*scenario {
	single := etcdtest.Options{Members: 1}
	wentBack := []string{"EtcdRevisionWentBack/critical", "EtcdServerRevisionWentBack/critical"}
	gone := with(outage, memberGone, "EtcdClusterUnreachable/critical", "EtcdServerClusterUnreachable/critical")
	twentyWrites := func(r *rig) [][]string {
		etcdtest.OK(r, r.Put(r.ctx, 20, 16))
		return [][]string{{r.allEndpoints()}}
	}

	all := []*scenario{
		{
			name: "data lost", fault: "the only member starts with an empty data directory", cluster: single, quick: true,
			exporters: twentyWrites, inject: loseData,
			must: wentBack, may: gone, says: "lost data or was restored",
		},
		{
			name: "data and exporter lost", fault: "the same, and the exporter restarts without stored history", cluster: single,
			exporters: twentyWrites,
			inject: func(r *rig) {
				etcdtest.OK(r, r.exporters[0].kill())
				loseData(r)
				r.restartExporter(r.allEndpoints(), "--config.file="+remedies(r))
			},
			must: wentBack, may: gone, says: "lost data or was restored", shows: `, revision 1"|"Revision" : 1\n`,
		},
		{
			name: "writes lost on a follower", fault: "a follower has lost its last revisions", cluster: three(),
			exporters: twentyWrites,
			inject:    func(r *rig) { etcdtest.OK(r, r.Member(r.follower()).DropRevisions(r.ctx, 5)) },
			must:      []string{"EtcdMemberDataDiffers/critical"}, anyAlert: true, shows: `\[member_data_differs\]`,
		},
		{
			name: "latency budget burnt", fault: "200 ms of latency between members, in each direction", cluster: proxied(3),
			inject: func(r *rig) { etcdtest.OK(r, r.Delay(200*time.Millisecond)) }, unsent: 2 * time.Minute,
			must: []string{"EtcdLatencySLOBurn/critical"}, anyAlert: true, shows: `\[(reads_slow|slow_network)\]`,
		},
	}
	if runtime.GOOS != "linux" {
		return all
	}

	return append(all, &scenario{
		name: "stalled disks of a majority", fault: "each disk sync of both followers takes 6 s", cluster: etcdtest.Options{Members: 3, Fsync: true},
		inject: func(r *rig) {
			leader := r.leader()
			r.slowDisk((leader+1)%3, 6*time.Second)
			r.slowDisk((leader+2)%3, 6*time.Second)
		},
		must: []string{"EtcdQuorumLost/critical"}, anyAlert: true, intermittent: true, shows: `(?s)NEXT STEPS.*iostat`,
	})
}

func loseData(r *rig) {
	m := r.Member(0)
	etcdtest.OK(r, m.Kill())
	etcdtest.OK(r, os.RemoveAll(m.DataDir()))
	etcdtest.OK(r, m.Restart(r.ctx))
}
