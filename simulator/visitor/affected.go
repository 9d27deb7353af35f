package visitor

import "slices"

// updateDefect records whether a node is the origin of a defect: it does not answer a caller, or has a call without an
// endpoint.
func (v *Visitor) updateDefect(n *node) {
	isDefective := n.unansweredCallers() > 0 || slices.ContainsFunc(n.Calls, func(c Call) bool { return len(c.To) == 0 })

	switch {
	case isDefective == n.isDefective:
	case isDefective:
		v.defective = append(v.defective, n)
	default:
		v.defective = slices.DeleteFunc(v.defective, func(other *node) bool { return other == n })
	}

	n.isDefective = isDefective
}

// markAffected marks the nodes from which a call leads to a defect. Walks leave the others out, so that their cost does
// not grow with the healthy part of an application.
func (v *Visitor) markAffected() {
	v.checks++

	for _, n := range v.defective {
		v.markWithCallers(n)
	}
}

func (v *Visitor) markWithCallers(n *node) {
	if v.isAffected(n) {
		return
	}

	n.affectedAt = v.checks

	for _, caller := range n.calledBy {
		v.markWithCallers(caller)
	}
}

func (v *Visitor) isAffected(n *node) bool { return n.affectedAt == v.checks }
