package deployment

import (
	"os"
	"slices"

	"github.com/roboconf/workbench/runtime/environment"
)

// protectedFile exists in the folder of a deployment whose environment was protected at the last push.
const protectedFile = "protected"

// Protected reports whether the environment has protected = true. If its file is gone, or came with a further
// application, the last push counts.
func (f Record) Protected() bool {
	if !f.Uploaded() && slices.Contains(environment.List(f.Source), f.Environment) {
		return environment.IsProtected(f.Source, f.Environment)
	}
	_, err := os.Stat(f.path(protectedFile))
	return err == nil
}

// KeepProtection stores whether the environment is protected, so that moving its files does not end the protection.
func (f Record) KeepProtection() error {
	if f.Protected() {
		return writePrivate(f.path(protectedFile), nil)
	}
	return os.RemoveAll(f.path(protectedFile))
}
