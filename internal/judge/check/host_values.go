package check

import (
	"crypto/tls"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// validFlagValues lists the valid values of each flag that accepts only a fixed set.
var validFlagValues = map[string]struct {
	id     ID
	values []string
}{
	"initial-cluster-state": {SettingInvalid, []string{"new", "existing"}},
	"auto-compaction-mode":  {SettingInvalid, []string{"periodic", "revision"}},
	"logger":                {LoggingInvalid, []string{"zap", "capnslog"}},
	"log-level":             {LoggingInvalid, []string{"debug", "info", "warn", "warning", "error", "dpanic", "panic", "fatal"}},
	"tls-min-version":       {TLSSettingsInvalid, []string{"TLS1.2", "TLS1.3"}},
	"tls-max-version":       {TLSSettingsInvalid, []string{"TLS1.2", "TLS1.3"}},
}

func (in *inspection) checkValue(s host.Setting, value string) {
	invalid := func(id ID, why string) {
		in.addRejectedSetting(id, s, "Correct "+s.Written, "%v is %s, %s", s, s.Quoted(), why)
	}

	kind, choice := host.KindOf(s.Name), validFlagValues[s.Name]
	if strings.HasSuffix(s.Name, "-urls") { // In the configuration file, a list of URLs is a single string.
		kind = host.URLs
	}
	if why := typeProblem(s, value, kind); why != "" {
		invalid(SettingInvalid, why)
		return
	}

	switch {
	case value == "" && (s.Form == host.Key || kind != host.URLs):
	case kind == host.URLs && s.Name != "cors":
		for text := range strings.SplitSeq(value, ",") {
			if why := urlProblem(s.Name, text); why != "" && value != "" {
				in.addRejectedSetting(URLInvalid, s, "Correct "+s.Written, "%s in %v %s", config.Quote(text), s, why)
			}
		}
	case choice.values != nil && !slices.Contains(choice.values, value) && (s.Name != "log-level" || !slices.Contains(choice.values, strings.ToLower(value))):
		invalid(choice.id, "but must be one of "+strings.Join(slices.DeleteFunc(slices.Clone(choice.values), isOutdatedChoice), ", "))
	case s.Name == "auto-compaction-retention" && !isRetention(value):
		invalid(SettingInvalid, "but must be a number of hours or revisions, or a duration such as 30m")
	case s.Name == "auth-token" && !isTokenProvider(value):
		invalid(TokenSettingsInvalid, "but must be simple, or jwt with sign-method and keys")
	case s.Name == "feature-gates":
		in.checkGates(s, value)
	case s.Name == "cipher-suites":
		for name := range strings.SplitSeq(value, ",") {
			if !isCipherSuite(name) {
				in.addRejectedSetting(TLSSettingsInvalid, s, "Correct "+s.Written,
					"%v contains %s, which is not a Go cipher suite name", s, config.Quote(name))
			}
		}
	}
}

// knownFeatureGates lists the feature gates in server/features/etcd_gate.go of etcd 3.7. Patch releases add more, so an
// unknown gate is not necessarily an error.
var knownFeatureGates = []string{
	"AllAlpha", "AllBeta", "CompactHashCheck", "FastLeaseKeepAlive", "InitialCorruptCheck", "LeaseCheckpoint", "LeaseCheckpointPersist",
	"PriorityRequest", "SetMemberLocalAddr", "StopGRPCServiceOnDefrag", "TxnModeWriteWithSharedBuffer",
}

func (in *inspection) checkGates(s host.Setting, list string) {
	for entry := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		gate, value, _ := strings.Cut(entry, "=")
		if _, err := strconv.ParseBool(strings.TrimSpace(value)); err != nil {
			in.addRejectedSetting(SettingInvalid, s, "Correct "+s.Written, "%v contains %s without =true or =false", s, config.Quote(entry))
		} else if !slices.Contains(knownFeatureGates, strings.TrimSpace(gate)) && !in.isProvenByProcess(s) {
			in.addFlaw(FlagUnknown, mayPreventStart, in.editSettingSteps(s, "Correct "+s.Written),
				"%v contains %s, which etcd 3.7 does not recognise", s, config.Quote(gate))
		}
	}
}

func isTokenProvider(value string) bool {
	kind, options, _ := strings.Cut(value, ",")
	return kind == "simple" || kind == "jwt" && strings.Contains(options, "sign-method=") && strings.Contains(options, "-key=")
}

func isOutdatedChoice(value string) bool {
	return value == "capnslog" || value == "warning" || value == "dpanic"
}

// typeProblem explains why a value does not match its flag's type, or returns "" if it matches. etcd parses the
// configuration file through JSON, so a duration must be a number and strings are not converted to other
// types.
func typeProblem(s host.Setting, value string, kind host.Kind) string {
	_, notSwitch := strconv.ParseBool(value)
	_, notInteger := strconv.ParseInt(value, 0, 64)
	_, notUnsigned := strconv.ParseUint(value, 0, 64)
	_, notDuration := time.ParseDuration(value)

	if s.Form == host.Key {
		list := slices.Contains([]string{"log-outputs", "cipher-suites"}, s.Name)
		switch {
		case kind == host.Switch && s.Shape != host.Boolean:
			return "but must be true or false, without quotes"
		case (kind == host.Integer || kind == host.Unsigned) && s.Shape != host.Number, kind == host.Unsigned && strings.HasPrefix(value, "-"):
			return "but must be a whole number, without quotes or a unit"
		case kind == host.Duration && s.Shape != host.Number:
			return "but in this file a duration is a number of nanoseconds"
		case (kind == host.Other || kind == host.URLs) && !list && s.Shape == host.Number:
			return "but must be in quotes, because it is a string"
		case list && s.Shape != host.List:
			return "but must be a list, as in [a, b]"
		case !list && (s.Shape == host.List || s.Shape == host.Section):
			return "but must be a single comma-separated string"
		}
		return ""
	}

	switch {
	case kind == host.Switch && notSwitch != nil:
		return "but must be true or false"
	case kind == host.Integer && notInteger != nil, kind == host.Unsigned && notUnsigned != nil:
		return "but must be a whole number, without a unit"
	case kind == host.Duration && notDuration != nil:
		return "but must be a duration such as 5s"
	}
	return ""
}

func urlProblem(flag, text string) string {
	u, err := host.ParseURL(text)
	if err != nil {
		return err.Error()
	}

	_, isAddress := u.Socket()
	_, badPort := strconv.ParseUint(u.Port, 10, 16)
	switch listens := slices.Contains(host.ListenFlags, flag); {
	case u.Unix():
	case u.Host == "" && listens:
		return "has no address; use 0.0.0.0 for all addresses"
	case u.Host == "":
		return "has no host"
	case listens && badPort != nil && u.Port != "":
		return "has no valid port"
	case listens && !isAddress && u.Port != "":
		return "has a host name, but etcd can only listen on an IP address or localhost"
	}
	return ""
}

func isRetention(value string) bool {
	hours, err := strconv.Atoi(value)
	_, notDuration := time.ParseDuration(value)
	return err == nil && hours >= 0 || notDuration == nil
}

func isCipherSuite(name string) bool {
	return slices.ContainsFunc(slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()), func(c *tls.CipherSuite) bool {
		return c.Name == name || c.Name == name+"_SHA256" && strings.HasSuffix(name, "POLY1305")
	})
}

func (in *inspection) checkCombinations() {
	settings := in.Settings
	listen, _ := settings.Lookup("listen-client-urls")
	if _, advertises := settings.Lookup("advertise-client-urls"); listen.Value.Present() && !advertises && listen.Form != host.Key && !settings.Partial {
		missing := listen.Form.Write(advertiseClientURLsFlag, "")
		in.addRejectedSetting(URLInvalid, listen, "Add "+missing+" next to it, with an address that clients can reach,",
			"%v needs %s, which is not set", listen, missing)
	}

	initial := settings.Get("initial-cluster")
	for _, name := range []string{"discovery", "discovery-srv", "discovery-endpoints"} {
		if other := settings.Get(name); hasCustomInitialCluster(initial) && other.Value.Present() && in.readsSetting(other) {
			in.addRejectedSetting(SettingsConflict, other, "Remove one of them", "it has both %v and %v, which are mutually exclusive", initial, other)
		}
	}

	// In 3.5, the compaction mode has a default only on the command line. Without a mode, etcd ignores a
	// plain number but rejects a duration.
	retention := settings.Get("auto-compaction-retention")
	period, err := time.ParseDuration(settings.Value(retention.Name))
	compacts := err == nil && period != 0
	if in.minorVersion() == "3.5" && retention.Form == host.Key && compacts && settings.Get("auto-compaction-mode").Value.Absent() {
		in.addRejectedSetting(SettingsConflict, retention,
			"Add auto-compaction-mode: periodic next to it", "%v needs auto-compaction-mode, which is not set", retention)
	}

	ciphers, oldest := settings.Get("cipher-suites"), settings.Get("tls-min-version")
	onlyNewest := oldest.Value.Is("TLS1.3") && in.readsSetting(oldest)
	if onlyNewest && ciphers.Value.Present() {
		in.addRejectedSetting(TLSSettingsInvalid, ciphers, "Remove "+ciphers.Written, "%v applies only to TLS1.2, which %v rules out", ciphers, oldest)
	}
	if newest := settings.Get("tls-max-version"); onlyNewest && newest.Value.Is("TLS1.2") {
		in.addRejectedSetting(TLSSettingsInvalid, newest, "Correct "+newest.Written, "%v is lower than %v", newest, oldest)
	}
}

func (in *inspection) checkTiming() {
	heartbeat, election := in.Settings.Get("heartbeat-interval"), in.Settings.Get("election-timeout")
	beat, err := strconv.ParseUint(in.Settings.Value(heartbeat.Name), 0, 32)
	timeout, timeoutErr := strconv.ParseUint(in.Settings.Value(election.Name), 0, 32)
	if err != nil || timeoutErr != nil {
		return
	}

	if beat == 0 || timeout < 5*beat || timeout > 50_000 {
		in.addFlaw(TimingInvalid, preventsStart, nil, "%v is %d and %v is %d, but the timeout must be at least five times the interval, and at most 50000",
			heartbeat, beat, election, timeout)
	}
}
