// Package samplestest provides variants of the samples for tests.
package samplestest

import (
	"embed"
	"errors"
	"io/fs"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/samples"
)

//go:embed testdata/two-rules
var twoRules embed.FS

// TwoRuleLamp returns the lamp sample with two rules in the historical style instead of its scale rule. Its probe
// raises "busy" above 200 sessions and "idle" below 20. The rules add-app and remove-app then run the commands of the
// same names.
func TwoRuleLamp(t testing.TB) fs.FS {
	t.Helper()

	lamp, findErr := samples.Find("lamp")
	rules, subErr := fs.Sub(twoRules, "testdata/two-rules")
	if err := errors.Join(findErr, subErr); err != nil {
		t.Fatal(err)
	}

	files := fstest.MapFS{}
	if err := errors.Join(copyFiles(files, lamp.FS, "rules.autonomic", "scenarios"),
		copyFiles(files, rules)); err != nil {
		t.Fatal(err)
	}

	return files
}

// copyFiles copies all files, except for those in the skipped folders.
func copyFiles(to fstest.MapFS, from fs.FS, skipped ...string) error {
	return fs.WalkDir(from, ".", func(name string, d fs.DirEntry, err error) error {
		if slices.Contains(skipped, name) {
			return fs.SkipDir
		}
		if err != nil || d.IsDir() {
			return err
		}

		data, err := fs.ReadFile(from, name)
		to[name] = &fstest.MapFile{Data: data, Mode: 0o644}
		return err
	})
}
