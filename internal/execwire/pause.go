package execwire

import "time"

// These modes only work in a helper that the engine of its container has started.
const (
	// Pause stops the other processes of the container before it sends Ready. They continue at the end of the input,
	// after a disconnection, or after MaxPause. The exit code is 0 only if they were stopped until the end of the
	// input. The arguments are folders whose changes other hosts must see.
	Pause Mode = "pause"
	// Resume continues all processes, in case the helper of Pause was killed.
	Resume Mode = "resume"
)

// MaxPause is the longest time for which the mode Pause stops a container.
const MaxPause = 2 * time.Minute

// PauseFailed is the Failure.Code of the mode Pause. A helper that is older than this mode fails with the code 0.
const PauseFailed = 1
