package automation

import (
	"errors"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// maxDepth limits how deep commands can execute each other (AU-45).
const maxDepth = 10

const lineFailed i18n.Text = "line %d: %w"

var errCancelled = i18n.Errorf("[[command]]cancelled")

// commandRun is a command that is running or waiting for its turn.
type run struct {
	id, command string
	origin      status.Origin
	// caller names the rule, the job, the calling command or the user that started the command.
	by string
	// jobID is the ID of the job that started the command, if any.
	job string
	// variables has the values that the caller passes to the command.
	given map[string]string
	// ruleKey is the key of the record of the rule that started the command.
	key string
	// replace is Replace of the reaction.Firing.
	replace bool

	// The following fields are only set for a command of a rule.

	// firedAt is when the rule decided to run the command.
	fired time.Time
	// causes are the events that must last until the command begins, as they were last reported.
	causes []reaction.Occurrence
	// urgent is Urgent of the reaction.Rule.
	urgent bool
	// isFollowUp is true if an earlier command of the same run of the rule has ended.
	follows bool
	// committed is true if an earlier command of that run has changed instances.
	committed bool

	// startedAt is zero while the command waits for its turn.
	begun  time.Time
	orders []order
	// next is the index of the next instruction.
	next int
	// outsideID is the id of the effect that executes the current instruction outside the manager.
	asked string
	// outsideError is the error of that effect, or "" if it succeeded. It is nil until the effect is done.
	carried *i18n.Text
	// waitUntil is the end of the current wait. It is zero while the command does not wait.
	until time.Time
	// touched has the paths of the instances that the command has changed.
	touched []string
	// inner holds the command that this command is executing, if any.
	inner []run
	depth int
	// instructionCount counts the instructions so far, including the instructions of the enclosing commands and of all
	// commands that these have executed.
	size int
	// belowMachineLimit is true if the run of the rule began to create machines while they were below their limit.
	below bool
	lines []status.Outcome
}

// newJobRun returns the run of the command of a job.
func newRun(id string, j job.Job) run {
	return run{id: id, command: j.Command, origin: status.FromSchedule, by: j.Name, job: j.ID}
}

// instruction is an instruction of a command, with the values of its variables filled in.
type order struct {
	kind                                  command.Kind
	line                                  int
	text                                  string
	skipped                               bool
	verb, path, under                     string
	target, status, component, name, file string
	content, command                      string
	to                                    []string
	// parameters are passed to the command that the instruction executes.
	given map[string]string
	// duration is the length of a wait.
	lasts time.Duration
	// requiredPaths must all exist, or the instruction is skipped.
	exists []string
}

// cloneRuns returns copies of runs that can be continued without changing the originals.
func cloneRuns(runs []run) []run {
	runs = slices.Clone(runs)
	for i := range runs {
		r := &runs[i]
		r.lines = slices.Clip(r.lines)
		r.inner = cloneRuns(r.inner)
	}
	return runs
}

// innermost returns the command that is being executed now, which is r unless r waits for an inner command.
func (r *run) innermost() *run {
	for len(r.inner) > 0 {
		r = &r.inner[0]
	}
	return r
}

// RunCommand queues a command for a user.
func (x *Engine) RunCommand(id string, op operation.RunCommand) error {
	if op.Command == operation.TestAlarm && x.Has.Brakes {
		// With a key of its own, the test waits for no other command.
		test := run{
			id:      id,
			command: operation.TestAlarm,
			origin:  status.FromUser,
			by:      op.By,
			key:     operation.TestAlarm,
			urgent:  true,
		}

		x.runs = append(x.runs, test)
		x.proceed()
		return nil
	}

	if files := x.files(); files.commands[op.Command] == nil {
		has := listOrNone(files.names)
		return i18n.Errorf("run %s: %s has no such command; it has %s", op.Command, x.App, has)
	}

	x.runs = append(x.runs, run{id: id, command: op.Command, origin: status.FromUser, by: op.By, given: op.Given})
	x.proceed()
	return nil
}

// continueCommand executes a command as far as possible. It reports whether the command has ended.
func (x *Engine) carry(r *run) (done bool, err error) {
	if r.begun.IsZero() {
		if err := x.begin(r); err != nil {
			return true, err
		}
	}

	for r.next < len(r.orders) {
		o := r.orders[r.next]
		var err error
		o.skipped = o.skipped || x.lacks(o.exists)
		if !o.skipped {
			if done, err = x.obey(r, o); !done {
				return false, nil
			}
		}

		r.next++
		r.asked = ""
		r.carried = nil
		r.until = time.Time{}

		out := status.Outcome{Line: o.line, Text: o.text, Skipped: o.skipped, Error: i18n.FromError(err)}
		if err != nil || o.kind != CheckFile {
			r.lines = append(r.lines, out)
		}

		if err != nil {
			return true, i18n.Errorf(lineFailed, o.line, err)
		}
	}

	return true, nil
}

// isAnyMissing reports whether one of the instances at paths does not exist.
func (x *Engine) lacks(paths []string) bool {
	return slices.ContainsFunc(paths, func(path string) bool {
		_, there := x.Tree.Find(path)
		return !there
	})
}

// beginCommand checks a command and computes its variables from the current state of the application (AU-41).
func (x *Engine) begin(r *run) error {
	r.begun = x.Now

	if r.job != "" {
		if x.ran == nil {
			x.ran = map[string]time.Time{}
		}
		x.ran[r.job] = x.Now
	}

	if r.command == rule.Scaling && r.orders != nil {
		return nil
	}

	if r.command == rule.Repair {
		r.orders = x.beginRepair(r)
		return nil
	}

	c := x.Host.Context(r.given)
	c.UUID = x.Host.NextID()

	orders, checks, err := x.files().orders(r.command, c)
	r.size += len(orders)
	if r.size > command.MaxInstructions {
		return i18n.Errorf("the run has more than %d instructions", command.MaxInstructions)
	}

	r.orders = orders
	if x.Has.Guards {
		r.orders = append(checks, orders...)
	}

	return err
}

// instructionsOf returns the instructions of a command with the values of their variables, and the checks of files that
// must precede them.
func (p *scripts) orders(name string, c command.Context) (list, checks []order, err error) {
	if name == operation.TestAlarm {
		return []order{{kind: operation.TestAlarm, line: 1, text: "send a test to the receivers of alarms"}}, nil, nil
	}

	c.Commands = p.names
	c.Scripts = p.commands

	result, err := status.Evaluate(name, c)
	if err != nil {
		return nil, nil, err
	}

	f := p.commands[name]
	for _, in := range result.Instructions {
		list = append(list, orderOf(f, in))
	}

	for _, w := range result.Doubtful {
		check := orderOf(f, w.By)
		checks = append(checks, order{kind: CheckFile, line: check.line, text: check.text, file: w.File})
	}

	return list, checks, nil
}

// newInstruction converts an evaluated instruction of the file f.
func orderOf(f *command.File, in *command.Instruction) order {
	o := order{
		kind:      in.Kind,
		line:      status.LineOf(f, in.Line.Start),
		text:      in.Text,
		skipped:   in.Disabled,
		verb:      in.Verb,
		path:      in.Path.Text,
		under:     in.Under.Text,
		target:    in.Target.Text,
		status:    in.Status.Text,
		component: in.Component.Text,
		name:      in.Name.Text,
		file:      in.File.Text,
		content:   in.Content.Text,
		command:   in.Command.Text,
		given:     in.Parameters(),
		lasts:     in.For,
	}

	if in.Kind == command.Email || in.Kind == command.Webhook {
		o.content = in.Message.Text
	}

	for _, to := range in.To {
		o.to = append(o.to, to.Text)
	}

	for _, path := range in.Exists {
		o.exists = append(o.exists, path.Text)
	}

	return o
}

// emitCommandEnded reports that a command has ended.
func (x *Engine) ended(r *run, err error) { x.Host.Emit(r.end(x.App, x.Now, err)) }

// endedEffect returns the effect that reports the end of the command.
func (r *run) end(app string, now time.Time, err error) CommandEnded {
	origin := r.origin
	if r.depth > 0 {
		origin = status.FromCommand
	}

	return CommandEnded{
		ID:        r.id,
		App:       app,
		Command:   r.command,
		Origin:    origin,
		By:        r.by,
		Started:   r.begun,
		Took:      now.Sub(r.begun),
		Lines:     r.lines,
		Error:     i18n.FromError(err),
		Cancelled: errors.Is(err, errCancelled),
	}
}
