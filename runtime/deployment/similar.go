package deployment

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/environment"
)

// removalsFile is a file in the root folder that lists the folders and names of removed applications, one on each line,
// as long as other deployments exist. With it, a repeated down is not reported as a mistake.
const removalsFile = "removals"

// findToRemove finds a deployment for Down, and repairs its record if that is damaged. It returns api.ErrMistaken
// instead of api.ErrNoDeployment if the user probably means another deployment.
func (h Host) findToRemove(ctx context.Context, reference string, progress func(i18n.Text)) (Handle, error) {
	f, err := h.Find(reference)
	if d, ok := errors.AsType[*Damaged](err); ok {
		if f, err = d.repair(ctx, h, reference, progress); err == nil && d.recordCopy != nil {
			return h.Find(reference) // The deployment may have several applications.
		}
	}

	if !errors.Is(err, api.ErrNoDeployment) {
		return f, err
	}

	list, _ := h.List() // The error of Find names the damaged deployments.
	var advice []i18n.Text
	for _, other := range similarDeployments(h.Root, reference, list) {
		where := i18n.Raw(other.Source)
		if isMissing(other.Source) {
			where = i18n.Textf("%s, which does not exist any more", where)
		}
		advice = append(advice, i18n.Textf("%s runs from %s; to remove it, run %s",
			In(other.Name, other.Environment), where, shellword.Join("roboconf", "down", other.Reference())))
	}

	if advice != nil {
		err = i18n.Errorf("%w: %s is not deployed, but %s", api.ErrMistaken, reference, i18n.Join("\n", advice...))
	}

	return f, err
}

// similarDeployments returns the deployments that a user may mean by a reference that is not deployed. It filters list
// in place.
func similarDeployments(root, reference string, list []Record) []Record {
	dir, environment := SplitReference(reference)
	source, _ := absoluteDir(dir) // The reference may be a name instead of a folder.

	text, _ := os.ReadFile(filepath.Join(root, removalsFile)) // The file may not exist.
	removals := strings.Split(string(text), "\n")
	again := slices.Contains(removals, In(source, environment)) || slices.Contains(removals, reference)
	name := applicationName(source)
	return slices.DeleteFunc(list, func(f Record) bool {
		switch moved := isMissing(f.Source); {
		case f.Environment != environment:
			return again || (f.Source != source && f.Name != dir) || !mayMeanEnvironment(environment, f)
		case name != "": // The folder was renamed, or is a copy.
			return f.Name != name || (again && !moved)
		case again:
			return true
		}

		similar := near.Names(filepath.Base(source), []string{f.Name, filepath.Base(f.Source)})
		return len(similar) == 0 && filepath.Base(source) != filepath.Base(f.Source) &&
			!isBelow(source, f.Source) && !isBelow(f.Source, source)
	})
}

// mayMeanEnvironment reports whether a user who gave an environment name may mean the environment of f, because the
// name is omitted or misspelt.
func mayMeanEnvironment(name string, f Record) bool {
	similar := len(near.Names(name, []string{f.Environment})) > 0
	return name == "" || (similar && !slices.Contains(environment.List(f.Source), name))
}

// duplicateNotes returns the warnings for a first plan if the application is already deployed to the same environment
// from another folder. others are the deployments of this host.
func (p *planner) duplicateNotes(others []Record) (notes []i18n.Text) {
	for _, other := range others {
		// The source may be a draft.
		itself := other.Source == p.source || (p.Environment != "" && other.Dir == p.Dir)
		if other.Name != p.Name || other.Environment != p.Environment || itself {
			continue
		}

		notes = append(notes, i18n.Textf(
			"warning: %s is already deployed from %s; this plan would deploy it a second time", p.Name, other.Source))
		if isMissing(other.Source) {
			notes = append(notes,
				"that folder does not exist any more; to keep the first deployment, move the folder back")
		}

		notes = append(notes,
			i18n.Textf("to remove the first deployment, run %s", shellword.Join("roboconf", "down", other.Reference())))
	}

	return notes
}

// applicationName returns the name of the application in a folder, even if it has errors. It returns "" if the folder
// has no application.
func applicationName(dir string) string {
	if isMissing(filepath.Join(dir, "descriptor")) {
		return ""
	}

	if app := load.Dir(os.DirFS(dir), load.Options{}, nil).App; app != nil {
		return app.Descriptor.Name
	}

	return ""
}

func isBelow(path, dir string) bool { return strings.HasPrefix(path, dir+string(filepath.Separator)) }

func isMissing(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, os.ErrNotExist)
}

// recordRemoval adds an application to removalsFile. If no deployment is left, it removes that file.
func recordRemoval(root string, f Record) {
	file := filepath.Join(root, removalsFile)

	// Errors are ignored, because without the entry a second down only asks whether another deployment is meant.
	if out, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600); err == nil {
		fmt.Fprintf(out, "%s\n%s\n%s\n", f.Reference(), In(f.Name, f.Environment), f.Domain)
		_ = out.Close()
	}

	if list, err := (Host{Root: root}).List(); len(list) == 0 && err == nil {
		_ = os.Remove(file)
	}
}
