package logs

import "regexp"

// fatalLevel matches that level in the formats of logrus, JSON loggers and klog.
var fatalLevel = regexp.MustCompile(`^(time="[^"]*" level=fatal |FATA\[|\{.*"level":"fatal"|F\d{4} \d\d:)`)

// FatalLines returns the last fatal line of the program around etcd, such as k3s, if there is one. That line
// need not be about etcd, so it is also known if Report fails.
func (a *Analysis) FatalLines() []string {
	if a.fatalLine == "" {
		return nil
	}
	return []string{printable(a.fatalLine)}
}
