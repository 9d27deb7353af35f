package merge

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// part is a whole file, a block or a property. Its offsets refer to file.
type part struct {
	file string
	// name is the key of a property, or the header of a block. key is the name, with a number if it is repeated.
	name, key string
	// value is the value of a property, and valueSpan its position.
	value     string
	valueSpan source.Span
	// lines covers the part itself. lead is the start of the empty line and the comments that introduce it.
	lines source.Span
	lead  int

	isBlock  bool
	children []*part
	// bodyStart and bodyEnd delimit the lines inside a block.
	bodyStart, bodyEnd int
	// isList is set for a property whose items can be merged one by one.
	isList bool
}

// The properties whose values are comma-separated lists.
var (
	graphLists  = []string{"imports", "exports", "facets", "children"}
	recipeLists = []string{
		image.KeyPorts, image.KeyVolumes, image.KeyAliases, image.KeyEnvFiles, image.KeyEnvPass, image.KeyStartAfter,
		image.KeyNetworks, image.KeyCapDrop,
	}
)

// parse splits a file with the given extension into parts. It returns nil for other kinds of files, and for a file with
// syntax errors.
func parse(extension, text string) *part {
	switch extension {
	case ".properties":
		return parseProperties(text)
	case ".graph", ".instances":
		return parseBlocks(text)
	}
	return nil
}

func parseProperties(text string) *part {
	root := &part{file: text, isBlock: true, bodyEnd: len(text)}
	f := properties.Parse(text)
	for _, e := range f.Entries {
		value := f.Exact(e)
		isPlain := text[e.ValueSpan.Start:e.ValueSpan.End] == value && !strings.HasPrefix(value, "[")
		root.add(&part{
			name:      e.Key,
			value:     value,
			valueSpan: e.ValueSpan,
			lines:     f.LineOf(e),
			lead:      f.LineOf(e).Start,
			isList:    isPlain && slices.Contains(recipeLists, e.Key),
		})
	}

	return root
}

func parseBlocks(text string) *part {
	tree := syntax.Parse(text)
	if len(tree.Errors()) > 0 {
		return nil
	}

	root := &part{file: text, isBlock: true, bodyEnd: len(text)}
	for offset, chunk := range tree.Chunks() {
		root.addNodes(offset, chunk.Nodes())
	}

	return root
}

// addNodes adds a child for each property and block among nodes. offset is the start of their chunk.
func (p *part) addNodes(offset int, nodes iter.Seq[syntax.Node]) {
	absolute := func(s source.Span) source.Span { return source.Span{Start: offset + s.Start, End: offset + s.End} }
	textOf := func(s source.Span) string { return p.file[offset+s.Start : offset+s.End] }

	lastBlank := -1
	for n := range nodes {
		lines := absolute(n.Span())
		if n.Kind() == syntax.Blank {
			lastBlank = lines.Start
		}
		if n.Kind() == syntax.Blank || n.Kind() == syntax.Comment {
			continue
		}

		child := &part{file: p.file, lines: lines, lead: lines.Start, isBlock: n.Opens()}
		child.name = strings.Join(strings.Fields(strings.ToLower(textOf(n.Keyword()))+" "+textOf(n.Name())), " ")
		if child.isBlock {
			child.bodyStart = lines.Start + strings.IndexByte(p.file[lines.Start:], '\n') + 1
			child.bodyEnd = max(child.bodyStart, 1+strings.LastIndexByte(p.file[:offset+n.Close().Start], '\n'))
			child.addNodes(offset, n.Children())
		} else {
			child.value = strings.TrimSpace(textOf(n.Value()))
			child.valueSpan = absolute(n.Value())
			child.isList = slices.Contains(graphLists, child.name) && !strings.Contains(child.value, `"`)
		}

		if child.isBlock && lastBlank >= 0 {
			child.lead = lastBlank
		}

		lastBlank = -1
		p.add(child)
	}
}

// add appends a child, and gives it a key that no other child has.
func (p *part) add(child *part) {
	child.file = p.file
	child.key = child.name
	if earlier := len(p.named(child.name)); earlier > 0 {
		child.key = fmt.Sprintf("%s\x00%d", child.name, earlier)
	}

	p.children = append(p.children, child)
}

// child returns the child with the given key, or nil.
func (p *part) child(key string) *part {
	if at := slices.IndexFunc(p.children, func(c *part) bool { return c.key == key }); at >= 0 {
		return p.children[at]
	}
	return nil
}

// named returns all children with the given name.
func (p *part) named(name string) []*part {
	return slices.DeleteFunc(slices.Clone(p.children), func(c *part) bool { return c.name != name })
}

// valueOf returns the value of a property of a block, or "".
func (p *part) valueOf(key string) string {
	if c := p.child(key); c != nil {
		return c.value
	}
	return ""
}

// text returns the lines of the part.
func (p *part) text() string { return p.file[p.lines.Start:p.lines.End] }

// leadText returns the empty line and the comments that introduce the part.
func (p *part) leadText() string { return p.file[p.lead:p.lines.Start] }

// line returns the number of the first line of the part.
func (p *part) line() int { return 1 + strings.Count(p.file[:p.lines.Start], "\n") }

// items returns the items of a list. A missing property has none.
func (p *part) items() []string {
	if p == nil {
		return nil
	}
	return image.Items(p.value)
}

// equal reports whether two parts have the same meaning, apart from the ignored properties. Either may be nil.
func equal(a, b *part, ignored ...string) bool {
	switch {
	case a == nil || b == nil:
		return a == b
	case a.isList && b.isList:
		return slices.Equal(a.items(), b.items())
	case a.isBlock != b.isBlock || a.value != b.value:
		return false
	}

	return !slices.ContainsFunc(slices.Concat(a.children, b.children), func(c *part) bool {
		return !slices.Contains(ignored, c.key) && !equal(a.child(c.key), b.child(c.key))
	})
}
