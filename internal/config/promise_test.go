package config

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

// TestPromise: configuration files and variables of released versions keep their
// meaning.
func TestPromise(t *testing.T) {
	file, environment := promise.Offer{}, promise.Offer{}
	for _, k := range keys {
		meaning := k.kind.name
		if k.def != "" {
			meaning += ", default " + k.def
		}
		file.Add(k.path, meaning)
		if k.flag != "" {
			environment.Add(k.env(), k.path)
		}
		if k.etcdctl != "" {
			environment.Add(k.etcdctl, k.path)
		}
	}
	promise.CheckFunc(t, "configuration", file, func(p promise.Promise) string {
		for path := p.Name; path != ""; path = parentOf(path) {
			if _, ok := replacedKeys[path]; ok {
				return "" // still valid: a warning names the successor
			}
		}
		switch meaning, ok := file[p.Name]; {
		case !ok:
			return "is gone"
		case meaning != p.Meaning && (meaning != "file" || p.Meaning != "text"): // files are checked, that is all
			return fmt.Sprintf("is now %q, and was %q", meaning, p.Meaning)
		}
		return ""
	})
	promise.Check(t, "variables", environment)
}

// parentOf returns the path of the section of a key.
func parentOf(path string) string {
	return strings.TrimSuffix(path[:max(0, strings.LastIndex(path, "."))], "[]")
}

// TestPromiseReleasedExamplesStillLoad: the examples of released versions are still valid, as are
// the configuration files that users have made from them.
func TestPromiseReleasedExamplesStillLoad(t *testing.T) {
	for _, file := range promise.Samples(t, "config.example.yaml", func() []byte {
		text, err := os.ReadFile(example)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}) {
		if _, _, err := Load(file, Overrides{}); err != nil {
			t.Errorf("a released version accepted this file: accept it, if needed with a warning that names the successor of a key:\n%v", err)
		}
	}
}
