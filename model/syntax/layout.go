package syntax

import "strings"

// writeProperty writes "name: value;". It keeps words before the name.
func (p *printer) writeProperty(n Node) {
	text := p.chunk.text
	name := Clean(n.Name().Of(p.chunk.text))
	inInstance := p.chunk.nodes[p.chunk.item].kind == Instance

	if before := n.Before(); before.Len() > 0 {
		p.writeSpan(before)
		p.write(" ")
	}

	value := Clean(n.Value().Of(text))

	if inInstance && IsData(name) && !strings.HasPrefix(name, "data.") {
		name = p.formatDataName(n, name)
	}

	p.write(name, ": ")

	if inInstance {
		p.writeInstanceValue(name, value)
	} else {
		p.writeTypeValue(name, value)
	}

	p.write(";")
}

// formatDataName returns a property name with the prefix "data." in lower case, unless the block has the same key in
// another spelling, because names are compared exactly (DSL-60).
func (p *printer) formatDataName(n Node, name string) string {
	for other := range p.owner.Children() {
		if other.index == n.index || other.Kind() != Property {
			continue
		}

		if o := Clean(other.Name().Of(p.chunk.text)); IsData(o) && o[len("data."):] == name[len("data."):] {
			return name
		}
	}

	return "data." + name[len("data."):]
}

// writeTypeValue writes the value of a property of a component or facet. An invalid value does not change.
func (p *printer) writeTypeValue(name, value string) {
	switch name {
	case "children", "facets", "extends":
		p.writeNames(value)
	case "exports":
		p.writeExports(value)
	case "imports":
		p.writeImports(value)
	case "installer":
		value = Trim(value)
		if strings.EqualFold(value, "iaas") {
			value = "target" // never a legacy form (DSL-92)
		}
		p.write(value)
	default:
		p.write(Trim(value))
	}
}

// writeInstanceValue writes the value of a property of an instance. Blanks at the end of names, private data and
// overrides are part of the value (DSL-63), unless it is quoted.
func (p *printer) writeInstanceValue(name, value string) {
	switch {
	case name == "channels", name == "instance-data":
		p.writeLabels(value)
	case name == "count", name == "instance-state", isQuoted(value) && !IsInstanceProperty(name):
		p.write(Trim(value))
	default:
		p.write(value)
	}
}

// isQuoted reports whether a value is wholly in quotes (DSL-64).
func isQuoted(value string) bool {
	value = Trim(value)
	return len(value) >= 2 && value[0] == '"' && value[len(value)-1] == '"'
}

// Quote returns a value as the default of an exported variable, with quotes if it needs them.
func Quote(value string) string {
	if value == "" || value != Trim(value) || strings.ContainsAny(value, ",;#") {
		return `"` + value + `"`
	}
	return value
}

// writeNames writes a list in which empty items are mistakes.
func (p *printer) writeNames(value string) {
	pieces, _ := SplitList(value)
	for _, piece := range pieces {
		if !IsID(piece.Text) {
			p.write(value)
			return
		}
	}

	p.writeList(pieces, value)
}

// writeLabels writes a list in which empty items are ignored.
func (p *printer) writeLabels(value string) {
	pieces, _ := SplitList(value)
	kept := pieces[:0]
	for _, piece := range pieces {
		if piece.Text != "" {
			kept = append(kept, piece)
		}
	}

	p.writeList(kept, value)
}

// writeList writes the pieces separated by commas. If there are no pieces, it writes the original value.
func (p *printer) writeList(pieces []Piece, value string) {
	if len(pieces) == 0 {
		p.write(value) // only commas: there is no list to write
		return
	}

	for i, piece := range pieces {
		p.writeCommaUnlessFirst(i)
		p.write(piece.Text)
	}
}

func (p *printer) writeCommaUnlessFirst(i int) {
	if i > 0 {
		p.write(", ")
	}
}

// writeExports writes the value of the property "exports" with normalized spacing, or unchanged if it has errors.
func (p *printer) writeExports(value string) {
	exports, faults := ScanExports(value)
	if len(faults) > 0 {
		p.write(value)
		return
	}

	for i, e := range exports {
		p.writeCommaUnlessFirst(i)

		if e.Random.Len() > 0 {
			p.write("random[", e.Kind, "] ")
		}

		p.write(e.Name)

		if e.HasValue {
			p.write(" = ")
			p.writeExportValue(e.Value)
		}
	}
}

// writeExportValue writes a default, with quotes only if they are necessary.
func (p *printer) writeExportValue(v string) {
	if v == "" || Trim(v) != v || strings.ContainsAny(v, ",;#") {
		p.write(`"`, v, `"`)
		return
	}
	p.write(v)
}

// writeImports writes the value of the property "imports" with normalized spacing and keywords, or unchanged if it has
// errors or no entries.
func (p *printer) writeImports(value string) {
	entries, faults, _ := ScanImports(value)
	if len(faults) > 0 || len(entries) == 0 {
		p.write(value)
		return
	}

	for i, e := range entries {
		p.writeCommaUnlessFirst(i)

		if e.External.Len() > 0 {
			p.write("external ")
		}

		p.write(e.Prefix, ".", e.Name)

		if e.Optional.Len() > 0 {
			p.write(" (optional)")
		}
	}
}
