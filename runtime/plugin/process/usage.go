package process

import "time"

// Usage holds the resources that the processes of a daemon use.
type Usage struct {
	PID    int           // the pid of the leader
	Time   time.Duration // the CPU time since the start of the daemon
	Memory int64         // the resident memory in bytes
}
