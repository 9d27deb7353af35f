//go:build !linux

package procmark

// Set does nothing, because only Linux has marks.
func Set(Mark) {}
