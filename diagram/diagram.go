// Package diagram lays out a graph as nested boxes with arrows on a grid of cells.
//
// Boxes are nested for containment; arrows lead from importers to exporters. All functions are deterministic: the
// same graph, options and previous picture give the same picture. Colours are added by the caller.
//
// The layout uses these terms:
//
//   - The flow is the direction of the arrows. Positions are measured "along" the flow or "across" it.
//   - A net is a set of importers and exporters that one branching wire connects.
//   - A level is the inside of one box. Its children are sorted into layers, with importers before exporters, and each
//     layer is drawn as one or more rows.
//   - A channel is the space between two rows. A run is the part of a net in one channel, and lies on one of the
//     parallel tracks of that channel.
//   - A port is the position at which a net meets a box.
//   - A net gets past a row through a passage between the boxes, or on a lane beside all rows.
package diagram

import "github.com/roboconf/workbench/internal/cell"

// Graph is the input of the layout. Unknown parents, cycles and duplicate names are repaired silently.
type Graph struct {
	Nodes []Node
	Edges []Edge
}

// Node is an element of a graph. It is drawn as a box.
type Node struct {
	ID      string // must be unique; later nodes with the same ID are ignored
	Parent  string // the ID of the enclosing box, or "" if there is none
	Name    string
	Tag     string   // a short remark, shown at every zoom level
	Kind    string   // the types of the node, shown at the zoom level Details
	Lines   []string // the imports and exports of the node, shown at the zoom level Details
	Summary string   // a summary of the contents, shown at the zoom level Machines
	Machine bool     // the node is shown at the zoom level Machines even if it is inside another box
	Mark    bool     // the box reserves space for a state glyph

	// Badges, Card and Shape are only used by package overview.
	Badges []Badge
	Card   Card
	Shape  Shape
}

// Card is what a box says below its name, as far as there is room. A box without a Role has only its name and badges.
type Card struct {
	Role   string // such as "database"
	Port   string // such as ":5432"
	Source string // such as the name of an image
	Status string // such as "2 replicas"; the caller may draw the current state in its place
}

// GuessMark stands for the label of a guessed edge if there is no room for the label.
const GuessMark = "(?)"

// Badge is a short text after the name of a box.
type Badge struct {
	Kind TextKind
	Text string
}

// Shape is how a node of an overview is drawn.
type Shape uint8

// The shapes.
const (
	Boxed   Shape = iota
	Unboxed       // a box without a border
	Origin        // a note above all boxes, at which wires start
)

// Edge leads from an importer to an exporter. Edges with the same label are drawn as one branching wire (a net) if that
// does not change their meaning.
type Edge struct {
	From, To string // node IDs
	Label    string // the prefix that is imported
	Optional bool   // an optional edge is drawn dashed
	Guessed  bool   // no import confirms the edge
	// Obvious means that the label says no more than the Card of the node To.
	Obvious bool
}

// Zoom is the level of detail.
type Zoom uint8

// The zoom levels, from the least to the most detail.
const (
	Machines Zoom = iota // roots and machines, with a summary of their contents
	Names                // every box with its name
	Details              // kinds, imports and exports as well
)

// Flow is the direction of the arrows.
type Flow uint8

// The flows.
const (
	Auto  Flow = iota // the direction that fits the window better
	Down              // importers are above
	Right             // importers are on the left
)

// Options hold the size of the window and the layout preferences.
type Options struct {
	Width, Height int // size of the window in cells; 80 and 24 if not positive
	Zoom          Zoom
	Flow          Flow
}

// Picture is a computed layout. It is immutable.
type Picture struct {
	W, H  int
	Flow  Flow
	Zoom  Zoom
	Boxes []Box // containers before their contents
	Wires []Wire
	Notes []Note
	// Stacked means that wires share rows, in which each passes behind the later ones.
	Stacked bool

	byID map[string]int
}

// Note is a text outside of the boxes.
type Note struct {
	Point
	Text string
	End  Point // the end of the wire that the note labels, or the note's own position if it is not a label
}

// Add appends a box to a picture that is being computed.
func (p *Picture) Add(b Box) {
	if p.byID == nil {
		p.byID = map[string]int{}
	}
	p.byID[b.ID] = len(p.Boxes)
	p.Boxes = append(p.Boxes, b)
}

// Box is a node with its position.
type Box struct {
	cell.Rect
	ID      string
	Parent  int // index of the box around it, -1 for none
	Depth   int
	Leaf    bool     // the box contains no other box
	Bare    bool     // the box is a single row without a border
	Self    bool     // the node imports its own exports
	Texts   []Text   // the first text is the name
	Mark    Point    // position of the state's glyph; only valid if HasMark
	HasMark bool     // the box has room for a state glyph
	Hidden  []string // the IDs of the contained nodes that are not shown at this zoom level
	// Dots is the position of the first state glyph of the hidden nodes. The other glyphs follow on its right. It is
	// only valid if DotCount > 0.
	Dots     Point
	DotCount int // number of hidden nodes whose glyph fits
}

// Point is the position of a cell.
type Point struct{ X, Y int }

// TextKind is the purpose of a text.
type TextKind uint8

// The kinds of text.
const (
	Name TextKind = iota
	Kind
	Detail
	Tag
	States  // placeholder blanks, one for each state glyph
	Alert   // a warning that something is missing
	Sign    // a remark that is one cell wide; a space reserves the room for one
	Bracket // a bracket that replaces the border of a box
	Role    // see Card
	Status  // see Card
)

// Text is a run of text in a box.
type Text struct {
	Point
	Kind TextKind
	Text string
}

// Wire is a net that connects all importers of something with all its exporters.
type Wire struct {
	Labels []string // sorted
	Lines  []Line
	Ends   []End   // sorted by box
	Joints []Point // the points at which the wire branches; only set in an overview
}

// Line is a straight segment of a wire, including both ends. It goes right or down.
type Line struct {
	X1, Y1, X2, Y2 int
	Dashed         bool
}

// Side is a side of a box.
type Side uint8

// The sides.
const (
	North Side = iota
	East
	South
	West
)

// End is where a wire meets the border of a box.
type End struct {
	Point
	Box      int
	Side     Side // the side of the box
	Inside   bool // the wire comes from inside the box
	Imports  bool
	Exports  bool // the end has an arrow head
	Optional bool // the box imports, but works without the import
}

// Layout computes a picture. prev is an earlier picture of a similar graph, or nil; existing boxes keep their order.
func Layout(g Graph, o Options, prev *Picture) *Picture {
	o = o.withDefaults()
	t := buildTree(g, o.Zoom)

	better := newPictureFactor
	if replacesPrevious(prev, o) {
		better = shownPictureFactor
	}

	levels := t.buildLevels()
	labels := make([]label, len(t.nodes))
	t.arrange(levels, t.previousOrder(prev, o.Zoom))
	for i := range t.nodes {
		labels[i] = labelOf(&t.nodes[i], o.Zoom, o.Width)
	}

	var best *layouter
	for _, f := range candidateFlows(o, prev) {
		if best != nil {
			if best.fitPenalty()*better <= 1 {
				break // no score is below 1
			}
			levels = copyLevels(levels)
		}

		lo := &layouter{tree: t, levels: levels, labels: labels, flow: f, gap: spacings[f], opts: o}
		lo.sizes = make([]extent, len(t.nodes))
		lo.measure(0)

		if best == nil || lo.fitPenalty() < best.fitPenalty()*better {
			best = lo
		}
	}

	return best.toPicture()
}

// newPictureFactor and shownPictureFactor say how much better the second flow must score than the first to be chosen.
// The first factor applies to a new picture, the second to a picture that the user already sees. They prevent the flow
// from changing for a small improvement.
const (
	newPictureFactor   = 0.85
	shownPictureFactor = 0.5
)

// replacesPrevious reports whether the new picture replaces prev, which must have boxes and the same zoom level.
func replacesPrevious(prev *Picture, o Options) bool {
	return prev != nil && prev.Zoom == o.Zoom && len(prev.Boxes) > 0
}

func (o Options) withDefaults() Options {
	if o.Width <= 0 {
		o.Width = 80
	}
	if o.Height <= 0 {
		o.Height = 24
	}

	return o
}

// candidateFlows returns the flows to try, starting with the preferred flow.
func candidateFlows(o Options, prev *Picture) []Flow {
	if o.Flow == Down || o.Flow == Right {
		return []Flow{o.Flow}
	}

	first := Down
	if o.Width > 3*o.Height {
		first = Right
	}

	if replacesPrevious(prev, o) {
		first = prev.Flow
	}

	if first == Down {
		return []Flow{Down, Right}
	}

	return []Flow{Right, Down}
}

// fitPenalty rates how badly the picture fits the window. It is 1 if the picture is completely visible. Horizontal
// scrolling counts more than vertical scrolling.
func (lo *layouter) fitPenalty() float64 {
	size := lo.screenPoint(lo.sizes[0].along, lo.sizes[0].across)
	s := max(1, float64(size.Y)/float64(lo.opts.Height))
	if over := float64(size.X) / float64(lo.opts.Width); over > 1 {
		s *= over * over
	}

	return s
}

// Find returns the index of the box with an ID, and whether there is such a box.
func (p *Picture) Find(id string) (int, bool) {
	if p == nil {
		return 0, false
	}
	i, ok := p.byID[id]
	return i, ok
}
