//go:build !linux && !darwin

package doctor

// free does not know the disk space on this system.
func free(string) (bytes uint64, known bool) { return 0, false }
