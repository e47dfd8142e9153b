package routing

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/yamlnode"
)

// bodyKeys lists, for each integration that gets the bundled message, the settings that make a body. One of them is
// enough: a mail program would show our HTML in place of the site's text. The chart's _messages.tpl has the same list.
var bodyKeys = map[string][]string{
	"slack_configs":     {"text", "message_text"},
	"pagerduty_configs": {"description", "details.firing"},
	"email_configs":     {"text", "html"},
}

// TelegramMessage is sent as plain text, which Alertmanager truncates. It replaces a long message with markup by an
// error. The Prometheus Operator cannot ask for plain text, so the message must also fit as HTML.
const TelegramMessage = `{{ template "etcd.title" . }}` + "\n\n" + `{{ template "etcd.chat.text" . }}`

// addressKeys are the settings of the bundled receivers that say who sends and who receives. All others are the message.
var addressKeys = []string{"channel", "username", "routing_key_file", "to"}

// bundledMessages returns copies of the messages in the bundled receivers, by integration.
func bundledMessages(top *yaml.Node) map[string]*yaml.Node {
	messages := map[string]*yaml.Node{}
	for _, receiver := range yamlnode.Items(yamlnode.Get(top, "receivers")) {
		for integration := range bodyKeys {
			if entries := yamlnode.Items(yamlnode.Get(receiver, integration)); len(entries) > 0 {
				messages[integration] = yamlnode.Expand(entries[0])
				yamlnode.Drop(messages[integration], addressKeys...)
			}
		}
	}
	return messages
}

// addMessages gives the bundled message to those entries of a site's receiver that have no body of their own.
func addMessages(receiver *yaml.Node, messages map[string]*yaml.Node) {
	for integration, message := range messages {
		for _, entry := range yamlnode.Present(yamlnode.Get(receiver, integration)) {
			isSet := func(key string) bool {
				if detail, ok := strings.CutPrefix(key, "details."); ok {
					return yamlnode.Get(yamlnode.Get(entry, "details"), detail) != nil
				}
				return yamlnode.Get(entry, key) != nil
			}
			if !slices.ContainsFunc(bodyKeys[integration], isSet) {
				addMissing(entry, message)
				entry.Style = 0 // In flow style, the whole message would be one line.
			}
		}
	}

	for _, entry := range yamlnode.Present(yamlnode.Get(receiver, "telegram_configs")) {
		if yamlnode.Text(entry, "message") == "" {
			yamlnode.Set(entry, "message", TelegramMessage)
			yamlnode.Set(entry, "parse_mode", "")
		}
	}
}

// addMissing copies the settings that a mapping lacks. It ignores case, because Alertmanager does so in the names of
// mail headers, and refuses to start if one is repeated.
func addMissing(own, defaults *yaml.Node) {
	given := map[string]*yaml.Node{}
	yamlnode.Each(own, "", func(key, value *yaml.Node, _ string) {
		if !yamlnode.IsNull(value) {
			given[strings.ToLower(key.Value)] = value
		}
	})

	yamlnode.Each(defaults, "", func(key, value *yaml.Node, _ string) {
		switch set := given[strings.ToLower(key.Value)]; {
		case set == nil:
			yamlnode.Set(own, key.Value, yamlnode.Clone(value))
		case set.Kind == yaml.MappingNode:
			addMissing(set, value)
		}
	})
}
