package api

// Picture is the diagram of an application as the terminal draws it, without states. It only changes with the model.
type Picture struct {
	// Layouts show the same instances, folded and unfolded, for windows of different shapes. The list is empty if there
	// are no instances.
	Layouts []Layout `json:"layouts"`
	// Services are layouts with one box for each service. Older managers and very large applications have none.
	Services []Layout `json:"services,omitempty"`
}

// Layout places boxes and wires on a grid of cells. A cell holds one character, and is twice as high as it is wide.
type Layout struct {
	Folded bool           `json:"folded,omitempty"` // only machines and root instances have a box
	Width  int            `json:"width"`
	Height int            `json:"height"`
	Boxes  []Box          `json:"boxes"` // parents first
	Wires  []Wire         `json:"wires,omitempty"`
	Labels []PictureLabel `json:"labels,omitempty"`
}

// PictureLabel is a text beside a wire or after the states of a service, in English.
type PictureLabel struct {
	Cell
	Text string `json:"text"`
}

// Cell is a position in a layout. The top left cell is 0, 0.
type Cell struct {
	X int `json:"x"`
	Y int `json:"y"`
}

// Box is an instance or a service. Its border runs through the middle of its outermost cells.
type Box struct {
	Path string `json:"path"`
	Name string `json:"name"` // shortened if it is long
	Cell
	Width   int  `json:"width"`
	Height  int  `json:"height"`
	NameAt  Cell `json:"nameAt"`
	StateAt Cell `json:"stateAt"`
	// Hidden are the paths of the instances inside the box that have no box of their own. The line below the name is
	// reserved for them.
	Hidden []string `json:"hidden,omitempty"`
	// Copies has the instance paths of each replica of a service. Path is then the first of these paths.
	Copies [][]string `json:"copies,omitempty"`
	// States is the number of cells that are reserved for the states of the replicas.
	States int `json:"states,omitempty"`
}

// Wire connects all importers of something with all its exporters.
type Wire struct {
	Prefixes []string  `json:"prefixes,omitempty"`
	Segments []Segment `json:"segments"`
	Ends     []WireEnd `json:"ends"`
	Joints   []Cell    `json:"joints,omitempty"` // where a wire between services branches
}

// Segment is a horizontal or vertical part of a wire.
type Segment struct {
	From     Cell `json:"from"`
	To       Cell `json:"to"`
	Optional bool `json:"optional,omitempty"` // the segment only carries optional imports
}

// WireEnd is where a wire meets the border of a box.
type WireEnd struct {
	Cell
	Box     int  `json:"box"`   // the index of the box
	Angle   int  `json:"angle"` // where the wire points there, in degrees: 0 is up, 90 is right
	Imports bool `json:"imports,omitempty"`
	Exports bool `json:"exports,omitempty"` // the end has an arrow head
}
