package openfiles

import (
	"os"
	"syscall"
)

// Raise raises the soft limit that child processes inherit to Wanted, within the hard limit. It keeps a higher limit,
// and any limit if KeepVariable is set.
func Raise() {
	if os.Getenv(KeepVariable) != "" {
		return
	}

	// The Go runtime has raised the limit for this process only, and does not tell what children get. Exec restores
	// that limit before it fails.
	_ = syscall.Exec("", nil, nil)

	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return
	}

	limit.Cur = max(limit.Cur, min(Wanted, limit.Max))
	_ = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit) // programs also run with the lower limit
}
