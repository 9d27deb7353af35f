//go:build !linux

package pid1

// Run returns the exit code 1, because containers run Linux.
func Run() int { return 1 }

// RunOnce returns the exit code 1, because containers run Linux.
func RunOnce() int { return 1 }
