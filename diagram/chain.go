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
	byID, parent := indexNodes(g.Nodes)
	first, known := byID[from]
	if !known {
		return nil
	}

	s := chainSearch{
		graph:    g,
		parent:   parent,
		outEdges: make([][]int, len(g.Nodes)),
		byID:     byID,
		subtree:  []int{first},
		chains:   map[string][]Step{},
	}

	for k, e := range g.Edges {
		if i, ok := byID[e.From]; ok && e.From != e.To {
			s.outEdges[i] = append(s.outEdges[i], k)
		}
	}

	for i := range g.Nodes {
		if i != first && byID[g.Nodes[i].ID] == i && s.isWithin(i, first) {
			s.subtree = append(s.subtree, i)
		}
	}

	for _, optional := range []bool{false, true} {
		s.findChains(s.subtree[:1], optional)
		s.findChains(s.subtree, optional)
	}

	return s.chains
}

// chainSearch finds the shortest dependency chains that start at one node.
type chainSearch struct {
	graph    Graph
	byID     map[string]int
	parent   []int
	outEdges [][]int // the indexes of the outgoing edges of each node
	subtree  []int   // the start node, followed by all nodes inside it
	chains   map[string][]Step
}

// isWithin reports whether node i is the node outer or one of its descendants.
func (s *chainSearch) isWithin(i, outer int) bool {
	for ; i >= 0; i = s.parent[i] {
		if i == outer {
			return true
		}
	}
	return false
}

// findChains runs a breadth-first search from the start nodes, and stores a chain for each reached node that has none
// yet. Optional imports are followed only if followOptional is true.
func (s *chainSearch) findChains(starts []int, followOptional bool) {
	reachedBy := make([]Step, len(s.graph.Nodes))
	seen := make([]bool, len(s.graph.Nodes))
	first := s.graph.Nodes[starts[0]].ID
	for k, i := range starts {
		seen[i] = true
		if k > 0 {
			reachedBy[i] = Step{From: first, To: s.graph.Nodes[i].ID, Link: Holds}
		}
	}

	todo := slices.Clone(starts)
	reach := func(i int, step Step) {
		if seen[i] {
			return
		}

		seen[i] = true
		reachedBy[i] = step
		todo = append(todo, i)

		if s.chains[step.To] == nil {
			s.chains[step.To] = s.pathTo(reachedBy, i)
		}
	}

	for ; len(todo) > 0; todo = todo[1:] {
		at := todo[0]
		for _, k := range s.outEdges[at] {
			e := s.graph.Edges[k]
			if i, ok := s.byID[e.To]; ok && (followOptional || !e.Optional) {
				reach(i, Step{
					From:     e.From,
					To:       e.To,
					Link:     Imports,
					Label:    e.Label,
					Optional: e.Optional,
					Others:   s.countAlternatives(at, e),
				})
			}
		}

		if up := s.parent[at]; up >= 0 {
			reach(up, Step{From: s.graph.Nodes[at].ID, To: s.graph.Nodes[up].ID, Link: Stands})
		}
	}
}

// countAlternatives returns the number of edges of the node importer that have the label of e but another target.
func (s *chainSearch) countAlternatives(importer int, e Edge) int {
	n := 0
	for _, k := range s.outEdges[importer] {
		if o := s.graph.Edges[k]; o.Label == e.Label && o.To != e.To {
			n++
		}
	}
	return n
}

// pathTo returns the steps that lead to a node, in order. reachedBy holds the step by which each node was reached.
func (s *chainSearch) pathTo(reachedBy []Step, to int) (steps []Step) {
	for i := to; reachedBy[i] != (Step{}); i = s.byID[reachedBy[i].From] {
		steps = append(steps, reachedBy[i])
	}
	slices.Reverse(steps)
	return steps
}
