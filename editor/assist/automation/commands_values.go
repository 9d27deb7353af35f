package automation

import (
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
)

// completeVariable offers the texts that can stand between "$(" and ")". open is the offset of "$(".
func (comp *scriptCompleter) completeVariable(open int) {
	span := source.Span{Start: comp.offsets[open], End: comp.at}
	for span.End < len(comp.text) && isNameByte(comp.text[span.End]) {
		span.End++
	}

	if span.End < len(comp.text) && comp.text[span.End] == ')' {
		span.End++
	}

	comp.SetReplaceSpan(comp.text, span, comp.at)
	comp.offerDefinedVariables()
	_, defines := cutKeywords(comp.before, "define")
	value := strings.IndexByte(comp.before, '=')
	comp.offerGenerators(defines && value >= 0, value >= 0 && strings.TrimSpace(comp.before[value+1:open]) == "")
}

func isNameByte(c byte) bool {
	return c == '_' || ('0' <= c && c <= '9') || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z')
}

// offerDefinedVariables offers the variables defined above.
func (comp *scriptCompleter) offerDefinedVariables() {
	for _, v := range comp.state.Variables {
		detail := v.Value
		doc := ""
		switch {
		case v.Disabled:
			detail = locale.In(comp.Language, msgSkipped)
		case v.Later:
			detail = ""
			doc = comp.describeRuntimeVariable(v.Name)
		}

		comp.Word(0, langquery.KindVariable, "$("+v.Name+")", detail, doc)
	}
}

// offerGenerators offers the generators, whose values are only known at run time. define is true in a definition, and
// empty is true if the value of that definition is still empty.
func (comp *scriptCompleter) offerGenerators(define, empty bool) {
	for rank, g := range generators {
		if (g.defineOnly && !define) || (g.wholeValue && (!empty || (comp.after != "" && comp.after != ")"))) {
			continue
		}
		comp.Snippet(rank+1, langquery.KindVariable, g.text, locale.In(comp.Language, g.doc), g.snippet)
	}
}

// completeDefine offers a name, the equals sign, a value, and optionally a path.
func (comp *scriptCompleter) completeDefine(rest string, at int) {
	equals := strings.IndexByte(rest, '=')
	if equals < 0 {
		if rest != "" && strings.TrimRight(rest, " \t") != rest {
			comp.Word(0, langquery.KindKeyword, "=", "", locale.In(comp.Language, connectiveDocs["="]))
		}
		return
	}

	value := rest[equals+1:]
	if _, right, ok := splitAtKeyword(value, "under", true); ok {
		comp.offerPaths(at+equals+1+right, nil)
		return
	}

	comp.replaceFrom(max(at+equals+1, comp.lastWordStart()))
	comp.offerDefinedVariables()
	comp.offerGenerators(true, strings.TrimSpace(value) == "")

	if path := comp.firstPath(nil); path != "" && strings.Contains(value, "_INDEX") &&
		comp.lastWordStart() > at+equals+1+strings.LastIndex(value, "_INDEX") {
		comp.replaceFrom(comp.lastWordStart())
		comp.offerKeyword("under", "${1:"+escapeSnippet(path)+"}")
	}
}

// completeCreate offers a component, the keyword "as", a name, and optionally a parent.
func (comp *scriptCompleter) completeCreate(rest string, at int) {
	name, right, ok := splitAtKeyword(rest, "as", false)
	if !ok {
		if !strings.ContainsAny(rest, " \t") {
			comp.offerComponents(at)
		} else if c := comp.graph.Component(strings.TrimSpace(comp.resolveVariables(rest[:strings.IndexAny(rest,
			" \t")]))); c != nil {
			comp.replaceFrom(comp.lastWordStart())
			comp.offerKeyword("as", comp.placementSnippet(c))
		}
		return
	}

	c := comp.graph.Component(comp.resolveVariables(name))
	if c == nil {
		return
	}

	comp.offerPlacement(c, rest[right:], at+right)
}

// offerPlacement offers the name of a new instance and, if necessary, its parent.
func (comp *scriptCompleter) offerPlacement(c *model.Component, rest string, at int) {
	if _, right, ok := splitAtKeyword(rest, "under", true); ok {
		comp.offerPaths(at+right, func(path string) bool { return comp.mayContain(path, c) })
		return
	}

	comp.replaceFrom(at)
	parent := comp.firstParent(c)
	if rest == "" || !strings.HasSuffix(rest, " ") {
		comp.offerNames(at, comp.freeName(parent, strings.ToLower(c.Name)))
	}

	if parent != "" && strings.ContainsAny(rest, " \t") {
		comp.replaceFrom(comp.lastWordStart())
		comp.offerKeyword("under", "${1:"+escapeSnippet(parent)+"}")
	}
}

func (comp *scriptCompleter) mayContain(path string, c *model.Component) bool {
	parent := comp.graph.Component(comp.state.Instances[path])
	return parent != nil && comp.graph.MayContain(parent, c)
}

// placementSnippet returns the text after the keyword "as": a free name, and a parent if necessary. It returns "" if
// there is no possible parent.
func (comp *scriptCompleter) placementSnippet(c *model.Component) string {
	if comp.graph.IsRoot(c) {
		return "${1:" + comp.freeName("", strings.ToLower(c.Name)) + "}"
	}

	parent := comp.firstParent(c)
	if parent == "" {
		return ""
	}

	return "${1:" + comp.freeName(parent, strings.ToLower(c.Name)) + "} under ${2:" + escapeSnippet(parent) + "}"
}

// offerComponents offers the components of which an instance can be created.
func (comp *scriptCompleter) offerComponents(at int) {
	comp.replaceFrom(at)

	for _, c := range comp.graph.Components() {
		rank := 1
		if comp.graph.IsRoot(c) {
			rank = 0
		}

		home := comp.placementSnippet(c)
		switch {
		case home == "":
		case comp.after != "":
			comp.Word(rank, langquery.KindComponent, c.Name, comp.graph.Installer(c), render.EscapeMarkdown(c.Doc))
		default:
			comp.Add(rank, langquery.Item{
				Label:   c.Name,
				Kind:    langquery.KindComponent,
				Detail:  comp.graph.Installer(c),
				Doc:     render.EscapeMarkdown(c.Doc),
				Snippet: true,
				Text:    c.Name + " as " + home,
			})
		}
	}
}

// firstParent returns the first instance that can be the parent of a component, or "" if there is none.
func (comp *scriptCompleter) firstParent(c *model.Component) (parent string) {
	if comp.firstInstances == nil {
		comp.firstInstances = map[string]string{}
		for _, path := range comp.state.Paths {
			if kind := comp.state.Instances[path]; comp.firstInstances[kind] == "" {
				comp.firstInstances[kind] = path
			}
		}
	}

	for _, above := range comp.graph.Ancestors(c) {
		if path := comp.firstInstances[above.Name]; path != "" && (parent == "" || path < parent) {
			parent = path
		}
	}

	return parent
}
