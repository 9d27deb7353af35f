package diagram

import "slices"

// Link is the reason why a node depends on the next one of a chain.
type Link uint8

// The links.
const (
	Imports Link = iota // it imports what the next one exports
	Stands              // the next one is the container of it
	Holds               // the next one is inside it and has the dependencies; only the first link of a chain
)

// Step is one link of a chain.
type Step struct {
	From, To string
	Link     Link
	Label    string // what is imported
	Optional bool   // it works without
	Others   int    // number of other nodes that export the same to it
}

// Chains returns how a node depends on others, by ID: the shortest path over imports and containment. A path without
// optional imports is preferred to a shorter one with them. A box that does not need a node itself depends on it if
// its content does. Independent nodes have no chain.
func (g Graph) Chains(from string) map[string][]Step {
	byID, parent := index(g.Nodes)
	first, known := byID[from]
	if !known {
		return nil
	}

	s := search{
		g:      g,
		parent: parent,
		out:    make([][]int, len(g.Nodes)),
		byID:   byID,
		inner:  []int{first},
		chains: map[string][]Step{},
	}

	for k, e := range g.Edges {
		if i, ok := byID[e.From]; ok && e.From != e.To {
			s.out[i] = append(s.out[i], k)
		}
	}

	for i := range g.Nodes {
		if i != first && byID[g.Nodes[i].ID] == i && s.within(i, first) {
			s.inner = append(s.inner, i)
		}
	}

	for _, optional := range []bool{false, true} {
		s.walk(s.inner[:1], optional)
		s.walk(s.inner, optional)
	}

	return s.chains
}

// search finds shortest paths through a graph.
type search struct {
	g      Graph
	byID   map[string]int
	parent []int
	out    [][]int // indexes of edges by importer
	inner  []int   // the first node and all nodes inside it
	chains map[string][]Step
}

func (s *search) within(i, outer int) bool {
	for ; i >= 0; i = s.parent[i] {
		if i == outer {
			return true
		}
	}
	return false
}

// walk runs a breadth-first search from some nodes and stores the path to each node that has none yet.
func (s *search) walk(starts []int, optional bool) {
	came := make([]Step, len(s.g.Nodes))
	seen := make([]bool, len(s.g.Nodes))
	first := s.g.Nodes[starts[0]].ID
	for k, i := range starts {
		seen[i] = true
		if k > 0 {
			came[i] = Step{From: first, To: s.g.Nodes[i].ID, Link: Holds}
		}
	}

	todo := slices.Clone(starts)
	reach := func(i int, step Step) {
		if seen[i] {
			return
		}

		seen[i] = true
		came[i] = step
		todo = append(todo, i)

		if s.chains[step.To] == nil {
			s.chains[step.To] = s.back(came, i)
		}
	}

	for ; len(todo) > 0; todo = todo[1:] {
		at := todo[0]
		for _, k := range s.out[at] {
			e := s.g.Edges[k]
			if i, ok := s.byID[e.To]; ok && (optional || !e.Optional) {
				reach(i, Step{
					From:     e.From,
					To:       e.To,
					Link:     Imports,
					Label:    e.Label,
					Optional: e.Optional,
					Others:   s.others(at, e),
				})
			}
		}

		if up := s.parent[at]; up >= 0 {
			reach(up, Step{From: s.g.Nodes[at].ID, To: s.g.Nodes[up].ID, Link: Stands})
		}
	}
}

// others returns the number of other edges with the same label from a node.
func (s *search) others(at int, e Edge) int {
	n := 0
	for _, k := range s.out[at] {
		if o := s.g.Edges[k]; o.Label == e.Label && o.To != e.To {
			n++
		}
	}
	return n
}

// back returns the steps that lead to a node, in order.
func (s *search) back(came []Step, to int) (steps []Step) {
	for i := to; came[i] != (Step{}); i = s.byID[came[i].From] {
		steps = append(steps, came[i])
	}
	slices.Reverse(steps)
	return steps
}
