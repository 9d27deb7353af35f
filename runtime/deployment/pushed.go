package deployment

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/target"
)

// The folder of an application may contain unapplied changes, or be gone. A deployment in an environment therefore
// keeps a copy of the settings of the last push, and its manager reads only that copy. The settings are not part of a
// release, because a push can change them without a release, and a rollback does not undo them.

// pushedDir returns the folder that holds the copy of the settings of the last push.
func (f *Record) pushedDir() string { return f.path(f.uniqueName("pushed", "")) }

// settingsDir returns the folder with the settings that are in effect, see settingsFiles. That is the application
// folder if there is no copy: for a lab, for an uploaded application, and after a push by an earlier version.
func (f Record) settingsDir() string {
	if f.Source == "" || f.Environment == "" || isMissing(f.pushedDir()) {
		return f.Source
	}
	return f.pushedDir()
}

// settingsFiles returns the names of the files and folders with the settings of the environment in a folder.
func (f Record) settingsFiles(dir string) []string {
	// If the files of the targets are gone, the record still has the targets.
	e, _ := environment.Open(dir, f.Environment)
	names := append(e.Files(), config.PreferencesFile, config.Prices)
	for _, properties := range target.Each(f.Target) {
		if extra := properties[target.UserDataExtra]; filepath.IsLocal(extra) {
			names = append(names, extra)
		}
	}

	return names
}

// deployedFile returns the path from which the manager reads the application file with the given name.
func (f Record) deployedFile(name string) string {
	if dir := f.settingsDir(); slices.Contains(f.settingsFiles(dir), name) {
		return filepath.Join(dir, name)
	}
	return filepath.Join(f.Source, name)
}

// copySettings replaces the settings in the folder to with the settings in the folder from.
func (f Record) copySettings(to, from string) error {
	for _, name := range f.settingsFiles(from) {
		if err := replaceWithCopy(filepath.Join(to, name), filepath.Join(from, name)); err != nil {
			return err
		}
	}

	return nil
}

// hasOtherSettings reports whether the settings in dir differ from the settings of the last push.
func (f Record) hasOtherSettings(dir string) bool {
	return f.hasEnvironmentFile() && slices.ContainsFunc(f.settingsFiles(dir), func(name string) bool {
		return contentFingerprint(filepath.Join(dir, name)) != contentFingerprint(filepath.Join(f.pushedDir(), name))
	})
}

// contentFingerprint returns a text that changes with the content of a file or a folder, or "" if it is missing.
func contentFingerprint(name string) string {
	text, _ := os.ReadFile(name)           // It may be a folder.
	digest, _ := release.FilesDigest(name) // It may be a file.
	return string(text) + digest
}

// savePushedSettings stores the settings in the application folder as the settings of the last push.
func (s *Running) savePushedSettings(ctx context.Context) error {
	f := s.Current()
	if !f.hasEnvironmentFile() {
		return nil
	}

	if err := f.replaceSettings(); err != nil {
		return i18n.Errorf("keep the settings of %s: %w", f.Environment, err)
	}

	return s.saveProtection(ctx, environment.IsProtected(f.pushedDir(), f.Environment))
}

// replaceSettings replaces the copy of the settings, and leaves it unchanged after an error. While the copy is briefly
// missing, readers find the same files in the application folder.
func (f Record) replaceSettings() error {
	next := f.pushedDir() + "-new"
	if err := os.RemoveAll(next); err != nil {
		return err
	}

	if err := f.copySettings(next, f.Source); err != nil {
		return err
	}

	return atomicfile.ReplaceDir(f.pushedDir(), next)
}

// pushNotes returns warnings about the effects of earlier pushes that a plan undoes.
func (p *planner) pushNotes(ctx context.Context, c Plan) (notes []planline.Line) {
	var uploader api.Caller
	if p.hasDraft() {
		uploader = api.CallerOf(ctx)
	}

	if note := c.release.ForeignNote(uploader); note.Text != "" && (!c.Empty() || c.settingsPlan.changed != nil) {
		notes = append(notes, note)
	}

	bringsProtection := c.release.BringsSettings() && !p.Uploaded()
	if bringsProtection && p.plannedRecord().wasProtected() && !p.plansProtection() {
		notes = append(notes, planline.Warningf("this removes the protection of %s", p.Environment))
	}

	return notes
}
