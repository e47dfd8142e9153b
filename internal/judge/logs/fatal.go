package logs

import "github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"

// fatalLevel matches a fatal log line in the format of logrus, a JSON logger or klog.
var fatalLevel = lazyregexp.New(`^(time="[^"]*" level=fatal |FATA\[|\{.*"level":"fatal"|F\d{4} \d\d:)`)

// FatalLines returns the last fatal line, if any, of the program that embeds etcd, such as k3s. The line need
// not concern etcd, so it is available even if Report fails.
func (a *Analysis) FatalLines() []string {
	if a.fatalLine == "" {
		return nil
	}
	return []string{printable(a.fatalLine)}
}
