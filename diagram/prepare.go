package diagram

import (
	"slices"
	"strconv"
	"strings"
)

// role is the set of roles of a node in a net.
type role uint8

const (
	roleImports role = 1 << iota
	roleExports
	roleRequires // the node imports, and does not work without the import
)

// isPeer reports whether the node both imports and exports.
func (r role) isPeer() bool     { return r&roleImports != 0 && r&roleExports != 0 }
func (r role) isOptional() bool { return r&roleImports != 0 && r&roleRequires == 0 }

// tree is a repaired graph: each node has one parent. nodes[0] is the root, which stands for the whole picture.
type tree struct {
	nodes []node
	nets  []net
}

// node is a visible node of the tree.
type node struct {
	src        *Node // nil for the root
	parent     int
	children   []int
	childIndex int // the index in the children of the parent
	depth      int
	// importsItself is true if the node imports its own exports.
	importsItself bool
	// hidden holds the IDs of the contained nodes that are not visible at this zoom level.
	hidden []string
}

// net is a set of nodes that one wire connects. Some of the nodes import what the others export.
type net struct {
	labels    []string
	terminals []terminal // sorted by node
	optional  bool       // all imports of the net are optional
}

// terminal is a node of a net, with its roles in that net.
type terminal struct {
	node int
	role role
}

// buildTree converts a graph to the tree of the nodes that are visible at a zoom level, with the nets between them.
func buildTree(g Graph, z Zoom) *tree {
	t := &tree{nodes: append(make([]node, 0, 1+len(g.Nodes)), node{parent: -1, depth: -1})}
	byID, parent := indexNodes(g.Nodes)
	treeIndex := make([]int, len(g.Nodes)) // by index in g.Nodes: the node in the tree, 0 if it is not visible
	for i := range g.Nodes {
		if isVisible(g, i, parent, byID, z) {
			treeIndex[i] = len(t.nodes)
			t.nodes = append(t.nodes, node{src: &g.Nodes[i]})
		}
	}

	for i := range g.Nodes {
		if byID[g.Nodes[i].ID] != i {
			continue
		}

		if treeIndex[i] == 0 {
			up := parent[i]
			for treeIndex[up] == 0 {
				up = parent[up]
			}
			n := &t.nodes[treeIndex[up]]
			n.hidden = append(n.hidden, g.Nodes[i].ID)
			continue
		}

		up := parent[i]
		for up >= 0 && treeIndex[up] == 0 {
			up = parent[up]
		}

		p := 0
		if up >= 0 {
			p = treeIndex[up]
		}

		t.nodes[treeIndex[i]].parent = p
		t.nodes[treeIndex[i]].childIndex = len(t.nodes[p].children)
		t.nodes[p].children = append(t.nodes[p].children, treeIndex[i])
	}

	t.setDepths(0)
	t.buildNets(g, byID, visibleRepresentatives(parent, treeIndex))
	return t
}

// isVisible reports whether node i of the graph is drawn at a zoom level. Duplicates are never drawn.
func isVisible(g Graph, i int, parent []int, byID map[string]int, z Zoom) bool {
	return byID[g.Nodes[i].ID] == i && (z > Machines || parent[i] < 0 || g.Nodes[i].Machine)
}

// visibleRepresentatives returns, for each node of the graph, the visible node that represents it. That is the node
// itself or its nearest visible ancestor.
func visibleRepresentatives(parent, treeIndex []int) []int {
	out := make([]int, len(treeIndex))
	for i := range treeIndex {
		for j := i; j >= 0; j = parent[j] {
			if treeIndex[j] > 0 {
				out[i] = treeIndex[j]
				break
			}
		}
	}

	return out
}

// setDepths sets the depth of all descendants of node i.
func (t *tree) setDepths(i int) {
	for _, k := range t.nodes[i].children {
		t.nodes[k].depth = t.nodes[i].depth + 1
		t.setDepths(k)
	}
}

// indexNodes returns the index of each ID and the index of each node's parent. A parent that is unknown or would form a
// cycle becomes -1.
func indexNodes(nodes []Node) (byID map[string]int, parent []int) {
	byID = make(map[string]int, len(nodes))
	for i := range nodes {
		if _, again := byID[nodes[i].ID]; !again {
			byID[nodes[i].ID] = i
		}
	}

	parent = make([]int, len(nodes))
	for i := range nodes {
		parent[i] = -1
		if p, ok := byID[nodes[i].Parent]; ok && nodes[i].Parent != "" {
			parent[i] = p
		}
	}

	state := make([]int, len(nodes)) // number of the walk that reached the node first, from 1
	for i := range nodes {
		for j := i; j >= 0 && state[j] == 0; j = parent[j] {
			state[j] = i + 1
			if up := parent[j]; up >= 0 && state[up] == i+1 {
				parent[j] = -1
			}
		}
	}

	return byID, parent
}

// bundle contains the edges that have the same label.
type bundle struct {
	label string
	pairs map[[2]int]role
	order [][2]int
}

// buildNets converts the edges of the graph to nets. treeIndex maps each node of the graph to the visible node that
// represents it.
func (t *tree) buildNets(g Graph, byID map[string]int, treeIndex []int) {
	var bundles []*bundle
	byKey := map[string]*bundle{}
	for _, e := range g.Edges {
		from, ok1 := byID[e.From]
		to, ok2 := byID[e.To]
		if !ok1 || !ok2 {
			continue
		}

		if from == to {
			t.nodes[treeIndex[from]].importsItself = t.nodes[treeIndex[from]].importsItself ||
				t.nodes[treeIndex[from]].src.ID == e.From
			continue
		}

		if treeIndex[from] == treeIndex[to] {
			continue
		}

		key := "=" + e.Label
		if e.Label == "" {
			key = "#" + strconv.Itoa(treeIndex[to])
		}

		b := byKey[key]
		if b == nil {
			b = &bundle{label: e.Label, pairs: map[[2]int]role{}}
			byKey[key] = b
			bundles = append(bundles, b)
		}

		b.addEdge(treeIndex[from], treeIndex[to], e.Optional)
	}

	seen := map[string]int{}
	for _, b := range bundles {
		for _, n := range b.toNets() {
			t.addNet(n, seen)
		}
	}
}

func (b *bundle) addEdge(from, to int, optional bool) {
	pair := [2]int{from, to}
	if _, again := b.pairs[pair]; !again {
		b.order = append(b.order, pair)
	}

	r := b.pairs[pair] | roleImports
	if !optional {
		r |= roleRequires
	}

	b.pairs[pair] = r
}

// toNets returns a single net if each importer imports from each exporter. Otherwise it returns one net for each
// exporter.
func (b *bundle) toNets() []net {
	whole := b.netOf(b.order)
	from := 0
	to := 0
	both := 0
	for _, m := range whole.terminals {
		if m.role&roleImports != 0 {
			from++
		}
		if m.role&roleExports != 0 {
			to++
		}
		if m.role.isPeer() {
			both++
		}
	}

	if len(b.order) == from*to-both {
		return []net{whole}
	}

	byTarget := map[int][][2]int{}
	var targets []int
	for _, p := range b.order {
		if byTarget[p[1]] == nil {
			targets = append(targets, p[1])
		}
		byTarget[p[1]] = append(byTarget[p[1]], p)
	}

	out := make([]net, 0, len(targets))
	for _, to := range targets {
		out = append(out, b.netOf(byTarget[to]))
	}

	return out
}

// netOf returns the net that connects the given pairs of importer and exporter.
func (b *bundle) netOf(pairs [][2]int) net {
	roles := make(map[int]role, len(pairs))
	for _, p := range pairs {
		roles[p[0]] |= b.pairs[p]
		roles[p[1]] |= roleExports
	}

	n := net{optional: true}
	if b.label != "" {
		n.labels = []string{b.label}
	}

	for v, r := range roles {
		n.terminals = append(n.terminals, terminal{v, r})
		n.optional = n.optional && r&roleRequires == 0
	}

	slices.SortFunc(n.terminals, func(a, b terminal) int { return a.node - b.node })
	return n
}

// addNet adds a net. Nets with the same nodes in the same roles are merged into one.
func (t *tree) addNet(n net, seen map[string]int) {
	var key strings.Builder
	for _, m := range n.terminals {
		key.WriteString(strconv.Itoa(m.node))
		key.WriteByte(byte('a' + m.role))
	}

	if i, again := seen[key.String()]; again {
		t.nets[i].labels = append(t.nets[i].labels, n.labels...)
		slices.Sort(t.nets[i].labels)
		return
	}

	seen[key.String()] = len(t.nets)
	t.nets = append(t.nets, n)
}
