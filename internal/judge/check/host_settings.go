package check

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// This file mirrors parse and Validate in etcd's server/etcdmain/config.go and server/embed/config.go.

func (in *inspection) checkDefinition() {
	const maxFlaws = 20 // Limit the report: a file with more flaws is probably the wrong file.
	for _, f := range in.Flaws[:min(len(in.Flaws), maxFlaws)] {
		clause, mend := f.Text, singleStep("Correct "+f.Origin.String()+".")
		if f.Origin.File != "" {
			clause += " (" + f.Origin.String() + ")"
		}
		if f.Mend != "" {
			mend = singleStep(f.Mend)
		}

		if f.Fatal {
			in.addFlaw(DefinitionInvalid, preventsStart, mend, "%s", clause)
		} else {
			in.addFlaw(SettingIgnored, noOutage, mend, "%s", clause)
		}
	}

	for _, twin := range in.Twins {
		park := "mv " + display.ShellQuote(twin) + " " + platform.Parked + " --backup=numbered"
		in.addFlaw(SecondManifest, mayPreventStart, singleStep("Move the copy out of the kubelet's directory:", park),
			"%s defines the same pod as %s, and the kubelet may use either file, regardless of its extension", twin, in.Definition)
	}
}

// editSettingSteps returns a step that tells the user to change a setting and where that setting is defined.
func (in *inspection) editSettingSteps(s host.Setting, what string) []display.Step {
	text := what + " in " + s.Origin.String() + "."
	inGeneratedManifest := platform.Manages(in.Site) && s.Origin.File == in.Site.Manifest
	if file, _ := in.Settings.ConfigFile(); s.Origin.Line == 0 || inGeneratedManifest || in.Generated && file.Value.Is(s.Origin.File) {
		text = strings.TrimSuffix(what, ",") + "."
	}
	if s.Origin.Line == 0 || in.Site.Name != platform.Systemd && in.Site.Name != platform.Debian {
		text += " " + in.Site.Configure()
	}
	return singleStep(strings.TrimSpace(text))
}

// addRejectedSetting records a setting that etcd rejects, unless the running process proves our flag table wrong.
func (in *inspection) addRejectedSetting(id ID, s host.Setting, mend, format string, args ...any) {
	if !in.isProvenByProcess(s) {
		in.addFlaw(id, preventsStart, in.editSettingSteps(s, mend), format, args...)
	}
}

// isProvenByProcess reports whether the version of the next start is already running with a setting.
func (in *inspection) isProvenByProcess(s host.Setting) bool {
	if in.Process == nil || in.changesMinorVersion() || (s.Form == host.Key && in.Process.FileChanged) {
		return false
	}
	return slices.ContainsFunc(in.Process.Settings.All, func(running host.Setting) bool { return running.Written == s.Written && running.Value == s.Value })
}

// changesMinorVersion reports whether another minor version has been installed since the process started.
func (in *inspection) changesMinorVersion() bool {
	running := in.Process.Version
	if running == "" && in.identity.Live != nil && in.identity.Live.Status != nil {
		running = in.identity.Live.Status.Version
	}
	return running != "" && in.Version != "" && !strings.HasPrefix(running+".", in.Minor()+".")
}

// checkSettings validates the member's settings. It returns false if they are unknown or too broken for the
// other checks, which would then be evaluating defaults. etcd stops at the first invalid setting, but all of
// them are reported here.
func (in *inspection) checkSettings() (known bool) {
	if in.Settings.Presumed {
		return false
	}

	rejected := in.checkCommandLine()

	if setting, ok := in.Settings.ConfigFile(); ok {
		if file := in.Files["config-file"]; !in.checkFile(ConfigFileUnreadable, preventsStart, setting, file) {
			return false
		} else if file.Invalid != "" {
			in.addFlaw(ConfigFileUnreadable, preventsStart, singleStep("Correct the file at that position. Indent with spaces only."), "%s", file.Invalid)
			return false
		}
	}

	in.checkIgnored()
	rejected = append(rejected, in.checkValues(rejected)...)

	// A running member must not be told to restart with settings that etcd rejects.
	if slices.ContainsFunc(rejected, in.wouldMisleadChecks) || len(rejected) > 0 && in.Process != nil {
		in.checkAllTLSFiles()
		in.checkAbsentAddresses()
		return false
	}

	in.checkCombinations()
	in.checkTiming()
	return true
}

// checkValues returns the settings whose values etcd rejects, apart from those that are already reported.
func (in *inspection) checkValues(reported []host.Setting) (rejected []host.Setting) {
	for _, s := range in.Settings.Used() {
		if !in.readsSetting(s) || s.Value.Unknown() || slices.Contains(reported, s) {
			continue
		}

		before := len(in.flaws)
		text, _ := s.Value.Text()
		in.checkValue(s, text)
		if slices.ContainsFunc(in.flaws[before:], func(f flaw) bool { return f.effect == preventsStart }) {
			rejected = append(rejected, s)
		}
	}
	return rejected
}

// interdependentFlags matches the flags that other checks compare with each other or use to locate files and data.
var interdependentFlags = lazyregexp.New(`^name$|-(urls|dir|file|auth)$|tls|^initial-cluster$|^(discovery|heartbeat|election|auto-compaction-mode)`)

// wouldMisleadChecks reports whether the other checks would draw wrong conclusions from a rejected setting.
func (in *inspection) wouldMisleadChecks(s host.Setting) bool {
	meant := s.Name
	if host.KindOf(meant) == "" {
		meant = config.ClosestMatch(strings.ToLower(s.Name), host.FlagsOf(in.minorVersion()))
	}
	return s.Form == host.Operand || meant == "" || interdependentFlags.MatchString(meant)
}

// minorVersion returns the minor version to look up in the flag table, or "" if the member's flags are unknown.
func (in *inspection) minorVersion() string {
	if slices.Contains(host.KnownMinorVersions, in.Minor()) {
		return in.Minor()
	}
	return ""
}

// newerThan reports whether the member is known to have the flags of a later minor version.
func (in *inspection) newerThan(minor string) bool {
	return slices.Index(host.KnownMinorVersions, in.minorVersion()) > slices.Index(host.KnownMinorVersions, minor)
}

func (in *inspection) hasFlag(flag string) bool {
	minors := host.VersionsWithFlag(flag)
	return len(minors) > 0 && (in.minorVersion() == "" || slices.Contains(minors, in.minorVersion()))
}

const nextVersionFlag = "next-cluster-version-compatible"

// flagsOnlyInV34 lists the flags of etcd 3.4.45 that appear neither in 3.5 nor in the 3.4 help text behind our flag
// table. Their values are not checked.
var flagsOnlyInV34 = []string{"log-output", nextVersionFlag}

// lacksFlag reports whether the member's version certainly does not support a flag. Our flag table is based on an
// early 3.4 release, and later 3.4 releases gained flags from 3.5.
func (in *inspection) lacksFlag(flag string) bool {
	if slices.Contains(flagsOnlyInV34, flag) {
		return in.newerThan("3.4")
	}

	newer := in.Version != "" && in.minorVersion() == ""
	return !in.hasFlag(flag) && !newer && (in.minorVersion() != "3.4" || !slices.Contains(host.VersionsWithFlag(flag), "3.5"))
}

// readsSetting reports whether the member's version certainly uses a setting. etcd rejects an unknown flag, but
// ignores an unknown environment variable or configuration key.
func (in *inspection) readsSetting(s host.Setting) bool {
	switch minors := host.VersionsThatRead(s); {
	case in.minorVersion() != "":
		return slices.Contains(minors, in.minorVersion())
	case s.Form == host.Flag:
		return len(minors) > 0
	default:
		return len(minors) == len(host.KnownMinorVersions)
	}
}

// unknownSettingHint suggests what an unknown setting was meant to be, written in the same form (flag, variable or key). It
// returns "" if it has no suggestion.
func (in *inspection) unknownSettingHint(s host.Setting) string {
	spell := func(flag string) string { return s.Form.Write(flag, "") }

	stable, minors := strings.TrimPrefix(s.Name, "experimental-"), host.VersionsWithFlag(s.Name)
	switch near := config.ClosestMatch(strings.ToLower(s.Name), host.FlagsOf(in.minorVersion())); {
	case stable != s.Name && in.hasFlag(stable):
		return "; it is now called " + spell(stable)
	case len(minors) > 0 && stable != s.Name && in.newerThan(minors[0]):
		return "; only " + display.List(minors) + " had it, and " + spell("feature-gates") + " has replaced most such switches"
	case len(minors) > 0:
		return "; it exists in " + display.List(minors)
	case near != "":
		return "; the closest match is " + spell(near)
	}
	return ""
}

func (in *inspection) versionLabel() string { return strings.TrimSpace("etcd " + in.minorVersion()) }

// systemdDirective matches the start of a directive or a section header in a systemd unit.
var systemdDirective = lazyregexp.New(`^[A-Z][a-z]\w+=|^\[[A-Z]\w+\]$`)

// checkCommandLine returns the arguments that would make etcd exit. It skips stray arguments after a rejected
// one, which may have caused them.
func (in *inspection) checkCommandLine() (rejected []host.Setting) {
	_, fromFile := in.Settings.ConfigFile()
	var previous host.Setting
	for _, s := range in.Settings.All {
		before := len(in.flaws)
		text, _ := s.Value.Text()
		v, variableToo := lists.Find(in.Settings.All, func(v host.Setting) bool { return v.Form == host.Variable && v.Name == s.Name })
		switch {
		case s.Form == host.Operand && len(rejected) == 0 && systemdDirective.MatchString(text):
			in.addRejectedSetting(FlagUnknown, s, "Remove the backslash from the end of the preceding line",
				"the line before %v ends with a backslash, so %s has become an argument to etcd", s.Origin, systemdDirective.FindString(text))
		case s.Form == host.Operand && host.KindOf(previous.Name) == host.Switch && typeProblem(s, text, host.Switch) == "":
			in.addRejectedSetting(FlagUnknown, s, "Join them with =",
				"the value of %v follows a space, but a boolean flag accepts a value only after =", previous)
		case s.Form == host.Operand && len(rejected) == 0:
			in.addRejectedSetting(FlagUnknown, s, "Remove that argument, or write it as --name=value", "an argument in %v is not a flag%s", s.Origin, quoteUnlessSecret(s, previous))
		case s.Form != host.Flag:
		case in.lacksFlag(s.Name):
			written := s.Written
			if i := strings.IndexAny(written, " \t"); i >= 0 { // The argument includes a value, which may be a secret.
				in.addRejectedSetting(FlagUnknown, s, "Join the flag and its value with =", "%s (%v) has a space before its value", written[:i], s.Origin)
				break
			}
			in.addRejectedSetting(FlagUnknown, s, "Correct or remove "+written, "%s has no flag %v%s", in.versionLabel(), s, in.unknownSettingHint(s))
		case s.NoValue && in.hasFlag(s.Name):
			in.addRejectedSetting(SettingInvalid, s, "Give "+s.Written+" a value", "%v has no value", s)
		case variableToo && !fromFile && !v.Value.Unknown() && in.readsSetting(v):
			in.addRejectedSetting(VariableConflicts, s, "Remove either "+v.String()+" or "+s.Written, "it has both %v and %v, which etcd rejects", s, v)
		}

		if len(in.flaws) > before {
			rejected = append(rejected, s)
		}
		previous = s
	}
	return rejected
}

// quoteUnlessSecret formats a stray argument for a message, or returns "" if the argument may be a secret.
func quoteUnlessSecret(s, previous host.Setting) string {
	text := s.Value.String()
	if previous.Quoted() == host.SecretPlaceholder || strings.Contains(text, "password") || strings.Contains(text, "token") {
		return ""
	}
	return ": " + config.Quote(text)
}

func (in *inspection) checkIgnored() {
	file, fromFile := in.Settings.ConfigFile()
	var beside []host.Setting
	for _, s := range in.Settings.All {
		used, inFile := in.Settings.Lookup(s.Name)
		switch {
		case s.Name == "config-file", s.Form == host.Operand, s.Form == host.Variable && (s.Name == "version" || !s.Value.Present()):
		case s.Form == host.Variable && !in.hasFlag(s.Name) && in.unknownSettingHint(s) == "": // Platforms and images define such variables for their own scripts.
		case s.Shape == host.Misplaced:
			in.addFlaw(SettingIgnored, noOutage, in.editSettingSteps(s, "Move or rename it"), "etcd ignores %v in that position. "+
				"TLS keys, and only TLS keys, belong under client-transport-security and peer-transport-security, without the peer- prefix", s)
		case s.Form != host.Flag && in.lacksFlag(s.Name) && !in.InContainer:
			in.addFlaw(SettingIgnored, noOutage, in.withDataDirWarning(in.editSettingSteps(s, "Correct or remove "+s.Written), s),
				"%s ignores %v, which it does not recognise%s", in.versionLabel(), s, in.unknownSettingHint(s))
		case fromFile && s.Form != host.Key && in.hasFlag(s.Name) && (!inFile || used.Value.Differs(s.Value)):
			beside = append(beside, s)
		}
	}

	if len(beside) > 0 {
		step := "Move these settings into " + file.Value.String() + ", or remove them."
		if slices.ContainsFunc(beside, func(s host.Setting) bool { return s.Name == host.ForceNewCluster }) {
			step += " Do not write " + host.ForceNewCluster + " there: it removes all other members."
		}
		in.addFlaw(SettingIgnored, noOutage, in.withDataDirWarning(singleStep(step), beside...),
			"etcd ignores %s because it reads all settings from its configuration file %s", listOfSettings(beside), file.Value)
	}
}

// withDataDirWarning adds a warning to a step that activates ignored settings, if those settings could change the
// data directory.
func (in *inspection) withDataDirWarning(mend []display.Step, ignored ...host.Setting) []display.Step {
	byName := in.Settings.Get("data-dir").Origin.File == host.Default
	namesPath := func(s host.Setting) bool {
		return strings.HasSuffix(strings.ToLower(s.Name), "dir") || (byName && s.Name == "name")
	}
	if in.Data.HasLog && slices.ContainsFunc(ignored, namesPath) {
		mend[0].Text = "First check which directory contains the right data: " +
			"with a different path, the member leaves the data in " + in.Data.Name + " behind. " + mend[0].Text
	}
	return mend
}
