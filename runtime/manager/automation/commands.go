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

// run is a command that runs or waits for its turn.
type run struct {
	id, command string
	origin      status.Origin
	by          string // the rule, the job, the calling command or the user
	job         string // the ID of the job
	given       map[string]string
	key         string // of the record of the rule that started it
	replace     bool   // see reaction.Firing

	// Of a command of a rule:
	fired     time.Time             // when the rule decided to run it
	causes    []reaction.Occurrence // the events that must last until it begins, as they were reported last
	urgent    bool                  // see reaction.Rule
	follows   bool                  // an earlier command of this run of the rule has ended
	committed bool                  // an earlier one has changed instances

	begun   time.Time // zero while it waits for its turn
	orders  []order
	next    int
	asked   string     // the id of the effect that executes its instruction outside of the manager
	carried *i18n.Text // the error of that effect, "" for none; nil while it is not done
	until   time.Time  // the end of a wait; zero while it does not wait
	touched []string
	inner   []run // the command that it executes, if any
	depth   int
	size    int  // instructions so far, with those of the commands around it and of those that they executed
	below   bool // its run of a rule began to create machines below their limit
	lines   []status.Outcome
}

func newRun(id string, j job.Job) run {
	return run{id: id, command: j.Command, origin: status.FromSchedule, by: j.Name, job: j.ID}
}

// order is an instruction whose variables have their values.
type order struct {
	kind                                  command.Kind
	line                                  int
	text                                  string
	skipped                               bool
	verb, path, under                     string
	target, status, component, name, file string
	content, command                      string
	to                                    []string
	given                                 map[string]string // parameters of the command
	lasts                                 time.Duration     // of a wait
	exists                                []string          // paths without which it is skipped
}

// cloneRuns returns runs that can be continued without changing the original ones.
func cloneRuns(runs []run) []run {
	runs = slices.Clone(runs)
	for i := range runs {
		r := &runs[i]
		r.lines, r.inner = slices.Clip(r.lines), cloneRuns(r.inner)
	}
	return runs
}

// innermost returns the command that is executed now, below those that wait for it.
func (r *run) innermost() *run {
	for len(r.inner) > 0 {
		r = &r.inner[0]
	}
	return r
}

// RunCommand queues a command for a user.
func (x *Engine) RunCommand(id string, op operation.RunCommand) error {
	if op.Command == operation.TestAlarm && x.Has.Brakes { // with a key of its own, it waits for no other command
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

// carry executes a command as far as possible. It reports whether the command has ended.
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

// lacks reports whether one of these instances does not exist.
func (x *Engine) lacks(paths []string) bool {
	return slices.ContainsFunc(paths, func(path string) bool {
		_, there := x.Tree.Find(path)
		return !there
	})
}

// begin checks a command and computes its variables in the application as it is now (AU-41).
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

// orders returns the instructions of a command with the values of their variables, and the checks of files that must
// precede them.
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

// ended reports a command that has ended.
func (x *Engine) ended(r *run, err error) { x.Host.Emit(r.end(x.App, x.Now, err)) }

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
