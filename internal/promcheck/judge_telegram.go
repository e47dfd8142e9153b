package promcheck

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
)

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
