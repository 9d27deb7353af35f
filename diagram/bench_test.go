package diagram

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/roboconf/workbench/internal/cell"
)

// estate returns a large application: machines with two to five servers each, connected by prefixes.
func estate(nodes int) Graph {
	rnd := rand.New(rand.NewPCG(7, 7))
	var g Graph
	var soft []string
	for i := 0; len(g.Nodes) < nodes; i++ {
		vm := fmt.Sprintf("/vm%d", i)
		g.Nodes = append(g.Nodes, Node{ID: vm, Name: vm[1:], Mark: true, Machine: true})
		for k := range 2 + rnd.IntN(4) {
			id := fmt.Sprintf("%s/s%d", vm, k)
			g.Nodes = append(g.Nodes, Node{ID: id, Parent: vm, Name: fmt.Sprintf("server-%d", k), Mark: true})
			soft = append(soft, id)
		}
	}

	for p := range nodes / 10 { // each prefix has a few exporters and some importers
		for range 1 + rnd.IntN(2) {
			to := soft[rnd.IntN(len(soft))]
			for range 2 + rnd.IntN(6) {
				g.Edges = append(g.Edges, Edge{From: soft[rnd.IntN(len(soft))], To: to, Label: fmt.Sprintf("P%d", p)})
			}
		}
	}

	return g
}

// servers returns a generator of machines with one server each. uses returns the servers from which server i of n
// imports; they have one prefix.
func servers(uses func(i, n int) []int) func(nodes int) Graph {
	return func(nodes int) (g Graph) {
		id := func(i int) string { return fmt.Sprintf("/vm%d/server", i) }
		for i := range nodes / 2 {
			vm := fmt.Sprintf("/vm%d", i)
			g.Nodes = append(g.Nodes, Node{ID: vm, Name: vm[1:], Mark: true, Machine: true},
				Node{ID: id(i), Parent: vm, Name: "server", Mark: true})
			used := uses(i, nodes/2)
			for _, k := range used {
				g.Edges = append(g.Edges, Edge{From: id(i), To: id(k), Label: fmt.Sprint("P", used[0])})
			}
		}

		return g
	}
}

// threeTiers connects one balancer with many servers, and these with two databases.
func threeTiers(i, n int) (used []int) {
	for k := 3; i == 0 && k < n; k++ {
		used = append(used, k)
	}

	if i >= 3 {
		return []int{1, 2}
	}

	return used
}

// hub returns one server that imports another prefix from each of the others.
func hub(nodes int) Graph {
	g := servers(func(int, int) []int { return nil })(nodes)
	for i := 3; i < len(g.Nodes); i += 2 {
		g.Edges = append(g.Edges, Edge{From: g.Nodes[1].ID, To: g.Nodes[i].ID, Label: fmt.Sprint("P", i)})
	}
	return g
}

var shapes = []struct {
	name  string
	graph func(nodes int) Graph
}{
	{"unconnected", servers(func(int, int) []int { return nil })},
	{"tiers", servers(threeTiers)},
	{"chain", servers(func(i, _ int) []int { return []int{i + 1} })},
	{"tree", servers(func(i, _ int) []int { return []int{i / 4} })},
	{"tenants", servers(func(i, _ int) []int { return []int{i - i%5} })}, // four servers for each database
	{"random", estate},
	{"hub", hub},
}

// BenchmarkLayout also reports the number of segments, because no layout is faster than its result grows.
func BenchmarkLayout(b *testing.B) {
	for _, shape := range shapes {
		for _, n := range []int{50, 500, 5000, 20000} {
			for z, zoom := range []string{Machines: "machines", Names: "names"} {
				b.Run(fmt.Sprintf("%s/%d/%s", shape.name, n, zoom), func(b *testing.B) {
					g := shape.graph(n)
					count := 0
					for b.Loop() {
						count = segments(Layout(g, Options{Width: 160, Height: 45, Zoom: Zoom(z)}, nil))
					}

					b.ReportMetric(float64(count), "segments")
				})
			}
		}
	}
}

// BenchmarkPan paints different parts of a large picture.
func BenchmarkPan(b *testing.B) {
	p := Layout(estate(500), Options{Width: 160, Height: 45, Zoom: Names}, nil)
	n := 0
	x := 0
	for b.Loop() {
		x = (x + 3) % max(1, p.W-160)
		p.Cells(cell.Rect{X: x, Y: p.H / 3, W: 160, H: 45}, func(Cell) { n++ })
	}

	if n == 0 {
		b.Fatal("nothing was painted")
	}
}
