package overview

import "github.com/roboconf/workbench/diagram"

// form is how much a box says about its node.
type form uint8

const (
	bare    form = iota // the caption, without a frame
	compact             // the caption in a frame
	small               // also the role
	medium              // also the status of a node with states, or else its source
	large               // the caption, the role, the source and the status
)

// style is one way to draw layers.
type style struct {
	form form
	flow diagram.Flow // Auto in the list of styles means that both flows are tried

	padding       padding
	minTextWidth  int // leaves room for the name of a state
	maxTextWidth  int
	maxLabelWidth int  // 0 for no labels, apart from the mark of a guess
	omitPort      bool // the port is only shown if it does not widen the box

	columnGap, rowGap int  // the space between the boxes of a layer, in the flows Down and Right
	stretch           int  // the number of cells by which each channel is longer than necessary
	denseTracks       bool // in the flow Right, parallel wires have no column between them
	wrap              bool // boxes that do not fit into their layer move to the next layer
}

// padding is the space between the frame of a box and its text.
type padding struct{ left, right, vertical int }

var (
	widePadding  = padding{left: 2, right: 2, vertical: 1}
	usualPadding = padding{left: 1, right: 1}
	leftPadding  = padding{left: 1} // keeps arrow heads away from the text
)

// styles are tried in this order.
var styles = []style{
	{form: large, padding: widePadding, minTextWidth: 22, maxTextWidth: 36, maxLabelWidth: 24, columnGap: 4, rowGap: 1},
	{form: large, padding: usualPadding, minTextWidth: 20, maxTextWidth: 32, maxLabelWidth: 16, columnGap: 3, rowGap: 1},
	{form: large, padding: usualPadding, minTextWidth: 17, maxTextWidth: 28, columnGap: 2, rowGap: 1},
	{form: medium, padding: usualPadding, minTextWidth: 14, maxTextWidth: 28, columnGap: 1},
	{form: small, padding: usualPadding, minTextWidth: 12, maxTextWidth: 28, columnGap: 1},
	{form: small, padding: usualPadding, minTextWidth: 10, maxTextWidth: 28, omitPort: true, denseTracks: true, columnGap: 1},
	{form: small, padding: leftPadding, minTextWidth: 10, maxTextWidth: 28, omitPort: true, denseTracks: true, columnGap: 1},
	{form: small, flow: diagram.Right, minTextWidth: 10, maxTextWidth: 28, omitPort: true, denseTracks: true},
	{form: compact, flow: diagram.Down, padding: usualPadding, maxTextWidth: 44, maxLabelWidth: 24, columnGap: 3},
	{form: compact, padding: usualPadding, maxTextWidth: 36, denseTracks: true, columnGap: 1},
	{form: compact, flow: diagram.Down, padding: usualPadding, maxTextWidth: 36, columnGap: 1, wrap: true},
	{form: compact, maxTextWidth: 36, denseTracks: true},
	{form: bare, flow: diagram.Down, maxTextWidth: 36, maxLabelWidth: 14, columnGap: 2},
	{form: bare, flow: diagram.Down, maxTextWidth: 30, columnGap: 1},
	{form: bare, flow: diagram.Down, maxTextWidth: 30, columnGap: 1, wrap: true},
}

// documentStyles are tried in this order for a picture of unlimited height.
var documentStyles = []style{
	{form: medium, flow: diagram.Down, padding: usualPadding, maxTextWidth: 44, maxLabelWidth: 24, columnGap: 3},
	{form: medium, flow: diagram.Down, padding: usualPadding, maxTextWidth: 36, maxLabelWidth: 14, columnGap: 1},
	{form: medium, flow: diagram.Down, padding: usualPadding, maxTextWidth: 36, maxLabelWidth: 14, columnGap: 1, wrap: true},
}

func (s style) isFramed() bool { return s.form != bare }

// gap returns the space between the boxes of a layer.
func (s style) gap() int {
	if s.flow == diagram.Right {
		return s.rowGap
	}

	return s.columnGap
}

// pinStep returns the distance between the pins of a box. In the flow Down, each pin has a spare column.
func (s style) pinStep() int {
	if s.flow == diagram.Right {
		return 1
	}

	return 2
}

// trackStep returns the distance between parallel wires in a channel.
func (s style) trackStep() int {
	if s.flow == diagram.Right && !s.denseTracks {
		return 2
	}

	return 1
}

// flows returns the flows to try in a window, the better one first. A cell is about twice as high as wide.
func (s style) flows(w, h int) []diagram.Flow {
	switch {
	case s.flow != diagram.Auto:
		return []diagram.Flow{s.flow}
	case w > 3*h:
		return []diagram.Flow{diagram.Right, diagram.Down}
	}

	return []diagram.Flow{diagram.Down, diagram.Right}
}

// orient converts a position across and along the flow to a position on the screen, or the reverse.
func (s style) orient(x, y int) diagram.Point {
	if s.flow == diagram.Right {
		return diagram.Point{X: y, Y: x}
	}

	return diagram.Point{X: x, Y: y}
}
