// Package daemon detaches a background process from the resources that it inherited from its parent.
package daemon

import (
	"fmt"
	"os"
	"path/filepath"
)

// startDir is the working directory before LeaveWorkingDir. It is "" in a process that has not called that function.
var startDir string

// LeaveWorkingDir changes to the root directory. Call it before other goroutines use this package. Path still resolves
// the user's relative paths against the previous directory.
func LeaveWorkingDir() error {
	// If the directory was deleted, so was everything that a relative path could name.
	startDir, _ = os.Getwd()
	if err := os.Chdir("/"); err != nil {
		return fmt.Errorf("leave the working directory: %w", err)
	}
	return nil
}

// Path resolves a relative path against the directory in which the process started.
func Path(path string) string {
	if startDir == "" || path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(startDir, path)
}

// Dir returns the working directory for the user's commands, which is the directory that LeaveWorkingDir has left. It
// returns "" if there is none, or if it no longer exists.
func Dir() string {
	if _, err := os.Stat(startDir); err != nil {
		return ""
	}
	return startDir
}
