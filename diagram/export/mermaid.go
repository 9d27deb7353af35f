package export

import (
	"fmt"
	"io"
	"strings"

	"github.com/roboconf/workbench/diagram"
)

// Mermaid writes a graph as a flowchart. Boxes have numbered IDs, because Mermaid allows few characters in IDs.
func Mermaid(w io.Writer, g diagram.Graph, o Options) error {
	g, holds := visibleGraph(g, o)
	m := mermaidWriter{g: g, o: o, isContainer: holds, id: map[string]string{}}
	for i, n := range g.Nodes {
		m.id[n.ID] = fmt.Sprintf("n%d", i+1)
	}

	fmt.Fprintf(&m.b, "---\ntitle: %s\n---\nflowchart %s\n", quoteYAML(o.title()), o.direction())
	m.writeNodes("", 1)

	for _, e := range g.Edges {
		m.writeEdge(e)
	}

	_, err := io.WriteString(w, m.b.String())
	return err
}

// mermaidWriter builds a Mermaid document.
type mermaidWriter struct {
	b           strings.Builder
	g           diagram.Graph
	o           Options
	isContainer map[string]bool
	id          map[string]string
}

// writeNodes writes the children of parent and, recursively, their contents.
func (m *mermaidWriter) writeNodes(parent string, depth int) {
	indent := strings.Repeat("    ", depth)
	for _, n := range m.g.Nodes {
		if n.Parent != parent {
			continue
		}

		list := captionLines(n, m.o.Zoom)
		for i := range list {
			list[i] = escapeMermaid(list[i])
		}

		label := strings.Join(list, "<br/>")

		if !m.isContainer[n.ID] {
			fmt.Fprintf(&m.b, "%s%s[\"%s\"]\n", indent, m.id[n.ID], label)
			continue
		}

		fmt.Fprintf(&m.b, "%ssubgraph %s[\"%s\"]\n", indent, m.id[n.ID], label)
		m.writeNodes(n.ID, depth+1)
		fmt.Fprintf(&m.b, "%send\n", indent)
	}
}

// writeEdge writes the Mermaid line of an edge, which is dotted if the edge is optional. For an edge between a box and
// its container, it writes a comment instead.
func (m *mermaidWriter) writeEdge(e diagram.Edge) {
	if e.From != e.To && (isWithin(m.g, e.From, e.To) || isWithin(m.g, e.To, e.From)) {
		// Mermaid rejects diagrams with an edge between a box and its container.
		fmt.Fprintf(&m.b, "    %%%% %s needs %s, one inside the other: %s\n",
			m.id[e.From], m.id[e.To], escapeMermaid(e.Label))
		return
	}

	arrow := "-->"
	if e.Optional {
		arrow = "-.->"
	}

	if e.Label != "" {
		arrow += `|"` + escapeMermaid(e.Label) + `"|`
	}

	fmt.Fprintf(&m.b, "    %s %s %s\n", m.id[e.From], arrow, m.id[e.To])
}

// escapeMermaid replaces all characters that may have a special meaning in Mermaid with numeric entities.
func escapeMermaid(s string) string {
	var b strings.Builder
	for _, r := range strings.ToValidUTF8(s, "?") {
		switch {
		case r < ' ' || r == 0x7f || r == 0x2028 || r == 0x2029 || r == 0x85:
			b.WriteByte(' ')
		case r >= 0x80, 'a' <= r && r <= 'z', 'A' <= r && r <= 'Z',
			'0' <= r && r <= '9', strings.ContainsRune(" -_./,:=$+", r):
			b.WriteRune(r)
		default:
			fmt.Fprintf(&b, "#%d;", r)
		}
	}

	return b.String()
}

// quoteYAML quotes a string for the YAML front matter.
func quoteYAML(s string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f || r == 0x85 || r == 0x2028 || r == 0x2029 || r == 0xfeff {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(s, "?"))) + `"`
}
