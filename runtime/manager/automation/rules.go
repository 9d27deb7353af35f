package automation

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// SetRule executes the operations with which users control rules.
func (x *Engine) SetRule(op operation.SetRule) error {
	var all []string
	for _, r := range x.parsedFiles().rules {
		all = append(all, r.Name.Text)
	}

	names := []string{op.Name}
	if op.Name == "" {
		names = all
	}

	for _, name := range names {
		if x.parsedFiles().findRule(name) == nil {
			available := listOrNone(all)
			return i18n.Errorf("%s rule %s: %s has no such rule; it has %s", op.Do, name, x.App, available)
		}
	}

	switch rules := &x.rules; op.Do {
	case operation.Freeze, operation.Thaw:
		rules.Frozen = op.Do == operation.Freeze

	case operation.Hold:
		rules.Push.Begin(x.Now)

	case operation.Release:
		rules.Push.End(x.Now)
		x.Host.Mark(Timed)

	case operation.Accept:
		for _, name := range names {
			rules.Accept(name)
		}

	case operation.Observe:
		for _, name := range names {
			delete(rules.Accepted, name)
		}

	case operation.Continue:
		asked := false
		for _, name := range names {
			asked = rules.ContinueRule(name) || asked
		}

		if !asked {
			return i18n.Errorf("continue rule %s: it asks nothing", op.Name)
		}
	}

	x.Host.Mark(Shown)
	return nil
}

// dispatchEvent passes an event to the rollout and the rules, and starts the commands of the rules that react to it.
func (x *Engine) dispatchEvent(o reaction.Occurrence) {
	x.Rollout.Occurred(o)
	x.renewCauses(o)

	rules := x.parsedFiles().rulesByEvent[o.Event]
	if o.Event == rule.Problem && !o.ByHand && x.Has.Guards {
		rules, o.Dead = x.rulesForProblem(rules, o.Instance)
	}

	if len(rules) == 0 {
		return
	}

	x.Host.Mark(Stored | Timed)
	x.queueRuleCommands(x.rules.HandleEvent(rules, o, world{x}))

	for i := range rules {
		// The first occurrence of an event changes the time at which the rule can run, which users see.
		if r := &rules[i]; r.Effect != reaction.Other && x.rules.Records[reaction.Key(r, o.Instance)].InRow == 1 {
			x.Host.Mark(Shown)
		}
	}
}

// Raise handles an event that a user raises by hand. Its instance must exist.
func (x *Engine) Raise(op operation.Raise) {
	x.dispatchEvent(reaction.Occurrence{
		Event:    op.Event,
		Instance: op.Path,
		Machine:  x.machineOf(op.Path),
		Value:    op.Value,
		At:       x.Now,
		ByHand:   true,
	})
}

// queueRuleCommands queues the commands of the rules that have fired, and emits their alarms.
func (x *Engine) queueRuleCommands(fired []reaction.Firing) {
	if len(fired) > 0 {
		x.Host.Mark(Shown)
	}

	for _, f := range fired {
		if f.Alarm != "" {
			x.Host.Emit(Alarm{App: x.App, Text: f.Alarm})
			continue
		}

		last := f.Cause[len(f.Cause)-1]
		key := reaction.Key(f.Rule, last.Instance)
		repairs := f.Rule.Effect == reaction.Repaired && !f.Observed
		if repairs && x.Has.Guards && x.isRepairQueued(last.Instance) {
			x.rules.Revoke(key, x.Now) // Another rule has queued the repair first.
			continue
		}

		id := x.Host.NextID()
		x.Host.Emit(RuleRan{
			ID:       id,
			App:      x.App,
			Rule:     f.Rule.Name.Text,
			Event:    last.Event,
			Instance: last.Instance,
			Observed: f.Observed,
			Scaling:  f.Resize.Reason,
		})

		if f.Observed {
			continue
		}

		causes := x.causesOf(f)
		for k, c := range f.Rule.Commands {
			x.runs = append(x.runs, commandRun{
				id:           id,
				command:      c.Text,
				origin:       status.FromRule,
				caller:       f.Rule.Name.Text,
				ruleKey:      key,
				variables:    commandVariables(f.Rule, k, last),
				replace:      f.Replace,
				firedAt:      x.Now,
				causes:       causes,
				urgent:       f.Rule.Urgent,
				instructions: x.scaleInstructions(f.Resize),
			})
		}
	}

	x.advanceQueue()
}
