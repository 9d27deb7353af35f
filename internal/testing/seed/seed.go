// Package seed gives tests their random numbers.
//
// They are the same in every run, unless the variable ROBOCONF_SEED names another seed, as make soak does.
package seed

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// Env is the variable with the first seed.
const Env = "ROBOCONF_SEED"

// First returns the first seed of a test. If the test fails, it prints how to get the same seed again.
func First(t testing.TB) uint64 {
	t.Helper()

	text := os.Getenv(Env)
	if text == "" {
		return 1
	}

	first, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s is %q, which is not a whole number", Env, text)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("replay with %s=%d", Env, first)
		}
	})

	return first
}

// List returns n consecutive seeds starting at the first seed, followed by the seeds in regressions, which once found a
// bug.
func List(t testing.TB, n int, regressions ...uint64) []uint64 {
	t.Helper()

	first := First(t)
	seeds := make([]uint64, n, n+len(regressions))
	for i := range seeds {
		seeds[i] = first + uint64(i)
	}

	return append(seeds, regressions...)
}

// Rand returns a generator with the first seed.
func Rand(t testing.TB) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(First(t), 0))
}

// Sample returns all cases of a test, or every nth case with -short.
func Sample[E any](cases []E, n int) (some []E) {
	for i, c := range cases {
		if i%n == 0 || !testing.Short() {
			some = append(some, c)
		}
	}
	return some
}
