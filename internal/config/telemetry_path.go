package config

import (
	"errors"
	"fmt"
	"path"
	"strings"
)

// DefaultTelemetryPath is the default of api.telemetry_path.
// The path is a configuration key, and not only a flag, because render and the chart must know it.
const DefaultTelemetryPath = "/metrics"

// reservedPaths belong to other routes, with everything below them. Routes that are switched off count too, so
// that enabling a feature cannot make a path invalid. A test in package api compares the list with the routes.
var reservedPaths = []string{
	"/-/healthy", "/-/ready", "/-/reload", "/api", "/clusters", "/dashboards", "/debug/pprof", "/health", "/live",
	"/login", "/logout", "/probe", "/proxy", "/runbooks", "/sd", "/static",
}

// pathCharacters need no escaping in a URL, a route's pattern or a shell command.
const pathCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~/"

// checkTelemetryPath rejects a path that is malformed or belongs to another route.
func checkTelemetryPath(v any) error {
	given := v.(string)
	switch {
	case given == "/":
		return errors.New("is the path of the status page: use a path like /metrics")
	case !strings.HasPrefix(given, "/"):
		return errors.New("is not a path like /metrics: it must begin with a slash")
	case strings.Trim(given, pathCharacters) != "":
		return errors.New("is not a path like /metrics: use only ASCII letters, digits and the characters - . _ ~ /")
	case path.Clean(given) != given:
		return errors.New("is not a path like /metrics: it must not contain //, /./ or /../, or end with a slash")
	}

	for _, reserved := range reservedPaths {
		if strings.HasPrefix(given+"/", reserved+"/") {
			return fmt.Errorf("collides with the route %s: use a path like /metrics", reserved)
		}
	}
	return nil
}
