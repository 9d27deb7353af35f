package deployment

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plan"
)

// announceRestarts says which instances a plan restarts, and why.
func announceRestarts(p plan.Plan, progress func(string)) {
	var details []string
	paths := map[string][]string{}
	for _, step := range p.Steps {
		if step.Kind != plan.Restart {
			continue
		}
		if paths[step.Detail] == nil {
			details = append(details, step.Detail)
		}
		paths[step.Detail] = append(paths[step.Detail], step.Path)
	}
	for _, detail := range details {
		progress("start again " + detail + ": " + strings.Join(paths[detail], ", "))
	}
}

// restartWatch follows the restarts of a plan, so that the first recipe that fails ends the plan.
type restartWatch struct {
	site    *Running
	steps   []plan.Step
	open    []plan.Step  // requested, not yet over
	earlier managerd.App // before the first of them
}

// before waits for the restarts that a step depends on. The caller executes the step next.
func (w *restartWatch) before(ctx context.Context, step plan.Step) error {
	if slices.ContainsFunc(w.open, func(s plan.Step) bool { return slices.Contains(step.After, s.Number) }) {
		if err := w.wait(ctx); err != nil {
			return err
		}
	}
	if step.Kind == plan.Restart {
		if len(w.open) == 0 {
			w.earlier, _ = w.site.manager.App(w.site.Name)
		}
		w.open = append(w.open, step)
	}
	return nil
}

// wait waits for the open restarts. The error is an api.ErrStuck if an instance does not start.
func (w *restartWatch) wait(ctx context.Context) error {
	for _, step := range w.open {
		var failed *lifecycle.Failure
		err := w.site.await(ctx, func(a managerd.App) bool {
			failed = w.failure(step, a.Statuses)
			return failed != nil || step.Reached(a.Statuses)
		})
		switch {
		case failed != nil && failed.Operation == lifecycle.Stop.String(): // it may still run with its former values
			err = errors.New(failed.Operation + ": " + failed.Message)
		case failed != nil:
			err = stuckError(failed.Operation + ": " + failed.Message)
		}
		if err != nil {
			return fmt.Errorf("start %s again: %w%s", step.Path, err, w.skipped())
		}
	}
	w.open = nil
	return nil
}

// failure returns a stop or start that failed during a restart and is not tried again; nil for none.
func (w *restartWatch) failure(step plan.Step, now []manager.Status) *lifecycle.Failure {
	for _, st := range now {
		f := newFailure(w.earlier, st)
		if f == nil || st.Restarting || f.Retried() || !strings.HasPrefix(st.Path+"/", step.Path+"/") {
			continue
		}
		if f.Operation == lifecycle.Start.String() || f.Operation == lifecycle.Stop.String() {
			return f
		}
	}
	return nil
}

// skipped names the restarts after the open ones, as the end of an error.
func (w *restartWatch) skipped() string {
	var paths []string
	for _, step := range w.steps[w.open[len(w.open)-1].Number:] {
		if step.Kind == plan.Restart {
			paths = append(paths, step.Path)
		}
	}
	if paths == nil {
		return ""
	}
	return "; these were not started again: " + strings.Join(paths, ", ")
}

// stuckError is an api.ErrStuck with a text of its own.
type stuckError string

func (e stuckError) Error() string { return string(e) }
func (stuckError) Unwrap() error   { return api.ErrStuck }

// deployNotes warns of deploy scripts that read a value which a restart changes, because a restart does not run them.
func deployNotes(t *template.Template, p plan.Plan) (notes []string) {
	seen := map[plan.Variable]bool{}
	for _, step := range p.Steps {
		for _, v := range step.Changed {
			if seen[v] {
				continue
			}
			seen[v] = true
			if file := deployScriptReading(t, v); file != "" {
				notes = append(notes, fmt.Sprintf(
					"! %s reads %s, but a restart runs only stop and start: the start recipe must apply the new value", file, v.Name))
			}
		}
	}
	return notes
}

// deployScriptReading returns the deploy script of a component if it reads a variable; otherwise "".
func deployScriptReading(t *template.Template, v plan.Variable) string {
	g := t.App.Graph
	for _, c := range g.Supers(g.Component(v.Component)) { // the first one with files has the recipe (PL-10)
		at := slices.IndexFunc(t.Recipes, func(r template.Recipe) bool { return r.Component == c.Name && len(r.Files) > 0 })
		if at < 0 {
			continue
		}
		var names []string
		for _, f := range t.Recipes[at].Files {
			names = append(names, f.Name)
		}
		file := recipe.Choose(names, lifecycle.Deploy.String()).File
		if file == "" || file == recipe.Choose(names, lifecycle.Start.String()).File {
			return ""
		}
		file = "graph/" + c.Name + "/" + file
		text, _ := os.ReadFile(filepath.Join(t.Dir, filepath.FromSlash(file))) // without a text there is no note
		_, local := model.SplitName(v.Name)
		reads := func(u recipe.Use) bool { return u.Name == recipe.Mangle(local) || u.Name == recipe.Mangle(v.Name) }
		if slices.ContainsFunc(recipe.Read(recipe.LanguageOf(file, string(text)), string(text)).Uses, reads) {
			return file
		}
		return ""
	}
	return ""
}
