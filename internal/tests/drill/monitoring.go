package drill

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Exporter is a site's etcd-monitor process, which the runbooks refer to as $MONITOR.
type Exporter struct {
	URL string

	site  *Site
	flags []string
	cmd   *exec.Cmd // nil while it is stopped
}

// StartExporter starts the site's exporter with the given flags. Without flags, the exporter monitors the
// site's cluster, which must not require a certificate or a login. It is called automatically for the first
// command that mentions $MONITOR.
func (s *Site) StartExporter(flags ...string) *Exporter {
	s.T.Helper()
	if len(flags) == 0 {
		flags = []string{"--endpoints=" + strings.Join(s.Cluster.Endpoints(), ","), "--metrics-interval=1s"}
	}

	address := freeport.For(s.T)
	e := &Exporter{URL: "http://" + address, site: s, flags: append([]string{"--web.listen-address=" + address}, flags...)}
	s.exporter = e
	s.T.Cleanup(e.Kill)
	etcdtest.OK(s.T, e.start())
	s.Machine(1).Run("export MONITOR=" + e.URL)
	return e
}

func (e *Exporter) start() error {
	e.cmd = exec.CommandContext(context.Background(), filepath.Join(exporterDir, "etcd-monitor"), e.flags...)
	e.cmd.Dir, e.cmd.Env = e.site.Dir, e.site.env
	if err := etcdtest.StartCommand(e.cmd); err != nil {
		e.cmd = nil
		return err
	}
	return retryUntilSuccess(e.site.T.Context(), func(ctx context.Context) error {
		_, err := get(ctx, e.URL+"/-/ready")
		return err
	})
}

// Kill kills the exporter and waits for it to exit.
func (e *Exporter) Kill() {
	if e.cmd != nil {
		_ = e.cmd.Process.Kill()
		_ = e.cmd.Wait() // the error only reports the kill signal
		e.cmd = nil
	}
}

// Await polls the exporter's page at path, such as /metrics, until wanted returns true for it.
func (e *Exporter) Await(what, path string, wanted func(page string) bool) {
	e.site.T.Helper()
	e.site.Eventually(what, func(ctx context.Context) error {
		page, err := get(ctx, e.URL+path)
		if err == nil && !wanted(page) {
			err = fmt.Errorf("%s has:\n%s", path, page)
		}
		return err
	})
}

// controlExporterUnit emulates systemctl commands for the etcd-monitor unit.
func (s *Site) controlExporterUnit(args string) error {
	switch e := s.exporter; {
	case e != nil && args == "status etcd-monitor" && e.cmd == nil:
		return errInactive
	case e != nil && args == "status etcd-monitor":
		return nil
	case e != nil && args == "restart etcd-monitor":
		e.Kill()
		return e.start()
	}
	return fmt.Errorf("no stand-in for: systemctl %s", args)
}

// startMonitoringFor starts the exporter, Prometheus or Alertmanager if the command refers to it and it has not been started yet.
func (s *Site) startMonitoringFor(command string) {
	s.T.Helper()
	if strings.Contains(command, "$MONITOR") && s.exporter == nil {
		s.StartExporter()
	}
	if strings.Contains(command, "$PROM") && s.prometheus == "" {
		s.StartPrometheus()
	}
	if strings.HasPrefix(command, "amtool ") && s.placeholders[exampleAlertmanager] == "" {
		file := s.WriteFile("alertmanager.yml", "{route: {receiver: nobody}, receivers: [{name: nobody}]}")
		s.UseAlertmanager(alerttest.Run(s.T, buildtest.Tool(s.T, "alertmanager"), file).URL)
	}
}

const exampleAlertmanager = "http://alertmanager.example.com:9093"

// UseAlertmanager installs amtool, and points the manual's commands to the Alertmanager at url.
func (s *Site) UseAlertmanager(url string) {
	s.T.Helper()
	s.Set(exampleAlertmanager, url)
	s.Machine(1).Run("PATH=" + filepath.Dir(buildtest.Tool(s.T, "amtool")) + string(os.PathListSeparator) + "$PATH")
}

// StartPrometheus starts the site's Prometheus, which the runbooks call $PROM. It scrapes the members every
// second.
func (s *Site) StartPrometheus() {
	s.T.Helper()
	var targets []string
	for _, m := range s.Machines() {
		targets = append(targets, `"`+m.Endpoint()+`"`)
	}
	file := s.WriteFile("prometheus.yml", "scrape_configs: [{job_name: etcd, scrape_interval: 1s, static_configs: [{targets: ["+strings.Join(targets, ",")+"]}]}]")

	address := freeport.For(s.T)
	cmd := suite.Command(s.T, buildtest.Tool(s.T, "prometheus"), "--config.file="+file, "--web.listen-address="+address)
	cmd.Dir = s.Dir
	etcdtest.OK(s.T, etcdtest.StartCommand(cmd))
	s.T.Cleanup(func() { _ = cmd.Wait() }) // the process is killed when the test ends

	s.prometheus = "http://" + address
	s.Eventually("Prometheus is ready", func(ctx context.Context) error {
		_, err := get(ctx, s.prometheus+"/-/ready")
		return err
	})
	promtool := filepath.Dir(buildtest.Tool(s.T, "promtool"))
	s.Machine(1).Run("export PROM="+s.prometheus, "PATH="+promtool+string(os.PathListSeparator)+"$PATH")
}

func get(ctx context.Context, url string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", url, response.Status, body)
	}
	return string(body), err
}
