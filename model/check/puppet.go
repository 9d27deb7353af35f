package check

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
)

// checkPuppetRecipe checks a Puppet recipe: its imports of single variables, that it has exactly one module, the
// manifests of the module, and the parameters of their classes.
func (r *recipeChecker) checkPuppetRecipe(c *model.Component, dir string) (found []diag.Problem) {
	wildcard := func(i model.Import) bool { return i.Name == "*" }
	if slices.ContainsFunc(r.graph.Imports(c), wildcard) {
		found = append(found,
			problemOnType(diag.RecPuppetDislikesWildcardImports, c.Name, c.Origin, detail(diag.KindComponent, c.Name)))
	}

	switch modules := recipe.Modules(r.files[dir]); len(modules) {
	case 0:
		return append(found,
			problemOnType(diag.RecPuppetHasNoRbcfModule, c.Name, c.Origin, detail(diag.KindComponent, c.Name)))
	case 1:
		return append(found, r.checkManifests(c, dir, modules[0])...)
	default:
		p := problemOnType(diag.RecPuppetHasTooManyRbcfModules, c.Name, c.Origin, detail(diag.KindComponent, c.Name))
		for _, m := range modules {
			p.Related = append(p.Related, relatedPlace(source.Place{File: r.path(dir, m)}, diag.Say("a module"))...)
		}
		return append(found, p)
	}
}

// checkManifests checks each *.pp file directly in the folder manifests of a module, and reports missing manifests.
func (r *recipeChecker) checkManifests(c *model.Component, dir, module string) (found []diag.Problem) {
	files := recipe.Manifests(r.files[dir], module)
	init := module + "/manifests/init.pp"

	update := module + "/manifests/update.pp"
	hasInit := slices.Contains(files, init)
	if !slices.Contains(files, update) {
		update = init
	}

	for _, f := range files {
		found = append(found, r.checkManifest(c, dir, f, f == update)...)
	}

	if hasInit {
		return found
	}

	var missing []diag.Detail
	for _, action := range recipe.Actions {
		switch {
		case slices.Contains(files, module+"/manifests/"+action+".pp"):
		case action == "update" && len(r.graph.Imports(c)) > 0:
			found = append(found, r.checkMissingUpdateScript(c, dir)...)
		default:
			missing = append(missing, detail(diag.KindName, action))
		}
	}

	if len(missing) > 0 && !r.isReportedOnSuper(c, dir) {
		p := problemOnType(diag.XMissingManifest, c.Name, c.Origin, missing...)
		p.Fixes = r.addInitManifestFix(c, dir, module)
		found = append(found, p)
	}

	return found
}

// addInitManifestFix returns the fix that adds the default manifest, which serves all actions without a manifest of
// their own.
func (r *recipeChecker) addInitManifestFix(c *model.Component, dir, module string) []diag.Fix {
	sketch := r.sketch(c, "puppet")
	init := recipe.Skeleton(sketch)[0]
	made := strings.SplitN(init.Name, "/", 2)[0]
	init.Name = module + "/manifests/init.pp"
	init.Text = strings.Replace(init.Text, "class "+made+"(", "class "+strings.ToLower(module)+"(", 1)

	return r.createFilesFix(diag.Say("Add %s", init.Name), dir, []source.File{init})
}

// checkManifest checks the syntax of a Puppet manifest and the parameters of its class.
func (r *recipeChecker) checkManifest(c *model.Component, dir, file string, update bool) (found []diag.Problem) {
	f := r.open(dir, file)
	if f.err != nil {
		return nil // the file was just deleted: the next load reports it
	}

	if v := r.parseWithPuppet(f.text); !v.ok {
		p := problemOnType(diag.RecPuppetSyntaxError, c.Name, c.Origin,
			detail(diag.KindComponent, c.Name), detail(diag.KindFile, path.Base(file)))
		p.Related = relatedPlace(f.place(f.firstLine()), diag.Say("Puppet says: %s", v.message))
		found = append(found, p)
	}

	class, ok := recipe.ReadClass(f.text)
	if !ok {
		return found
	}

	m := manifestChecker{recipeChecker: r, component: c, file: f, class: class}
	base := path.Base(file)
	if update {
		m.requireParameter("$importDiff", diag.RecPuppetMissingParamImportDiff,
			detail(diag.KindComponent, c.Name), detail(diag.KindFile, base))
	}

	m.requireParameter("$runningState", diag.RecPuppetMissingParamRunningState,
		detail(diag.KindComponent, c.Name), detail(diag.KindFile, base))

	prefixes := r.importedPrefixes(c)
	for _, prefix := range prefixes {
		m.requireParameter("$"+prefix, diag.RecPuppetMissingParamFromImport,
			detail(diag.KindName, c.Name), detail(diag.KindFile, base), detail(diag.KindExpected, prefix))
	}

	for _, local := range r.localExports(c) {
		if name := strings.ToLower(recipe.Mangle(local)); !slices.Contains(prefixes, name) {
			m.requireExportParameter("$"+name, local, base)
		}
	}

	return append(found, m.found...)
}

// parseWithPuppet runs Puppet's parser on a manifest. The result is cached for each text.
func (r *recipeChecker) parseWithPuppet(text string) puppetResult {
	if r.options.Puppet == nil {
		return puppetResult{ok: true}
	}

	v, asked := r.memo.puppet[text]
	if !asked {
		v.message, v.ok = r.options.Puppet(text)
		v.message = strings.TrimSpace(v.message)
		r.memo.puppet[text] = v
	}

	return v
}

// manifestChecker checks one Puppet manifest for a component.
type manifestChecker struct {
	*recipeChecker
	component *model.Component
	file      *recipeFile
	class     recipe.Class
	found     []diag.Problem
}

// requireParameter reports a finding on the component if the class lacks the parameter.
func (m *manifestChecker) requireParameter(parameter string, code diag.Code, details ...diag.Detail) {
	if m.class.Has(parameter) {
		return
	}

	p := problemOnType(code, m.component.Name, m.component.Origin, details...)
	p.Related = relatedPlace(m.file.place(m.class.NameSpan), diag.Say("the class"))
	p.Fixes = m.addParameterFix(parameter)
	m.found = append(m.found, p)
}

// requireExportParameter reports a finding on the class if it lacks the parameter for an exported variable.
func (m *manifestChecker) requireExportParameter(parameter, local, file string) {
	if m.class.Has(parameter) {
		return
	}

	p := diag.Problem{Code: diag.XPuppetMissingExportParam, Place: m.file.place(m.class.NameSpan), On: m.component.Name}
	p.Details = []diag.Detail{detail(diag.KindFile, file), detail(diag.KindVariable, local)}
	p.Related = relatedPlace(headerPlace(m.component.Origin), diag.Say("it exports %s", local))
	p.Fixes = m.addParameterFix(parameter)
	m.found = append(m.found, p)
}

// addParameterFix returns the fix that adds a parameter to the class.
func (m *manifestChecker) addParameterFix(parameter string) []diag.Fix {
	at, with := m.class.Adding(m.file.text, parameter)
	return []diag.Fix{
		load.Replacement(diag.Say("Add the parameter %s", parameter),
			m.file.place(source.Span{Start: at, End: at}), with),
	}
}

// importedPrefixes returns the prefixes of all imports of c, external ones included, in lower case, sorted.
func (r *recipeChecker) importedPrefixes(c *model.Component) (out []string) {
	for _, n := range bind.Needs(r.graph, c) {
		out = append(out, strings.ToLower(n.Prefix))
	}

	for _, i := range r.graph.Imports(c) {
		if i.External {
			out = append(out, strings.ToLower(i.Prefix))
		}
	}

	slices.Sort(out)
	return slices.Compact(out)
}

// ClassParameters returns the parameters of the first "class name ( ... )" of a manifest. It returns false if there is
// none.
func ClassParameters(text string) (parameters []string, ok bool) {
	class, ok := recipe.ReadClass(text)
	for _, p := range class.Parameters {
		parameters = append(parameters, p.Name)
	}
	return parameters, ok
}
