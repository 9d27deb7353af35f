package graph

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// The keywords of an import.
const (
	keywordOptional = "(optional)"
	keywordExternal = "external"
)

// importRef is an import that is being written, with the places of its parts.
type importRef struct {
	external bool
	name     source.Span // the variable
	flag     source.Span // "(optional)", or what is typed of it
}

// parseImportRef splits an import, which may be incomplete.
func parseImportRef(text string, word source.Span) importRef {
	r := importRef{name: word, flag: source.Span{Start: word.End, End: word.End}}
	if bracket := strings.IndexByte(word.Of(text), '('); bracket >= 0 {
		r.flag = source.Span{Start: word.Start + bracket, End: word.End}
		r.name = (source.Span{Start: word.Start, End: r.flag.Start}).Trim(text)
	}

	first, _, more := strings.Cut(r.name.Of(text), " ")
	if more && strings.EqualFold(first, keywordExternal) {
		r.external = true
		r.name.Start += len(first)
		for r.name.Start < r.name.End && text[r.name.Start] <= ' ' {
			r.name.Start++
		}
	}

	return r
}

// completeImports offers the variables of types, those of other applications, and the keyword (optional).
func (comp *completer) completeImports(owner syntax.Node, value source.Span) {
	list := splitList(comp.text, value, false)
	here := listItemAt(list, comp.at)
	ref := parseImportRef(comp.text, here.word)
	switch {
	case ref.flag.Len() > 0 && comp.at > ref.flag.Start:
		comp.setReplaceSpan(ref.flag)
		comp.offerOptionalFlag("")
		return
	case here.word.Len() > 0 && comp.at > ref.name.End && ref.flag.Len() == 0 &&
		comp.at > here.word.End && comp.isCompleteImport(ref):
		comp.setReplaceSpan(source.Span{Start: comp.at, End: comp.at})
		comp.offerOptionalFlag("")
		return
	case comp.at > ref.name.End && here.word.Len() > 0 && !(ref.external && comp.at >= ref.name.Start):
		if !strings.EqualFold(here.word.Of(comp.text), keywordExternal) || comp.at <= here.word.End {
			return
		}
		ref.external = true
		ref.name = source.Span{Start: comp.at, End: comp.at}
	}

	comp.replaceImportWord(here, ref)
	taken := takenImports(comp.text, list, here)
	comp.offerExternalImports(ref, taken)

	if !ref.external {
		comp.offerLocalImports(owner, taken, ref)
	}
}

// isCompleteImport reports whether an import is complete, so that "(optional)" can follow.
func (comp *completer) isCompleteImport(r importRef) bool {
	prefix, local, dot := strings.Cut(r.name.Of(comp.text), ".")
	return prefix != "" && dot && local != ""
}

// replaceImportWord sets the span to replace: the variable, and the keyword external if the cursor is in it.
func (comp *completer) replaceImportWord(here listItem, ref importRef) {
	switch {
	case here.word.Len() == 0 || comp.at < here.word.Start:
		comp.setReplaceSpan(source.Span{Start: comp.at, End: comp.at})
		if here.word.Len() > 0 {
			comp.tail = ", "
		}
	case ref.external && comp.at >= ref.name.Start:
		comp.setReplaceSpan(ref.name)
	default:
		comp.setReplaceSpan(source.Span{Start: here.word.Start, End: ref.name.End})
	}
}

// takenImports returns the other imports of the list, without their flags.
func takenImports(text string, list []listItem, except listItem) map[string]bool {
	out := map[string]bool{}
	for _, p := range list {
		if p != except {
			out[syntax.Clean(parseImportRef(text, p.word).name.Of(text))] = true
		}
	}
	return out
}

func (comp *completer) offerOptionalFlag(before string) {
	comp.lead = before
	comp.offerWord(0, langquery.KindKeyword, keywordOptional,
		"", comp.translate("The instance starts without it, and is updated when it becomes available."))
}

// offerLocalImports offers the variables of this application.
func (comp *completer) offerLocalImports(owner syntax.Node, taken map[string]bool, ref importRef) {
	prefix, _, dotted := strings.Cut(comp.typed, ".")
	self := comp.types.Component(nameOf(owner))
	s := importScan{
		completer:       comp,
		dotted:          dotted,
		prefix:          prefix,
		taken:           taken,
		hasOptionalFlag: ref.flag.Len() > 0,
		importerCounts:  comp.importerCountsByPrefix(),
		alreadyImported: map[string]bool{},
		ownPrefixes:     map[string]bool{nameOf(owner): true},
	}

	s.build = s.buildItem

	if self != nil {
		s.puppet = strings.EqualFold(comp.types.Installer(self), "puppet")
		for _, published := range bind.Prefixes(comp.types, self) {
			s.ownPrefixes[published] = true
		}
	}

	for full := range taken {
		before, _ := model.SplitName(full)
		s.alreadyImported[before] = true
	}

	// Types are sorted by name, so the last types are left out if there are too many.
	for c := range comp.types.Installers() {
		s.offerType(c.Name, func() []model.Variable { return exportsWithPrefix(comp.types.Exports(c), c.Name) })
	}

	facets := slices.Clone(comp.types.Facets())
	slices.SortFunc(facets, func(a, b *model.Facet) int { return strings.Compare(a.Name, b.Name) })
	for _, f := range facets {
		if !comp.types.IsOrphan(f) {
			s.offerType(f.Name, func() []model.Variable {
				return exportsWithPrefix(comp.types.FacetExports(f), f.Name)
			})
		}
	}
}

// importScan goes through the types with exports, and offers their variables as imports.
type importScan struct {
	*completer
	dotted          bool   // a dot was typed, so the type is known
	prefix          string // the text before the dot
	taken           map[string]bool
	hasOptionalFlag bool // (optional) is already there
	puppet          bool // the installer is puppet, which needs imports of single variables
	importerCounts  map[string]int
	alreadyImported map[string]bool // prefixes that the block already imports
	ownPrefixes     map[string]bool // prefixes that the component exports itself
	build           func(*completer, candidate) langquery.Item
}

// importableType is a type whose variables can be imported.
type importableType struct {
	name          string
	variables     []model.Variable
	isOwn         bool // the component exports it itself, so the import must be optional (MOD-142)
	importerCount int
}

// offerType offers the wildcard and each variable of a type, if they can be among the returned items.
func (s *importScan) offerType(name string, variables func() []model.Variable) {
	if s.dotted && !strings.EqualFold(name, s.prefix) {
		return
	}

	rank := s.rank(name)
	if s.isOutranked(name, rank) {
		s.truncated = true
		return
	}

	list := variables()
	if len(list) == 0 {
		return
	}

	o := &importableType{name, list, s.ownPrefixes[name], s.importerCounts[name]}
	all := rank
	if s.puppet {
		all++
	}

	s.offerVariable(o, all, name+".*")

	for i := range list {
		s.offerVariable(o, rank+1, list[i].Name)
	}
}

// rank returns the rank of a type. Types from which the block already imports come first, then types that other
// components import, and the exports of the component itself come last.
func (s *importScan) rank(name string) int {
	switch {
	case s.ownPrefixes[name]:
		return 6
	case s.alreadyImported[name]:
		return 0
	case s.importerCounts[name] > 0:
		return 2
	}

	return 4
}

// isOutranked reports whether no variable of a type can be among the returned items, because there are enough better
// candidates.
func (s *importScan) isOutranked(name string, rank int) bool {
	starts := len(s.typed) <= len(name) && strings.EqualFold(name[:len(s.typed)], s.typed)
	return starts && s.candidateCounts[render.Start][rank] >= maxItems &&
		s.candidateCounts[render.Start][rank+1] >= maxItems
}

func (s *importScan) offerVariable(o *importableType, rank int, label string) {
	if score, ok := s.admits(rank, label); ok && !s.taken[label] {
		s.addCandidate(candidate{rank: rank, label: label, build: s.build, data: o, score: score})
	}
}

// buildItem returns the completion item that imports a variable, or all variables of a type. If the component imports
// from itself, the inserted text also makes the import optional, unless it already is.
func (s *importScan) buildItem(comp *completer, c candidate) langquery.Item {
	o := c.data.(*importableType)
	item := langquery.Item{
		Label: c.label,
		Kind:  langquery.KindVariable,
		Text:  c.label,
		Doc:   comp.importDoc(o, strings.HasSuffix(c.label, ".*")),
	}

	if v, one := findVariable(o.variables, c.label); one {
		item.Detail = comp.valueText(v)
	} else {
		item.Detail = comp.translate("import all the variables")
	}

	if o.isOwn && !s.hasOptionalFlag {
		item.Text += " " + keywordOptional
		item.Detail = comp.translate("exported by itself, so it must be optional")
	}

	return item
}

// importDoc describes an import with its variables, its exporters and its other importers.
func (d *document) importDoc(o *importableType, all bool) string {
	var s render.Sheet
	s.Add(render.EscapeMarkdown(d.typeDoc(o.name)))

	if all {
		for i, v := range o.variables {
			if i == render.Max {
				s.Item(d.translate("and %d more", len(o.variables)-i))
				break
			}
			s.Item(d.formatAssignment(v))
		}
	}

	if f := d.types.Facet(o.name); f != nil {
		s.Fact(d.translate("Exported by"), d.formatNames(typeNames(d.types.Members(f))))
	} else if subs := d.types.Subs(d.types.Component(o.name)); len(subs) > 0 {
		s.Fact(d.translate("Exported by"), d.formatNames(append([]string{o.name}, typeNames(subs)...)))
	}

	if o.importerCount > 0 {
		s.Add(d.pluralize(o.importerCount, "Imported by %d component.", "Imported by %d components."))
	}

	return s.String()
}

// offerExternalImports offers the exports of the other open applications (MOD-131, MOD-133).
func (comp *completer) offerExternalImports(ref importRef, taken map[string]bool) {
	word := keywordExternal + " "
	if ref.external && comp.replace.Start >= ref.name.Start {
		word = ""
	} else if comp.typed != "" {
		comp.offerSnippet(8, langquery.KindKeyword, keywordExternal, comp.translate("external import"),
			comp.translate("Another application answers it."), keywordExternal+" ${1:Application}.${2:variable}")
	}

	for _, n := range comp.Beside {
		if n.Result == nil || n.Result.App == nil || n.Result.App.Descriptor.ExportsPrefix == "" {
			continue
		}

		d := n.Result.App.Descriptor
		comp.offerExternal(word, d.ExportsPrefix+".*", comp.translate("all that %s exports", d.DisplayName), "", taken)
		for _, e := range d.Exports {
			comp.offerExternal(word, d.ExportsPrefix+"."+e.Alias, comp.translate("application %s", d.DisplayName),
				comp.translate("%s of that application.", code(e.Variable)), taken)
		}
	}
}

// offerExternal offers one variable of another application. word is the keyword to insert before it, or "".
func (comp *completer) offerExternal(word, full, detail, doc string, taken map[string]bool) {
	if taken[full] || !model.IsImportRef(full) {
		return
	}

	rank := 8
	if word == "" {
		rank = 0
	}

	label := word + full
	if word != "" && comp.typed != "" && resembles(full, comp.typed) {
		// Users type the name first, without the keyword.
		label = full
	}

	comp.offer(rank, label, nil, func(*completer, candidate) langquery.Item {
		return langquery.Item{
			Label:  word + full,
			Kind:   langquery.KindApplication,
			Detail: detail,
			Doc:    doc,
			Text:   word + full,
			Filter: label,
		}
	})
}

func resembles(label, typed string) bool {
	_, ok := render.MatchScore(label, typed)
	return ok
}
