//go:build !linux

package process

import "time"

// AsOwner only calls read, because changing the file system ids needs Linux.
func AsOwner(_ int, read func()) { read() }

// Work returns 0, because it needs /proc.
func Work(int) time.Duration { return 0 }
