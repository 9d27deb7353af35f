package overview

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/cell"
)

var seed = flag.Uint64("seed", 1, "the first seed of the random graphs")

// random returns a chain, a fan, or a graph of any density, with or without cycles.
func random(seed uint64, limit int) (g diagram.Graph) {
	r := rand.New(rand.NewPCG(seed, 0))

	n := max(1, limit-r.IntN(2)*r.IntN(limit))
	shape := r.IntN(6)
	density := r.Float64() * r.Float64() * 1.5
	length := []int{2, 10, 60}[r.IntN(3)]
	for i := range n {
		node := diagram.Node{ID: fmt.Sprint(i), Name: fmt.Sprint(strings.Repeat("n", r.IntN(length)), i)}
		if r.IntN(3) == 0 {
			node.Badges = []diagram.Badge{{Kind: diagram.Kind, Text: "×12"}, {Kind: diagram.States, Text: "*****"}}
		}

		if seed%2 == 0 {
			node.Card = diagram.Card{Role: "database", Port: ":5432", Source: node.Name, Status: "1 replica"}
			node.Badges = append(node.Badges, diagram.Badge{Kind: diagram.Sign, Text: " "})
		}

		g.Nodes = append(g.Nodes, node)

		for j := range n {
			some := r.Float64() < density
			if i != j && []bool{j == i+1, i == 0, j == n-1, some && i < j, some, some && j/4 == i/4+1}[shape] {
				label := []string{"sql", "http-backend", ""}[(j+r.IntN(9)/8)%3]
				e := diagram.Edge{From: node.ID, To: fmt.Sprint(j), Label: label, Optional: r.IntN(9) == 0}
				e.Guessed = j%5 == 4
				e.Obvious = j%4 == 3
				g.Edges = append(g.Edges, e)
			}
		}
	}

	g.Nodes = append(g.Nodes, diagram.Node{ID: "v", Name: "users", Shape: diagram.Origin})
	g.Edges = append(g.Edges, diagram.Edge{From: "v", To: "0"})
	return g
}

// The windows are those of Run and Design, at 80×24 and at 160×50.
func TestAnyGraphFitsAndReadsRight(t *testing.T) {
	for _, c := range []struct{ nodes, w, h int }{
		{8, 41, 11},
		{8, 80, 17},
		{20, 89, 32},
		{20, 60, 34},
		{8, 160, 38},
		{4, 80, 15},
	} {
		for s := *seed; s < *seed+150; s++ {
			g := random(s, c.nodes)
			p := Layout(g, c.w, c.h)
			if fault := faultOf(g, p); fault != "" || p.W > c.w || p.H > c.h {
				t.Fatalf("%+v: %d×%d %s; replay with -seed=%d\n%s", c, p.W, p.H, fault, s, p.Text(diagram.Unicode()))
			}
		}
	}
}

func TestFramedReadsRight(t *testing.T) {
	for s := *seed; s < *seed+100; s++ {
		g := random(s, 10)
		p := Framed(g, 100)
		if fault := faultOf(g, p); fault != "" {
			t.Fatalf("%s; replay with -seed=%d\n%s", fault, s, p.Text(diagram.Unicode()))
		}
	}
}

// faultOf compares a graph with what a reader finds who follows the characters of its picture.
func faultOf(g diagram.Graph, p *diagram.Picture) string {
	want := map[[2]string]bool{}
	if len(p.Boxes) != len(g.Nodes)-1 || !strings.Contains(p.Text(diagram.Unicode()), "users") {
		return "a node is missing"
	}

	for i, a := range p.Boxes {
		for _, b := range p.Boxes[:i] {
			if !a.Intersect(b.Rect).Empty() {
				return "boxes overlap"
			}
		}

		for _, text := range a.Texts {
			inside := text.X > a.X && text.X+cell.Width(text.Text) < a.X+a.W && text.Y > a.Y && text.Y < a.Y+a.H-1
			if !a.Bare && !inside {
				return fmt.Sprintf("%q is not inside its frame", text.Text)
			}
		}
	}

	for _, e := range g.Edges[:len(g.Edges)-1] {
		want[[2]string{e.From, e.To}] = true
	}

	r := reader{p, map[diagram.Point]diagram.Cell{}, map[[2]string]bool{}}
	p.Cells(cell.Rect{W: p.W, H: p.H}, func(c diagram.Cell) { r.cells[diagram.Point{X: c.X, Y: c.Y}] = c })
	r.bridgeLabels()

	for _, b := range p.Boxes {
		if p.Stacked {
			r.descend(b)
			continue
		}

		if p.Flow == diagram.Right {
			for y := b.Y; y < b.Y+b.H; y++ {
				r.leave(b, diagram.Point{X: b.X, Y: y}, diagram.West)
				r.leave(b, diagram.Point{X: b.X + b.W - 1, Y: y}, diagram.East)
			}
			continue
		}

		for x := b.X; x < b.X+b.W; x++ {
			r.leave(b, diagram.Point{X: x, Y: b.Y}, diagram.North)
			r.leave(b, diagram.Point{X: x, Y: b.Y + b.H - 1}, diagram.South)
		}
	}

	if !maps.Equal(r.found, want) {
		return fmt.Sprintf("read %v, want %v", r.found, want)
	}

	return ""
}

type reader struct {
	*diagram.Picture
	cells map[diagram.Point]diagram.Cell
	found map[[2]string]bool
}

func next(p diagram.Point, s diagram.Side) diagram.Point {
	return diagram.Point{X: p.X + []int{0, 1, 0, -1}[s], Y: p.Y + []int{-1, 0, 1, 0}[s]}
}

// bridgeLabels continues the horizontal wires through the labels that are written on them.
func (r reader) bridgeLabels() {
	for _, n := range r.Notes {
		if r.Flow != diagram.Right || n.End == n.Point {
			continue
		}

		for x := range cell.Width(n.Text) {
			r.cells[diagram.Point{X: n.X + x, Y: n.Y}] = diagram.Cell{Arms: diagram.ArmE | diagram.ArmW, Box: -1}
		}
	}
}

// leave follows the wire that leaves a box at a cell, if any, to all its arrow heads.
func (r reader) leave(b diagram.Box, at diagram.Point, s diagram.Side) {
	own := r.cells[at]
	first := r.cells[next(at, s)]
	if own.Head || (first.Head && first.Side != s) || first.Arms&(1<<((s+2)%4)) == 0 {
		return
	}

	seen := map[diagram.Point]bool{at: true}
	var walk func(at diagram.Point, s diagram.Side)
	walk = func(at diagram.Point, s diagram.Side) {
		switch c := r.cells[at]; {
		case c.Head:
			to := next(at, c.Side)
			r.found[[2]string{b.ID, r.Boxes[r.At(to.X, to.Y)].ID}] = true
		case c.Arms == diagram.ArmN|diagram.ArmS && s%2 == 1: // a crossing
			walk(next(at, s), s)
		case !seen[at] && c.Box < 0:
			seen[at] = true
			for side := range diagram.Side(4) {
				if c.Arms&(1<<side) != 0 {
					walk(next(at, side), side)
				}
			}
		}
	}

	walk(next(at, s), s)
}

// descend follows the wire below a name in stairs.
func (r reader) descend(b diagram.Box) {
	for at := (diagram.Point{X: b.X, Y: b.Y + 1}); r.cells[at].Arms&diagram.ArmN != 0; at.Y++ {
		if r.cells[at].Arms&diagram.ArmE == 0 {
			continue
		}

		other := r.Boxes[at.Y-1].ID
		head := r.cells[next(at, diagram.East)]
		back := head.Head && head.Side == diagram.West
		if back || head.Both {
			r.found[[2]string{other, b.ID}] = true
		}
		if !back {
			r.found[[2]string{b.ID, other}] = true
		}
	}
}

func BenchmarkLayout(b *testing.B) {
	for s := uint64(0); b.Loop(); s++ {
		Layout(random(s%50, 20), 89, 32)
	}
}
