package check

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/source"
)

// checkProcfiles compares the Procfile and the Aptfile of each source folder with the components that run its lines.
func checkProcfiles(s *checker) (found []diag.Problem) {
	if s.fsys == nil || len(s.result.Overlays) == 0 {
		return nil
	}

	for _, dir := range s.result.Sources() {
		files := s.sourceFS(dir)
		if files == nil {
			continue
		}

		read := func(name string) *recipeFile {
			return getRecipeChecker(s).memo.readFile(files, path.Join(s.result.Base, dir, name))
		}
		runners := s.processComponentsOf(dir)
		procfile := read(packages.Procfile)
		if len(runners) == 0 || procfile.err != nil {
			continue
		}

		found = append(found, s.compareProcesses(procfile, runners)...)
		aptfile := read(packages.Aptfile)
		installed := strings.Fields(s.graph.Policy(runners[0].Name).Packages)
		for _, e := range packages.ParseAptfile(aptfile.text) {
			if !slices.Contains(installed, e.Name) {
				found = append(found, sourceFileProblem(diag.XAptfileNew, aptfile, e.Span, e.Name, runners[0]))
			}
		}
	}

	return found
}

// processComponent is a component that runs a line of a Procfile.
type processComponent struct {
	*model.Component
	process model.Variable
}

// processComponentsOf returns the components that run a line of the Procfile in a source folder.
func (s *checker) processComponentsOf(dir string) (list []processComponent) {
	for _, c := range s.graph.Components() {
		if o := s.result.Overlays[c.Name]; o == nil || o.Source != dir || c.Extends.Name == "" {
			continue
		}

		if v, ok := packages.ProcessOf(c); ok {
			list = append(list, processComponent{c, v})
		}
	}

	return list
}

// compareProcesses reports the lines of a Procfile that no component runs, and the components whose line no longer
// exists.
func (s *checker) compareProcesses(f *recipeFile, runners []processComponent) (found []diag.Problem) {
	lines := packages.ParseProcfile(f.text)
	for _, e := range lines {
		runs := func(r processComponent) bool { return r.process.Value.Text == e.Name }
		if e.Name != "" && !slices.ContainsFunc(runners, runs) {
			found = append(found, sourceFileProblem(diag.XProcfileNew, f, e.Span, e.Name, runners[0]))
		}
	}

	for _, r := range runners {
		name := r.process.Value.Text
		if !slices.ContainsFunc(lines, func(e packages.Entry) bool { return e.Name == name }) {
			found = append(found, diag.Problem{
				Code:    diag.XProcfileGone,
				Place:   r.Place(r.process.ValueSpan),
				On:      r.Name,
				Details: sourceDetails(name, r),
			})
		}
	}

	return found
}

// sourceFileProblem returns a finding that is placed in a file of a source folder.
func sourceFileProblem(code diag.Code, f *recipeFile, at source.Span, name string, r processComponent) diag.Problem {
	return diag.Problem{Code: code, Place: f.place(at), Range: f.rangeOf(at), Details: sourceDetails(name, r)}
}

// sourceDetails returns the details of a finding: the given name, and the component that all processes of the
// application extend.
func sourceDetails(name string, r processComponent) []diag.Detail {
	return []diag.Detail{detail(diag.KindName, name), detail(diag.KindComponent, r.Extends.Name)}
}
