package etcdtest

import (
	"os"
	"slices"
	"strings"
)

// unsetClusterEnv unsets the environment variables that could point a test at the user's real cluster or
// credentials. It does nothing in a subprocess started by a test, which keeps the variables that the test
// gave it.
func unsetClusterEnv() {
	startedByGoTest := slices.Contains(os.Args, "-test.paniconexit0")
	if !startedByGoTest {
		return
	}

	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		namesCluster := strings.HasPrefix(name, "ETCDCTL_") || name == "ETCD_MONITOR_ENDPOINTS" || name == "ETCD_MONITOR_CONFIG_FILE"
		if !namesCluster {
			continue
		}
		if err := os.Unsetenv(name); err != nil {
			fatal(err)
		}
	}
}
