package scaffold

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/editor/merge"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/textfile"
)

// planChanges merges the difference between the previously and the newly generated files into the user's files, and
// records the resulting changes and conflicts.
func (p *Plan) planChanges(before, after map[string]string) error {
	edited, err := followBalancedPorts(p.Model, before, after)
	if err != nil {
		return err
	}

	for _, name := range union(merge.Changed(before, after), slices.Sorted(maps.Keys(edited))) {
		file := filepath.Join(p.Model, filepath.FromSlash(name))
		current, form, err := textfile.ReadFile(file)
		if err == nil {
			err = form.Err()
		}

		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return i18n.Errorf("read %s: %w", file, err)
		}

		merged := merge.Result{Text: cmp.Or(edited[name], current)}
		if before[name] != after[name] {
			merged = merge.File(name, before[name], merged.Text, after[name])
		}

		if merged.Text != current {
			p.Changes = append(p.Changes, Change{name, current, merged.Text})
		}

		for _, conflict := range merged.Conflicts {
			p.Conflicts = append(p.Conflicts, conflict.In(workspace.ModelFolder+"/"+name))
		}

		for _, r := range merged.Rescaled {
			p.Warnings = append(p.Warnings, i18n.Textf(
				"the replica count of %s is now %d, as in %s; you had set it to %d",
				r.Name, r.To, p.App.Sources[0], r.From))
		}
	}

	return nil
}
