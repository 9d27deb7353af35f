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
func recipeFiles(c *fixSearch) {
	if t := c.component(); t != nil {
		c.offerFiles(diag.Say("Create the recipe of %s", t.Name), c.notes.skeleton(c.Result, t))
	}
}

// fixMissingScripts offers to give a recipe a service, or a start script if it already has settings. Other files stay
// where they are.
func noScripts(c *fixSearch) {
	t := c.component()
	if t == nil {
		return
	}

	files := c.notes.skeleton(c.Result, t)
	if len(files) == 0 {
		dir, _ := resourceDir(c.Result, t)
		start := recipe.ScriptFor(sketch(c.graph, t), "start")
		start.Name = path.Join(dir, start.Name)
		files = []source.File{start}
	}

	c.offerFiles(diag.Say("Create the recipe of %s", t.Name), files)
}

// addTargetKey returns a finder that offers to add a key to a target definition.
func targetKey(key string) func(*fixSearch) {
	return func(c *fixSearch) {
		t := c.component()
		if t == nil {
			return
		}

		dir, _ := resourceDir(c.Result, t)
		file := path.Join(dir, path.Base(c.detail(diag.KindFile)))
		if text, ok := c.Text(file); ok {
			value := map[string]string{"handler": "docker", "name": t.Name, "id": c.freeTarget(dir, file, t.Name)}[key]
			c.setKey(file, text, key, value)
		}
	}
}

// offerSetKey offers to set a key of a properties file, whether it exists or not.
func (c *fixSearch) setKey(file, text, key, value string) {
	title := diag.Say("Set %s to %s", key, value)

	p, err := load.ParseProperties(text)
	if err != nil {
		return
	}

	if e, there := p.Find(key); there {
		at := wholeLines(text, source.Span{Start: e.KeySpan.Start, End: max(e.KeySpan.End, e.ValueSpan.End)})
		c.put(title, source.Place{File: file, Span: at}, key+" = "+value+syntax.LineEnd(text[at.Start:]))
		return
	}

	at, line := p.Room(key, value)
	c.put(title, source.Place{File: file, Span: source.Span{Start: at, End: at}}, line)
}

// freeTarget returns an id that no other definition of the folder has.
func (c *fixSearch) freeTarget(dir, file, component string) string {
	taken := map[string]bool{}
	for _, f := range c.Result.Resources[path.Base(dir)] {
		if isTargetDefinition(f) && path.Join(dir, f) != file {
			if p, err := load.ParseProperties(c.text(path.Join(dir, f))); err == nil {
				taken[p.Value("id")] = true
			}
		}
	}

	request := strings.ToLower(asID(strings.TrimSuffix(path.Base(file), path.Ext(file))))
	if request == "target" || request == "" {
		request = strings.ToLower(component)
	}

	return model.FreeName(model.TargetID(request), func(id string) bool { return taken[id] })
}

// fixDuplicateTargetID offers a unique ID for all but the first of several definitions.
func sameTarget(c *fixSearch) {
	t := c.component()
	if t == nil {
		return
	}

	dir, _ := resourceDir(c.Result, t)
	id := c.detail(diag.KindName)
	first := true
	for _, f := range c.Result.Resources[path.Base(dir)] {
		file := path.Join(dir, f)
		text := c.text(file)
		if p, err := load.ParseProperties(text); !isTargetDefinition(f) || err != nil || p.Value("id") != id {
			continue
		}

		if !first {
			c.setKey(file, text, "id", c.freeTarget(dir, file, t.Name))
		}

		first = false
	}
}

// fixWildcardImports offers to replace wildcards by imports of single variables.
func allByName(c *fixSearch) {
	t := c.component()
	if t == nil {
		return
	}

	var edits []source.Edit
	for _, super := range c.graph.Supers(t) {
		for _, i := range super.Imports {
			if i.Name != "*" || super.File == "" {
				continue
			}

			edit, ok := c.byName(super.Place(i.Span), i)
			if !ok {
				return
			}

			edits = append(edits, edit)
		}
	}

	c.offer(diag.Say("Import each variable by its name"), edits...)
}

// expandWildcard returns the edit that replaces one import with a wildcard by single imports with the same flags.
func (c *fixSearch) byName(at source.Place, i model.Import) (source.Edit, bool) {
	b, p, ok := c.propertyAt(at)
	if !ok {
		return source.Edit{}, false
	}

	l := b.list(p)
	n := l.at(at.Span.Start)
	locals := exportsUnder(c.graph, i.Prefix)
	if n < 0 || len(locals) == 0 {
		return source.Edit{}, false
	}

	var entries []string
	for _, local := range locals {
		entries = append(entries, strings.Replace(l.text(n), i.Full(), i.Prefix+"."+local, 1))
	}

	return b.edit(l.entries[n], strings.Join(entries, ", ")), true
}

// fixFileInstruction offers a valid action for an instruction, or to remove the line.
func fileInstruction(c *fixSearch) {
	if word := c.word(c.p.Place); !slices.Contains(recipe.Verbs, strings.ToLower(word)) {
		c.replaceBy(c.p.Place, c.like(strings.ToLower(word), recipe.Verbs))
	}
	c.dropLine(diag.Say("Remove the line"), c.p.Place)
}

// fixMissingRecipeFolder offers to create the folder of a component with the files that its installer needs. If a
// folder differs only in letter case, it offers to rename that folder.
func recipeFolder(c *fixSearch) {
	t := c.graph.Component(c.p.On)
	other := func(p diag.Problem) bool { return p.Code == diag.XPathCase && p.On == c.p.On }
	if t == nil || slices.ContainsFunc(c.Problems, other) {
		return
	}

	c.offerFiles(diag.Say("Create the recipe folder of %s", t.Name), c.notes.skeleton(c.Result, t))
}
