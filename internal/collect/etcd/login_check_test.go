package etcd

import (
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// A login counts as unused once authentication is turned off, although etcd accepts the old token.
func TestLoginIsReportedUnusedOnceAuthIsOff(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1, Auth: etcdtest.Auth{RootPassword: "secret"}})
	d, err := NewDialer(Options{Cluster: config.Cluster{DialTimeout: time.Minute, Auth: config.Auth{Username: "root", Password: "secret"}}, LocalTimeout: time.Minute})
	etcdtest.OK(t, err)
	t.Cleanup(d.Close)
	c, err := d.Dial(Address{URL: e.Endpoints()[0]})
	etcdtest.OK(t, err)
	t.Cleanup(c.Close)

	unused := func() bool {
		c.CheckLogin(t.Context())
		read := c.ConfirmingRead(t.Context())
		if !read.Confirmed() {
			t.Fatalf("the read failed: %v", read.Failure)
		}
		return read.LoginUnused
	}
	if unused() || c.LoginCheckDue() {
		t.Error("the login counts as unused, or is checked again, right after etcd has asked for it")
	}

	c.login.mu.Lock()
	c.login.tried = time.Now().Add(-loginRecheck)
	c.login.mu.Unlock()
	if first, second := c.LoginCheckDue(), c.LoginCheckDue(); !first || second || unused() {
		t.Errorf("minutes later, checks are due: %t, %t; want one, which finds the login in use", first, second)
	}

	_, err = e.Client(t, e.Endpoints()...).AuthDisable(t.Context())
	etcdtest.OK(t, err)
	if !unused() {
		t.Error("the login counts as used, although authentication is off")
	}
}
