package check_test

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

// crossed lists the findings about joining, space and certificates, besides all of the subjects in isCrossed.
var crossed = []check.ID{
	check.JoinListDiffers, check.JoinPeersUnreachable, check.DiscoveryFailed, check.TooManyLearners, check.MemberUnstarted,
	check.InitialClusterWrong, check.ClusterIDMismatch, check.MemberStopped,
	check.DiskFull, check.OutOfDiskSpace, check.WriteFailed, check.DefragmentationFailed, check.Maintenance,
	check.CertificateUnusable, check.CertificateFiles,
}

func isCrossed(id check.ID) bool {
	subjects := []check.Subject{check.Certificates, check.LostData, check.DatabaseNearQuota.Check().Subject}
	return id == check.AlarmActive || slices.Contains(crossed, id) || slices.Contains(subjects, id.Check().Subject)
}

// managed lists the platforms that add members, write their settings and issue their certificates.
var managed = []platform.Name{platform.KOps, platform.K3s, platform.RKE2, platform.RKE1, platform.K0s, platform.Talos, platform.OpenShift}

// forbidden is what docs/platforms.md rules out. A rule without platforms applies to all.
var forbidden = []struct {
	what    string
	on      []platform.Name
	pattern *regexp.Regexp
}{
	{"changes members by hand", managed, regexp.MustCompile(`member (add|replace|remove)\b|Add the member|add it before`)},
	{"sets how a member joins", managed, regexp.MustCompile(`(?i)(set|correct|list the members in) [^.]*initial.cluster`)},
	{"installs a certificate by hand", managed, regexp.MustCompile(`(?i)install a (corrected )?certificate`)},
	{"edits a generated file", managed, regexp.MustCompile(`(in|Correct) ` + generatedFile)},
	{
		"uses a unit that does not exist",
		slices.Concat(managed, []platform.Name{platform.Kubeadm, platform.StaticPod, platform.MicroK8s, platform.Pod, platform.Compose}),
		regexp.MustCompile(`(systemctl [a-z -]+|journalctl -u) etcd\b|"unit":"etcd"`),
	},
	{"needs a shell", []platform.Name{platform.Talos}, regexp.MustCompile(`(?m)^\s*(rm|etcdutl|systemctl) |"do":"(repair|discard|defragment|renew)"`)},
	{"names the data of another etcd", []platform.Name{platform.KOps, platform.Pod, platform.Compose}, regexp.MustCompile(`/var/lib/etcd`)},
	{"names a path in a container", nil, regexp.MustCompile(containerRoot)},
}

const (
	generatedFile = "etcd.service" // where a scene has its flags
	containerRoot = "/in-container"
)

// cell is a finding with its steps on one platform.
type cell struct {
	check.Finding

	way string
}

func TestFindingsGiveThePlatformsProcedure(t *testing.T) {
	for _, p := range platform.All() {
		t.Run(string(p.Name), func(t *testing.T) {
			site := platform.Site{Name: p.Name}
			faults, seen := map[string]string{}, map[check.ID]bool{}
			for _, c := range slices.Concat(cellsOfLogs(site), cellsOfClusters(site), cellsOfHosts(t, site)) {
				if !isCrossed(c.ID) {
					continue
				}

				seen[c.ID] = true
				for _, fault := range c.faults(t, site) {
					faults[fmt.Sprintf("%s from %s %s", c.ID, c.way, fault)] = stepsText(c.Steps)
				}
			}

			for _, fault := range slices.Sorted(maps.Keys(faults)) {
				t.Errorf("%s:\n%.400s", fault, faults[fault])
			}
			for _, id := range crossed {
				if !seen[id] && p.DetectedBy != "" {
					t.Errorf("%s has no cell", id)
				}
			}
		})
	}
}

var (
	namedMachine = regexp.MustCompile(`(?:^|[.)] )(?:Then, o|O)n ([^:,.]+)[:,]`)
	// These commands need a working control plane, which the machine of a broken member lacks.
	ofWorkingMachine = regexp.MustCompile(`\b(kubectl|k0s etcd|k0s token|rke|talosctl) `)
	ofMembersMachine = regexp.MustCompile(`\b(systemctl|crictl|docker|journalctl|dmesg|df|iostat|vmstat|nft|etcdutl|mv|rm) |"do":"(replace-server|repair|discard|defragment|renew|stop|start)"`)
)

// Every output prints the commands of a step together, and people paste them together.
func TestNoStepHasTheCommandsOfTwoMachines(t *testing.T) {
	for _, name := range append(platform.Names(), "") {
		site := platform.Site{Name: platform.Name(name)}
		mixed := map[check.ID]display.Step{}

		for _, c := range slices.Concat(cellsOfLogs(site), cellsOfClusters(site), cellsOfHosts(t, site), cellsOfCatalogue(site)) {
			for _, step := range c.Steps {
				commands := strings.Join(step.Commands, "\n")
				namesSeveral := commands != "" && len(namedMachine.FindAllString(step.Text, -1)) > 1
				needsSeveral := ofWorkingMachine.MatchString(commands) && ofMembersMachine.MatchString(commands)
				if namesSeveral || needsSeveral {
					mixed[c.ID] = step
				}
			}
		}

		for id, step := range mixed {
			t.Errorf("%s on %q: %s", id, name, step.Text)
		}
	}
}

// cellsOfCatalogue returns the advice for every finding when nothing else is known.
func cellsOfCatalogue(site platform.Site) (cells []cell) {
	for _, c := range check.All() {
		findings := []check.Finding{{ID: c.ID, Source: c.Needs[0]}}
		cells = append(cells, cellsOf("the catalogue", check.Advise(findings, check.Situation{Config: config.Cluster{Site: site}}))...)
	}
	return cells
}

// ifAddedByHand matches a sentence whose own condition excludes the managed platforms.
var ifAddedByHand = regexp.MustCompile(`If you have just added the member by hand, [^.]*\.`)

var platformsLink = regexp.MustCompile(`platforms\.md#[a-z0-9-]+`)

func (c cell) faults(t *testing.T, site platform.Site) (faults []string) {
	text := ifAddedByHand.ReplaceAllString(stepsText(c.Steps), "")
	for _, rule := range forbidden {
		applies := rule.on == nil || slices.Contains(rule.on, site.Name)
		if applies && rule.pattern.MatchString(text) {
			faults = append(faults, rule.what)
		}
	}

	for _, link := range platformsLink.FindAllString(text, -1) {
		if !slices.Contains(platformsAnchors(t), link) {
			faults = append(faults, "links to the missing "+link)
		}
	}

	isManaged := slices.Contains(managed, site.Name)
	expires := c.ID == check.CertificateExpired || c.ID == check.CertificateExpiring
	renews := site.Renew() != nil && strings.Contains(text, site.Renew()[0])
	if expires && c.way != "auto TLS" && (isManaged || site.Renew() != nil) && !renews {
		faults = append(faults, "lacks the renewal")
	}

	if c.ID == check.JoinListDiffers && isManaged && !strings.Contains(text, stepsText(site.Replace())) && !strings.Contains(text, "-replace-a-member") {
		faults = append(faults, "lacks the replacement")
	}

	isFull := c.ID == check.Maintenance || c.ID == check.AlarmActive && c.Detail == cluster.NoSpace
	if isFull && site.Name == platform.K3s && !strings.Contains(text, "plain etcd") {
		faults = append(faults, "lacks the way out of k3s's defragmentation")
	}
	return faults
}

func platformsAnchors(t *testing.T) (links []string) {
	page, err := os.ReadFile(root + "/docs/platforms.md")
	if err != nil {
		t.Fatal(err)
	}

	toAnchor := strings.NewReplacer(":", "", " ", "-")
	for line := range strings.Lines(string(page)) {
		if strings.HasPrefix(line, "#") {
			links = append(links, "platforms.md#"+toAnchor.Replace(strings.ToLower(strings.Trim(line, "# \n"))))
		}
	}
	return links
}

func stepsText(steps []display.Step) string {
	var lines []string
	for _, step := range steps {
		lines = append(append(lines, step.Text), step.Commands...)
	}
	return strings.Join(lines, "\n")
}

func cellsOf(way string, findings []check.Finding) (cells []cell) {
	for _, f := range findings {
		cells = append(cells, cell{f, way})
	}
	return cells
}

// cellsOfLogs returns what explain advises for each finding of a log, and what diagnose --log does with a quorum.
func cellsOfLogs(site platform.Site) (cells []cell) {
	view := Of(Healthy, Healthy, Unstarted).CheckedView()
	for _, c := range check.All() {
		if !slices.Contains(c.Needs, check.Log) {
			continue
		}

		s := check.Situation{Logs: logsOf(c.ID, check.LoggedMember{ID: "3"}), LogAlone: true, Config: config.Cluster{Site: site}}
		s.Logs.Findings[0].Detail = cluster.NoSpace
		cells = append(cells, cellsOf("a log", check.Advise(s.Logs.Findings, s))...)

		s.LogAlone, s.Evidence = false, *view.Evidence(Now)
		cells = append(cells, cellsOf("a log and the members", check.Advise(s.Logs.Findings, s))...)
	}
	return cells
}

func cellsOfClusters(site platform.Site) (cells []cell) {
	add := func(way string, c Cluster) {
		view := c.CheckedView()
		cells = append(cells, cellsOf(way, view.Findings(config.Cluster{Site: site}, nil, Now))...)
	}
	for _, e := range Examples {
		add("the members", e.Cluster)
	}

	fullLearner := func(a *cluster.Answer, l *cluster.ListedMember) {
		Learner(a, l)
		WithDBSize(0.9*GiB)(a, l)
	}
	add("a full learner", Of(Healthy, Healthy, Healthy, fullLearner))
	add("a lost quorum", Of(Leaderless, Unstarted))
	add("an open peer port", Of(Healthy, Healthy, Unstarted).WithPeerPorts("", "", ""))
	if !slices.Contains(managed, site.Name) {
		add("auto TLS", ThreeHealthy().WithCertificates(
			cluster.Certificate{Kind: "peer", Endpoint: "http://m2:2380", Subject: "O=etcd", SelfSigned: true, NotAfter: Now}))
	}
	return cells
}

// cellsOfHosts returns what diagnose advises on a member's host, for the platforms that it detects there.
func cellsOfHosts(t *testing.T, site platform.Site) (cells []cell) {
	if slices.Contains([]platform.Name{platform.KOps, platform.Talos, platform.Pod, platform.Compose}, site.Name) {
		return nil
	}

	for _, entry := range check.All() {
		for _, c := range hostCasesOf(entry.ID) {
			if c.finds == "" {
				continue
			}

			s := newScene(t, c.given)
			s.Site, s.Generated = site, slices.Contains(managed, site.Name)
			if s.Generated {
				s.Site.Manifest = generatedFile
			}
			for flag, f := range s.Files {
				s.Files[flag] = mounted(f)
			}

			health, e := s.judged()
			situation := check.Situation{Evidence: *e, Host: s.here, Config: config.Cluster{Site: s.Site}}
			cells = append(cells, cellsOf("the host", check.Advise(health.Findings, situation))...)
		}
	}
	return cells
}

// mounted gives a file another name for etcd than it has on the host.
func mounted(f host.File) host.File {
	f.Name = containerRoot + f.Name
	return f
}

// k3s's own line suffices, because the end of a long log shows neither the platform nor the alarm.
func TestK3sThatCannotDefragmentIsLedToTheWayOut(t *testing.T) {
	f := check.Finding{ID: check.ClientDeadline, Source: check.Log, Figures: []string{
		"Failed to test data store connection: failed to defragment etcd database: context deadline exceeded",
	}}

	plan := stepsText(check.Plan(check.Advise([]check.Finding{f}, check.Situation{LogAlone: true})))
	if !slices.Contains(platformsAnchors(t), platformsLink.FindString(plan)) {
		t.Errorf("no link to the procedure in: %s", plan)
	}
}
