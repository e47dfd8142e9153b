package promcheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// judgeGlobalConflicts reports global settings that lose the messages of our receivers, or leak through them.
func (j *judgement) judgeGlobalConflicts() {
	for _, c := range j.routing.value.conflicts {
		j.addFinding(Finding{Code: codeGlobalConflict, Severity: criticalIf(!c.MayBeHarmless), Text: c.Harm, Advice: c.Remedy}, sanitize(c.Receiver))
	}
}

// judgeTemplates reports receivers of bundled alerts that call templates which Alertmanager may lack. It accepts such
// a configuration, and fails only when it sends.
func (j *judgement) judgeTemplates() {
	globs := j.routing.value.Templates
	if slices.ContainsFunc(globs, isBundledGlob) {
		return
	}

	finding := Finding{
		Code: codeTemplatesMissing, Severity: cluster.Critical,
		Text:   "These receivers use the bundled message, but Alertmanager loads no templates, so they send nothing.",
		Advice: "Copy `templates` from additions.yml into Alertmanager's configuration, and reload it.",
	}
	if len(globs) > 0 { // What the files define cannot be seen from here.
		finding.Severity = Info
		finding.Text = "These receivers send nothing without the bundled templates, and Alertmanager's `templates` does not name their usual place."
		finding.Advice = "Unless you have copied them elsewhere, add the entry from additions.yml. `etcd-monitor check alertmanager FILE` tells for certain."
	}

	for _, r := range slices.Concat(j.report.Routes, j.report.OtherRoutes) {
		for _, receiver := range filter(r.Receivers, j.routing.value.needsBundledTemplates) {
			j.addFinding(finding, sanitize(receiver.Name))
		}
	}
}

// isBundledGlob reports whether an entry of `templates` is one that render or the chart writes.
func isBundledGlob(glob string) bool {
	return strings.HasSuffix("/"+glob, "/templates/*.tmpl") || glob == "/etc/alertmanager/config/*.tmpl"
}

// needsBundledTemplates is false for the chart's receivers, which define the templates where they call them.
func (r routing) needsBundledTemplates(receiver Receiver) bool {
	settings := fmt.Sprint(r.receiver(receiver.Name))
	return strings.Contains(settings, `template "etcd.`) && !strings.Contains(settings, `define "etcd.`)
}

// judgeTelegram reports receivers of bundled alerts that use the default Telegram message. They may get an
// error instead of a notification if the message is too long.
func (j *judgement) judgeTelegram() {
	for _, r := range slices.Concat(j.report.Routes, j.report.OtherRoutes) {
		for _, receiver := range filter(r.Receivers, j.routing.value.usesTelegramDefault) {
			j.addFinding(Finding{
				Code: codeTelegramDefaultMessage, Severity: Info,
				Text:   "These receivers use the default Telegram message. If it exceeds 4096 characters, the alerts in it can be lost.",
				Advice: "Set `message` and `parse_mode` as in " + docs.URL + "alerting.md#telegram.",
			}, sanitize(receiver.Name))
		}
	}
}

// usesTelegramDefault reports whether a receiver sends to Telegram with the default message template.
func (r routing) usesTelegramDefault(receiver Receiver) bool {
	configs, _ := r.receiver(receiver.Name)["telegram_configs"].([]any)
	return slices.ContainsFunc(configs, func(config any) bool {
		settings, _ := config.(map[string]any)
		message, _ := settings["message"].(string)
		return message == "" || strings.Contains(message, "telegram.default.message")
	})
}
