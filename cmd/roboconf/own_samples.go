package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/samples"
)

// ownSample returns the user's copy of a sample, which is created the first time.
func ownSample(s samples.Sample, env func(string) string) (string, error) {
	home, err := dataHome(env)
	if err != nil {
		return "", fmt.Errorf("open the sample %s: %w; use roboconf new NAME --from %[1]s", s.Name, err)
	}
	dir := filepath.Join(home, "samples", s.Name)
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return "", fmt.Errorf("open the sample %s: create %s: %w", s.Name, filepath.Dir(dir), errors.Unwrap(err))
	}
	if err := createFrom(dir, s, ""); err != nil {
		return "", fmt.Errorf("open the sample %s: create %s: %w", s.Name, dir, err)
	}
	return dir, nil
}

// dataHome returns the folder for files that the user creates with this program.
func dataHome(env func(string) string) (string, error) {
	home := env("XDG_DATA_HOME")
	if !filepath.IsAbs(home) { // the XDG Base Directory Specification says to ignore relative paths
		own, err := os.UserHomeDir()
		if err != nil {
			return "", err
		}
		home = filepath.Join(own, ".local", "share")
	}
	return filepath.Join(home, "roboconf"), nil
}
