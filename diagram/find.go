package diagram

// At returns the index of the innermost box at a cell, or -1 if there is none.
func (p *Picture) At(x, y int) int {
	found := -1
	for i := range p.Boxes {
		if p.Boxes[i].Contains(x, y) {
			found = i // inner boxes come after their containers
		}
	}
	return found
}

// Path returns the cells of the wires between two boxes. ok is false if the box from does not import from the box to.
func (p *Picture) Path(from, to string) (cells []Point, ok bool) {
	i, known := p.Find(from)
	j, known2 := p.Find(to)
	if !known || !known2 {
		return nil, false
	}

	for k := range p.Wires {
		for _, a := range p.Wires[k].Ends {
			for _, b := range p.Wires[k].Ends {
				if a.Box == i && b.Box == j && a.Imports && b.Exports {
					path := p.Wires[k].Trace(a, b)
					cells = append(cells, path...)
					ok = ok || len(path) > 0
				}
			}
		}
	}

	return cells, ok
}

// Next returns the index of the nearest box in a direction, or -1 if there is none. Up and down move between the names,
// also into boxes. Left and right move to adjacent boxes.
func (p *Picture) Next(from int, side Side) int {
	if from < 0 || from >= len(p.Boxes) {
		return -1
	}

	best := -1
	cost := 0
	for i := range p.Boxes {
		if i == from {
			continue
		}

		if c, ok := p.moveCost(from, i, side); ok && (best < 0 || c < cost) {
			best = i
			cost = c
		}
	}

	return best
}

// moveCost returns the cost of moving the selection from one box to another, and whether the target lies in the
// direction side.
func (p *Picture) moveCost(from, to int, side Side) (cost int, ok bool) {
	a := &p.Boxes[from]
	b := &p.Boxes[to]
	depth := max(a.Depth-b.Depth, b.Depth-a.Depth)
	switch side {
	case North, South:
		way := b.Texts[0].Y - a.Texts[0].Y
		if side == North {
			way = -way
		}
		return 2*way + 4*intervalGap(a.X, a.W, b.X, b.W) + depth, way > 0

	default:
		if p.Holds(from, to) || p.Holds(to, from) {
			return 0, false
		}

		way := b.X - a.X - a.W
		if side == West {
			way = a.X - b.X - b.W
		}

		rows := max(a.Texts[0].Y-b.Texts[0].Y, b.Texts[0].Y-a.Texts[0].Y)
		return way + 6*intervalGap(a.Y, a.H, b.Y, b.H) + 3*depth + rows, way >= 0
	}
}

// intervalGap returns the distance between two intervals, each given by its start and length. It is 0 if they overlap.
func intervalGap(a, n, b, m int) int { return max(b-a-n, a-b-m, 0) }

// Holds reports whether the box outer is the box inner or contains it.
func (p *Picture) Holds(outer, inner int) bool {
	for i := inner; i >= 0; i = p.Boxes[i].Parent {
		if i == outer {
			return true
		}
	}
	return false
}
