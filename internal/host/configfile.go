package host

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Shape is the type of a value in the configuration file.
type Shape int

// The shapes of values.
const (
	Text Shape = iota
	Number
	Boolean
	List
	Section
	Null
	// Misplaced marks a key that is named after a flag but is in a place where etcd ignores it.
	Misplaced
)

// tlsSections maps each TLS section to the flag prefix for its keys (securityConfig in server/embed/config.go).
var tlsSections = map[string]string{"client-transport-security": "", "peer-transport-security": "peer-"}

var tlsKeys = []string{"cert-file", "key-file", "client-cert-file", "client-key-file", "client-cert-auth", "trusted-ca-file", "auto-tls"}

// fileOnlyKeys lists the keys that have no flag of the same name. They are not checked.
var fileOnlyKeys = []string{
	"socket-options", "discovery-config", "experimental-snapshot-catch-up-entries", "backend-bbolt-freelist-type",
	"allowed-cn", "allowed-hostname", "skip-client-san-verification",
}

// flagOnlySettings lists the flags that have no top-level key in the configuration file, at least in later versions.
// etcd ignores such a key, and we do not report it.
var flagOnlySettings = strings.Fields(`client-cert-allowed-hostname client-crl-file peer-cert-allowed-cn peer-cert-allowed-hostname peer-crl-file
	peer-skip-client-san-verification experimental-peer-skip-client-san-verification experimental-snapshot-catchup-entries
	raft-read-timeout raft-write-timeout socket-reuse-address socket-reuse-port config-file version
	discovery-cacert discovery-cert discovery-dial-timeout discovery-endpoints discovery-fallback discovery-insecure-skip-tls-verify
	discovery-insecure-transport discovery-keepalive-time discovery-keepalive-timeout discovery-key discovery-password
	discovery-request-timeout discovery-token discovery-user
	cluster-active-size cluster-remove-delay cluster-sync-interval config force max-result-buffer max-retry-attempts
	peer-election-timeout peer-heartbeat-interval retry-interval snapshot test.coverprofile test.outputdir v vv`)

// Keys parses the settings in an etcd configuration file. Any error other than [ErrUnsupportedYAML] explains
// why etcd would reject the file.
func Keys(file string, text []byte) (keys []Setting, err error) {
	top, err := ParseYAML(file, text)
	if err != nil {
		return nil, err
	}
	if shape := shapeOf(top); shape != Section && shape != Null {
		return nil, errors.New(file + " does not contain lines of the form key: value")
	}

	spellings := map[string]int{}
	for key, value := range Pairs(top) {
		name := strings.ToLower(key.Value)
		prefix, isTLS := tlsSections[name]
		if spellings[name]++; spellings[name] > 1 && (isTLS || KindOf(name) != "") {
			return nil, fmt.Errorf("%w: %s is set twice, with different spellings", ErrUnsupportedYAML, name)
		}

		if !isTLS {
			s := settingFromKey(file, key, value)
			if slices.Contains(tlsKeys, strings.TrimPrefix(s.Name, "peer-")) {
				s.Shape = Misplaced
			}
			if value.Anchor == "" || KindOf(s.Name) != "" { // Otherwise, the key only defines a YAML anchor for other keys.
				keys = append(keys, s)
			}
			continue
		}

		if shape := shapeOf(value); shape != Section && shape != Null {
			return nil, fmt.Errorf("%s (%s) has no nested keys", key.Value, Origin{File: file, Line: key.Line})
		}
		for key, value := range Pairs(value) {
			s := settingFromKey(file, key, value)
			if spellings[name+"."+s.Name]++; spellings[name+"."+s.Name] > 1 {
				s.Value = Value{}
			}
			if slices.Contains(tlsKeys, s.Name) {
				s.Name = prefix + s.Name
			} else if !slices.Contains(fileOnlyKeys, s.Name) {
				s.Shape = Misplaced
			}
			keys = append(keys, s)
		}
	}

	ignored := func(s Setting) bool {
		return slices.Contains(fileOnlyKeys, s.Name) || slices.Contains(flagOnlySettings, s.Name)
	}
	return limitSettings(slices.DeleteFunc(keys, ignored)), nil
}

// CanAppendKeys reports whether etcd would read a key appended to this configuration file. It would not if the
// file is JSON, has indented top-level keys, or ends its first document explicitly.
func CanAppendKeys(text []byte) bool {
	const value = "in the last line"
	keys, err := Keys("", slices.Concat(text, []byte("\nname: "+value+"\n")))
	return err == nil && len(keys) > 0 && keys[len(keys)-1].Value.Is(value)
}

// settingFromKey converts a YAML key and value to a Setting. The key is case-insensitive, because etcd decodes the
// file through encoding/json.
func settingFromKey(file string, key, value *yaml.Node) Setting {
	s := Setting{Name: strings.ToLower(key.Value), Written: key.Value, Form: Key, Origin: Origin{File: file, Line: key.Line}}
	if KindOf(s.Name) == "" {
		return s
	}

	text := value.Value
	switch s.Shape = shapeOf(value); {
	case value.Style&yaml.TaggedStyle != 0 && value.Tag != "!!str":
		return s
	case s.Shape == Number, s.Shape == Boolean && KindOf(s.Name) == Switch:
		asJSON, _ := json.Marshal(scalar(value)) // This fails only for infinity, which is not a valid integer anyway.
		text = string(asJSON)
	case s.Shape == List:
		text = strings.Join(lists.Map(value.Content, func(item *yaml.Node) string { return item.Value }), ",")
	}

	s.Value = Known(text)
	return s
}
