package model

import "slices"

// ContainmentCycles returns a shortest cycle for each component that may contain itself, sorted by name. A cycle
// starts and ends with the component, and each component may contain the next one.
func (g *Graph) ContainmentCycles() [][]*Component {
	var out [][]*Component
	for _, path := range g.cycles.get() {
		cycle := make([]*Component, len(path))
		for k, j := range path {
			cycle[k] = g.sorted[j]
		}
		out = append(out, cycle)
	}

	return out
}

// ExtendingThemselves returns the components that extend themselves, directly or not, sorted by name.
func (g *Graph) ExtendingThemselves() (out []*Component) {
	for r := range g.supers {
		if g.extendsItself(int32(r)) {
			out = append(out, g.sorted[r])
		}
	}
	return out
}

func (g *Graph) extendsItself(r int32) bool {
	supers := g.supers[r]
	return g.super[supers[len(supers)-1]] == r
}

// findCycles returns the shortest containment cycles, as lists of ranks. It computes the value of Graph.cycles, which
// depends only on the relations.
func (g *Graph) findCycles() (ways [][]int32) {
	for _, i := range g.componentsInCycles() {
		ways = append(ways, g.shortestContainmentCycle(i))
	}
	return ways
}

// maxTouchedForUpdate is the number of touched components above which it is cheaper to check all components.
const maxTouchedForUpdate = 100

// findNewCycles is like findCycles, for a graph that was updated from a graph without cycles. A new cycle must pass
// through a component whose children changed.
func (g *Graph) findNewCycles() [][]int32 {
	count := 0
	for _, is := range g.touched {
		if is {
			count++
		}
	}

	if count > maxTouchedForUpdate {
		return g.findCycles()
	}

	seen := newRankSet(len(g.sorted))
	for r, is := range g.touched {
		if is && len(g.children[r]) > 0 && g.containsItself(int32(r), seen) {
			return g.findCycles()
		}
	}

	return nil
}

// containsItself reports whether a component can contain itself through its children.
func (g *Graph) containsItself(r int32, seen *rankSet) bool {
	seen.clear()

	for todo := slices.Clone(g.children[r]); len(todo) > 0; {
		i := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if i == r {
			return true
		}

		if seen.add(i) {
			todo = append(todo, g.children[i]...)
		}
	}

	return false
}

// componentsInCycles returns the components that can contain themselves. Components with the same row of children share
// one node, so the search is linear in the stored size.
func (g *Graph) componentsInCycles() []int32 {
	n := len(g.children)
	next := make([][]int32, n, 2*n)
	rowNode := make(map[*int32]int32)
	for i, row := range g.children {
		if len(row) == 0 {
			continue
		}

		node, known := rowNode[&row[0]]
		if !known {
			node = int32(len(next))
			rowNode[&row[0]] = node
			next = append(next, row)
		}

		next[i] = []int32{node}
	}

	if len(rowNode) == 0 {
		return nil
	}

	var out []int32
	for _, group := range stronglyConnected(next) {
		for _, i := range group {
			if len(group) > 1 && int(i) < n {
				out = append(out, i)
			}
		}
	}

	slices.Sort(out)
	return out
}

// shortestContainmentCycle finds a shortest cycle through a component, in alphabetical order.
func (g *Graph) shortestContainmentCycle(start int32) []int32 {
	return shortestCycle(g.children, start)
}

// shortestCycle returns a shortest path from a node back to itself (breadth first).
func shortestCycle(next [][]int32, start int32) []int32 {
	from := make([]int32, len(next))
	for i := range from {
		from[i] = noRank
	}

	queue := []int32{start}
	for len(queue) > 0 {
		i := queue[0]
		queue = queue[1:]
		for _, to := range next[i] {
			if to == start {
				return reconstructCycle(from, start, i)
			}

			if from[to] == noRank {
				from[to] = i
				queue = append(queue, to)
			}
		}
	}

	return nil
}

// reconstructCycle returns the cycle that leads from start to last and back to start. from holds the predecessor of
// each node.
func reconstructCycle(from []int32, start, last int32) []int32 {
	path := []int32{start}
	for i := last; i != start; i = from[i] {
		path = append(path, i)
	}

	path = append(path, start)
	slices.Reverse(path)
	return path
}

// stronglyConnected groups nodes into strongly connected components (Tarjan). It does not recurse because chains may be
// long.
func stronglyConnected(next [][]int32) [][]int32 {
	n := len(next)
	t := tarjan{next: next, order: make([]int32, n), low: make([]int32, n), onStack: make([]bool, n)}
	for root := range n {
		if t.order[root] == 0 {
			t.enter(int32(root))
			for len(t.calls) > 0 {
				t.step()
			}
		}
	}

	return t.groups
}

// tarjan holds the state of Tarjan's algorithm for strongly connected components, with an explicit call stack.
type tarjan struct {
	next       [][]int32
	order, low []int32
	onStack    []bool
	stack      []int32
	calls      []visitFrame
	count      int32
	groups     [][]int32
}

// visitFrame is a node being visited, with the edge to follow next.
type visitFrame struct{ node, edge int32 }

// enter starts the visit of a node.
func (t *tarjan) enter(i int32) {
	t.count++
	t.order[i] = t.count
	t.low[i] = t.count
	t.stack = append(t.stack, i)
	t.onStack[i] = true
	t.calls = append(t.calls, visitFrame{node: i})
}

// step follows one edge of the node on top, or leaves the node.
func (t *tarjan) step() {
	top := &t.calls[len(t.calls)-1]
	i := top.node
	if int(top.edge) == len(t.next[i]) {
		t.leave(i)
		return
	}

	j := t.next[i][top.edge]
	top.edge++
	switch {
	case t.order[j] == 0:
		t.enter(j)
	case t.onStack[j]:
		t.low[i] = min(t.low[i], t.order[j])
	}
}

// leave finishes the visit of a node. If the node is the root of a strongly connected component, it records that group.
func (t *tarjan) leave(i int32) {
	t.calls = t.calls[:len(t.calls)-1]
	if len(t.calls) > 0 {
		above := t.calls[len(t.calls)-1].node
		t.low[above] = min(t.low[above], t.low[i])
	}

	if t.low[i] != t.order[i] {
		return
	}

	at := len(t.stack) - 1
	for t.stack[at] != i {
		at--
	}

	for _, j := range t.stack[at:] {
		t.onStack[j] = false
	}

	t.groups = append(t.groups, slices.Clone(t.stack[at:]))
	t.stack = t.stack[:at]
}
