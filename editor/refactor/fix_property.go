package refactor

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// fixEmptyValue offers to remove a property without a value.
func fixEmptyValue(s *fixSearch) {
	s.offerRemoveProperty(diag.Say("Remove the property"), s.problem.Place)
}

// fixEmptyEntry offers to remove the extra comma of a list, or an invalid item if no name is similar to it.
func fixEmptyEntry(s *fixSearch) {
	b, p, ok := s.findingProperty()
	if !ok {
		return
	}

	if s.textAt(s.problem.Place) != "," {
		fixInvalidName(s)
		return
	}

	s.offer(diag.Say("Remove the empty items of the list"), b.parseList(p).withoutEmpty()...)
}

// fixInvalidName offers to replace an invalid name by the name of a similar type, or to remove its invalid characters.
func fixInvalidName(s *fixSearch) {
	word := s.textAt(s.problem.Place)
	if s.offerRenameType(word) {
		return
	}

	if names := strings.Fields(word); len(names) > 1 &&
		!slices.ContainsFunc(names, func(n string) bool { return !slices.Contains(s.typeNames(), n) }) {
		s.offerReplace(diag.Say("Write %s", strings.Join(names, ", ")), s.problem.Place, strings.Join(names, ", "))
		return
	}

	if s.detail(diag.KindName) != "" {
		s.offerNames(s.problem.Place, s.similarNames(word, s.typeNames()))
	}

	if name := toTypeName(word); name != word && model.IsTypeName(name) && word != "" {
		s.offerReplace(diag.Say("Write %s", name), s.problem.Place, name)
	}

	if s.detail(diag.KindName) != "" {
		s.offerRemoveEntry(diag.Say("Remove it"), s.problem.Place)
	}
}

func (s *fixSearch) typeNames() (names []string) {
	for _, t := range s.graph.Components() {
		names = append(names, t.Name)
	}

	for _, f := range s.graph.Facets() {
		names = append(names, f.Name)
	}

	return names
}

// toTypeName replaces the characters that the name of a type cannot contain. It returns "" if nothing is left.
func toTypeName(word string) string { return sanitize(word, "-_") }

// sanitize keeps letters, digits and the characters in allowed. Each run of other characters becomes an underscore.
func sanitize(word, allowed string) string {
	var b strings.Builder
	for _, r := range syntax.Trim(word) {
		switch {
		case 'a' <= r && r <= 'z', 'A' <= r && r <= 'Z',
			b.Len() > 0 && (('0' <= r && r <= '9') || strings.ContainsRune(allowed, r)):
			b.WriteRune(r)
		case b.Len() > 0 && !strings.HasSuffix(b.String(), "_"):
			b.WriteByte('_')
		}
	}

	return strings.TrimRight(b.String(), "_- ")
}

// fixQuotedInstaller offers to remove the quotes of an installer.
func fixQuotedInstaller(s *fixSearch) {
	word := s.textAt(s.problem.Place)
	if bare := syntax.Trim(strings.Trim(word, `"'`)); bare != word && model.IsFlexID(bare) {
		s.offerReplace(diag.Say("Write %s", bare), s.problem.Place, bare)
		return
	}
	s.offerNames(s.problem.Place, s.similarNames(word, builtinInstallers))
}

// builtinInstallers lists the installers of the platform.
var builtinInstallers = []string{"script", "puppet", "file", "logger", model.MachineInstaller}

// fixInvalidExport offers to correct "port: 80" and "port 80" (missing equals sign), "ip port" (missing comma), and
// quotes around a name.
func fixInvalidExport(s *fixSearch) {
	word := s.textAt(s.problem.Place)

	// A single quotation mark is a part of a value.
	if _, local := model.SplitName(word); s.offerRenameVariable(local) || strings.Count(word, `"`)%2 == 1 {
		return
	}

	parts := strings.FieldsFunc(word, func(r rune) bool { return r <= ' ' || r == ':' })
	right := ""
	switch {
	case len(parts) == 1:
		right = strings.Trim(parts[0], `"'`)
	case len(parts) != 2 || strings.EqualFold(parts[0], "external"):
	case model.IsID(parts[1]) && !strings.Contains(word, ":"):
		right = parts[0] + ", " + parts[1]
	default:
		right = parts[0] + " = " + parts[1]
	}

	if first, _, _ := strings.Cut(right, " "); right != word && model.IsID(strings.TrimSuffix(first, ",")) {
		s.offerReplace(diag.Say("Write %s", right), s.problem.Place, right)
	}
}

// fixExternalKeyword offers to remove the keyword external from an export, because it is only valid in imports.
func fixExternalKeyword(s *fixSearch) {
	if fields := strings.Fields(s.textAt(s.problem.Place)); len(fields) == 2 && model.IsID(fields[1]) {
		s.offerReplace(diag.Say("Write %s", fields[1]), s.problem.Place, fields[1])
	}
}

// fixInvalidImport offers to correct Type* (missing dot).
func fixInvalidImport(s *fixSearch) {
	word := s.textAt(s.problem.Place)
	if prefix, local := model.SplitName(word); s.offerRenameType(prefix) || s.offerRenameVariable(local) {
		return
	}

	if bare, star := strings.CutSuffix(word, "*"); star && model.IsTypeName(bare) {
		s.offerReplace(diag.Say("Write %s", bare+".*"), s.problem.Place, bare+".*")
	}

	s.offerRemoveEntry(diag.Say("Remove the import"), s.problem.Place)
}

// fixIncompleteImport offers to complete an import without a dot: with a wildcard if a type has that name, or with each
// type that exports such a variable.
func fixIncompleteImport(s *fixSearch) {
	word := strings.TrimSuffix(s.textAt(s.problem.Place), ".")
	var exporters []string
	for _, t := range s.graph.Components() {
		if full := t.Name + "." + word; t.Name != s.problem.On &&
			containsVariable(s.graph.Exports(t), full) && s.enclosingTypeName() != t.Name {
			exporters = append(exporters, full)
		}
	}

	if s.graph.Component(word) == nil && s.graph.Facet(word) == nil && len(exporters) > 0 {
		s.fixes = nil
	}

	slices.Sort(exporters)
	for _, full := range exporters[:min(len(exporters), maxSimilarFixes)] {
		s.offerReplace(diag.Say("Import %s", full), s.problem.Place, full)
	}
}

// enclosingTypeName returns the name of the type that contains the finding.
func (s *fixSearch) enclosingTypeName() string {
	b, ok := bodyAt(s.Result, s.problem.Place.File, s.problem.Place.Span.Start)
	if !ok {
		return ""
	}
	return b.chunkText(b.node.Name())
}

// containsVariable reports whether a variable is among exports, which are sorted.
func containsVariable(exports []model.Variable, full string) bool {
	_, found := slices.BinarySearchFunc(exports, full, func(v model.Variable, name string) int {
		return strings.Compare(v.Name, name)
	})
	return found
}

// fixUnknownProperty offers to correct a misspelt property, or to remove it.
func fixUnknownProperty(s *fixSearch) {
	b, p, ok := s.findingProperty()
	if !ok {
		return
	}

	var free []string
	for _, name := range propertyNames[b.node.Kind()] {
		if _, taken := b.property(name); !taken || mayRepeat(name) {
			free = append(free, name)
		}
	}

	s.offerImportsForDependencies(b, p)
	s.offerNames(s.problem.Place, s.similarNames(b.chunkText(p.Name()), free))
	start := p.Head().Shift(b.base).Start
	s.offer(diag.Say("Make the line a comment"), b.edit(source.Span{Start: start, End: start}, "# "))
	s.offer(diag.Say("Remove the property"), b.removeNode(p))
}

// fixRepeatedProperty offers to combine two properties with the same name. Lists are merged, one of two equal values is
// removed, and the user chooses between different values.
func fixRepeatedProperty(s *fixSearch) {
	b, again, ok := s.findingProperty()
	if !ok {
		return
	}

	name := b.chunkText(again.Name())
	first, ok := b.property(name)
	if !ok || first == again {
		return
	}

	was := b.valueSpan(first).Of(b.text)
	now := b.valueSpan(again).Of(b.text)
	switch {
	case was == now:
		s.offer(diag.Say("Remove the repetition"), b.removeNode(again))
	case isList(b.node.Kind(), name):
		s.offer(diag.Say("Merge both lists"),
			b.edit(b.valueSpan(first), b.mergeEntries(first, again)), b.removeNode(again))
	default:
		s.offer(diag.Say("Keep %s", was), b.removeNode(again))
		s.offer(diag.Say("Keep %s", now), b.removeNode(first))
	}
}

// isList reports whether a property of a kind of block contains a list.
func isList(k syntax.Kind, name string) bool {
	switch name {
	case "children", "facets":
		return k != syntax.Instance
	case "extends":
		return k == syntax.Facet
	case "channels", "instance-data":
		return k == syntax.Instance
	}

	return false
}

// mergeEntries returns the entries of both properties without duplicates.
func (b body) mergeEntries(first, again syntax.Node) string {
	var entries []string
	for _, p := range []syntax.Node{first, again} {
		l := b.parseList(p)
		for i := range l.entries {
			if entry := l.entryText(i); !slices.Contains(entries, entry) {
				entries = append(entries, entry)
			}
		}
	}

	return strings.Join(entries, ", ")
}

// fixMissingInstanceName offers a free name for an instance.
func fixMissingInstanceName(s *fixSearch) {
	b, ok := s.findingBody()
	if !ok || b.node.Kind() != syntax.Instance {
		return
	}

	name := s.reserveInstanceName(b.chunkText(b.node.Name()))
	s.offer(diag.Say("Call it %s", name), b.setProperty("name", name)...)
}

// fixInvalidInstanceName offers to correct the name of an instance.
func fixInvalidInstanceName(s *fixSearch) {
	b, ok := s.findingBody()
	if !ok {
		return
	}

	p, ok := b.property("name")
	if !ok {
		return
	}

	name := sanitize(load.PlainName(b.chunkText(p.Value())), "-_. ")
	if !model.IsFlexID(name) {
		name = b.chunkText(b.node.Name())
	}

	name = s.reserveInstanceName(name)
	edits := []source.Edit{b.edit(b.valueSpan(p), name)}
	if r, err := RenameName(s.Snapshot, names.Name{
		Kind: names.Instance,
		Text: s.pathAt(s.problem.Place),
	}, name); err == nil && len(r.Edits) > 0 {
		edits = r.Edits // these edits also rename it in commands
	}

	s.offer(diag.Say("Call it %s", name), edits...)
}

// pathAt returns the path of the instance whose header begins at a place, or "" if there is none.
func (s *fixSearch) pathAt(at source.Place) (found string) {
	eachInstance(s.Result.App.Instances, func(branch []*model.Instance) bool {
		i := branch[len(branch)-1]
		if header := i.Place(i.Header); header.File == at.File && header.Span.Start == at.Span.Start {
			found = pathOf(branch)
		}
		return found == ""
	})

	return found
}

// reserveInstanceName returns a free name for an instance that is similar to request. It reserves the name, so that one
// run of fixes does not use it twice.
func (s *fixSearch) reserveInstanceName(request string) string {
	request = strings.ToLower(toTypeName(request))
	if request == "" {
		request = "instance"
	}

	if s.cache.names == nil {
		s.cache.names = map[string]bool{}
		eachInstance(s.Result.App.Instances, func(branch []*model.Instance) bool {
			i := branch[len(branch)-1]
			s.cache.names[i.Name] = true
			if i.Count > 1 {
				s.cache.names[declaredName(s.Result, i)] = true
			}

			return true
		})
	}

	name := model.FreeName(request, func(name string) bool { return s.cache.names[name] })
	s.cache.names[name] = true
	return name
}

// eachInstance calls visit for all instances with their ancestors, parents first, until it returns false. Unlike
// model.Walk, it builds no paths.
func eachInstance(roots []*model.Instance, visit func(branch []*model.Instance) bool) bool {
	var all func(list, above []*model.Instance) bool
	all = func(list, above []*model.Instance) bool {
		for _, i := range list {
			branch := append(above, i)
			if !visit(branch) || !all(i.Children, branch) {
				return false
			}
		}
		return true
	}

	return all(roots, nil)
}

// pathOf returns the path of the last instance of a branch.
func pathOf(branch []*model.Instance) string {
	var b strings.Builder
	for _, i := range branch {
		b.WriteString("/" + i.Name)
	}
	return b.String()
}

// fixDottedName offers to replace the dots in the name of a type, and in all references.
func fixDottedName(s *fixSearch) {
	if b, ok := bodyAt(s.Result, s.problem.Place.File, s.problem.Place.Span.Start); ok &&
		b.node.Kind() != syntax.Instance {
		s.offerRenameType(s.textAt(s.problem.Place))
	}
}

// typeReferences returns the places where types and instances name a type, without its declaration.
func (s *fixSearch) typeReferences(name string) (found []source.Place) {
	add := func(o model.Origin, refs ...model.Ref) {
		for _, ref := range refs {
			if ref.Name == name && o.File != "" {
				found = append(found, o.Place(ref.Span))
			}
		}
	}

	for _, t := range s.graph.Components() {
		add(t.Origin, t.Extends)
		add(t.Origin, t.Facets...)
		add(t.Origin, t.Children...)
	}

	for _, f := range s.graph.Facets() {
		add(f.Origin, f.Extends...)
		add(f.Origin, f.Children...)
	}

	seen := map[source.Place]bool{}
	for _, i := range model.Walk(s.Result.App.Instances) {
		if at := i.Place(i.Origin.Name); i.Component == name && !at.IsZero() && !seen[at] {
			seen[at] = true
			found = append(found, at)
		}
	}

	return found
}
