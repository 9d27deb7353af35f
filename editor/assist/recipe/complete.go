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
func (Script) Complete(g langquery.Snapshot, file string, at int) langquery.Completion {
	p, ok := open(g, file)
	if !ok || p.component == nil {
		return langquery.Completion{}
	}

	at = render.Clamp(p.text, at)
	switch p.lang {
	case recipe.Manifest:
		return p.parameters(at)
	case recipe.Template, recipe.Config:
		if c, inside := p.inTag(at); inside {
			return c
		}
	}

	return p.variables(at)
}

// variableSyntax is a way to write an environment variable: the text before and after its name.
type mention struct{ before, after string }

// variableSyntaxes lists the ways to write a variable in each language, the longest first.
var mentions = map[recipe.Language][]mention{
	recipe.Shell:    {{"${", "}"}, {"$", ""}},
	recipe.Template: {{"${", "}"}, {"$", ""}},
	recipe.Python: {
		{
			`os.environ.get("`, `"`,
		}, {
			`os.environ.get('`, `'`,
		}, {
			`os.environ["`, `"]`,
		}, {`os.environ['`, `']`}, {`os.getenv("`, `"`}, {`os.getenv('`, `'`}, {`environ["`, `"]`},
	},
	recipe.Perl: {{`$ENV{"`, `"}`}, {`$ENV{'`, `'}`}, {`$ENV{`, `}`}},
	recipe.Ruby: {{`ENV["`, `"]`}, {`ENV['`, `']`}, {`ENV.fetch("`, `"`}, {`ENV.fetch('`, `'`}},
}

// variables offers environment variables if the cursor is in one.
func (p *page) variables(at int) langquery.Completion {
	word := render.Word(p.text, at, isName)
	before := p.text[:word.Start]
	for _, m := range mentions[p.lang] {
		if !strings.HasSuffix(before, m.before) || (m.before == "$" && strings.HasSuffix(before, `\$`)) {
			continue
		}

		if m.after != "" && strings.HasPrefix(p.text[word.End:], m.after) {
			m.after = ""
		}

		items := render.At(p.text, source.Span{Start: word.Start, End: word.End}, at)
		for _, n := range p.environment() {
			items.Add(n.rank, langquery.Item{
				Label:  n.name,
				Kind:   langquery.KindVariable,
				Detail: n.detail,
				Doc:    p.doc(n.name),
				Text:   n.name + m.after,
			})
		}

		return items.Completion()
	}

	return langquery.Completion{}
}

// named is an environment variable.
type named struct {
	rank         int
	name, detail string
}

// environment returns the variables that the recipe gets (PL-35), the most useful first.
func (p *page) environment() (list []named) {
	add := func(rank int, name, detail string) { list = append(list, named{rank, name, detail}) }
	for _, local := range p.names.Own {
		add(0, recipe.Mangle(local), p.component.Name)
	}

	for _, prefix := range p.prefixes() {
		bare := recipe.Mangle(prefix)
		add(1, bare+"_size", prefix)
		add(1, bare+"_0_name", prefix)
		for _, local := range p.names.Imports[prefix] {
			add(1, bare+"_0_"+recipe.Mangle(local), prefix)
		}
	}

	for _, above := range p.above() {
		for _, local := range p.names.Ancestors[above] {
			add(2, "ANCESTOR_"+recipe.Mangle(above)+"_"+recipe.Mangle(local), above)
		}
	}

	update := 5
	if p.action == "update" {
		update = 1
	}

	for _, prefix := range p.prefixes() {
		for _, local := range p.names.Imports[prefix] {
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

// parameters offers the parameters that the class does not have yet (PL-52).
func (p *page) parameters(at int) langquery.Completion {
	class, ok := recipe.ReadClass(p.text)
	if !ok || !class.Inside.Contains(at) {
		return langquery.Completion{}
	}

	word := render.Word(p.text, at, func(c byte) bool { return isName(c) || c == '$' })
	items := render.At(p.text, word, at)

	wanted := []string{stateParam}
	if p.action == "update" || strings.HasSuffix(p.file, "/init.pp") {
		wanted = append(wanted, diffParam)
	}

	for _, prefix := range p.prefixes() {
		wanted = append(wanted, "$"+parameterOf(prefix))
	}

	for _, local := range p.names.Own {
		wanted = append(wanted, "$"+parameterOf(local))
	}

	for rank, name := range wanted {
		if !class.Has(name) || word.Of(p.text) == name {
			items.Add(min(rank, 9), langquery.Item{
				Label: name,
				Kind:  langquery.KindVariable,
				Doc:   p.parameterText(name),
				Text:  name + p.undefined(word),
			})
		}
	}

	return items.Completion()
}

// defaultValueSuffix returns " = undef" for a new parameter, or "" if a default value already follows.
func (p *page) undefined(word source.Span) string {
	if rest := strings.TrimLeft(p.text[word.End:], " \t"); strings.HasPrefix(rest, "=") {
		return ""
	}
	return " = undef"
}

// namesBySection lists the names that are valid in each section of a template (PL-45). "" stands for the top level.
var inside = map[string][]string{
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
var sections = []string{"importLists", "imports", "exportedVars", "exports", "ancestors", "update", "first", "last"}

// completeTag offers the content of the tag around a place. It returns false outside of tags.
func (p *page) inTag(at int) (langquery.Completion, bool) {
	open := strings.LastIndex(p.text[:at], "{{")
	if open < 0 || strings.Contains(p.text[open:at], "}}") {
		return langquery.Completion{}, false
	}

	start := open + len("{{")
	for start < at && strings.IndexByte("{#^/&> ", p.text[start]) >= 0 {
		start++
	}

	word := render.Word(p.text, at, func(c byte) bool { return isName(c) || c == '.' })
	word.Start = max(word.Start, start)
	items := render.At(p.text, source.Span{Start: word.Start, End: max(word.Start, word.End)}, at)

	around := p.sectionsAt(open)
	scope := ""
	if len(around) > 0 {
		scope = around[len(around)-1]
	}

	sigil := strings.TrimSpace(p.text[open+len("{{") : start])
	switch {
	case sigil == "/" && scope != "":
		items.Word(0, langquery.KindProperty, scope, "", locale.In(p.Language, tags[scope]))
	case sigil == "/" || sigil == ">":
	case p.lang == recipe.Config && inside[scope] == nil, p.lang == recipe.Config && scope == "":
		p.configNames(items, around, sigil)
	default:
		p.namesIn(items, scope, sigil)
	}

	return items.Completion(), true
}

// sectionsAt returns the open sections at a place, the outermost first.
func (p *page) sectionsAt(at int) (open []string) {
	found, _ := recipe.Tags(p.text[:at])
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
func (p *page) namesIn(items *render.Items, scope, sigil string) {
	list := inside[scope]
	if list == nil {
		list = inside[""]
	}

	if sigil == "#" || sigil == "^" {
		list = slices.DeleteFunc(slices.Clone(list), func(name string) bool { return !slices.Contains(sections, name) })
	}

	for _, name := range list {
		first, _, _ := strings.Cut(name, ".")
		items.Word(0, langquery.KindProperty, name, "", locale.In(p.Language, tags[first]))
	}

	if scope == "imports" && sigil != "#" && sigil != "^" {
		for _, prefix := range p.prefixes() {
			for _, local := range p.names.Imports[prefix] {
				items.Word(1, langquery.KindVariable, "vars."+local, prefix, "")
			}
		}
	}
}
