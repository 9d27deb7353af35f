package seed

import (
	"slices"
	"testing"
)

func TestSeedsAreFixedUnlessOneIsNamed(t *testing.T) {
	for value, want := range map[string][]uint64{"": {1, 2, 3, 99}, "40": {40, 41, 42, 99}} {
		t.Setenv(Env, value)
		if got := List(t, 3, 99); !slices.Equal(got, want) {
			t.Errorf("with %q: %v, want %v", value, got, want)
		}

		a := Rand(t).Uint64()
		b := Rand(t).Uint64()
		if a != b {
			t.Errorf("with %q, two generators begin with %d and %d", value, a, b)
		}
	}
}
