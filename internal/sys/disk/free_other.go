//go:build !linux && !darwin

package disk

// Free returns false, because the free disk space is not known on this system.
func Free(string) (bytes uint64, known bool) { return 0, false }
