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
func emptyValue(c *fixSearch) { c.dropProperty(diag.Say("Remove the property"), c.p.Place) }

// fixEmptyEntry offers to remove the extra comma of a list, or an invalid item if no name is similar to it.
func emptyEntry(c *fixSearch) {
	b, p, ok := c.property()
	if !ok {
		return
	}

	if c.word(c.p.Place) != "," {
		badName(c)
		return
	}

	c.offer(diag.Say("Remove the empty items of the list"), b.list(p).withoutEmpty()...)
}

// fixInvalidName offers to replace an invalid name by the name of a similar type, or to remove its invalid characters.
func badName(c *fixSearch) {
	word := c.word(c.p.Place)
	if c.renameType(word) {
		return
	}

	if names := strings.Fields(word); len(names) > 1 &&
		!slices.ContainsFunc(names, func(n string) bool { return !slices.Contains(c.typeNames(), n) }) {
		c.put(diag.Say("Write %s", strings.Join(names, ", ")), c.p.Place, strings.Join(names, ", "))
		return
	}

	if c.detail(diag.KindName) != "" {
		c.replaceBy(c.p.Place, c.like(word, c.typeNames()))
	}

	if name := asID(word); name != word && model.IsTypeName(name) && word != "" {
		c.put(diag.Say("Write %s", name), c.p.Place, name)
	}

	if c.detail(diag.KindName) != "" {
		c.dropEntry(diag.Say("Remove it"), c.p.Place)
	}
}

func (c *fixSearch) typeNames() (names []string) {
	for _, t := range c.graph.Components() {
		names = append(names, t.Name)
	}

	for _, f := range c.graph.Facets() {
		names = append(names, f.Name)
	}

	return names
}

// toTypeName replaces the characters that the name of a type cannot contain. It returns "" if nothing is left.
func asID(word string) string { return cleaned(word, "-_") }

// sanitize keeps letters, digits and the characters in allowed. Each run of other characters becomes an underscore.
func cleaned(word, others string) string {
	var b strings.Builder
	for _, r := range syntax.Trim(word) {
		switch {
		case 'a' <= r && r <= 'z', 'A' <= r && r <= 'Z',
			b.Len() > 0 && (('0' <= r && r <= '9') || strings.ContainsRune(others, r)):
			b.WriteRune(r)
		case b.Len() > 0 && !strings.HasSuffix(b.String(), "_"):
			b.WriteByte('_')
		}
	}

	return strings.TrimRight(b.String(), "_- ")
}

// fixQuotedInstaller offers to remove the quotes of an installer.
func quotedInstaller(c *fixSearch) {
	word := c.word(c.p.Place)
	if bare := syntax.Trim(strings.Trim(word, `"'`)); bare != word && model.IsFlexID(bare) {
		c.put(diag.Say("Write %s", bare), c.p.Place, bare)
		return
	}
	c.replaceBy(c.p.Place, c.like(word, installers))
}

// builtinInstallers lists the installers of the platform.
var installers = []string{"script", "puppet", "file", "logger", model.MachineInstaller}

// fixInvalidExport offers to correct "port: 80" and "port 80" (missing equals sign), "ip port" (missing comma), and
// quotes around a name.
func badExport(c *fixSearch) {
	word := c.word(c.p.Place)

	// A single quotation mark is a part of a value.
	if _, local := model.SplitName(word); c.renameVariable(local) || strings.Count(word, `"`)%2 == 1 {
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
		c.put(diag.Say("Write %s", right), c.p.Place, right)
	}
}

// fixExternalKeyword offers to remove the keyword external from an export, because it is only valid in imports.
func externalExport(c *fixSearch) {
	if fields := strings.Fields(c.word(c.p.Place)); len(fields) == 2 && model.IsID(fields[1]) {
		c.put(diag.Say("Write %s", fields[1]), c.p.Place, fields[1])
	}
}

// fixInvalidImport offers to correct Type* (missing dot).
func invalidImport(c *fixSearch) {
	word := c.word(c.p.Place)
	if prefix, local := model.SplitName(word); c.renameType(prefix) || c.renameVariable(local) {
		return
	}

	if bare, star := strings.CutSuffix(word, "*"); star && model.IsTypeName(bare) {
		c.put(diag.Say("Write %s", bare+".*"), c.p.Place, bare+".*")
	}

	c.dropEntry(diag.Say("Remove the import"), c.p.Place)
}

// fixIncompleteImport offers to complete an import without a dot: with a wildcard if a type has that name, or with each
// type that exports such a variable.
func incompleteImport(c *fixSearch) {
	word := strings.TrimSuffix(c.word(c.p.Place), ".")
	var exporters []string
	for _, t := range c.graph.Components() {
		if full := t.Name + "." + word; t.Name != c.p.On && has(c.graph.Exports(t), full) && c.ownerAt() != t.Name {
			exporters = append(exporters, full)
		}
	}

	if c.graph.Component(word) == nil && c.graph.Facet(word) == nil && len(exporters) > 0 {
		c.fixes = nil
	}

	slices.Sort(exporters)
	for _, full := range exporters[:min(len(exporters), atMost)] {
		c.put(diag.Say("Import %s", full), c.p.Place, full)
	}
}

// ownerAt returns the name of the type that contains the finding.
func (c *fixSearch) ownerAt() string {
	b, ok := bodyAt(c.Result, c.p.Place.File, c.p.Place.Span.Start)
	if !ok {
		return ""
	}
	return b.word(b.node.Name())
}

// has reports whether a variable is among exports, which are sorted.
func has(exports []model.Variable, full string) bool {
	_, found := slices.BinarySearchFunc(exports, full, func(v model.Variable, name string) int {
		return strings.Compare(v.Name, name)
	})
	return found
}

// fixUnknownProperty offers to correct a misspelt property, or to remove it.
func unknownProperty(c *fixSearch) {
	b, p, ok := c.property()
	if !ok {
		return
	}

	var free []string
	for _, name := range propertyNames[b.node.Kind()] {
		if _, taken := b.property(name); !taken || mayRepeat(name) {
			free = append(free, name)
		}
	}

	c.dependencies(b, p)
	c.replaceBy(c.p.Place, c.like(b.word(p.Name()), free))
	start := p.Head().Shift(b.base).Start
	c.offer(diag.Say("Make the line a comment"), b.edit(source.Span{Start: start, End: start}, "# "))
	c.offer(diag.Say("Remove the property"), b.remove(p))
}

// fixRepeatedProperty offers to combine two properties with the same name. Lists are merged, one of two equal values is
// removed, and the user chooses between different values.
func repeatedProperty(c *fixSearch) {
	b, again, ok := c.property()
	if !ok {
		return
	}

	name := b.word(again.Name())
	first, ok := b.property(name)
	if !ok || first == again {
		return
	}

	was := b.value(first).Of(b.text)
	now := b.value(again).Of(b.text)
	switch {
	case was == now:
		c.offer(diag.Say("Remove the repetition"), b.remove(again))
	case isList(b.node.Kind(), name):
		c.offer(diag.Say("Merge both lists"), b.edit(b.value(first), b.merged(first, again)), b.remove(again))
	default:
		c.offer(diag.Say("Keep %s", was), b.remove(again))
		c.offer(diag.Say("Keep %s", now), b.remove(first))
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

// merged returns the entries of both properties without duplicates.
func (b body) merged(first, again syntax.Node) string {
	var entries []string
	for _, p := range []syntax.Node{first, again} {
		l := b.list(p)
		for i := range l.entries {
			if entry := l.text(i); !slices.Contains(entries, entry) {
				entries = append(entries, entry)
			}
		}
	}

	return strings.Join(entries, ", ")
}

// fixMissingInstanceName offers a free name for an instance.
func missingName(c *fixSearch) {
	b, ok := c.body()
	if !ok || b.node.Kind() != syntax.Instance {
		return
	}

	name := c.freeInstance(b.word(b.node.Name()))
	c.offer(diag.Say("Call it %s", name), b.set("name", name)...)
}

// fixInvalidInstanceName offers to correct the name of an instance.
func invalidName(c *fixSearch) {
	b, ok := c.body()
	if !ok {
		return
	}

	p, ok := b.property("name")
	if !ok {
		return
	}

	name := cleaned(load.PlainName(b.word(p.Value())), "-_. ")
	if !model.IsFlexID(name) {
		name = b.word(b.node.Name())
	}

	name = c.freeInstance(name)
	edits := []source.Edit{b.edit(b.value(p), name)}
	if r, err := RenameName(c.Snapshot, names.Name{
		Kind: names.Instance,
		Text: c.pathAt(c.p.Place),
	}, name); err == nil && len(r.Edits) > 0 {
		edits = r.Edits // these edits also rename it in commands
	}

	c.offer(diag.Say("Call it %s", name), edits...)
}

// pathAt returns the path of the instance whose header begins at a place, or "" if there is none.
func (c *fixSearch) pathAt(at source.Place) (found string) {
	eachInstance(c.Result.App.Instances, func(branch []*model.Instance) bool {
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
func (c *fixSearch) freeInstance(request string) string {
	request = strings.ToLower(asID(request))
	if request == "" {
		request = "instance"
	}

	if c.notes.names == nil {
		c.notes.names = map[string]bool{}
		eachInstance(c.Result.App.Instances, func(branch []*model.Instance) bool {
			i := branch[len(branch)-1]
			c.notes.names[i.Name] = true
			if i.Count > 1 {
				c.notes.names[declaredName(c.Result, i)] = true
			}

			return true
		})
	}

	name := model.FreeName(request, func(name string) bool { return c.notes.names[name] })
	c.notes.names[name] = true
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
func dottedName(c *fixSearch) {
	if b, ok := bodyAt(c.Result, c.p.Place.File, c.p.Place.Span.Start); ok && b.node.Kind() != syntax.Instance {
		c.renameType(c.word(c.p.Place))
	}
}

// references returns the places where types and instances name a type, without its declaration.
func (c *fixSearch) references(name string) (found []source.Place) {
	add := func(o model.Origin, refs ...model.Ref) {
		for _, ref := range refs {
			if ref.Name == name && o.File != "" {
				found = append(found, o.Place(ref.Span))
			}
		}
	}

	for _, t := range c.graph.Components() {
		add(t.Origin, t.Extends)
		add(t.Origin, t.Facets...)
		add(t.Origin, t.Children...)
	}

	for _, f := range c.graph.Facets() {
		add(f.Origin, f.Extends...)
		add(f.Origin, f.Children...)
	}

	seen := map[source.Place]bool{}
	for _, i := range model.Walk(c.Result.App.Instances) {
		if at := i.Place(i.Origin.Name); i.Component == name && !at.IsZero() && !seen[at] {
			seen[at] = true
			found = append(found, at)
		}
	}

	return found
}
