package loadrun

import (
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/simulator/capacity"
)

func TestSpeedHasTheSpreadOfTheSeconds(t *testing.T) {
	const fast, slow = time.Millisecond, 3 * time.Millisecond
	seconds := func(count int, took time.Duration) []time.Duration {
		return slices.Repeat([]time.Duration{took}, count*referencesPerSecond)
	}

	for name, c := range map[string]struct {
		times []time.Duration
		want  capacity.Speed
	}{
		"no clock":        {nil, capacity.Speed{}},
		"steady":          {seconds(20, fast), capacity.Speed{Mean: 1000}},
		"one slow second": {slices.Concat(seconds(19, fast), seconds(1, slow)), capacity.Speed{Mean: 909}},
		"a slow half":     {slices.Concat(seconds(10, fast), seconds(10, slow)), capacity.Speed{Mean: 500, Spread: 1.33}},
	} {
		if got := speedOf(c.times); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
