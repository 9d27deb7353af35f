package userconfig

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/samples"
	"github.com/roboconf/workbench/tui"
)

// Sample returns the folder of the user's copy of a sample. The first call creates the copy, in the given language.
func Sample(s samples.Sample, lang diag.Language, env func(string) string) (string, error) {
	home, err := DataHome(env)
	if err != nil {
		return "", i18n.Errorf("open the sample %s: %w; use roboconf new NAME --from %[1]s", s.Name, err)
	}

	dir := filepath.Join(home, "samples", s.Name)
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}

	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return "", i18n.Errorf("open the sample %s: create %s: %w", s.Name, filepath.Dir(dir), errors.Unwrap(err))
	}

	if err := scaffold.CopySample(dir, s, ""); err != nil {
		return "", i18n.Errorf("open the sample %s: create %s: %w", s.Name, dir, err)
	}

	return dir, scaffold.Translate(dir, lang)
}

// DataHome returns the folder for files that the user creates with this program.
func DataHome(env func(string) string) (string, error) {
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

// Tour returns the guided tour, which uses the lamp sample. A marker file records that the user took it.
func (p Store) Tour(lang diag.Language) *tui.Tour {
	t := &tui.Tour{Open: func() (string, error) { return copyTourSample(lang) }, Take: func() error { return nil }}
	if p.sessionsDir != "" {
		file := filepath.Join(filepath.Dir(p.sessionsDir), "toured")
		_, err := os.Stat(file)
		t.Taken = err == nil
		t.Take = func() error { return writeFileAtomically(file, nil) }
	}

	return t
}

// tourPrefix starts the name of the temporary folder of a tour.
const tourPrefix = "roboconf-tour-"

// copyTourSample creates a temporary copy of the sample for the tour, and returns its folder.
func copyTourSample(lang diag.Language) (string, error) {
	lamp, err := samples.Find("lamp")
	if err != nil {
		return "", err
	}

	dir, err := os.MkdirTemp("", tourPrefix)
	if err != nil {
		return "", i18n.Errorf("start the tour: %w", err)
	}

	dir = filepath.Join(dir, lamp.Name)
	if err := scaffold.CopySample(dir, lamp, ""); err != nil {
		return dir, err
	}

	return dir, scaffold.Translate(dir, lang)
}
