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

// The folder of an application may have drafts, or be gone. So a deployment in an environment keeps a copy of the
// settings of the last push, and its manager reads only that. They are no part of a release, because a push can change
// them without one, and a return does not undo them.

func (f *Record) pushedDir() string { return f.path(f.own("pushed", "")) }

// settingsDir returns the folder with the settings that count, see settingsFiles. A lab has no copy, nor has an
// uploaded application, or one that an earlier version has pushed last.
func (f Record) settingsDir() string {
	if f.Source == "" || f.Environment == "" || isMissing(f.pushedDir()) {
		return f.Source
	}
	return f.pushedDir()
}

// settingsFiles returns the names of the files and folders with the settings of the environment in a folder.
func (f Record) settingsFiles(dir string) []string {
	e, _ := environment.Open(dir, f.Environment) // the record has the targets if their files are gone
	names := append(e.Files(), config.PreferencesFile, config.Prices)
	for _, properties := range target.Each(f.Target) {
		if extra := properties[target.UserDataExtra]; filepath.IsLocal(extra) {
			names = append(names, extra)
		}
	}

	return names
}

// deployedFile returns the path of the file that the manager reads for a name in the application.
func (f Record) deployedFile(name string) string {
	if dir := f.settingsDir(); slices.Contains(f.settingsFiles(dir), name) {
		return filepath.Join(dir, name)
	}
	return filepath.Join(f.Source, name)
}

// copySettings replaces the settings in a folder with those of another one.
func (f Record) copySettings(to, from string) error {
	for _, name := range f.settingsFiles(from) {
		if err := replaceWithCopy(filepath.Join(to, name), filepath.Join(from, name)); err != nil {
			return err
		}
	}

	return nil
}

// lacksSettings reports whether a push of a folder would change the copy.
func (f Record) lacksSettings(dir string) bool {
	return f.hasEnvironmentFile() && slices.ContainsFunc(f.settingsFiles(dir), func(name string) bool {
		return contentAt(filepath.Join(dir, name)) != contentAt(filepath.Join(f.pushedDir(), name))
	})
}

// contentAt returns a text that changes with a file or a folder; "" if it is missing.
func contentAt(name string) string {
	text, _ := os.ReadFile(name)           // it may be a folder
	digest, _ := release.FilesDigest(name) // it may be a file
	return string(text) + digest
}

// keepSettings makes the settings in the folder of the application those of the last push.
func (s *Running) keepSettings(ctx context.Context) error {
	f := s.Current()
	if !f.hasEnvironmentFile() {
		return nil
	}

	if err := f.replaceSettings(); err != nil {
		return i18n.Errorf("keep the settings of %s: %w", f.Environment, err)
	}

	return s.keepProtection(ctx, environment.IsProtected(f.pushedDir(), f.Environment))
}

// replaceSettings renews the copy, or leaves it as it is after an error. While the copy is missing, readers find the
// same files in the folder of the user.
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

// pushNotes returns the warnings about what a plan undoes of earlier pushes.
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
		notes = append(notes, planline.Warningf("this ends the protection of %s", p.Environment))
	}

	return notes
}
