//go:build !unix

package daemon

// HideInheritedFiles does nothing on this system, where a program only gets the files that are passed to it.
func HideInheritedFiles() {}
