package refactor

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// fixMissingRecipeFiles offers to create the missing files that the installer of the component needs.
func fixMissingRecipeFiles(s *fixSearch) {
	if t := s.findingComponent(); t != nil {
		s.offerFiles(diag.Say("Create the recipe of %s", t.Name), s.cache.missingRecipeFiles(s.Result, t))
	}
}

// fixMissingScripts offers to give a recipe a service, or a start script if it already has settings. Other files stay
// where they are.
func fixMissingScripts(s *fixSearch) {
	t := s.findingComponent()
	if t == nil {
		return
	}

	files := s.cache.missingRecipeFiles(s.Result, t)
	if len(files) == 0 {
		dir, _ := resourceDir(s.Result, t)
		start := recipe.ScriptFor(recipeSketch(s.graph, t), "start")
		start.Name = path.Join(dir, start.Name)
		files = []source.File{start}
	}

	s.offerFiles(diag.Say("Create the recipe of %s", t.Name), files)
}

// addTargetKey returns a finder that offers to add a key to a target definition.
func addTargetKey(key string) func(*fixSearch) {
	return func(s *fixSearch) {
		t := s.findingComponent()
		if t == nil {
			return
		}

		dir, _ := resourceDir(s.Result, t)
		file := path.Join(dir, path.Base(s.detail(diag.KindFile)))
		if text, ok := s.Text(file); ok {
			value := map[string]string{
				"handler": "docker",
				"name":    t.Name,
				"id":      s.freeTargetID(dir, file, t.Name),
			}[key]
			s.offerSetKey(file, text, key, value)
		}
	}
}

// offerSetKey offers to set a key of a properties file, whether it exists or not.
func (s *fixSearch) offerSetKey(file, text, key, value string) {
	title := diag.Say("Set %s to %s", key, value)

	p, err := load.ParseProperties(text)
	if err != nil {
		return
	}

	if e, there := p.Find(key); there {
		at := wholeLines(text, source.Span{Start: e.KeySpan.Start, End: max(e.KeySpan.End, e.ValueSpan.End)})
		s.offerReplace(title, source.Place{File: file, Span: at}, key+" = "+value+syntax.LineEnd(text[at.Start:]))
		return
	}

	at, line := p.Room(key, value)
	s.offerReplace(title, source.Place{File: file, Span: source.Span{Start: at, End: at}}, line)
}

// freeTargetID returns an id that no other definition of the folder has.
func (s *fixSearch) freeTargetID(dir, file, component string) string {
	taken := map[string]bool{}
	for _, f := range s.Result.Resources[path.Base(dir)] {
		if isTargetDefinition(f) && path.Join(dir, f) != file {
			if p, err := load.ParseProperties(s.fileText(path.Join(dir, f))); err == nil {
				taken[p.Value("id")] = true
			}
		}
	}

	request := strings.ToLower(toTypeName(strings.TrimSuffix(path.Base(file), path.Ext(file))))
	if request == "target" || request == "" {
		request = strings.ToLower(component)
	}

	return model.FreeName(model.TargetID(request), func(id string) bool { return taken[id] })
}

// fixDuplicateTargetID offers a unique ID for all but the first of several definitions.
func fixDuplicateTargetID(s *fixSearch) {
	t := s.findingComponent()
	if t == nil {
		return
	}

	dir, _ := resourceDir(s.Result, t)
	id := s.detail(diag.KindName)
	first := true
	for _, f := range s.Result.Resources[path.Base(dir)] {
		file := path.Join(dir, f)
		text := s.fileText(file)
		if p, err := load.ParseProperties(text); !isTargetDefinition(f) || err != nil || p.Value("id") != id {
			continue
		}

		if !first {
			s.offerSetKey(file, text, "id", s.freeTargetID(dir, file, t.Name))
		}

		first = false
	}
}

// fixWildcardImports offers to replace wildcards by imports of single variables.
func fixWildcardImports(s *fixSearch) {
	t := s.findingComponent()
	if t == nil {
		return
	}

	var edits []source.Edit
	for _, super := range s.graph.Supers(t) {
		for _, i := range super.Imports {
			if i.Name != "*" || super.File == "" {
				continue
			}

			edit, ok := s.expandWildcard(super.Place(i.Span), i)
			if !ok {
				return
			}

			edits = append(edits, edit)
		}
	}

	s.offer(diag.Say("Import each variable by its name"), edits...)
}

// expandWildcard returns the edit that replaces one import with a wildcard by single imports with the same flags.
func (s *fixSearch) expandWildcard(at source.Place, i model.Import) (source.Edit, bool) {
	b, p, ok := s.propertyAt(at)
	if !ok {
		return source.Edit{}, false
	}

	l := b.parseList(p)
	n := l.indexAt(at.Span.Start)
	locals := exportedLocalNames(s.graph, i.Prefix)
	if n < 0 || len(locals) == 0 {
		return source.Edit{}, false
	}

	var entries []string
	for _, local := range locals {
		entries = append(entries, strings.Replace(l.entryText(n), i.Full(), i.Prefix+"."+local, 1))
	}

	return b.edit(l.entries[n], strings.Join(entries, ", ")), true
}

// fixFileInstruction offers a valid action for an instruction, or to remove the line.
func fixFileInstruction(s *fixSearch) {
	if word := s.textAt(s.problem.Place); !slices.Contains(recipe.Verbs, strings.ToLower(word)) {
		s.offerNames(s.problem.Place, s.similarNames(strings.ToLower(word), recipe.Verbs))
	}
	s.offerRemoveLines(diag.Say("Remove the line"), s.problem.Place)
}

// fixMissingRecipeFolder offers to create the folder of a component with the files that its installer needs. If a
// folder differs only in letter case, it offers to rename that folder.
func fixMissingRecipeFolder(s *fixSearch) {
	t := s.graph.Component(s.problem.On)
	other := func(p diag.Problem) bool { return p.Code == diag.XPathCase && p.On == s.problem.On }
	if t == nil || slices.ContainsFunc(s.Problems, other) {
		return
	}

	s.offerFiles(diag.Say("Create the recipe folder of %s", t.Name), s.cache.missingRecipeFiles(s.Result, t))
}
