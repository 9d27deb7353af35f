//go:build !linux

package pid1

// Run fails, because containers run Linux.
func Run() int { return 1 }
