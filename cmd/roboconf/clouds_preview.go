//go:build preview

package main

import (
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/runtime/platform/cloud"
)

// clouds returns no handlers. Their SDKs take a third of the first build, so the first make run opens this preview
// while it compiles them (tools/run.sh).
func clouds() cloud.Handlers { return nil }

// reopener returns a function that writes the folder of an application into the file "reopen" beside this program.
// tools/run.sh opens that folder with the complete program when the preview has quit.
func reopener() func(dir string) error {
	return func(dir string) error {
		self, err := os.Executable()
		if err != nil {
			return err
		}

		return os.WriteFile(filepath.Join(filepath.Dir(self), "reopen"), []byte(dir), 0o600)
	}
}
