package automation

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/operation"
)

// commandVariables returns the variables that a rule passes to its k-th command: the variables of the event, and the
// parameters. In the values of the parameters, the variables of the event are replaced once (CMD-30).
func commandVariables(r *reaction.Rule, k int, o reaction.Occurrence) map[string]string {
	given := map[string]string{
		"EVENT_NAME": o.Event, "EVENT_INSTANCE": o.Instance, "EVENT_SCOPE": o.Machine, "EVENT_INFO": o.Info,
		"EVENT_VALUE": o.Value,
	}

	if len(r.ParametersOf(k)) == 0 {
		return given
	}

	var pairs []string
	for _, name := range sortedKeys(given) {
		pairs = append(pairs, "$("+name+")", given[name])
	}

	all := map[string]string{}
	replacer := strings.NewReplacer(pairs...)
	for name, value := range r.ParametersOf(k) { // The order does not matter.
		all[name] = replacer.Replace(value)
	}

	maps.Copy(all, given)
	return all
}

// forecast is what the commands of a rule would request if each began now.
type forecast struct {
	ops []operation.Op
	// skipped is true if a change would be skipped.
	skipped bool
	// unknown is true if a command cannot begin now, or if a wait precedes a change that would be skipped.
	unknown          bool
	hasWait          bool
	instructionCount int
}

// forecastRule evaluates the commands of a rule for an event, without executing them.
func (x world) forecastRule(r *reaction.Rule, o reaction.Occurrence) (f forecast) {
	c := x.Host.Context(nil)
	c.UUID = "uuid"
	for k, name := range r.Commands {
		c.Given = commandVariables(r, k, o)
		f.addCommand(x.Engine, name.Text, c, 0)
	}

	return f
}

// addCommand adds the instructions of a command, and of the commands that it executes, to the forecast.
func (f *forecast) addCommand(x *Engine, name string, c command.Context, depth int) {
	orders, _, err := x.parsedFiles().instructionsOf(name, c)
	f.instructionCount += len(orders)
	if err != nil || depth > maxDepth || f.instructionCount > command.MaxInstructions {
		f.unknown = true
	}

	for _, ins := range orders {
		skipped := ins.skipped || x.isAnyMissing(ins.requiredPaths)
		switch {
		case f.unknown:
			return
		case ins.kind == command.Execute && !skipped:
			c.Given = ins.parameters
			f.addCommand(x, ins.command, c, depth+1)
		case ins.kind == command.Wait:
			f.hasWait = f.hasWait || !skipped
		case ins.kind == command.Email, ins.kind == command.Webhook:
			// Messages change no instance.
		case slices.Contains([]command.Kind{command.Define, command.Write, command.Append}, ins.kind):
			// Neither do variables and files.
		case skipped:
			f.skipped = true
			f.unknown = f.hasWait && !ins.skipped
		default:
			ops := x.operationsOf(ins)
			f.ops = append(f.ops, ops...)
			f.skipped = f.skipped || len(ops) == 0
		}
	}
}

// stoppedPaths returns the paths that the commands would stop, undeploy or delete.
func (f forecast) stoppedPaths() (paths []string) {
	for _, op := range f.ops {
		if path := stoppedPath(op); path != "" {
			paths = append(paths, path)
		}
	}
	return paths
}

// Vain reports whether the commands of a rule have changes, and would skip all of them.
func (x world) Vain(r *reaction.Rule, o reaction.Occurrence) bool {
	if x.Brakes() {
		f := x.forecastRule(r, o)
		return !f.unknown && f.skipped && len(f.ops) == 0
	}

	c := x.Host.Context(nil)
	for _, name := range r.Commands {
		orders, _, err := x.parsedFiles().instructionsOf(name.Text, c)
		if err != nil || slices.ContainsFunc(orders, func(ins instruction) bool {
			return !ins.skipped &&
				!x.isAnyMissing(ins.requiredPaths)
		}) {
			return false
		}
	}

	return r.Effect == reaction.Shrinks
}

// Loaded returns a serving instance that checks an event of low load and does not report it. It returns "" if there is
// none, or if the event determines which instance the rule removes.
func (x world) Loaded(r *reaction.Rule, o reaction.Occurrence) string {
	path := x.findInstanceWithout(o.Event, x.Now)
	if path == "" {
		return ""
	}

	withoutInstance := o
	withoutInstance.Instance = ""
	withoutInstance.Machine = ""

	// The event names the instance to remove.
	if !slices.Equal(x.forecastRule(r, o).stoppedPaths(), x.forecastRule(r, withoutInstance).stoppedPaths()) {
		return ""
	}

	return path
}

// Protects returns why the first instance that a rule would remove must stay, or "" if it may be removed.
func (x world) Protects(r *reaction.Rule, o reaction.Occurrence) i18n.Text {
	if paths := x.forecastRule(r, o).stoppedPaths(); len(paths) > 0 {
		return x.protectionReason(r, paths[0])
	}
	return ""
}
