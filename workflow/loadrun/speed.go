package loadrun

import (
	"context"
	"encoding/json"
	"math"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/simulator/capacity"
)

const (
	// referencePause is the pause between two reference computations. It does not divide the 100 ms in which the kernel
	// applies a CPU limit, so the computations meet all parts of that period.
	referencePause = 47 * time.Millisecond
	// referencesPerSecond is about the number of computations in a second.
	referencesPerSecond = int(time.Second / referencePause)
)

// referenceText takes less than a millisecond to check.
var referenceText = sync.OnceValue(func() []byte {
	return []byte("[" + strings.Repeat(`{"a":12,"b":"hello world","c":[1,2,3]},`, 2000) + "1]")
})

// timeReference returns the CPU time of a fixed computation, or 0 if the system does not tell. The computation is a
// parser, because a shared core slows that down about as much as a web application.
func timeReference() time.Duration {
	text := referenceText()

	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	before := threadTime()
	json.Valid(text)

	return threadTime() - before
}

// startSpeedMeter measures the speed of this computer in the background. The caller must call stop.
func startSpeedMeter(ctx context.Context, timeReference func() time.Duration) (stop func() capacity.Speed) {
	ctx, cancel := context.WithCancel(ctx)

	var times []time.Duration
	var meter sync.WaitGroup
	meter.Go(func() {
		for retry.Sleep(ctx, referencePause) == nil {
			if took := timeReference(); took > 0 {
				times = append(times, took)
			}
		}
	})

	return func() capacity.Speed {
		cancel()
		meter.Wait()

		return speedOf(times)
	}
}

// speedOf returns the speed that the times of consecutive reference computations show. Its spread leaves out the fastest
// and the slowest tenth of the seconds.
func speedOf(times []time.Duration) capacity.Speed {
	var seconds []float64
	for chunk := range slices.Chunk(times, referencesPerSecond) {
		if len(chunk) == referencesPerSecond {
			seconds = append(seconds, perSecond(chunk))
		}
	}

	if len(seconds) == 0 {
		return capacity.Speed{}
	}

	slices.Sort(seconds)
	outliers := len(seconds) / 10
	spread := seconds[len(seconds)-1-outliers] - seconds[outliers]
	mean := perSecond(times)

	return capacity.Speed{Mean: math.Round(mean), Spread: math.Round(100*spread/mean) / 100}
}

// perSecond returns how many computations of the given times fit into a second.
func perSecond(times []time.Duration) float64 {
	var total time.Duration
	for _, took := range times {
		total += took
	}

	return float64(len(times)) / total.Seconds()
}
