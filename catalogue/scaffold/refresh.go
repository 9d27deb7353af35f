package scaffold

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/diag"
)

// RefreshOptions say for which run Refresh updates a model.
type RefreshOptions struct {
	// LookupEnv returns a variable of the shell.
	LookupEnv func(name string) (string, bool)
	// Language is the language of the comments in new files.
	Language diag.Language
	// Environment is the name of the environment that is about to be deployed, or "" for the lab. An environment does
	// not read .env, and does not get the profiles that were enabled for the lab.
	Environment string
	// Profiles lists the Compose profiles to enable in the lab. Their services stay enabled in later calls. An unknown
	// profile is an error.
	Profiles []string
	// Services lists the services that the user named. Those that are behind a profile are enabled in the lab, and other
	// names are ignored.
	Services []string
	// NewLab means that the lab does not exist yet. The services that earlier calls have enabled for the lab are then
	// disabled again, as after docker compose down.
	NewLab bool
	// EnvFiles are read in place of .env, as with docker compose --env-file.
	EnvFiles []string
	// DryRun computes the result, and writes nothing.
	DryRun bool
}

// Refreshed says what Refresh did, or what it would do in a dry run.
type Refreshed struct {
	// Updated reports whether the model has changed.
	Updated bool
	// Changed lists the user's files that caused the update, relative to the project. It is empty if only the
	// enabled profiles have changed.
	Changed []string
	// Warnings must be shown to the user. There may be some even if the model has not changed.
	Warnings []i18n.Text
}

// ConflictError means that the user and the project have changed the same parts of a model.
type ConflictError struct {
	// Conflicts has one entry for each part, which starts with its file and line.
	Conflicts []i18n.Text
	// Command updates the model, and keeps the user's version of these parts.
	Command string
}

func (e *ConflictError) Error() string { return e.Words().String() }

// Words returns the text of the error.
func (e *ConflictError) Words() i18n.Text {
	return i18n.Textf("your edits of the model conflict with changes in the project, so nothing was updated:\n  %s\n"+
		"Make the two agree, or keep your version with: %s", i18n.Join("\n  ", e.Conflicts...), e.Command)
}

// Refresh brings the changes of the user's files into the model in modelDir: those of the files that init converted,
// and those of the programs that roboconf add app added. It keeps the user's edits of the model, and does nothing for a
// model that was written by hand.
//
// The model changes completely or not at all. An error, such as a ConflictError or an invalid Compose file, says what
// to do. Concurrent calls, and init, wait for each other.
func Refresh(ctx context.Context, modelDir string, o RefreshOptions) (Refreshed, error) {
	model := workspace.ModelOf(modelDir)
	root := workspace.RootOf(model)
	if root != "" {
		model = filepath.Join(root, workspace.ModelFolder)
	}

	apps, err := edit.ImageApps(model)
	if err != nil {
		return Refreshed{}, err
	}

	_, err = os.Stat(filepath.Join(model, baselineFile))
	isConverted := root != "" && !errors.Is(err, fs.ErrNotExist)
	if !isConverted && len(o.Profiles) > 0 {
		return Refreshed{}, i18n.Errorf("unknown profile %q: this application does not come from a Compose file",
			o.Profiles[0])
	}
	if !isConverted && len(apps) == 0 {
		return Refreshed{}, nil
	}

	unlock, err := lockModel(ctx, model)
	if err != nil {
		return Refreshed{}, err
	}
	defer unlock()

	r := &refresh{RefreshOptions: o, model: model, root: root}
	if isConverted {
		if err := r.refreshProject(ctx); err != nil {
			return Refreshed{}, err
		}
	}

	if err := r.refreshApps(ctx, apps); err != nil {
		return Refreshed{}, err
	}

	if err := r.commit(ctx); err != nil {
		return Refreshed{}, err
	}

	return r.result, nil
}

// refresh is the state of one call of Refresh.
type refresh struct {
	RefreshOptions
	model string
	root  string // the folder of the project, or "" if the model is not its subfolder roboconf
	// draft collects the changes. It is nil until there is one, because loading the model takes time.
	draft  *edit.Draft
	result Refreshed
}

func (r *refresh) warn(format i18n.Text, args ...any) {
	r.result.Warnings = append(r.result.Warnings, i18n.Textf(format, args...))
}

// leaveOutdated handles a model that cannot be updated, but is valid as it is. The lab runs it with a warning. For an
// environment it returns an error, because a deployment must not succeed without an edit that the user has made.
func (r *refresh) leaveOutdated(reason i18n.Text) error {
	if r.Environment != "" {
		return i18n.Errorf("%s", reason)
	}

	r.warn("%s", reason)
	return nil
}

// command returns a command line of roboconf that acts on the given folder from the current one.
func command(name, dir string) string {
	here, hereErr := os.Stat(".")
	there, thereErr := os.Stat(dir)
	if errors.Join(hereErr, thereErr) == nil && os.SameFile(here, there) {
		return "roboconf " + name
	}
	return "roboconf " + name + " " + shellword.File(dir)
}

// openDraft loads the model, unless it is loaded already.
func (r *refresh) openDraft() (err error) {
	if r.draft == nil {
		r.draft, err = edit.Open(r.model)
	}
	return err
}

// refreshApps updates the images of the programs that roboconf add app added. apps holds their folders by name.
func (r *refresh) refreshApps(ctx context.Context, apps map[string]string) error {
	if len(apps) == 0 || r.openDraft() != nil {
		return nil // the build reports the errors in the model
	}

	for _, app := range slices.Sorted(maps.Keys(apps)) {
		changed, conflicts, err := r.draft.RefreshApp(ctx, app)
		switch {
		case err != nil:
			return err
		case len(conflicts) > 0:
			return &ConflictError{conflicts, "roboconf add app " + app}
		case changed:
			r.result.Updated = true
			edited := r.modifiedAfter(filepath.Join(r.model, edit.GeneratedFile(app)), edit.ProgramFiles(apps[app]))
			if len(edited) == 0 { // its code has changed
				edited = []string{app}
			}
			r.result.Changed = union(r.result.Changed, edited)
		}
	}

	return nil
}

// commit checks the updated model and writes it in one transaction.
func (r *refresh) commit(ctx context.Context) error {
	if !r.result.Updated || r.draft == nil {
		return nil
	}

	change, err := r.draft.Finish()
	if err != nil {
		return i18n.Errorf("update the model in %s: %w", r.model, err)
	}

	r.result.Warnings = append(r.result.Warnings, change.Cautions...)
	if r.DryRun {
		return nil
	}

	change.Translate(r.Language)
	if err := change.Write(ctx); err != nil {
		return i18n.Errorf("update the model in %s: %w", r.model, err)
	}

	return nil
}
