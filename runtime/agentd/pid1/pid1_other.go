//go:build !linux

package pid1

import "os"

// Run returns the exit code 1, because containers run Linux.
func Run() int { return 1 }

// RunOnce returns the exit code 1, because containers run Linux.
func RunOnce() int { return 1 }

// Resume returns the exit code 1, because containers run Linux.
func Resume(string) int { return 1 }

// Assume returns ErrNotFirst, because containers run Linux.
func Assume(Identity, ...*os.File) error { return ErrNotFirst }
