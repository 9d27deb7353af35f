package diagram

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// tiers returns a web server that imports from one of two applications, which import from a database; each is on its
// own machine.
func tiers() Graph {
	return Graph{
		Nodes: []Node{
			{ID: "front"},
			{ID: "web", Parent: "front"},
			{ID: "m1"},
			{ID: "app1", Parent: "m1"},
			{ID: "m2"},
			{ID: "app2", Parent: "m2"},
			{ID: "back"},
			{ID: "db", Parent: "back"},
			{ID: "cache", Parent: "back"},
		},
		Edges: []Edge{
			{From: "web", To: "app1", Label: "App"},
			{From: "web", To: "app2", Label: "App"},
			{From: "app1", To: "db", Label: "DB"},
			{From: "app2", To: "db", Label: "DB"},
			{From: "app1", To: "cache", Label: "Cache", Optional: true},
		},
	}
}

func TestChain(t *testing.T) {
	for _, tt := range []struct{ from, to, want string }{
		{"web", "db", "web -App+1-> app1, app1 -DB-> db"},
		{"web", "back", "web -App+1-> app1, app1 -DB-> db, db in back"},
		{"front", "app2", "front holds web, web -App+1-> app2"},
		{"app1", "cache", "app1 -Cache?-> cache"},
		{"app1", "m1", "app1 in m1"},
		{"m1", "app1", ""},
		{"db", "web", ""},
		{"db", "db", ""},
		{"db", "nobody", ""},
	} {
		got := ""
		for _, s := range tiers().Chains(tt.from)[tt.to] {
			if got != "" {
				got += ", "
			}
			got += told(s)
		}

		if got != tt.want {
			t.Errorf("%s to %s: %q, want %q", tt.from, tt.to, got, tt.want)
		}
	}
}

func told(s Step) string {
	label := s.Label
	if s.Optional {
		label += "?"
	}

	if s.Others > 0 {
		label += fmt.Sprintf("+%d", s.Others)
	}

	return s.From + map[Link]string{Imports: " -" + label + "-> ", Stands: " in ", Holds: " holds "}[s.Link] + s.To
}

// Each chain consists of existing links and leads to its target, and there is a chain exactly if there is a path.
func TestChainsAreTrue(t *testing.T) {
	for seed := range uint64(200) {
		g := random(rand.New(rand.NewPCG(seed, 1)), 12, 4)
		reach := closure(g)
		for _, a := range g.Nodes {
			chains := g.Chains(a.ID)
			for _, b := range g.Nodes {
				steps := chains[b.ID]
				if want := a.ID != b.ID && reach[[2]string{a.ID, b.ID}]; (steps != nil) != want &&
					(steps == nil || steps[0].Link != Holds) {
					t.Fatalf("seed %d: %s to %s: %v, a way exists: %v", seed, a.ID, b.ID, steps, want)
				}

				at := a.ID
				for i, s := range steps {
					if s.From != at || !exists(g, s) || (s.Link == Holds && i > 0) {
						t.Fatalf("seed %d: %s to %s: step %d of %v", seed, a.ID, b.ID, i, steps)
					}
					at = s.To
				}

				if steps != nil && at != b.ID {
					t.Fatalf("seed %d: %s to %s ends at %s", seed, a.ID, b.ID, at)
				}
			}
		}
	}
}

// closure returns the transitive closure of the dependencies.
func closure(g Graph) map[[2]string]bool {
	reach := map[[2]string]bool{}
	for _, n := range g.Nodes {
		reach[[2]string{n.ID, n.ID}] = true
	}

	for more := true; more; {
		more = false
		join := func(from, to string) {
			for _, n := range g.Nodes {
				if reach[[2]string{n.ID, from}] && !reach[[2]string{n.ID, to}] {
					reach[[2]string{n.ID, to}] = true
					more = true
				}
			}
		}

		for _, e := range g.Edges {
			join(e.From, e.To)
		}

		for _, n := range g.Nodes {
			if n.Parent != "" {
				join(n.ID, n.Parent)
			}
		}
	}

	return reach
}

func exists(g Graph, s Step) bool {
	parent := map[string]string{}
	for _, n := range g.Nodes {
		parent[n.ID] = n.Parent
	}

	switch s.Link {
	case Stands:
		return parent[s.From] == s.To
	case Holds:
		for id := parent[s.To]; id != ""; id = parent[id] {
			if id == s.From {
				return true
			}
		}
		return false
	}

	for _, e := range g.Edges {
		if e == (Edge{From: s.From, To: s.To, Label: s.Label, Optional: s.Optional}) {
			return true
		}
	}

	return false
}
