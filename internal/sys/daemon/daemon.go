// Package daemon detaches a process that runs in the background from what its caller had open.
package daemon

import (
	"fmt"
	"os"
	"path/filepath"
)

// startDir is the working directory before LeaveWorkingDir; "" in other processes.
var startDir string

// LeaveWorkingDir changes to the root directory. Call it before other goroutines use this package. Relative paths of
// users keep their meaning with Path.
func LeaveWorkingDir() error {
	startDir, _ = os.Getwd() // it may be deleted, with everything that a relative path could name
	if err := os.Chdir("/"); err != nil {
		return fmt.Errorf("leave the working directory: %w", err)
	}
	return nil
}

// Path returns the file that a path named when the process started.
func Path(path string) string {
	if startDir == "" || path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(startDir, path)
}

// Dir returns the directory for commands of users: the one in which the process started, if that still exists.
func Dir() string {
	if _, err := os.Stat(startDir); err != nil {
		return ""
	}
	return startDir
}
