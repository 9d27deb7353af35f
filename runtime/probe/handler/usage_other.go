//go:build !linux

package handler

import "time"

// MachineUsage returns known as false, because measuring needs Linux.
func MachineUsage() (used time.Duration, memory int64, known bool) { return 0, 0, false }

// ReadHostUsage returns the zero value, because measuring needs Linux.
func ReadHostUsage() HostUsage { return HostUsage{} }
