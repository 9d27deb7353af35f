package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/userconfig"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/deployment"
)

// Folders that are not absolute are ignored, according to the XDG Base Directory Specification.
func TestRelativeFoldersAreIgnored(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	env := func(name string) string {
		if name == "HOME" {
			return home
		}
		return "relative"
	}

	data, noData := userconfig.DataHome(env)
	state, noState := deployment.Root(env)
	secrets, noSecrets := secret.Own(env)
	if err := errors.Join(noData, noState, noSecrets); err != nil {
		t.Fatal(err)
	}

	for _, path := range []string{data, state, secrets.Dir, secrets.Key, userconfig.New(env, state).Settings().File} {
		if !strings.HasPrefix(path, home) {
			t.Errorf("%q is not below the home folder", path)
		}
	}
}
