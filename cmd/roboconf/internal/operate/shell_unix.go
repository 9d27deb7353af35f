//go:build unix

package operate

import (
	"os"
	"syscall"
)

// resizes are the signals for a resized terminal.
var resizes = []os.Signal{syscall.SIGWINCH}
