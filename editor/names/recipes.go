package names

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
)

// recipeIndex records which components use which folder, and the variables that their recipes get.
type recipeIndex struct {
	users     map[string][]*model.Component
	variables map[*model.Component]recipe.Names
}

// indexRecipes returns the index of the recipes, which it builds on first use.
func (col *collector) indexRecipes() *recipeIndex {
	if col.recipes != nil {
		return col.recipes
	}

	col.recipes = &recipeIndex{
		users:     make(map[string][]*model.Component),
		variables: make(map[*model.Component]recipe.Names),
	}

	if len(col.Result.Resources) == 0 {
		return col.recipes
	}

	for _, c := range col.types.Components() {
		for _, folder := range col.Result.RecipeFolders(c) {
			col.recipes.users[folder] = append(col.recipes.users[folder], c)
		}
	}

	return col.recipes
}

// visitRecipes collects the mentions in all recipes that may use the name that is searched for.
func (col *collector) visitRecipes() {
	if len(col.Result.Resources) == 0 {
		return
	}

	told := make(map[string]bool)
	for _, file := range col.Result.All {
		folder, _ := col.Result.SplitRecipePath(file)
		if folder == "" || col.classifyFile(file) != recipeFile || col.Result.Files[file] != nil {
			continue
		}

		yes, known := told[folder]
		if !known {
			yes = slices.ContainsFunc(col.indexRecipes().users[folder], col.mayUseName)
			told[folder] = yes
		}

		if yes {
			col.visitRecipeFile(file)
		}
	}
}

// mayUseName reports whether the recipes of a component may use the name that is searched for.
func (col *collector) mayUseName(c *model.Component) bool {
	n := col.recipeVariables(c)
	has := func(list []string) bool { return slices.Contains(list, col.name.Text) }
	switch col.name.Kind {
	case Component, Facet, Prefix:
		_, imported := n.Imports[col.name.Text]
		_, above := n.Ancestors[col.name.Text]
		return imported || above

	case Variable, Alias:
		if has(n.Own) {
			return true
		}

		for _, list := range n.Imports { // the order does not matter, because one match is enough
			if has(list) {
				return true
			}
		}

		for _, list := range n.Ancestors {
			if has(list) {
				return true
			}
		}
	}

	return false
}

// recipeVariables returns the variables that the recipes of a component get (PL-35).
func (col *collector) recipeVariables(c *model.Component) recipe.Names {
	r := col.indexRecipes()
	if n, known := r.variables[c]; known {
		return n
	}

	n := check.RecipeNames(col.types, c, col.aliases)
	r.variables[c] = n
	return n
}

// aliases returns the names that the known applications export under a prefix.
func (col *collector) aliases(prefix string) (list []string) {
	add := func(d model.Descriptor) {
		for _, x := range d.Exports {
			if d.ExportsPrefix == prefix {
				list = append(list, x.Alias)
			}
		}
	}

	add(col.Result.App.Descriptor)

	for _, other := range col.Beside {
		if other.Result != nil && other.Result.App != nil {
			add(other.Result.App.Descriptor)
		}
	}

	return list
}

// visitRecipeFile collects the mentions in one recipe file. Variables that the file itself sets are skipped.
func (col *collector) visitRecipeFile(file string) {
	folder, inside := col.Result.SplitRecipePath(file)
	users := col.indexRecipes().users[folder]
	if len(users) == 0 {
		return
	}

	text, ok := col.Text(file)
	has := func(word string) bool { return strings.Contains(strings.ToLower(text), strings.ToLower(word)) }
	if !ok || (col.restricted && !has(recipe.Mangle(col.name.Text)) && !has(col.name.Text)) {
		return
	}

	sc := recipeScanner{col, file, text, users}
	lang := recipe.LanguageOf(path.Base(file), text)
	switch {
	case inside == load.RecipeFile:
		sc.visitCommands()
		return
	case recipe.IsConfig(inside):
		sc.visitTemplate()
		return
	case lang == recipe.Manifest:
		sc.visitManifest()
		return
	}

	s := recipe.Read(lang, text)
	for _, u := range s.Uses {
		if _, own := slices.BinarySearch(s.Sets, u.Name); !own {
			sc.addEnvVariable(u)
		}
	}

	if lang == recipe.Template {
		for _, u := range recipe.ImportedNames(text) {
			sc.addImportedLocal(u.Name, u.Span)
		}
	}
}

// recipeScanner collects the mentions of names in one file of a recipe.
type recipeScanner struct {
	*collector
	file, text string
	users      []*model.Component
}

// visitCommands adds the variables in the commands of recipe.properties.
func (sc recipeScanner) visitCommands() {
	for _, c := range load.Commands(properties.Parse(sc.text)) {
		s := recipe.Read(recipe.Shell, c.Text)
		for _, u := range s.Uses {
			if !slices.Contains(s.Sets, u.Name) {
				sc.addEnvVariable(recipe.Use{Name: u.Name, Span: c.Place(u.Span)})
			}
		}
	}
}

// visitTemplate adds the names in the tags of a file of templates/.
func (sc recipeScanner) visitTemplate() {
	tags, _ := recipe.Tags(sc.text)
	for _, t := range tags {
		known := func(c *model.Component) bool { return sc.recipeVariables(c).DecodeTag(t.Name, t.Inside).Known }
		i := slices.IndexFunc(sc.users, known)
		if i < 0 || (!t.Reads() && t.Kind != recipe.TagClose) {
			continue
		}

		c := sc.users[i]
		means := sc.recipeVariables(c).DecodeTag(t.Name, t.Inside)

		add := func(n Name, start int, word string) {
			at := source.Span{Start: start, End: start + len(word)}
			sc.addUse(n, source.Place{File: sc.file, Span: at}, Recipe)
		}

		full := t.Name == means.Prefix+"."+means.Local
		if full || means.Role == recipe.Section {
			add(sc.prefixName(c, means.Prefix), t.NameSpan.Start, means.Prefix)
		}

		switch {
		case full || (means.Role == recipe.Imported && t.Name == means.Local):
			add(sc.variableName(c, means.Prefix, means.Local), t.NameSpan.End-len(means.Local), means.Local)
		case means.Role != recipe.Section && means.Role != recipe.Context:
			sc.addEnvVariable(recipe.Use{Name: t.Name, Span: t.NameSpan})
		}
	}
}

// meaning returns the first component of the recipe that knows a name, with the meaning of the name for that component.
func (sc recipeScanner) meaning(name string) (*model.Component, recipe.Meaning) {
	var first *model.Component
	var vague recipe.Meaning
	for _, c := range sc.users {
		switch means := sc.recipeVariables(c).Decode(name); {
		case means.Role == recipe.Foreign:
		case means.Known:
			return c, means
		case first == nil:
			first = c
			vague = means
		}
	}

	return first, vague
}

// addEnvVariable adds the names from which an environment variable is composed.
func (sc recipeScanner) addEnvVariable(u recipe.Use) {
	c, means := sc.meaning(u.Name)
	if c == nil {
		return
	}

	local := source.Span{Start: u.Span.End - len(recipe.Mangle(means.Local)), End: u.Span.End}
	switch means.Role {
	case recipe.Own:
		sc.addMention(sc.collector.exportedVariable(c.Name, c.Name+"."+means.Local), u.Span, means.Local)
	case recipe.Changed:
		sc.addImportedLocal(means.Local, local)
	case recipe.Ancestor:
		at := source.Span{Start: u.Span.Start + len("ANCESTOR_")}
		at.End = at.Start + len(recipe.Mangle(means.Prefix))
		sc.addMention(Name{Kind: Component, Text: means.Prefix}, at, means.Prefix)
		if means.Known {
			sc.addMention(sc.collector.exportedVariable(means.Prefix, means.Prefix+"."+means.Local), local, means.Local)
		}
	case recipe.Size, recipe.Path, recipe.Imported:
		at := source.Span{Start: u.Span.Start, End: u.Span.Start + len(recipe.Mangle(means.Prefix))}
		sc.addMention(sc.prefixName(c, means.Prefix), at, means.Prefix)
		if means.Role == recipe.Imported && means.Known {
			sc.addMention(sc.variableName(c, means.Prefix, means.Local), local, means.Local)
		}
	}
}

// addImportedLocal adds a local name that may belong to any import. It is attributed to the first prefix that has such
// a variable.
func (sc recipeScanner) addImportedLocal(local string, at source.Span) {
	for _, c := range sc.users {
		for _, i := range sc.types.Imports(c) {
			if i.Name == local || (i.Name == "*" && slices.Contains(sc.recipeVariables(c).Imports[i.Prefix], local)) {
				sc.addMention(sc.variableName(c, i.Prefix, local), at, local)
				return
			}
		}
	}
}

// isExternalImport reports whether a component imports a prefix from other applications.
func (sc recipeScanner) isExternalImport(c *model.Component, prefix string) bool {
	return slices.ContainsFunc(sc.types.Imports(c), func(i model.Import) bool {
		return i.External && i.Prefix == prefix
	})
}

// prefixName returns the name that the prefix of an import stands for: an external prefix, a component or a facet.
func (sc recipeScanner) prefixName(c *model.Component, prefix string) Name {
	if sc.isExternalImport(c, prefix) {
		return Name{Kind: Prefix, Text: prefix}
	}
	return Name{Kind: sc.kindOfType(prefix), Text: prefix}
}

// variableName returns the name of an imported variable, which is an alias if the import is external.
func (sc recipeScanner) variableName(c *model.Component, prefix, local string) Name {
	if sc.isExternalImport(c, prefix) {
		return Name{Kind: Alias, Owner: prefix, Text: local}
	}
	return sc.collector.exportedVariable(prefix, prefix+"."+local)
}

// addMention adds a mention of a name, if the text at the span is exactly word.
func (sc recipeScanner) addMention(n Name, at source.Span, word string) {
	if at.Of(sc.text) == recipe.Mangle(word) {
		sc.addUse(n, source.Place{File: sc.file, Span: at}, Recipe)
	}
}

// visitManifest adds the parameters of a Puppet manifest: exports and imported prefixes, in lower case (PL-52).
func (sc recipeScanner) visitManifest() {
	means := make(map[string]Name)
	add := func(word string, n Name) {
		word = strings.ToLower(recipe.Mangle(word))
		if _, known := means[word]; !known {
			means[word] = n
		}
	}

	for _, c := range sc.users {
		for _, i := range sc.types.Imports(c) {
			add(i.Prefix, sc.prefixName(c, i.Prefix))
		}

		for _, local := range sc.recipeVariables(c).Own {
			add(local, sc.collector.exportedVariable(c.Name, c.Name+"."+local))
		}
	}

	for at := 0; ; {
		n := strings.IndexByte(sc.text[at:], '$')
		if n < 0 {
			return
		}

		at += n + 1
		start := at + len(sc.text[at:]) - len(strings.TrimLeft(sc.text[at:], "{:"))
		at = start
		for at < len(sc.text) && isWordByte(sc.text[at]) {
			at++
		}

		if name, ok := means[sc.text[start:at]]; ok {
			sc.addUse(name, source.Place{File: sc.file, Span: source.Span{Start: start, End: at}}, Recipe)
		}
	}
}

func isWordByte(c byte) bool {
	return c == '_' || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || ('0' <= c && c <= '9')
}
