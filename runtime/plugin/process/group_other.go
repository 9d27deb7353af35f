//go:build unix && !linux

package process

import (
	"syscall"
	"time"
)

// strayPIDs returns nothing, because it needs /proc. So only the group of the leader is stopped.
func strayPIDs(int) []int { return nil }

func isGroupAlive(group int) bool { return syscall.Kill(-group, 0) == nil }

// recordGroup does nothing, because only /proc distinguishes processes with the same pid.
func recordGroup(*Command, int) func() { return func() {} }

// Reap does nothing without /proc.
func Reap(string, time.Duration) (found bool, err error) { return false, nil }
