package hosttest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestValidConfigStylesCauseNoFindings writes one working set-up in each configuration style, and has real
// systemd and sh start etcd from it.
func TestValidConfigStylesCauseNoFindings(t *testing.T) {
	suite.Integration(t)
	harmlessWays(t, 1)
}

// TestSoakValidConfigStylesCauseNoFindings repeats each style with more choices of the setting it applies to
// and of how the other settings are written.
func TestSoakValidConfigStylesCauseNoFindings(t *testing.T) {
	suite.Soak(t, "starts etcd some hundred times")
	harmlessWays(t, 6)
}

func harmlessWays(t *testing.T, rounds int) {
	const machines = 6
	seed, ways := suite.Seed(t), slices.Repeat(slices.Concat(unitWays, shellWays), rounds)
	monitor, etcd := buildtest.Program(t, buildtest.Exporter), etcdtest.Binary(t, "3.6")

	for n := range machines {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			m := installOn(t, WithSystemd(t, monitor, etcd), variables, "3.6")
			m.Run("cp -a " + pki + " /run/private/installed")
			for i := n; i < len(ways); i += machines {
				m.tryWay(ways[i], rand.New(rand.NewPCG(seed, uint64(i))))
			}
		})
	}
}

func (m *member) tryWay(w way, random *rand.Rand) {
	m.Run(fmt.Sprintf(`systemctl unset-environment V $(systemctl show-environment | grep -o '^ETCD_[A-Z_]*')
		rm -rf %[1]s %[2]s /var/lib/private; cp -a /run/private/installed %[1]s; install -d -o etcd -m 700 %[2]s`, pki, dataDir))
	what := w.name + ":\n" + m.writeIn(w, random)
	m.Run("systemctl daemon-reload; systemctl reset-failed")
	m.saysOnly(what, "before its first start", check.MemberStopped)

	if out, code := m.Try("systemctl start etcd"); code != 0 {
		m.t.Errorf("%sdoes not start: %s%s", what, out, m.Run("journalctl -n 8 -u etcd; systemctl stop etcd"))
		return
	}
	m.saysOnly(what, "while it runs")
	m.Run("systemctl stop etcd")
	m.saysOnly(what, "after a stop", check.MemberStopped)

	if w.known {
		m.Run("rm " + pki + "ca.crt")
		if d := m.diagnose(); !strings.Contains(d.first().Text, "cannot start: "+pki+"ca.crt") {
			m.t.Errorf("%swithout its authority: %v", what, d)
		}
	}
}

// saysOnly expects one member, these findings, and no other that finds fault with the host or with a start.
func (m *member) saysOnly(what, when string, want ...check.ID) {
	m.t.Helper()
	all := diagnoseAll(m.t, m.Machine)

	var got []check.ID
	for _, f := range all[0].Findings {
		if (f.Source == check.Host && f.ID != check.DataOnWrongDisk) || f.ID.Has(check.StopsMember) { // The data is in memory.
			got = append(got, f.ID)
		}
	}
	if !slices.Equal(got, want) || len(all) > 1 || (len(want) == 0 && all[0].Health != "healthy") {
		m.t.Errorf("%s%s: %v", what, when, all)
	}
}

// mattering are the settings about which a detector would complain if it took them for absent.
var mattering = []string{"name", "data-dir", "cert-file", "key-file", "peer-key-file", "advertise-client-urls", "listen-peer-urls", "heartbeat-interval"}

// writeIn writes the unit and its files, and returns them.
func (m *member) writeIn(w way, random *rand.Rand) string {
	taken := cmp.Or(w.setting, mattering[random.IntN(len(mattering))])
	if all := w.unit + w.script + w.before; w.setting == "" && !strings.Contains(all, "{value}") {
		taken = ""
	}

	// Both systemd and a shell take these spellings. A switch needs its equals sign.
	var flags []string
	var variables string
	for _, s := range m.settings {
		spellings := []string{"--%s=%s", "-%s=%s", "--%s %s"}
		if !strings.Contains(w.unit, "sh -c \"") {
			spellings = append(spellings, `"--%s=%s"`, "--%s='%s'")
		}
		switch {
		case s.name == taken:
		case random.IntN(2) == 0:
			variables += fmt.Sprintf([]string{"%s=%s\n", "%s=\"%s\"\n", "\t%s='%s' \n\n"}[random.IntN(3)], variableOf(s.name), s.value)
		case s.value == "true":
			flags = append(flags, "--"+s.name)
		default:
			flags = append(flags, fmt.Sprintf(spellings[random.IntN(len(spellings))], s.name, s.value))
		}
	}

	fill := strings.NewReplacer("{flag}", taken, "{VARIABLE}", variableOf(taken), "{value}", m.get(taken),
		"{etcd}", "/usr/local/sbin/etcd "+strings.Join(flags, " "), "{flags}", strings.Join(flags, " ")).Replace
	unit := "[Service]\nType=notify\nNotifyAccess=all\nUser=etcd\nEnvironmentFile=/etc/etcd.env\n" + fill(w.unit) + "\n"
	if w.script != "" {
		unit += `ExecStart=/bin/sh -c "` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", "$$", "%", "%%").Replace(fill(w.script)) + "\"\n"
	} else if !strings.Contains(unit, "ExecStart=") {
		unit += fill("ExecStart={etcd}\n")
	}

	m.Write(unitFile, unit)
	m.Write("/etc/etcd.env", variables)
	m.Run(fill(w.before))
	return unit + variables
}

// TestEquivalentYAMLCausesNoFindings rewrites etcd's configuration file and manifest in equivalent YAML
// syntax. etcd reads the rewritten file, but no real kubelet reads the manifests.
func TestEquivalentYAMLCausesNoFindings(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for l, rewrites := range map[layout][]rewrite{configFile: configRewrites, staticPod: manifestRewrites} {
		for _, r := range rewrites {
			t.Run(string(l)+"/"+r.name, func(t *testing.T) {
				t.Parallel()
				m, file := usual(t, l), map[layout]string{configFile: "/etc/etcd.yml", staticPod: manifest}[l]
				text := regexp.MustCompile(r.old).ReplaceAllString(m.Read(file), r.with)
				if text == m.Read(file) {
					t.Fatal("nothing was rewritten")
				}
				m.Write(file, text)

				m.saysOnly(text, "before its first start", check.MemberStopped)
				m.comesUp()
				m.saysOnly(text, "while it runs")
				m.stop()
				m.Run("rm " + pki + "ca.crt")
				m.expect(diagnose, 4, "cannot start: "+pki+"ca.crt")
			})
		}
	}
}
