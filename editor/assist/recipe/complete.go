package recipe

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
)

// Complete returns environment variables of the recipe, parameters of a class, or tags of a template.
func (Script) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	d, ok := openDocument(snap, file)
	if !ok || d.component == nil {
		return langquery.Completion{}
	}

	at = render.Clamp(d.text, at)
	switch d.lang {
	case recipe.Manifest:
		return d.completeParameters(at)
	case recipe.Template, recipe.Config:
		if c, inside := d.completeTag(at); inside {
			return c
		}
	}

	return d.completeVariables(at)
}

// variableSyntax is a way to write an environment variable: the text before and after its name.
type variableSyntax struct{ before, after string }

// variableSyntaxes lists the ways to write a variable in each language, the longest first.
var variableSyntaxes = map[recipe.Language][]variableSyntax{
	recipe.Shell:    {{"${", "}"}, {"$", ""}},
	recipe.Template: {{"${", "}"}, {"$", ""}},
	recipe.Python: {
		{`os.environ.get("`, `"`},
		{`os.environ.get('`, `'`},
		{`os.environ["`, `"]`},
		{`os.environ['`, `']`},
		{`os.getenv("`, `"`},
		{`os.getenv('`, `'`},
		{`environ["`, `"]`},
	},
	recipe.Perl: {{`$ENV{"`, `"}`}, {`$ENV{'`, `'}`}, {`$ENV{`, `}`}},
	recipe.Ruby: {{`ENV["`, `"]`}, {`ENV['`, `']`}, {`ENV.fetch("`, `"`}, {`ENV.fetch('`, `'`}},
}

// completeVariables offers environment variables if the cursor is in one.
func (d *document) completeVariables(at int) langquery.Completion {
	word := render.Word(d.text, at, isNameByte)
	before := d.text[:word.Start]
	for _, m := range variableSyntaxes[d.lang] {
		if !strings.HasSuffix(before, m.before) || (m.before == "$" && strings.HasSuffix(before, `\$`)) {
			continue
		}

		if m.after != "" && strings.HasPrefix(d.text[word.End:], m.after) {
			m.after = ""
		}

		items := render.At(d.text, source.Span{Start: word.Start, End: word.End}, at)
		for _, n := range d.environment() {
			items.Add(n.rank, langquery.Item{
				Label:  n.name,
				Kind:   langquery.KindVariable,
				Detail: n.detail,
				Doc:    d.shortDoc(n.name),
				Text:   n.name + m.after,
			})
		}

		return items.Completion()
	}

	return langquery.Completion{}
}

// envVariable is an environment variable.
type envVariable struct {
	rank         int
	name, detail string
}

// environment returns the variables that the recipe gets (PL-35), the most useful first.
func (d *document) environment() (list []envVariable) {
	add := func(rank int, name, detail string) { list = append(list, envVariable{rank, name, detail}) }
	for _, local := range d.names.Own {
		add(0, recipe.Mangle(local), d.component.Name)
	}

	for _, prefix := range d.importedPrefixes() {
		bare := recipe.Mangle(prefix)
		add(1, bare+"_size", prefix)
		add(1, bare+"_0_name", prefix)
		for _, local := range d.names.Imports[prefix] {
			add(1, bare+"_0_"+recipe.Mangle(local), prefix)
		}
	}

	for _, above := range d.ancestorComponents() {
		for _, local := range d.names.Ancestors[above] {
			add(2, "ANCESTOR_"+recipe.Mangle(above)+"_"+recipe.Mangle(local), above)
		}
	}

	update := 5
	if d.action == "update" {
		update = 1
	}

	for _, prefix := range d.importedPrefixes() {
		for _, local := range d.names.Imports[prefix] {
			add(update, "ROBOCONF_IMPORT_CHANGED_"+recipe.Mangle(local), "update")
		}
	}

	for _, name := range recipe.Constants() {
		if rank := 3; strings.Contains(name, "_CHANGED_") || strings.Contains(name, "UPDATE") {
			add(update, name, "update")
		} else {
			add(rank, name, "")
		}
	}

	return list
}

// completeParameters offers the parameters that the class does not have yet (PL-52).
func (d *document) completeParameters(at int) langquery.Completion {
	class, ok := recipe.ReadClass(d.text)
	if !ok || !class.Inside.Contains(at) {
		return langquery.Completion{}
	}

	word := render.Word(d.text, at, func(c byte) bool { return isNameByte(c) || c == '$' })
	items := render.At(d.text, word, at)

	wanted := []string{stateParam}
	if d.action == "update" || strings.HasSuffix(d.file, "/init.pp") {
		wanted = append(wanted, diffParam)
	}

	for _, prefix := range d.importedPrefixes() {
		wanted = append(wanted, "$"+parameterOf(prefix))
	}

	for _, local := range d.names.Own {
		wanted = append(wanted, "$"+parameterOf(local))
	}

	for rank, name := range wanted {
		if !class.Has(name) || word.Of(d.text) == name {
			items.Add(min(rank, 9), langquery.Item{
				Label: name,
				Kind:  langquery.KindVariable,
				Doc:   d.parameterText(name),
				Text:  name + d.defaultValueSuffix(word),
			})
		}
	}

	return items.Completion()
}

// defaultValueSuffix returns " = undef" for a new parameter, or "" if a default value already follows.
func (d *document) defaultValueSuffix(word source.Span) string {
	if rest := strings.TrimLeft(d.text[word.End:], " \t"); strings.HasPrefix(rest, "=") {
		return ""
	}
	return " = undef"
}

// namesBySection lists the names that are valid in each section of a template (PL-45). "" stands for the top level.
var namesBySection = map[string][]string{
	"": {
		"importLists", "instance.name", "instance.path", "instance.component", "exports", "ancestors", "update",
	},
	"importLists":  {"prefix", "imports"},
	"imports":      {"exportedVars", "vars", "instancePath", "instanceName", "index", "first", "last"},
	"exportedVars": {"name", "value", "localName"},
	"exports":      {"name", "value", "localName"},
	"ancestors":    {"component", "name", "path", "exports"},
	"update":       {"status", "prefix", "instancePath", "vars"},
}

// sectionNames lists the names that open a section.
var sectionNames = []string{"importLists", "imports", "exportedVars", "exports", "ancestors", "update", "first", "last"}

// completeTag offers the content of the tag around a place. It returns false outside of tags.
func (d *document) completeTag(at int) (langquery.Completion, bool) {
	open := strings.LastIndex(d.text[:at], "{{")
	if open < 0 || strings.Contains(d.text[open:at], "}}") {
		return langquery.Completion{}, false
	}

	start := open + len("{{")
	for start < at && strings.IndexByte("{#^/&> ", d.text[start]) >= 0 {
		start++
	}

	word := render.Word(d.text, at, func(c byte) bool { return isNameByte(c) || c == '.' })
	word.Start = max(word.Start, start)
	items := render.At(d.text, source.Span{Start: word.Start, End: max(word.Start, word.End)}, at)

	around := d.sectionsAt(open)
	scope := ""
	if len(around) > 0 {
		scope = around[len(around)-1]
	}

	sigil := strings.TrimSpace(d.text[open+len("{{") : start])
	switch {
	case sigil == "/" && scope != "":
		items.Word(0, langquery.KindProperty, scope, "", locale.In(d.Language, tagDocs[scope]))
	case sigil == "/" || sigil == ">":
	case d.lang == recipe.Config && namesBySection[scope] == nil, d.lang == recipe.Config && scope == "":
		d.offerConfigNames(items, around, sigil)
	default:
		d.offerTagNames(items, scope, sigil)
	}

	return items.Completion(), true
}

// sectionsAt returns the open sections at a place, the outermost first.
func (d *document) sectionsAt(at int) (open []string) {
	found, _ := recipe.Tags(d.text[:at])
	for _, t := range found {
		switch t.Kind {
		case recipe.TagSection, recipe.TagInverted:
			open = append(open, t.Name)
		case recipe.TagClose:
			if n := slices.Index(open, t.Name); n >= 0 {
				open = open[:n]
			}
		}
	}

	return open
}

// offerTagNames offers the names that are valid in a section. After a sigil, it offers only names that open another
// section.
func (d *document) offerTagNames(items *render.Items, scope, sigil string) {
	list := namesBySection[scope]
	if list == nil {
		list = namesBySection[""]
	}

	if sigil == "#" || sigil == "^" {
		list = slices.DeleteFunc(slices.Clone(list), func(name string) bool {
			return !slices.Contains(sectionNames, name)
		})
	}

	for _, name := range list {
		first, _, _ := strings.Cut(name, ".")
		items.Word(0, langquery.KindProperty, name, "", locale.In(d.Language, tagDocs[first]))
	}

	if scope == "imports" && sigil != "#" && sigil != "^" {
		for _, prefix := range d.importedPrefixes() {
			for _, local := range d.names.Imports[prefix] {
				items.Word(1, langquery.KindVariable, "vars."+local, prefix, "")
			}
		}
	}
}
