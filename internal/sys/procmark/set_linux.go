package procmark

import (
	"strconv"
	"syscall"
)

const rlimitLocks = 10 // asm-generic/resource.h

// Set marks this process, unless a hard limit forbids it.
func Set(m Mark) {
	var limit syscall.Rlimit
	if strconv.IntSize == 64 && syscall.Getrlimit(rlimitLocks, &limit) == nil {
		limit.Cur = uint64(m)
		// If this fails, the environment still has a marker.
		_ = syscall.Setrlimit(rlimitLocks, &limit)
	}
}
