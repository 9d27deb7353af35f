package check

import (
	"io/fs"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// checkScriptRecipe checks a recipe of the installer "script". Files outside of the folder scripts would never run.
func (r *recipeChecker) checkScriptRecipe(c *model.Component, dir string) (found []diag.Problem) {
	files := r.files[dir]
	inFolder := func(file string) bool { return strings.HasPrefix(file, recipe.Scripts+"/") }
	policy := r.graph.Policy(c.Name)
	if len(files) > 0 && !slices.ContainsFunc(files, inFolder) && !r.hasScriptsFolder(dir) && !policy.Service() &&
		!policy.Image && policy.Packages == "" {
		return []diag.Problem{
			problemOnType(diag.RecScriptNoScriptsDir, c.Name, c.Origin, detail(diag.KindComponent, c.Name)),
		}
	}

	heir := r.isReportedOnSuper(c, dir)
	for _, action := range recipe.Actions {
		choice := recipe.Choose(files, action)
		switch {
		case choice.File == "" && action == "update":
			found = append(found, r.checkMissingUpdateScript(c, dir)...)
		case heir, choice.File == "" && policy.Image:
		case choice.File == "" && (action == "start" || (action == "stop" && !policy.Job)) && !policy.Service():
			p := problemOnType(diag.XMissingScript, c.Name, c.Origin, detail(diag.KindName, action))
			p.Fixes = r.addScriptFix(c, dir, action)
			found = append(found, p)
		case len(choice.Rivals) > 0:
			found = append(found, r.ambiguousScriptProblem(c, dir, action, choice.Rivals))
		}
	}

	for _, file := range files {
		if recipe.IsScript(file) {
			found = append(found, r.checkScript(c, dir, file)...)
		}
	}

	if !heir {
		found = append(found, r.checkForegroundScripts(c, dir)...)
	}

	return append(found, r.checkTemplates(c, dir)...)
}

// isReportedOnSuper reports whether a super component has the same recipe and installer as c. A missing file is then
// reported only there, not for each component that uses the recipe.
func (r *recipeChecker) isReportedOnSuper(c *model.Component, dir string) bool {
	super := r.superComponent(c)
	if super == nil {
		return false
	}

	above, ok := r.folderOf(super)
	told := ok && above == dir && strings.EqualFold(r.graph.Installer(super), r.graph.Installer(c))
	r.mustRecheck = r.mustRecheck || told

	return told
}

// hasScriptsFolder reports whether the folder exists, even if it is empty.
func (r *recipeChecker) hasScriptsFolder(dir string) bool {
	info, err := fs.Stat(r.fsys, r.path(dir, recipe.Scripts))
	return err == nil && info.IsDir()
}

func (r *recipeChecker) addScriptFix(c *model.Component, dir, action string) []diag.Fix {
	script := recipe.ScriptFor(r.sketch(c, "script"), action)
	return r.createFilesFix(diag.Say("Add %s", script.Name), dir, []source.File{script})
}

// checkMissingUpdateScript reports a component with imports but without an update script, because it would not notice
// changes. Jobs and services do not need the script. If the recipe belongs to a super component, the fix adds the
// script there.
func (r *recipeChecker) checkMissingUpdateScript(c *model.Component, dir string) []diag.Problem {
	if policy := r.graph.Policy(c.Name); len(r.graph.Imports(c)) == 0 || policy.Job || policy.Service() ||
		(r.isReportedOnSuper(c, dir) && len(r.graph.Imports(r.superComponent(c))) > 0) {
		return nil
	}

	p := problemOnType(diag.XMissingUpdateRecipe, c.Name, c.Origin, detail(diag.KindComponent, c.Name))
	if len(c.Imports) > 0 {
		p.Related = relatedPlace(c.Place(c.Imports[0].Span), diag.Say("it imports this"))
	}

	if strings.EqualFold(r.graph.Installer(c), "script") {
		p.Fixes = r.addScriptFix(c, dir, "update")
	}

	return []diag.Problem{p}
}

// ambiguousScriptProblem returns the finding for an action that several files match. It is not obvious which file runs,
// and other tools may choose a different one (PL-30).
func (r *recipeChecker) ambiguousScriptProblem(c *model.Component, dir, action string, rivals []string) diag.Problem {
	p := problemOnType(diag.XAmbiguousScript, c.Name, c.Origin, detail(diag.KindName, action))
	for i, file := range rivals {
		p.Details = append(p.Details, detail(diag.KindFile, file))
		text := diag.Say("could be used")
		if i == 0 {
			text = diag.Say("this one is used")
		}
		f := r.open(dir, file)
		p.Related = append(p.Related, relatedPlace(f.place(f.firstLine()), text)...)
	}

	return p
}

// checkScript checks one script or template.
func (r *recipeChecker) checkScript(c *model.Component, dir, file string) []diag.Problem {
	f := r.open(dir, file)
	if f.err != nil {
		return nil // the file was just deleted: the next load reports it
	}
	return slices.Concat(checkUTF16Script(c, f), checkShebangLineEnd(c, f),
		checkScriptSeparators(f), r.checkUnknownVariables(c, dir, f))
}

// checkUTF16Script reports a script in UTF-16, which no interpreter can read. Recipes are copied to machines unchanged.
func checkUTF16Script(c *model.Component, f *recipeFile) []diag.Problem {
	if e := f.form.Encoding; e != textfile.UTF16LE && e != textfile.UTF16BE {
		return nil
	}

	return []diag.Problem{{
		Code:    diag.XInvalidEncoding,
		Place:   f.place(f.firstLine()),
		On:      c.Name,
		Details: []diag.Detail{detail(diag.KindValue, f.form.Encoding.String())},
		Fixes:   convertToUTF8Fix(f.name),
	}}
}

// checkShebangLineEnd reports a carriage return after the name of the interpreter, because the system reads it as part
// of the name.
func checkShebangLineEnd(c *model.Component, f *recipeFile) []diag.Problem {
	first := f.firstLine()

	if f.form.OldMac && strings.HasPrefix(f.text, "#!") {
		return []diag.Problem{
			{Code: diag.XScriptLineEnds, Place: f.place(first), On: c.Name, Fixes: convertToUTF8Fix(f.name)},
		}
	}
	if !strings.HasPrefix(f.text, "#!") || !strings.HasPrefix(f.text[first.End:], "\r") {
		return nil
	}

	p := diag.Problem{Code: diag.XScriptLineEnds, Place: f.place(first), On: c.Name}
	p.Fixes = []diag.Fix{{Title: diag.Say("Remove the carriage returns"), Edits: removeCarriageReturnEdits(f)}}
	return []diag.Problem{p}
}

// checkScriptSeparators reports Unicode line separators in the first line of a script, which is then its only line.
// Separators in later lines may be data.
func checkScriptSeparators(f *recipeFile) []diag.Problem {
	if first := f.firstLine().Of(f.text); !f.form.Readable() || (f.form.Separator == 0 && isPlainASCII(first)) {
		return nil
	}
	return checkUnicodeSeparators(&load.File{Name: f.name, Text: f.text, Form: f.form, Lines: source.NewLines(f.text)})
}

// removeCarriageReturnEdits returns the edits that remove carriage returns before line ends.
func removeCarriageReturnEdits(f *recipeFile) (edits []source.Edit) {
	for at := 0; ; {
		n := strings.Index(f.text[at:], "\r\n")
		if n < 0 {
			return edits
		}
		at += n + 1
		edits = append(edits, source.Edit{Place: f.place(source.Span{Start: at - 1, End: at})})
	}
}

// checkUnknownVariables reports variables of an imported prefix that a script uses but never gets: no component exports
// them, or this component does not import them. The text is searched first; the script is parsed only if a name looks
// wrong.
func (r *recipeChecker) checkUnknownVariables(c *model.Component, dir string, f *recipeFile) (found []diag.Problem) {
	imports := r.graph.Imports(c)

	if r.result.Holes {
		return nil
	}

	for _, u := range f.variableUses() {
		prefix, rest, imported := splitImportedName(imports, u.Name)
		if !imported {
			prefix, rest = r.splitTypePrefix(imports, u.Name)
		}

		if prefix == "" || (imported && r.receivesVariable(imports, prefix, rest)) || !r.isRealUse(dir, f, u) {
			continue
		}

		p := r.unknownVariableProblem(c, f, u, prefix, rest)
		if r.failsOnUnsetVariable(c, dir, f, u) {
			p.Set = diag.SetTo(diag.Warning)
			p.Related = append(p.Related, diag.Related{
				Place:   p.Place,
				Message: diag.Say("with set -u, the script fails here"),
			})
		} else if !imported {
			continue // the name may only look like that of an import
		}

		found = append(found, p)
	}

	if len(imports) > 0 && f.language() == recipe.Template {
		found = append(found, r.checkTemplateImportVariables(c, f)...)
	}

	return found
}

// splitTypePrefix splits a name such as Tomcat_0_ip into prefix and local name, if the prefix is a type of the graph.
// It does not split the name while an import is misspelt, because that mistake is reported on the import. It may set
// mustRecheck as a side effect.
func (r *recipeChecker) splitTypePrefix(imports []model.Import, name string) (prefix, local string) {
	r.mustRecheck = true // the result depends on types that the component does not refer to

	unresolved := func(i model.Import) bool { return !i.External && !r.graph.Exported(i) }
	if slices.ContainsFunc(imports, unresolved) {
		return "", ""
	}

	prefix, local, _ = strings.Cut(name, "_0_")
	if r.graph.Component(prefix) == nil && r.graph.Facet(prefix) == nil {
		return "", ""
	}

	return prefix, local
}

// failsOnUnsetVariable reports whether an action of a component is certain to fail when it uses a variable without a
// value. This is not certain if other components extend c, because they may run the script with more imports, nor if
// some imports may not have been read.
func (r *recipeChecker) failsOnUnsetVariable(c *model.Component, dir string, f *recipeFile, u recipe.Use) bool {
	runs := func(action string) bool { return r.path(dir, recipe.Choose(r.files[dir], action).File) == f.name }
	return f.language() == recipe.Shell && len(r.graph.Subs(c)) == 0 &&
		(slices.ContainsFunc(recipe.Actions, runs) || r.path(dir, r.graph.Policy(c.Name).Run) == f.name) &&
		!diag.Has(r.result.Problems, diag.Severe) && slices.Contains(f.required(), u)
}

// splitImportedName splits the name of an imported variable: Tomcat_0_ip becomes Tomcat and ip. If several prefixes
// match, the longest is used. Prefixes of other applications, and those without exporters, are ignored.
func splitImportedName(imports []model.Import, name string) (prefix, local string, ok bool) {
	for _, i := range imports {
		rest, fits := strings.CutPrefix(name, recipe.Mangle(i.Prefix)+"_")
		if !fits || (ok && len(i.Prefix) <= len(prefix)) {
			continue
		}

		index, after, cut := strings.Cut(rest, "_")
		if cut && after != "" && index != "" && (index == recipe.Any || strings.Trim(index, "0123456789") == "") {
			prefix = i.Prefix
			local = after
			ok = true
		}
	}

	return prefix, local, ok
}

// receivesVariable reports whether a recipe gets an imported variable. local is the name as it appears in the
// environment.
func (r *recipeChecker) receivesVariable(imports []model.Import, prefix, local string) bool {
	if local == "name" {
		return true
	}

	for _, i := range imports {
		switch {
		case i.Prefix != prefix:
		case i.External, !r.graph.Exported(model.Import{Prefix: prefix, Name: "*"}), r.hasIncompleteExports(prefix):
			return true // the exporter is not known here
		case i.Name != "*" && !r.graph.Exported(i):
			return true // the import is misspelt, which is reported there
		case i.Name == local && r.graph.Exported(i),
			i.Name == "*" && r.graph.Exported(model.Import{Prefix: prefix, Name: local}):
			return true
		case i.Name != "*" && recipe.Mangle(i.Name) == local:
			return true
		case i.Name == "*" &&
			slices.ContainsFunc(r.localNamesUnderPrefix(prefix), func(name string) bool {
				return recipe.Mangle(name) == local
			}):
			return true
		}
	}

	return false
}

// localNamesUnderPrefix returns the local names that components export under a prefix, sorted.
func (r *recipeChecker) localNamesUnderPrefix(prefix string) (names []string) {
	for _, c := range bind.Providers(r.graph, prefix) {
		for _, v := range r.graph.Exports(c) {
			if p, local := model.SplitName(v.Name); p == prefix {
				names = append(names, local)
			}
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// isRealUse reports whether a name that the text search found is really used as a variable in the parsed script, and is
// not set by a script of the recipe.
func (r *recipeChecker) isRealUse(dir string, f *recipeFile, u recipe.Use) bool {
	return slices.Contains(f.parsedScript().Uses, u) && !r.isSetByScript(dir, u.Name)
}

// isSetByScript reports whether a script of a recipe sets a variable.
func (r *recipeChecker) isSetByScript(dir, name string) bool {
	return slices.ContainsFunc(r.files[dir], func(file string) bool {
		return recipe.IsScript(file) && slices.Contains(r.open(dir, file).parsedScript().Sets, name)
	})
}

// unknownVariableProblem returns the finding for a variable that a script never gets, with similar names or a fix that
// imports the variable.
func (r *recipeChecker) unknownVariableProblem(
	c *model.Component, f *recipeFile, u recipe.Use, prefix, local string,
) diag.Problem {
	p := diag.Problem{Code: diag.XScriptUnknownVariable, Place: f.place(u.Span), On: c.Name}
	p.Details = []diag.Detail{detail(diag.KindVariable, u.Name)}

	exported := r.localNamesUnderPrefix(prefix)
	written := source.Span{Start: u.Span.End - len(local), End: u.Span.End}
	if i := slices.IndexFunc(exported, func(name string) bool { return recipe.Mangle(name) == local }); i >= 0 {
		p.Related, p.Fixes = addImportFix(c, prefix, exported[i])
		return p
	}

	forms := make([]string, len(exported))
	for i, name := range exported {
		forms[i] = recipe.Mangle(name)
	}

	load.Suggest(&p, local, near.Among(forms, nil), f.place(written))
	return p
}

// addImportFix returns a fix that imports another variable of a prefix.
func addImportFix(c *model.Component, prefix, local string) ([]diag.Related, []diag.Fix) {
	for _, i := range c.Imports {
		if i.Prefix == prefix && !i.External {
			at := c.Place(i.Span)
			start := source.Place{File: at.File, Span: source.Span{Start: at.Span.Start, End: at.Span.Start}}
			full := prefix + "." + local
			return relatedPlace(at, diag.Say("%s is not imported here", full)),
				[]diag.Fix{load.Replacement(diag.Say("Import %s", full), start, full+", ")}
		}
	}

	return nil, nil
}

// checkTemplateImportVariables reports variables in a template that no import has. Prefixes of other applications may
// have any variable.
func (r *recipeChecker) checkTemplateImportVariables(c *model.Component, f *recipeFile) (found []diag.Problem) {
	imports := r.graph.Imports(c)
	var known []string
	for _, i := range imports {
		switch {
		case i.External, !r.graph.Exported(model.Import{Prefix: i.Prefix, Name: "*"}):
			return nil
		case i.Name == "*":
			known = append(known, r.localNamesUnderPrefix(i.Prefix)...)
		default:
			known = append(known, i.Name)
		}
	}

	for _, u := range recipe.ImportedNames(f.text) {
		if slices.Contains(known, u.Name) {
			continue
		}
		p := diag.Problem{Code: diag.XScriptUnknownVariable, Place: f.place(u.Span), On: c.Name}
		p.Details = []diag.Detail{detail(diag.KindVariable, u.Name)}
		load.Suggest(&p, u.Name, near.Among(known, nil), p.Place)
		found = append(found, p)
	}

	return found
}
