package app

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// The order in which packages are initialised follows from their imports, so a new library can undo these savings.
func TestCommandStartsOnceAndCollectsNoGarbage(t *testing.T) {
	suite.Integration(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 1})

	cmd := suite.Command(t, build(t), "ctl", "get", "key", "--endpoints="+e.Endpoints()[0])
	cmd.Env = []string{"GODEBUG=inittrace=1,gctrace=1"}
	out, err := cmd.CombinedOutput()
	etcdtest.OK(t, err)

	if starts := strings.Count(string(out), "\ninit main @"); starts != 1 {
		t.Errorf("the program started %d times", starts)
	}
	if strings.Contains(string(out), "gc 1 @") {
		t.Errorf("the program collected garbage:\n%s", out)
	}
}

func TestHeapProfileHasSamplesIfProfilesAreServed(t *testing.T) {
	suite.Integration(t)
	e := etcdtest.New(t, etcdtest.Options{Members: 1})
	p := run(t, build(t), "--web.enable-pprof", "--endpoints="+e.Endpoints()[0])

	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, p.url+"/debug/pprof/heap?debug=1", nil)
	etcdtest.OK(t, err)
	response, err := http.DefaultClient.Do(request)
	etcdtest.OK(t, err)
	defer response.Body.Close()
	profile, err := io.ReadAll(response.Body)
	etcdtest.OK(t, err)

	// The first line ends with twice the sampling rate.
	if header, _, _ := strings.Cut(string(profile), "\n"); !strings.HasSuffix(header, "@ heap/1048576") {
		t.Errorf("the profile begins with %q", header)
	}
}
