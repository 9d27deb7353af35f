//go:build !linux

package watch

// isNetworkFileSystem reports whether a folder is on a file system that other machines can change. This is only
// known on Linux.
func isNetworkFileSystem(string) bool { return false }
