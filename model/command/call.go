package command

import (
	"slices"

	"github.com/roboconf/workbench/model/diag"
)

// maxNested limits how many instructions of executed commands are followed in one check, because repetitions can
// multiply them.
const maxNested = 1000

// callStack is the chain of commands that execute each other. The first command is the one being checked.
type callStack struct {
	names []string
	// nestedCount is the number of instructions of executed commands that have been simulated so far.
	nestedCount *int
}

// simulateCall applies the changes of an executed command, so that later instructions see what it creates and deletes.
// If the changes cannot be computed, paths are no longer checked.
func (r *runner) simulateCall(in *Instruction) {
	f := r.Scripts[in.Command.Text]
	if f == nil {
		return
	}

	if in.Later || slices.Contains(r.calls.names, f.Command) || *r.calls.nestedCount > maxNested {
		r.instancesUncertain = true
		return
	}

	c := *r.Context
	c.Given = in.Parameters()
	c.Later = nil

	inner := newRunner(f, c)
	inner.calls = callStack{append(slices.Clip(r.calls.names), f.Command), r.calls.nestedCount}
	inner.model = r.model
	inner.instancesUncertain = r.instancesUncertain
	inner.runLines(len(f.source))

	for _, w := range inner.Doubtful {
		r.recordDoubtfulFile(w.File, in)
	}

	r.model = inner.model
	r.instancesUncertain = inner.instancesUncertain || diag.Has(inner.Problems, diag.Severe)
}

// exceedsNestedLimit counts one instruction of an executed command, and reports whether the limit maxNested has been
// passed. Instructions of the checked command itself do not count.
func (r *runner) exceedsNestedLimit() bool {
	if len(r.calls.names) == 1 {
		return false
	}

	*r.calls.nestedCount++
	r.instancesUncertain = r.instancesUncertain || *r.calls.nestedCount > maxNested
	return *r.calls.nestedCount > maxNested
}
