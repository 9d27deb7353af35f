package diagram

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

func segments(p *Picture) (count int) {
	for _, w := range p.Wires {
		count += len(w.Lines)
	}
	return count
}

func TestSegmentsGrowLinearly(t *testing.T) {
	const boxes = 2000
	for _, shape := range shapes {
		if n := segments(Layout(shape.graph(boxes), Options{Zoom: Names}, nil)); n > 7*boxes {
			t.Errorf("%s: %d segments for %d boxes", shape.name, n, boxes)
		}
	}
}

// longWires returns a box with a long chain inside, and wires that pass many of its rows. Some come from the box
// itself, or leave it.
func longWires(rnd *rand.Rand) Graph {
	const length = 70
	g := Graph{Nodes: []Node{{ID: "box", Name: "box"}, {ID: "before"}, {ID: "after"}}}
	connect := func(from, to any, label int) {
		g.Edges = append(g.Edges, Edge{From: fmt.Sprint(from), To: fmt.Sprint(to), Label: fmt.Sprint(label)})
	}
	for i := range length {
		g.Nodes = append(g.Nodes, Node{ID: fmt.Sprint(i), Parent: "box", Name: "n"})
		connect(i, min(i+1, length-1), -1-i)
	}

	for label := range 50 {
		to := 1 + rnd.IntN(length-1)
		connect(rnd.IntN(to), to, label)
		connect([]any{"before", "box", rnd.IntN(to), rnd.IntN(to)}[label%4], to, label)
		if label%5 == 0 {
			connect(to, "after", 100+label)
		}
	}

	return g
}

func TestLawsWithLanes(t *testing.T) {
	for seed := range uint64(2) {
		g := longWires(rand.New(rand.NewPCG(seed, 1)))
		p := Layout(g, Options{Flow: []Flow{Down, Right}[seed%2], Zoom: Names}, nil)
		if n := segments(p); n > maxExtraPassages {
			t.Errorf("seed %d: %d segments, so there are no lanes", seed, n)
		}

		if err := broken(p, g); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}
