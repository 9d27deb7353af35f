package diagram

import "slices"

// Link is the reason why a node depends on the next node of a dependency chain.
type Link uint8

// The kinds of links.
const (
	Imports Link = iota // the node imports what the next node exports
	Stands              // the next node is the container of the node
	Holds               // the next node is inside the node and has the dependencies; only in the first step of a chain
)

// Step is one link of a dependency chain.
type Step struct {
	From, To string
	Link     Link
	Label    string // the label of the import
	Optional bool   // the importer works without the import
	Others   int    // the number of other nodes that provide the same import to From
}

// Chains returns the dependency chain from the node with the ID from to each node that it depends on, keyed by ID. A
// chain is the shortest path over imports and containment. A path without optional imports is preferred to a shorter
// path with them. A box also depends on the nodes that its contents depend on. Independent nodes have no chain.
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

// chainSearch finds the shortest dependency chains that start at one node.
type search struct {
	g      Graph
	byID   map[string]int
	parent []int
	out    [][]int // the indexes of the outgoing edges of each node
	inner  []int   // the start node, followed by all nodes inside it
	chains map[string][]Step
}

// isWithin reports whether node i is the node outer or one of its descendants.
func (s *search) within(i, outer int) bool {
	for ; i >= 0; i = s.parent[i] {
		if i == outer {
			return true
		}
	}
	return false
}

// findChains runs a breadth-first search from the start nodes, and stores a chain for each reached node that has none
// yet. Optional imports are followed only if followOptional is true.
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

// countAlternatives returns the number of edges of the node importer that have the label of e but another target.
func (s *search) others(at int, e Edge) int {
	n := 0
	for _, k := range s.out[at] {
		if o := s.g.Edges[k]; o.Label == e.Label && o.To != e.To {
			n++
		}
	}
	return n
}

// pathTo returns the steps that lead to a node, in order. reachedBy holds the step by which each node was reached.
func (s *search) back(came []Step, to int) (steps []Step) {
	for i := to; came[i] != (Step{}); i = s.byID[came[i].From] {
		steps = append(steps, came[i])
	}
	slices.Reverse(steps)
	return steps
}
