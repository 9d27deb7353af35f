//go:build unix

package operate

import (
	"os"
	"syscall"
)

// resizeSignals are the signals for a resized terminal.
var resizeSignals = []os.Signal{syscall.SIGWINCH}
