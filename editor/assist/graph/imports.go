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
	optional = "(optional)"
	external = "external"
)

// importRef is an import that is being written, with the places of its parts.
type reference struct {
	external bool
	name     source.Span // the variable
	flag     source.Span // "(optional)", or what is typed of it
}

// referenceIn splits an import, which may be incomplete.
func referenceIn(text string, word source.Span) reference {
	r := reference{name: word, flag: source.Span{Start: word.End, End: word.End}}
	if bracket := strings.IndexByte(word.Of(text), '('); bracket >= 0 {
		r.flag = source.Span{Start: word.Start + bracket, End: word.End}
		r.name = (source.Span{Start: word.Start, End: r.flag.Start}).Trim(text)
	}

	first, _, more := strings.Cut(r.name.Of(text), " ")
	if more && strings.EqualFold(first, external) {
		r.external = true
		r.name.Start += len(first)
		for r.name.Start < r.name.End && text[r.name.Start] <= ' ' {
			r.name.Start++
		}
	}

	return r
}

// imports offers the variables of types, those of other applications, and the keyword (optional).
func (w *writer) imports(owner syntax.Node, value source.Span) {
	list := pieces(w.text, value, false)
	here := pieceAt(list, w.at)
	ref := referenceIn(w.text, here.word)
	switch {
	case ref.flag.Len() > 0 && w.at > ref.flag.Start:
		w.word(ref.flag)
		w.flag("")
		return
	case here.word.Len() > 0 && w.at > ref.name.End && ref.flag.Len() == 0 && w.at > here.word.End && w.complete(ref):
		w.word(source.Span{Start: w.at, End: w.at})
		w.flag("")
		return
	case w.at > ref.name.End && here.word.Len() > 0 && !(ref.external && w.at >= ref.name.Start):
		if !strings.EqualFold(here.word.Of(w.text), external) || w.at <= here.word.End {
			return
		}
		ref.external = true
		ref.name = source.Span{Start: w.at, End: w.at}
	}

	w.importWord(here, ref)
	taken := takenImports(w.text, list, here)
	w.externals(ref, taken)

	if !ref.external {
		w.importsOf(owner, taken, ref)
	}
}

// isCompleteImport reports whether an import is complete, so that "(optional)" can follow.
func (w *writer) complete(r reference) bool {
	prefix, local, dot := strings.Cut(r.name.Of(w.text), ".")
	return prefix != "" && dot && local != ""
}

// importWord sets the span to replace: the variable, and the keyword external if the cursor is in it.
func (w *writer) importWord(here piece, ref reference) {
	switch {
	case here.word.Len() == 0 || w.at < here.word.Start:
		w.word(source.Span{Start: w.at, End: w.at})
		if here.word.Len() > 0 {
			w.tail = ", "
		}
	case ref.external && w.at >= ref.name.Start:
		w.word(ref.name)
	default:
		w.word(source.Span{Start: here.word.Start, End: ref.name.End})
	}
}

// takenImports returns the other imports of the list, without their flags.
func takenImports(text string, list []piece, not piece) map[string]bool {
	out := map[string]bool{}
	for _, p := range list {
		if p != not {
			out[syntax.Clean(referenceIn(text, p.word).name.Of(text))] = true
		}
	}
	return out
}

func (w *writer) flag(before string) {
	w.lead = before
	w.plainItem(0, langquery.KindKeyword, optional,
		"", w.translate("The instance starts without it, and is updated when it becomes available."))
}

// importsOf offers the variables of this application.
func (w *writer) importsOf(owner syntax.Node, taken map[string]bool, ref reference) {
	prefix, _, dotted := strings.Cut(w.typed, ".")
	self := w.types.Component(nameOf(owner))
	s := importScan{
		writer:  w,
		dotted:  dotted,
		prefix:  prefix,
		taken:   taken,
		flagged: ref.flag.Len() > 0,
		demand:  w.demand(),
		beside:  map[string]bool{},
		own:     map[string]bool{nameOf(owner): true},
	}

	s.make = s.item

	if self != nil {
		s.puppet = strings.EqualFold(w.types.Installer(self), "puppet")
		for _, published := range bind.Prefixes(w.types, self) {
			s.own[published] = true
		}
	}

	for full := range taken {
		before, _ := model.SplitName(full)
		s.beside[before] = true
	}

	// Types are sorted by name, so the last types are left out if there are too many.
	for c := range w.types.Installers() {
		s.add(c.Name, func() []model.Variable { return under(w.types.Exports(c), c.Name) })
	}

	facets := slices.Clone(w.types.Facets())
	slices.SortFunc(facets, func(a, b *model.Facet) int { return strings.Compare(a.Name, b.Name) })
	for _, f := range facets {
		if !w.types.IsOrphan(f) {
			s.add(f.Name, func() []model.Variable { return under(w.types.FacetExports(f), f.Name) })
		}
	}
}

// importScan goes through the types with exports, and offers their variables as imports.
type importScan struct {
	*writer
	dotted  bool   // a dot was typed, so the type is known
	prefix  string // the text before the dot
	taken   map[string]bool
	flagged bool // (optional) is already there
	puppet  bool // the installer is puppet, which needs imports of single variables
	demand  map[string]int
	beside  map[string]bool // prefixes that the block already imports
	own     map[string]bool // prefixes that the component exports itself
	make    func(*writer, candidate) langquery.Item
}

// offered is a type whose variables can be imported.
type offered struct {
	name string
	list []model.Variable
	own  bool // the component exports it itself, so the import must be optional (MOD-142)
	uses int
}

// offerType offers the wildcard and each variable of a type, if they can be among the returned items.
func (s *importScan) add(name string, variables func() []model.Variable) {
	if s.dotted && !strings.EqualFold(name, s.prefix) {
		return
	}

	rank := s.rank(name)
	if s.full(name, rank) {
		s.more = true
		return
	}

	list := variables()
	if len(list) == 0 {
		return
	}

	o := &offered{name, list, s.own[name], s.demand[name]}
	all := rank
	if s.puppet {
		all++
	}

	s.variable(o, all, name+".*")

	for i := range list {
		s.variable(o, rank+1, list[i].Name)
	}
}

// rank returns the rank of a type. Types from which the block already imports come first, then types that other
// components import, and the exports of the component itself come last.
func (s *importScan) rank(name string) int {
	switch {
	case s.own[name]:
		return 6
	case s.beside[name]:
		return 0
	case s.demand[name] > 0:
		return 2
	}

	return 4
}

// isOutranked reports whether no variable of a type can be among the returned items, because there are enough better
// candidates.
func (s *importScan) full(name string, rank int) bool {
	starts := len(s.typed) <= len(name) && strings.EqualFold(name[:len(s.typed)], s.typed)
	return starts && s.size[render.Start][rank] >= maxItems && s.size[render.Start][rank+1] >= maxItems
}

func (s *importScan) variable(o *offered, rank int, label string) {
	if score, ok := s.wants(rank, label); ok && !s.taken[label] {
		s.take(candidate{rank: rank, label: label, make: s.make, of: o, score: score})
	}
}

func (s *importScan) item(w *writer, c candidate) langquery.Item {
	o := c.of.(*offered)
	item := langquery.Item{
		Label: c.label,
		Kind:  langquery.KindVariable,
		Text:  c.label,
		Doc:   w.importDoc(o, strings.HasSuffix(c.label, ".*")),
	}

	if v, one := find(o.list, c.label); one {
		item.Detail = w.valueText(v)
	} else {
		item.Detail = w.translate("import all the variables")
	}

	if o.own && !s.flagged {
		item.Text += " " + optional
		item.Detail = w.translate("exported by itself, so it must be optional")
	}

	return item
}

// importDoc describes an import with its variables, its exporters and its other importers.
func (p *page) importDoc(o *offered, all bool) string {
	var s render.Sheet
	s.Add(render.Prose(p.doc(o.name)))

	if all {
		for i, v := range o.list {
			if i == render.Max {
				s.Item(p.translate("and %d more", len(o.list)-i))
				break
			}
			s.Item(p.equation(v))
		}
	}

	if f := p.types.Facet(o.name); f != nil {
		s.Fact(p.translate("Exported by"), p.names(typeNames(p.types.Members(f))))
	} else if subs := p.types.Subs(p.types.Component(o.name)); len(subs) > 0 {
		s.Fact(p.translate("Exported by"), p.names(append([]string{o.name}, typeNames(subs)...)))
	}

	if o.uses > 0 {
		s.Add(p.count(o.uses, "Imported by %d component.", "Imported by %d components."))
	}

	return s.String()
}

// externals offers the exports of the other open applications (MOD-131, MOD-133).
func (w *writer) externals(ref reference, taken map[string]bool) {
	word := external + " "
	if ref.external && w.replace.Start >= ref.name.Start {
		word = ""
	} else if w.typed != "" {
		w.snippet(8, langquery.KindKeyword, external, w.translate("external import"),
			w.translate("Another application answers it."), external+" ${1:Application}.${2:variable}")
	}

	for _, n := range w.Beside {
		if n.Result == nil || n.Result.App == nil || n.Result.App.Descriptor.ExportsPrefix == "" {
			continue
		}

		d := n.Result.App.Descriptor
		w.external(word, d.ExportsPrefix+".*", w.translate("all that %s exports", d.DisplayName), "", taken)
		for _, e := range d.Exports {
			w.external(word, d.ExportsPrefix+"."+e.Alias, w.translate("application %s", d.DisplayName),
				w.translate("%s of that application.", code(e.Variable)), taken)
		}
	}
}

// offerExternal offers one variable of another application. word is the keyword to insert before it, or "".
func (w *writer) external(word, full, detail, doc string, taken map[string]bool) {
	if taken[full] || !model.IsImportRef(full) {
		return
	}

	rank := 8
	if word == "" {
		rank = 0
	}

	label := word + full
	if word != "" && w.typed != "" && resembles(full, w.typed) {
		// Users type the name first, without the keyword.
		label = full
	}

	w.offer(rank, label, nil, func(*writer, candidate) langquery.Item {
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
	_, ok := render.Resemble(label, typed)
	return ok
}
