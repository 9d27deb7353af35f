package graph

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// completeAtTopLevel offers the text that is allowed outside of blocks.
func (comp *completer) completeAtTopLevel() {
	before := comp.text[comp.line.Start:comp.at]
	first := strings.TrimLeft(before, " \t")
	start := comp.at - len(first)
	switch after, word := leadingKeyword(first); {
	case word == "import":
		comp.offerImportLocations(start + after)
	case word == "facet" && !comp.isInstances:
		comp.offerMissingTypes(start+after, model.WantFacet)
	case word == "instance of" && comp.isInstances:
		comp.completeInstanceHeader(start+after, nil)
	case word == "" && !strings.ContainsAny(first, " \t{;:}"):
		comp.setReplaceSpan(source.Span{Start: start, End: comp.wordAround().End})
		comp.offerLineOpenings()
	}
}

// leadingKeyword returns the keyword at the start of a line, and the offset after it. The keyword is "" if it is not
// complete.
func leadingKeyword(line string) (after int, keyword string) {
	for _, k := range []string{"import", "facet", "instance of"} {
		n := 0
		for i, part := range strings.Fields(k) {
			if i > 0 {
				n += countLeadingBlanks(line[n:])
			}

			if len(line) < n+len(part) || !strings.EqualFold(line[n:n+len(part)], part) ||
				countLeadingBlanks(line[n+len(part):]) == 0 {
				n = -1
				break
			}

			n += len(part)
		}

		if n > 0 {
			return n + countLeadingBlanks(line[n:]), k
		}
	}

	return 0, ""
}

func countLeadingBlanks(s string) int { return len(s) - len(strings.TrimLeft(s, " \t\r")) }

// offerLineOpenings offers keywords and whole blocks at the start of a line. Text after the cursor stays, so blocks are
// offered only if the line has no other text.
func (comp *completer) offerLineOpenings() {
	if comp.restOfLine(comp.replace.End) != "" {
		return
	}

	if files := comp.importableFiles(source.Span{}); len(files) > 0 && !comp.blockBodyFollows() {
		what := comp.translate("the types of another file")
		if comp.isInstances {
			what = comp.translate("the instances of another file")
		}
		comp.offerSnippet(1, langquery.KindKeyword, "import", what, "", "import "+tabStop(1, files[0])+";")
	}

	if comp.isInstances {
		comp.offerInstanceBlocks(nil)
		return
	}

	comp.offerMissingTypes(comp.replace.Start, model.WantComponent)
	comp.offerNewTypes()
}

// offerNewTypes offers new components and facets. A typed name becomes the name of the block.
func (comp *completer) offerNewTypes() {
	machine := "Machine"
	component := "Component"
	facet := "role"

	if comp.typed != "" && comp.isFreeTypeName(comp.typed) {
		machine = comp.typed
		component = comp.typed
	}

	block := func(rank int, name, header, detail, doc string, lines ...string) {
		comp.offer(rank, name, nil, func(*completer, candidate) langquery.Item {
			text := comp.blockSnippet(header, "\n$0", lines...)
			return langquery.Item{
				Label:   name + " {…}",
				Kind:    langquery.KindComponent,
				Detail:  detail,
				Doc:     doc,
				Text:    text,
				Snippet: true,
			}
		})
	}

	script := comp.translate("A component is one kind of software: its recipe installs it, starts it, stops it.")
	block(3, component, tabStop(1, component), comp.translate("new component"), script,
		"installer: ${2:script};", "exports: ${3:ip, port = 8080};")
	target := comp.translate("A machine is a component whose installer is `target`. Everything else runs on one.")
	block(4, machine, tabStop(1, machine), comp.translate("new machine"),
		target, "installer: target;", "exports: ${2:ip};")

	if !comp.blockBodyFollows() && (comp.typed == "" || strings.HasPrefix("facet", strings.ToLower(comp.typed))) {
		role := comp.translate("A facet is a role: where it is listed as a child, every component that has it is allowed.")
		comp.offer(5, "facet", nil, func(*completer, candidate) langquery.Item {
			text := comp.blockSnippet("facet "+tabStop(1, facet), "\n$0", "exports: ${2:variable};")
			return langquery.Item{
				Label:   "facet {…}",
				Kind:    langquery.KindFacet,
				Detail:  comp.translate("new facet"),
				Doc:     role,
				Text:    text,
				Snippet: true,
			}
		})
	}
}

// isFreeTypeName reports whether a new type can have a name.
func (comp *completer) isFreeTypeName(name string) bool {
	switch strings.ToLower(name) {
	case "import", "facet", "instance", "instanceof":
		return false
	}
	return model.IsTypeName(name) && comp.types.Component(name) == nil && comp.types.Facet(name) == nil
}

// blockSnippet returns a block with its lines. If the lines below already belong to the block, it returns only the
// header.
func (comp *completer) blockSnippet(header, after string, lines ...string) string {
	if comp.blockBodyFollows() {
		return header + " {"
	}
	return header + " {\n\t" + strings.Join(lines, "\n\t") + "\n}" + after
}

// blockBodyFollows reports whether the lines below belong to the block that is being written, because they are indented
// more or close the block. The parser assigns them to the next construct, because the header has no bracket (DSL-31).
func (comp *completer) blockBodyFollows() bool {
	if !comp.hasNode || !comp.node.Opens() {
		return false
	}

	for child := range comp.node.Children() {
		if child.Kind() != syntax.Blank {
			at := comp.toFileSpan(child.Span()).Start
			return countLeadingBlanks(comp.text[at:]) > countLeadingBlanks(comp.text[comp.line.Start:])
		}
	}

	shut := comp.toFileSpan(comp.node.Close())
	return shut.Len() > 0 &&
		shut.Start-lineAround(comp.text, shut.Start).Start >= countLeadingBlanks(comp.text[comp.line.Start:])
}

// offerMissingTypes offers undeclared types to which the application refers (MOD-37).
func (comp *completer) offerMissingTypes(from int, want model.Want) {
	if want == model.WantFacet {
		comp.setReplaceSpan(source.Span{Start: from, End: max(from, comp.wordAround().End)})
	}

	by := map[string][]string{}
	for _, u := range comp.types.Unknown() {
		if (u.Wanted == want || u.Wanted == model.WantType) && model.IsTypeName(u.Ref.Name) {
			by[u.Ref.Name] = append(by[u.Ref.Name], u.Owner)
		}
	}

	for _, name := range sortedKeys(by) {
		owners := slices.Compact(by[name])
		comp.offer(0, name, owners, missingTypeBuilder(want))
	}
}

// missingTypeBuilder returns the function that builds the item for an undeclared type, with a whole block if the line
// has no other text.
func missingTypeBuilder(want model.Want) func(*completer, candidate) langquery.Item {
	return func(comp *completer, c candidate) langquery.Item {
		item := langquery.Item{
			Label:  c.label,
			Kind:   langquery.KindComponent,
			Text:   c.label,
			Detail: comp.translate("used, but not declared"),
		}

		item.Doc = comp.translate("Named by %s.", comp.formatNames(c.data.([]string)))

		if want == model.WantFacet {
			item.Kind = langquery.KindFacet
		}

		if comp.restOfLine(comp.replace.End) == "" {
			line := "installer: ${1:script};$0"
			if want == model.WantFacet {
				line = "exports: ${1:variable};$0"
			}
			item.Text = comp.blockSnippet(render.Escape(c.label), "\n", line)
			item.Snippet = true
		}

		return item
	}
}

// offerImportLocations offers the files that can be imported (DSL-71).
func (comp *completer) offerImportLocations(from int) {
	end := comp.line.End
	for _, stop := range ";#" {
		if n := strings.IndexRune(comp.text[from:end], stop); n >= 0 {
			end = from + n
		}
	}

	if comp.at > end {
		return
	}

	comp.setReplaceSpan(source.Span{
		Start: from,
		End:   max((source.Span{Start: from, End: end}).Trim(comp.text).End, comp.at),
	})

	if comp.restOfLine(comp.replace.End) == "" {
		comp.tail = ";"
	}

	for _, name := range comp.importableFiles(comp.replace) {
		rank := 1
		if _, reached := slices.BinarySearch(comp.Result.Reached, path.Join(comp.importRoot(), name)); !reached {
			rank = 0
		}
		comp.offer(rank, name, rank == 0, (*completer).fileItem)
	}
}

func (comp *completer) fileItem(c candidate) langquery.Item {
	item := langquery.Item{
		Label:  c.label,
		Kind:   langquery.KindFile,
		Text:   c.label,
		Detail: comp.describeFileContent(comp.resolveImport(c.label)),
	}
	if c.data.(bool) {
		item.Doc = comp.translate("Nothing imports this file yet.")
	}
	return item
}

// importableFiles returns the files of the same language below the root, relative to the root. It leaves out this file,
// files that are already imported, and names that cannot be written in an import.
func (d *document) importableFiles(except source.Span) []string {
	root := d.importRoot()
	ext := ".graph"
	if d.isInstances {
		ext = ".instances"
	}

	here := map[string]bool{d.file: true}
	for start, c := range d.tree.Chunks() {
		n := c.Item()
		at := n.Name().Shift(start)
		if n.Kind() == syntax.Import && (except.Len() == 0 || at.End <= except.Start || at.Start >= except.End) {
			here[d.resolveImport(nameOf(n))] = true
		}
	}

	var out []string
	for _, name := range d.Result.All {
		below, inside := strings.CutPrefix(name, root+"/")
		if root == "." {
			below = name
			inside = true
		}

		if inside && strings.EqualFold(path.Ext(name), ext) && !here[name] &&
			!strings.ContainsAny(below, ";#\r\n") && below == syntax.Trim(below) {
			out = append(out, below)
		}
	}

	slices.Sort(out)
	return out
}

// describeFileContent describes the declarations of a file.
func (d *document) describeFileContent(file string) string {
	f := d.Result.Files[file]
	if f == nil || f.Tree == nil {
		return ""
	}

	n := map[syntax.Kind]int{}
	for _, c := range f.Tree.Chunks() {
		n[c.Item().Kind()]++
	}

	var parts []string
	add := func(k syntax.Kind, one, many i18n.Text) {
		if n[k] > 0 {
			parts = append(parts, d.pluralize(n[k], one, many))
		}
	}

	add(syntax.Component, "%d component", "%d components")
	add(syntax.Facet, "%d facet", "%d facets")
	add(syntax.Instance, "%d root instance", "%d root instances")
	add(syntax.Import, "%d import", "%d imports")

	return strings.Join(parts, ", ")
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
