//go:build !linux

package process

import "time"

// AsOwner only runs the function, because the rest needs Linux.
func AsOwner(_ int, read func()) { read() }

// Work returns 0, because it needs /proc.
func Work(int) time.Duration { return 0 }
