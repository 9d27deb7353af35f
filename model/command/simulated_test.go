package command

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/roboconf/workbench/internal/testing/seed"
)

// After random instructions, the sorted lists of paths contain exactly the instances.
func TestPathsAreThoseOfTheInstances(t *testing.T) {
	r := seed.Rand(t)
	root := func() string { return fmt.Sprintf("/h %d", r.IntN(6)) }
	s := &simulatedApp{
		componentByPath: Instances{
			"/h 1":     "Host",
			"/h 1/a":   "Server",
			"/h 1/a/b": "App",
			"/h 2":     "Host",
			"/h 20":    "Host",
		},
	}
	for n := range 3000 {
		switch at := root(); r.IntN(5) {
		case 0:
			s.create(at, "Host")
		case 1:
			if s.has(at) {
				s.create(at+"/"+string(rune('a'+r.IntN(3))), "Server")
			}
		case 2:
			if to := root(); s.has(at) && !s.has(to) {
				s.replicate(at, to[1:])
			}
		case 3:
			if to := root(); s.has(at) && !s.has(to) {
				s.rename(at, to)
			}
		case 4:
			s.remove(at)
		}

		got := s.sortedPaths()
		want := slices.Sorted(maps.Keys(s.componentByPath))
		if !slices.Equal(got, want) {
			t.Fatalf("after %d instructions: %q instead of %q", n+1, got, want)
		}
	}
}
