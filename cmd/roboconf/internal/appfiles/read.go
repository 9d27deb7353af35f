// Package appfiles reads the files of an application for a command, which prints their problems.
package appfiles

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/checker/report"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/weak"
)

// checkNotOnlyProcfile returns an error with the next steps if a folder has a Procfile but no model yet.
func checkNotOnlyProcfile(dir string) error {
	_, procfile := os.Stat(filepath.Join(dir, packages.Procfile))
	if _, graph := os.Stat(filepath.Join(dir, "graph")); procfile != nil || graph == nil {
		return nil
	}
	return i18n.Errorf("%s has a Procfile, but is not set up yet; run roboconf init in that folder", dir)
}

// Read loads an application as far as possible, and prints the number of severe problems to the standard error.
func Read(s cli.Streams, dir string) (*model.Application, error) {
	if err := appdir.CheckFolder(dir); err != nil {
		return nil, err
	}
	return ReadFS(s, dir, os.DirFS(workspace.ProjectOf(dir)))
}

// ReadFS is like Read, but loads the given files, which may be in memory. dir is only used in messages.
func ReadFS(s cli.Streams, dir string, files fs.FS) (*model.Application, error) {
	result, problems := check.Dir(files, load.Options{})
	if check.Blocked(problems) {
		s.Notify("%s: %s; see roboconf check. The output may be incomplete", dir, report.Count(problems, s.Language()))
	}

	if !result.HasGraph {
		return nil, i18n.Errorf("read %s: it has no graph; see roboconf check", dir)
	}

	return result.App, nil
}

// ParseStory reads and parses a scenario file.
func ParseStory(ctx context.Context, s cli.Streams, file string) (*scenario.Story, error) {
	text, _, err := cli.ReadText(ctx, s, file)
	if err != nil {
		return nil, err
	}
	return scenario.Parse(file, text)
}

// LoadRunnable loads an application for a simulation, together with its profile and the limits of its rules. It returns
// an error if the application has severe problems (DIA-1).
func LoadRunnable(s cli.Streams, dir string) (*model.Application, simulator.Options, error) {
	return LoadRunnableWithWarnings(s, dir, func(p diag.Problem) bool { return p.Code == diag.XProfileName })
}

// LoadRunnableWithWarnings is like Runnable, but lets the caller choose which problems are printed as warnings.
func LoadRunnableWithWarnings(
	s cli.Streams, dir string, shouldPrint func(diag.Problem) bool,
) (*model.Application, simulator.Options, error) {
	if err := appdir.CheckFolder(dir); err != nil {
		return nil, simulator.Options{}, err
	}

	project := workspace.ProjectOf(dir)
	files := os.DirFS(project)
	result, problems := check.Dir(files, load.Options{})
	if check.Blocked(problems) || !result.HasGraph {
		return nil, simulator.Options{}, cmp.Or(checkNotOnlyProcfile(dir), i18n.Errorf(
			"run %s: it has %s; fix them first, see roboconf check %s", dir, report.Count(problems,
				s.Language()), shellword.File(dir)))
	}

	printWarnings(s, project, problems, shouldPrint)
	p, err := ReadProfile(project)
	if p == nil && err == nil {
		p, err = ReadProfile(dir) // a model may have its own
	}

	if err != nil {
		return nil, simulator.Options{}, err
	}

	limits, err := ReadLimits(project)
	return result.App, simulator.Options{
		Profile:    p,
		Limits:     limits,
		Targets:    defaultTargets(files, result.App),
		Persistent: weak.Persistent(result),
	}, err
}

// defaultTargets returns the properties of the default target of each component.
func defaultTargets(files fs.FS, app *model.Application) map[string]map[string]string {
	all := map[string]map[string]string{}
	targets, _ := template.Targets(files, app.Graph) // a simulation needs none, and check reports invalid ones
	for _, t := range targets {
		if t.Default {
			all[t.Component] = t.Properties()
		}
	}

	return all
}

// ReadLimits returns the limits of rules that the preferences of an application set.
func ReadLimits(dir string) (manager.SetLimits, error) {
	p, err := preferences.Read(dir)
	if err != nil {
		return manager.SetLimits{}, err
	}

	limits, _, err := p.Limits()
	return limits, err
}

// ReadProfile reads the durations of simulated recipes. It returns nil if there is no profile.
func ReadProfile(dir string) (*profile.Profile, error) {
	file := filepath.Join(dir, ".roboconf", "profile")
	text, _, err := textfile.ReadFile(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, i18n.Errorf("read %s: %w", file, cli.Cause(err))
	}

	return profile.Parse(file, text)
}

// printWarnings prints the problems that shouldPrint selects, with their fixes. They do not prevent a simulation, but
// can change its result.
func printWarnings(s cli.Streams, dir string, problems []diag.Problem, shouldPrint func(diag.Problem) bool) {
	for _, p := range problems {
		if !shouldPrint(p) {
			continue
		}

		p.Place.File = filepath.ToSlash(filepath.Join(dir, p.Place.File))
		s.Notify("%s", locale.FindingLine(s.Language(), p))

		for _, fix := range p.Fixes {
			s.Notify("  %s", fix.Title.In(s.Language()))
		}
	}
}

// Template reads the template of an application. If the application cannot be run, Template prints its severe findings
// and returns an error. If reading fails for another reason, both results are nil, because the server reports that
// error.
func Template(s cli.Streams, dir, shownDir string) (*template.Template, error) {
	t, err := template.Read(workspace.ProjectOf(dir))
	refused, ok := errors.AsType[*template.Refused](err)
	if !ok {
		return t, nil // the server reports other errors
	}

	if err := checkNotOnlyProcfile(dir); err != nil {
		return nil, err
	}

	for _, p := range refused.Problems {
		if check.Blocks(p) {
			s.Notify("%s", locale.FindingLine(s.Language(), p))
		}
	}

	return nil, i18n.Errorf("run %s: it has %s; fix them first, see %s", dir,
		report.Count(refused.Problems, s.Language()),
		appdir.SelectorOf(cmp.Or(shownDir, dir), "").Command("check"))
}
