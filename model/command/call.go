package command

import (
	"slices"

	"github.com/roboconf/workbench/model/diag"
)

// maxNested limits how many instructions of executed commands are followed in one check, because repetitions can
// multiply them.
const maxNested = 1000

// calls is the chain of commands that execute each other, the first one being checked.
type calls struct {
	names  []string
	nested *int // instructions of executed commands so far
}

// call makes the changes of an executed command, so that the instructions below see what it creates and deletes. If
// they cannot be computed, paths are no longer checked.
func (r *runner) call(in *Instruction) {
	f := r.Scripts[in.Command.Text]
	if f == nil {
		return
	}

	if in.Later || slices.Contains(r.calls.names, f.Command) || *r.calls.nested > maxNested {
		r.vague = true
		return
	}

	c := *r.Context
	c.Given = in.Parameters()
	c.Later = nil

	inner := newRunner(f, c)
	inner.calls = calls{append(slices.Clip(r.calls.names), f.Command), r.calls.nested}
	inner.model = r.model
	inner.vague = r.vague
	inner.follow(len(f.source))

	for _, w := range inner.Doubtful {
		r.doubt(w.File, in)
	}

	r.model = inner.model
	r.vague = inner.vague || diag.Has(inner.Problems, diag.Severe)
}

// exhausted counts an instruction, and reports whether no more of executed commands are followed.
func (r *runner) exhausted() bool {
	if len(r.calls.names) == 1 {
		return false
	}

	*r.calls.nested++
	r.vague = r.vague || *r.calls.nested > maxNested
	return *r.calls.nested > maxNested
}
