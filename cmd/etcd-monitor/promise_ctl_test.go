package main

import (
	"os"
	"regexp"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/promise"
)

// inHelp matches a command or a flag in the help of etcdctl.
var inHelp = regexp.MustCompile(`(?m)^ +(?:-\w, )?((?:--)?[a-z][a-z-]+) `)

// addCommandsOfCtl adds the commands of ctl: our own with their flags, and the names of
// those of etcdctl.
func addCommandsOfCtl(t *testing.T, o promise.Offer) {
	for _, c := range ctl.Commands() {
		addCommand(o, c)
	}
	own, _ := ctl.GlobalFlags()
	for _, f := range own {
		o.Add("ctl --"+f.Name, "")
	}
	for _, help := range []string{"help", "options"} {
		got := runAs(t, os.Environ(), "", "etcdctl", help)
		if got.code != 0 {
			t.Fatalf("etcdctl %s: %d, %s", help, got.code, got.errs)
		}
		for _, m := range inHelp.FindAllStringSubmatch(got.out, -1) {
			o.Add("ctl "+m[1], "")
		}
	}
}
