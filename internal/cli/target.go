package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// CheckTarget returns a usage error if a flag that chooses the cluster is empty, as it is if a shell variable is unset.
// The command would otherwise act on the default cluster. Another flag can name the cluster instead, but an environment
// variable cannot, because it may have been exported for another one.
func (in *Input) CheckTarget() error {
	isSet := func(flag string) bool { return in.Value(flag) != "" }
	hasEndpoint := slices.ContainsFunc(in.flags, func(f GivenFlag) bool {
		return f.Name == "endpoints" && strings.Trim(f.Value, ", ") != ""
	})

	// Endpoints are given to override a configuration, so that cannot stand in for them.
	hasAddress := hasEndpoint || isSet("discovery-srv")
	if in.Has("endpoints") && !hasAddress {
		return UsageError(errors.New("--endpoints: no endpoint given"))
	}

	isLocal, _ := Bool(in.Value("local")) // The parser has rejected any other value, except that of an absent flag.
	if hasAddress || isLocal || isSet("config.file") {
		return nil
	}
	for _, flag := range []string{"config.file", "cluster", "discovery-srv"} {
		if in.Has(flag) && !isSet(flag) {
			return UsageError(fmt.Errorf("--%s is empty: give it a value, or omit it to use the default cluster", flag))
		}
	}
	return nil
}
