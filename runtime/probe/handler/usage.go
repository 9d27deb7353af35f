package handler

import "time"

// HostUsage describes the CPUs of the host of this machine.
type HostUsage struct {
	Cores int
	Time  time.Duration // how long they have been busy, for all programs
	Limit float64       // the cores that this container may use, or 0 if it may use all
}
