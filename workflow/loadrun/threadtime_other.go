//go:build !linux && !darwin

package loadrun

import "time"

// threadTime returns 0, because Windows counts the CPU time of a thread in steps that are too long.
func threadTime() time.Duration { return 0 }
