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
	// SeedVariable is the environment variable with the seed. make soak puts a new one there.
	SeedVariable = "ETCD_MONITOR_SEED"

	// Seeded is in the output of every random test, before the command that repeats it.
	Seeded = "to repeat this random test: "

	// usualSeed makes every run of CI try the same, so that none fails or passes by chance.
	usualSeed = 1
)

// Seed returns the seed of a random test, and logs the command that repeats the test with it.
// It logs at once, because a test that panics or hangs has no later chance.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := uint64(usualSeed)
	if text := os.Getenv(SeedVariable); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("%s=%s: the seed must be a whole number without a sign", SeedVariable, text)
		}
	}

	t.Log(Seeded + repetition(t.Name(), seed))
	return seed
}

// Random returns a source of random numbers that begins with the [Seed].
func Random(t testing.TB) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(Seed(t), 0))
}

// repetition returns the command that runs one test with that seed, in the root of the repository.
func repetition(test string, seed uint64) string {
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
