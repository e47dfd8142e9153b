package suite

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
)

const (
	// SeedVariable names the environment variable that holds the seed. make soak sets it to a new value.
	SeedVariable = "ETCD_MONITOR_SEED"

	// Seeded is the prefix of the log line in which every random test prints the command to reproduce it.
	Seeded = "to repeat this random test: "

	// defaultSeed is the fixed default seed, so that CI runs do not pass or fail by chance.
	defaultSeed = 1
)

// Seed returns the seed for a random test and logs the command that reproduces the run. It logs immediately,
// in case the test later panics or hangs.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := uint64(defaultSeed)
	if text := os.Getenv(SeedVariable); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("%s=%s: the seed must be a whole number without a sign", SeedVariable, text)
		}
	}

	t.Log(Seeded + rerunCommand(t.Name(), seed))
	return seed
}

// Random returns a random number generator initialised with [Seed].
func Random(t testing.TB) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(Seed(t), 0))
}

// rerunCommand returns the command that reruns one test with the given seed from the repository root.
func rerunCommand(test string, seed uint64) string {
	variables := []string{fmt.Sprintf("%s=%d", SeedVariable, seed)}
	for _, name := range []string{TierVariable, Soaking} {
		if value := os.Getenv(name); value != "" {
			variables = append(variables, name+"="+value)
		}
	}

	pattern := strings.ReplaceAll(Pattern(test), "'", `'\''`)
	return fmt.Sprintf("%s go test -count 1 -timeout 0 -run '%s' %s", strings.Join(variables, " "), pattern, testedPackage())
}

// testedPackage returns the import path of the package whose tests this binary runs.
func testedPackage() string {
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Path == "" {
		return "./..."
	}
	return strings.TrimSuffix(info.Path, ".test")
}

// Pattern returns the value of -run that selects exactly these tests or subtests.
func Pattern(tests ...string) string {
	patterns := make([]string, len(tests))
	for i, name := range tests {
		patterns[i] = "^" + strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^") + "$"
	}
	return strings.Join(patterns, "|")
}
