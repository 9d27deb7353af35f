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
type recipes struct {
	users map[string][]*model.Component
	told  map[*model.Component]recipe.Names
}

// indexRecipes returns the index of the recipes, which it builds on first use.
func (b *book) folders() *recipes {
	if b.recipes != nil {
		return b.recipes
	}

	b.recipes = &recipes{users: make(map[string][]*model.Component), told: make(map[*model.Component]recipe.Names)}

	if len(b.Result.Resources) == 0 {
		return b.recipes
	}

	for _, c := range b.types.Components() {
		for _, folder := range b.Result.RecipeFolders(c) {
			b.recipes.users[folder] = append(b.recipes.users[folder], c)
		}
	}

	return b.recipes
}

// visitRecipes collects the mentions in all recipes that may use the name that is searched for.
func (b *book) inRecipes() {
	if len(b.Result.Resources) == 0 {
		return
	}

	told := make(map[string]bool)
	for _, file := range b.Result.All {
		folder, _ := b.Result.SplitRecipePath(file)
		if folder == "" || b.sort(file) != recipeFile || b.Result.Files[file] != nil {
			continue
		}

		yes, known := told[folder]
		if !known {
			yes = slices.ContainsFunc(b.folders().users[folder], b.tells)
			told[folder] = yes
		}

		if yes {
			b.recipe(file)
		}
	}
}

// mayUseName reports whether the recipes of a component may use the name that is searched for.
func (b *book) tells(c *model.Component) bool {
	n := b.namesFor(c)
	has := func(list []string) bool { return slices.Contains(list, b.name.Text) }
	switch b.name.Kind {
	case Component, Facet, Prefix:
		_, imported := n.Imports[b.name.Text]
		_, above := n.Ancestors[b.name.Text]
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

// namesFor returns the variables that the recipes of a component get (PL-35).
func (b *book) namesFor(c *model.Component) recipe.Names {
	r := b.folders()
	if n, known := r.told[c]; known {
		return n
	}

	n := check.RecipeNames(b.types, c, b.aliases)
	r.told[c] = n
	return n
}

// aliases returns the names that the known applications export under a prefix.
func (b *book) aliases(prefix string) (list []string) {
	add := func(d model.Descriptor) {
		for _, x := range d.Exports {
			if d.ExportsPrefix == prefix {
				list = append(list, x.Alias)
			}
		}
	}

	add(b.Result.App.Descriptor)

	for _, other := range b.Beside {
		if other.Result != nil && other.Result.App != nil {
			add(other.Result.App.Descriptor)
		}
	}

	return list
}

// recipe collects the mentions in one recipe file. Variables that the file itself sets are skipped.
func (b *book) recipe(file string) {
	folder, inside := b.Result.SplitRecipePath(file)
	users := b.folders().users[folder]
	if len(users) == 0 {
		return
	}

	text, ok := b.Text(file)
	has := func(word string) bool { return strings.Contains(strings.ToLower(text), strings.ToLower(word)) }
	if !ok || (b.only && !has(recipe.Mangle(b.name.Text)) && !has(b.name.Text)) {
		return
	}

	m := mentions{b, file, text, users}
	lang := recipe.LanguageOf(path.Base(file), text)
	switch {
	case inside == load.RecipeFile:
		m.commands()
		return
	case recipe.IsConfig(inside):
		m.config()
		return
	case lang == recipe.Manifest:
		m.manifest()
		return
	}

	s := recipe.Read(lang, text)
	for _, u := range s.Uses {
		if _, own := slices.BinarySearch(s.Sets, u.Name); !own {
			m.variable(u)
		}
	}

	if lang == recipe.Template {
		for _, u := range recipe.ImportedNames(text) {
			m.anyImport(u.Name, u.Span)
		}
	}
}

// recipeScanner collects the mentions of names in one file of a recipe.
type mentions struct {
	*book
	file, text string
	users      []*model.Component
}

// commands adds the variables in the commands of recipe.properties.
func (m mentions) commands() {
	for _, c := range load.Commands(properties.Parse(m.text)) {
		s := recipe.Read(recipe.Shell, c.Text)
		for _, u := range s.Uses {
			if !slices.Contains(s.Sets, u.Name) {
				m.variable(recipe.Use{Name: u.Name, Span: c.Place(u.Span)})
			}
		}
	}
}

// config adds the names in the tags of a file of templates/.
func (m mentions) config() {
	tags, _ := recipe.Tags(m.text)
	for _, t := range tags {
		known := func(c *model.Component) bool { return m.namesFor(c).DecodeTag(t.Name, t.Inside).Known }
		i := slices.IndexFunc(m.users, known)
		if i < 0 || (!t.Reads() && t.Kind != recipe.TagClose) {
			continue
		}

		c := m.users[i]
		means := m.namesFor(c).DecodeTag(t.Name, t.Inside)

		add := func(n Name, start int, word string) {
			at := source.Span{Start: start, End: start + len(word)}
			m.note(n, source.Place{File: m.file, Span: at}, Recipe)
		}

		full := t.Name == means.Prefix+"."+means.Local
		if full || means.Role == recipe.Section {
			add(m.prefix(c, means.Prefix), t.NameSpan.Start, means.Prefix)
		}

		switch {
		case full || (means.Role == recipe.Imported && t.Name == means.Local):
			add(m.local(c, means.Prefix, means.Local), t.NameSpan.End-len(means.Local), means.Local)
		case means.Role != recipe.Section && means.Role != recipe.Context:
			m.variable(recipe.Use{Name: t.Name, Span: t.NameSpan})
		}
	}
}

// meaning returns the first component of the recipe that knows a name, with the meaning of the name for that component.
func (m mentions) meaning(name string) (*model.Component, recipe.Meaning) {
	var first *model.Component
	var vague recipe.Meaning
	for _, c := range m.users {
		switch means := m.namesFor(c).Decode(name); {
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

// variable adds the names from which an environment variable is composed.
func (m mentions) variable(u recipe.Use) {
	c, means := m.meaning(u.Name)
	if c == nil {
		return
	}

	local := source.Span{Start: u.Span.End - len(recipe.Mangle(means.Local)), End: u.Span.End}
	switch means.Role {
	case recipe.Own:
		m.mention(m.book.variable(c.Name, c.Name+"."+means.Local), u.Span, means.Local)
	case recipe.Changed:
		m.anyImport(means.Local, local)
	case recipe.Ancestor:
		at := source.Span{Start: u.Span.Start + len("ANCESTOR_")}
		at.End = at.Start + len(recipe.Mangle(means.Prefix))
		m.mention(Name{Kind: Component, Text: means.Prefix}, at, means.Prefix)
		if means.Known {
			m.mention(m.book.variable(means.Prefix, means.Prefix+"."+means.Local), local, means.Local)
		}
	case recipe.Size, recipe.Path, recipe.Imported:
		at := source.Span{Start: u.Span.Start, End: u.Span.Start + len(recipe.Mangle(means.Prefix))}
		m.mention(m.prefix(c, means.Prefix), at, means.Prefix)
		if means.Role == recipe.Imported && means.Known {
			m.mention(m.local(c, means.Prefix, means.Local), local, means.Local)
		}
	}
}

// addImportedLocal adds a local name that may belong to any import. It is attributed to the first prefix that has such
// a variable.
func (m mentions) anyImport(local string, at source.Span) {
	for _, c := range m.users {
		for _, i := range m.types.Imports(c) {
			if i.Name == local || (i.Name == "*" && slices.Contains(m.namesFor(c).Imports[i.Prefix], local)) {
				m.mention(m.local(c, i.Prefix, local), at, local)
				return
			}
		}
	}
}

// external reports whether a component imports a prefix from other applications.
func (m mentions) external(c *model.Component, prefix string) bool {
	return slices.ContainsFunc(m.types.Imports(c), func(i model.Import) bool {
		return i.External && i.Prefix == prefix
	})
}

// prefixName returns the name that the prefix of an import stands for: an external prefix, a component or a facet.
func (m mentions) prefix(c *model.Component, prefix string) Name {
	if m.external(c, prefix) {
		return Name{Kind: Prefix, Text: prefix}
	}
	return Name{Kind: m.kindOf(prefix), Text: prefix}
}

// variableName returns the name of an imported variable, which is an alias if the import is external.
func (m mentions) local(c *model.Component, prefix, local string) Name {
	if m.external(c, prefix) {
		return Name{Kind: Alias, Owner: prefix, Text: local}
	}
	return m.book.variable(prefix, prefix+"."+local)
}

// addMention adds a mention of a name, if the text at the span is exactly word.
func (m mentions) mention(n Name, at source.Span, word string) {
	if at.Of(m.text) == recipe.Mangle(word) {
		m.note(n, source.Place{File: m.file, Span: at}, Recipe)
	}
}

// manifest adds the parameters of a Puppet manifest: exports and imported prefixes, in lower case (PL-52).
func (m mentions) manifest() {
	means := make(map[string]Name)
	add := func(word string, n Name) {
		word = strings.ToLower(recipe.Mangle(word))
		if _, known := means[word]; !known {
			means[word] = n
		}
	}

	for _, c := range m.users {
		for _, i := range m.types.Imports(c) {
			add(i.Prefix, m.prefix(c, i.Prefix))
		}

		for _, local := range m.namesFor(c).Own {
			add(local, m.book.variable(c.Name, c.Name+"."+local))
		}
	}

	for at := 0; ; {
		n := strings.IndexByte(m.text[at:], '$')
		if n < 0 {
			return
		}

		at += n + 1
		start := at + len(m.text[at:]) - len(strings.TrimLeft(m.text[at:], "{:"))
		at = start
		for at < len(m.text) && isWord(m.text[at]) {
			at++
		}

		if name, ok := means[m.text[start:at]]; ok {
			m.note(name, source.Place{File: m.file, Span: source.Span{Start: start, End: at}}, Recipe)
		}
	}
}

func isWord(c byte) bool {
	return c == '_' || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || ('0' <= c && c <= '9')
}
