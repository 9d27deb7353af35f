package automation

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// ByRule is the key in the data of an instance that marks it as created by a rule, a job or a command. New files do not
// remove such an instance.
const ByRule = "autonomic"

// ByCommand is the value of ByRule if no rule ran the command. Such machines do not count towards the limit (AU-30).
const ByCommand = "command"

// executeInstruction executes one instruction, and reports whether the instruction has finished.
func (x *Engine) obey(r *run, o order) (done bool, err error) {
	switch o.kind {
	case command.Email, command.Webhook, command.Write, command.Append, CheckFile, operation.TestAlarm:
		return x.outside(r, o)
	case command.Execute:
		return x.executeInner(r, o)
	case command.Wait:
		return x.waitFor(r, o)
	case command.Define:
		return true, nil
	}

	for _, op := range x.operationsOf(o) {
		created := newPath(op)
		if strings.Count(created, "/") == 1 && r.origin == status.FromRule {
			if err := x.roomForMachine(r); err != nil {
				return true, err
			}
		}

		if err := cmp.Or(x.withinLimits(r.key, op), x.keepsServing(r.key, op), x.keepsInvariants(r, op)); err != nil {
			return true, err
		}

		if errs := x.Host.Operate(r.id, op); len(errs) > 0 {
			return true, errors.Join(errs...)
		}

		switch {
		case created == "":
			// The operation adds no instance.
		case r.origin == status.FromRule:
			x.Host.Label(created, "true")
			x.noteAddition(r, created)
		case x.Has.Brakes && !x.Graph.Policy(o.component).Job:
			// Jobs get no label, because the next plan must not run a failed job again.
			x.Host.Label(created, ByCommand)
			x.rules.Commanded = x.Now
		}

		x.Host.Emit(Requested{ID: r.id, App: x.App, Op: op})
		r.touch(cmp.Or(created, o.path))
	}

	return true, nil
}

// executeWait executes a wait instruction, which waits for some time or until an instance has a state.
func (x *Engine) waitFor(r *run, o order) (done bool, err error) {
	if r.until.IsZero() {
		r.until = x.Now.Add(o.lasts)
	}

	over := !x.Now.Before(r.until)
	if o.path == "" {
		return over, nil
	}

	i, there := x.Tree.Find(o.path)
	if !there {
		return true, i18n.Errorf("%s does not exist any more", o.path)
	}

	state, _ := lifecycle.ParseState(o.status) // command.Run has checked the name.
	isStale := x.Has.Brakes && x.lastKnown(i)
	isDrained := x.Has.Barriers && state == lifecycle.DeployedStarted && x.Tree.Is(i, Drained)

	switch {
	case x.Tree.At(i).State == state && !isStale && !isDrained:
		return true, nil
	case state != lifecycle.NotDeployed && x.Tree.At(i).gaveUpSince(r.until.Add(-o.lasts)):
		return true, x.Tree.At(i).failureError()
	case over && isStale:
		return true, i18n.Errorf("the machine of %s does not answer after %s", o.path, o.lasts)
	case over:
		return true, i18n.Errorf("%s is still %s after %s", o.path, x.Tree.At(i).State, o.lasts)
	case x.Has.Brakes:
		err = x.obstacle(i, state, r.begun)
	}

	return err != nil, err
}

// gaveUpSince reports whether the deployment or the start of software has failed since t, and will not be retried.
func (n Instance) gaveUpSince(t time.Time) bool {
	f := n.Failure
	if n.Machine || f == nil {
		return false
	}

	isFinal := f.Next.IsZero() && !f.Time.Before(t)
	failedToComeUp := f.Operation == lifecycle.Deploy.String() || f.Operation == lifecycle.Start.String()
	isDown := n.State == lifecycle.NotDeployed || n.State == lifecycle.DeployedStopped
	return isFinal && failedToComeUp && isDown
}

// recordTouched records that the command has changed the instance at path.
func (r *run) touch(path string) {
	if path != "" && !slices.Contains(r.touched, path) {
		r.touched = append(slices.Clip(r.touched), path)
	}
}

// addedPath returns the path of the instance that an operation adds, or "" if it adds none.
func newPath(op operation.Op) string {
	switch op := op.(type) {
	case operation.Replicate:
		return "/" + op.Name
	case operation.Add:
		return op.Parent + "/" + op.Instance.Name
	}
	return ""
}

// checkMachineLimit refuses another machine for a rule when the limit is reached (AU-30).
func (x *Engine) roomForMachine(r *run) error {
	if !x.Limits.Limited {
		return nil
	}
	if r.below && x.Limits.Lenient {
		return nil
	}

	if count := x.Host.MachinesOfRules(); count >= x.Limits.Machines {
		return i18n.Errorf("rules have created %d machines, and may have %d", count, x.Limits.Machines)
	}

	r.below = true
	return nil
}

// operationsOf returns the operations that an instruction requests from the manager.
func (x *Engine) operationsOf(o order) (ops []operation.Op) {
	switch o.kind {
	case command.Associate:
		return []operation.Op{operation.Associate{Element: o.path, Target: o.target}}

	case command.Change:
		state, _ := lifecycle.ParseState(o.status) // command.Run has checked the name.
		return []operation.Op{operation.Request{Path: o.path, State: state}}

	case command.Create:
		return []operation.Op{
			operation.Add{Parent: o.under, Instance: &model.Instance{Name: o.name, Component: o.component}},
		}

	case command.Replicate:
		return []operation.Op{operation.Replicate{Path: o.path, Name: o.name}}

	case command.Rename:
		return []operation.Op{operation.Rename{Path: o.path, Name: o.name}}

	case command.Bulk:
		paths := []string{o.path}
		if o.path == "" {
			paths = x.allOf(o.component)
		}

		for _, path := range paths {
			ops = append(ops, bulk(o.verb, path))
		}
	}

	return ops
}

// bulkOperation returns the operation for the verb of a bulk instruction.
func bulk(verb, path string) operation.Op {
	switch verb {
	case "deploy and start all":
		return operation.DeployAndStart{Path: path}
	case bringUp:
		return operation.StartAlone{Path: path}
	case "stop all":
		return operation.StopAll{Path: path}
	case "undeploy all":
		return operation.UndeployAll{Path: path}
	}

	// A deferred removal never fails because something is deployed (AU-46).
	return operation.Remove{Path: path, Deferred: true}
}

// executeOutside emits an Outside effect for an instruction that the manager cannot execute itself. The instruction has
// finished once the result has arrived.
func (x *Engine) outside(r *run, o order) (done bool, err error) {
	if r.carried != nil {
		if *r.carried != "" {
			err = i18n.Errorf(*r.carried)
		}
		return true, err
	}

	again := r.asked != ""
	if again && !x.resuming {
		return false, nil
	}

	if !again {
		r.asked = x.Host.NextID()
	}

	x.Host.Emit(Outside{
		ID:    r.asked,
		App:   x.App,
		Kind:  string(o.kind),
		To:    o.to,
		Text:  o.content,
		File:  o.file,
		Again: again,
	})

	return false, nil
}

// OutsideDone handles the result of an Outside or a Notify effect.
func (x *Engine) OutsideDone(ev OutsideDone) {
	x.notified(ev)

	for i := range x.runs {
		if r := x.runs[i].innermost(); r.asked == ev.ID && r.carried == nil {
			r.carried = &ev.Error
			x.proceed()
			return
		}
	}
}

// executeInner executes an instruction that runs another command. The instruction has finished when that command has
// ended.
func (x *Engine) executeInner(r *run, o order) (done bool, err error) {
	if len(r.inner) == 0 {
		if r.depth >= maxDepth {
			return true, i18n.Errorf("commands execute each other more than %d deep", maxDepth)
		}

		r.inner = []run{{
			id:      r.id,
			command: o.command,
			origin:  r.origin,
			by:      r.command,
			depth:   r.depth + 1,
			given:   o.given,
			below:   r.below,
			size:    r.size,
		}}
	}

	inner := r.inner[0]
	inner.key = r.key

	done, err = x.carry(&inner)
	if !done {
		r.inner = []run{inner}
		return false, nil
	}

	r.inner = nil
	r.below = inner.below
	r.size = inner.size

	for _, path := range inner.touched {
		r.touch(path)
	}

	x.ended(&inner, err)

	if err != nil {
		err = i18n.Errorf("%s: %w", o.command, err)
	}

	return true, err
}
