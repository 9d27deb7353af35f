//go:build !unix

package operate

import "os"

// resizeSignals is empty, because this system has no signal for a resized terminal.
var resizeSignals []os.Signal
