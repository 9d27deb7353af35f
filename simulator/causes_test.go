package simulator

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/property"
	"github.com/roboconf/workbench/simulator/scenario"
)

// witness checks property.Caused for each command of a manager. It keeps its own record of causes and suspensions, from
// the operations that the manager gets and the notices that it gives.
type witness struct {
	fsm.StateMachine
	w            *World
	scripts      []model.Script
	frozen, held bool
	accepted     map[string]bool
	states       map[string]manager.Changed // the last change of each instance
	since        map[string]time.Time       // when its state began
	reported     map[[2]string]time.Time    // by event and instance
	fired        map[string]manager.RuleRan // by id
	changing     map[string]bool            // ids of runs that have changed instances
	counts       map[string]int             // of what was seen, to know that the stories reach it
}

func (x *witness) install(w *World, scripts []model.Script, counts map[string]int) {
	*x = witness{
		StateMachine: w.clients[0].stateMachine, w: w, scripts: scripts, counts: counts,
		accepted: map[string]bool{}, states: map[string]manager.Changed{}, since: map[string]time.Time{},
		reported: map[[2]string]time.Time{}, fired: map[string]manager.RuleRan{}, changing: map[string]bool{},
	}
	w.clients[0].stateMachine = x
}

func (x *witness) Step(now time.Time, ev fsm.Event) []fsm.Effect {
	if do, ok := ev.(manager.Do); ok {
		x.operation(do.Op)
	}

	effects := x.StateMachine.Step(now, ev)
	for _, e := range effects {
		switch e := e.(type) {
		case manager.Probed:
			x.reported[[2]string{e.Event, e.Path}] = now
		case manager.RuleRan:
			x.fired[e.ID] = e
		case manager.Changed:
			x.states[e.Path] = e
			if e.From != e.To {
				x.since[e.Path] = now
			}
		case manager.CommandBegan:
			x.began(e, now)
		case manager.Requested:
			x.changing[e.ID] = true
		case manager.CommandEnded:
			if e.Skipped {
				x.counts["skipped"]++
			}
		}
	}

	return effects
}

func (x *witness) operation(op manager.Op) {
	switch op := op.(type) {
	case manager.SetScripts:
		x.scripts = op.Scripts
	case manager.SetRule:
		switch op.Do {
		case manager.Freeze, manager.Thaw:
			x.frozen = op.Do == manager.Freeze
		case manager.Hold, manager.Release:
			x.held = op.Do == manager.Hold
		default:
			for i := range randomRules {
				if name := fmt.Sprint("r", i); op.Name == "" || op.Name == name {
					x.accepted[name] = op.Do == manager.Accept
				}
			}
		}
	}
}

func (x *witness) text(name string) string {
	if i := slices.IndexFunc(x.scripts, func(s model.Script) bool { return s.Name == name }); i >= 0 {
		return x.scripts[i].Text
	}
	return ""
}

func (x *witness) began(e manager.CommandBegan, now time.Time) {
	c := property.Command{Name: e.Command, By: e.By}
	ran := x.fired[e.ID]
	state := x.states[ran.Instance].To
	repair := e.Command == "@repair"
	switch {
	case e.Origin == manager.FromSchedule:
		c.Suspended = !strings.Contains(x.text("scheduler/job.properties"),
			"command-file-name = "+e.Command+"\nenabled = true")

	case e.Origin != manager.FromRule, x.changing[e.ID] && (!repair || state != lifecycle.DeployedStarted):
		return // a run that has changed instances is finished

	default:
		text := x.text("rules.autonomic/" + e.By + ".drl")
		c.Event = ran.Event
		c.Path = ran.Instance
		c.Suspended = x.frozen || !x.accepted[e.By] || !strings.Contains(text, ran.Event) ||
			!strings.Contains(text, e.Command)
		c.Held = x.held && now.Sub(Epoch) < 30*time.Minute &&
			(strings.Contains(text, "@repair") || strings.Contains(text, "grow"))
		c.Over = x.over(ran.Event, ran.Instance, now) && (repair || !strings.Contains(text, "defer"))
		c.Replaces = repair && state == lifecycle.Problem
		c.Silent = now.Sub(x.since[ran.Instance])

		c.Delay = 5 * time.Minute
		if ran.Event == "@machine-dead-for(20s)" {
			c.Delay = 20 * time.Second
		}
	}

	x.counts[fmt.Sprint(e.Origin, " ", e.Command)]++

	if b, broken := property.Caused(c); broken {
		x.w.recordViolation(b)
	}
}

// over reports whether the cause of an event has certainly ended.
func (x *witness) over(event, path string, now time.Time) bool {
	last := x.states[path]
	switch event {
	case "sick":
		return now.Sub(x.reported[[2]string{event, path}]) > time.Minute
	case "@problem", "@start-failed":
		return last.To != lifecycle.Problem && last.Failure == nil
	case "@unresolved-for(30s)":
		return last.To != lifecycle.Unresolved
	case "@recovered":
		return last.To != lifecycle.DeployedStarted
	}

	return last.To != lifecycle.Problem && last.To != lifecycle.NotDeployed
}

const randomRules = 3

// randomScripts returns rules, a job, their commands, and a probe on each kind of software.
func randomScripts(r *rng, s *sketch) []model.Script {
	pick := func(from ...string) string { return from[r.intN(len(from))] }
	scripts := []model.Script{
		{Name: "commands/long.commands", Text: "wait " + pick("2m", "10m") + "\n"},
		{Name: "commands/pause.commands", Text: "wait " + pick("10s", "90s") + "\n"},
		{Name: "commands/note.commands", Text: "append noted into output/log\n"},
		{
			Name: "commands/restart.commands",
			Text: "stop all $(EVENT_INSTANCE)\nwait 30s\ndeploy and start all $(EVENT_INSTANCE)\n",
		},
		{Name: "commands/grow.commands", Text: "define n = extra$(SMART_INDEX)\ncreate VM as $(n)\nwait 1m\n"},
		{Name: "scheduler/job.properties", Text: "job-name = job\ncron = */3 * * * *\ncommand-file-name = note\n" +
			"enabled = " + pick("true", "false") + "\n"},
	}

	for i := range randomRules {
		name := fmt.Sprint("r", i)
		when := pick("@machine-dead", "@machine-dead-for(20s)", "@problem", "@start-failed", "@unresolved-for(30s)",
			"@recovered", "sick", "sick")
		then := pick("@repair", "@repair", "pause; @repair", "note", "pause; note", "restart", "restart; @repair",
			"grow")
		pace := pick("", "sleep period is 60s\n", "sleep period is 120s\non-sleep: defer\n")
		text := fmt.Sprintf("rule %q\n%sat most 8 VM\nwhen\n%s\nthen\n%s\nend\n", name, pace, when, then)
		scripts = append(scripts, model.Script{Name: "rules.autonomic/" + name + ".drl", Text: text})
	}

	for _, component := range s.software {
		scripts = append(scripts, model.Script{
			Name: "probes/" + component + ".measures",
			Text: "[EVENT rest sick]\nCheck http://h THAT errors > 0\n",
		})
	}

	return scripts
}

// edited returns the scripts with one of them rewritten or, if it is a rule or a job, perhaps removed.
func edited(r *rng, s *sketch, scripts []model.Script) []model.Script {
	other := randomScripts(r, s)
	changed := other[r.intN(6+randomRules)]
	if r.happens(0.4) {
		changed = other[5] // the job
	}

	scripts = slices.DeleteFunc(slices.Clone(scripts), func(old model.Script) bool { return old.Name == changed.Name })
	if strings.HasPrefix(changed.Name, "commands/") || r.happens(0.85) {
		scripts = append(scripts, changed)
	}

	return scripts
}

// plotCauses returns steps in which causes begin and end while commands wait.
func plotCauses(r *rng, s *sketch, scripts []model.Script) []scenario.Step {
	p := &plotter{rng: r, sketch: s, paths: s.paths}
	do := func(op manager.Op) scenario.Step { return scenario.Do{Op: op} }
	steps := []scenario.Step{
		do(manager.DeployAndStart{}), do(manager.SetRule{Do: manager.Accept}),
		scenario.Run{For: time.Minute},
	}

	for range 12 {
		var step scenario.Step
		switch m := p.of(s.machines); r.intN(13) {
		case 0, 1:
			step = do(manager.RunCommand{Command: "long"})
		case 2:
			step = scenario.Break{Fault: fault.Partition{Machine: m}}
		case 3:
			step = scenario.Break{Fault: p.fault()}
		case 4, 5:
			step = scenario.Break{Fault: fault.Heal{}}
		case 6, 7:
			step = scenario.Load{Of: "@" + p.of(s.software), Name: "errors", Value: float64(r.intN(2))}
		case 8:
			step = do(manager.SetRule{Do: []manager.RuleControl{
				manager.Freeze, manager.Thaw, manager.Hold,
				manager.Release,
			}[r.intN(4)]})
		case 9:
			step = do(manager.SetRule{Name: fmt.Sprint("r", r.intN(randomRules)), Do: manager.RuleControl(r.intN(2))})
		case 10, 11:
			scripts = edited(r, s, scripts)
			step = do(manager.SetScripts{Scripts: scripts})
		default:
			step = do(p.op())
		}

		steps = append(steps, step, scenario.Run{For: r.durationBetween(time.Second, 3*time.Minute)})
	}

	return steps
}

func causesTrial(t *testing.T, n uint64) *trial {
	tr := newTrial(t, n, true, func(w *World) []property.Broken {
		w.Run(w.Now() + 10*time.Minute)
		return nil
	})

	r := newRNG(n, "causes", "")
	tr.app.Scripts = randomScripts(&r, tr.sketch)
	tr.steps = plotCauses(&r, tr.sketch, tr.app.Scripts)

	return tr
}

// The queue of commands and their causes are stored: each replay has the state of the manager that was killed.
func TestManagerDiesWithQueuedCommands(t *testing.T) {
	t.Parallel()
	for _, n := range fewSeeds(t) {
		tr := causesTrial(t, n)
		tr.begin = func(w *World) { (&undying{deaths: 0.02}).install(w) }
		if !tr.run(t) {
			t.Fatalf("%+v", tr.app.Scripts)
		}
	}
}

// RUL-30, RUL-31: with random models, rules, faults, freezes and edits, no command or repair begins after its cause has
// ended, and no silent machine is replaced before its delay.
func TestNoCommandWithoutItsCause(t *testing.T) {
	t.Parallel()

	counts := map[string]int{}
	for _, n := range seed.List(t, max(len(seeds(t))/2, 1)) {
		tr := causesTrial(t, n)
		tr.begin = func(w *World) { new(witness).install(w, tr.app.Scripts, counts) }
		if !tr.run(t) {
			t.Fatalf("%+v", tr.app.Scripts)
		}
	}

	for _, what := range []string{
		"skipped", "rule @repair", "rule note", "rule restart", "rule grow",
		"schedule note",
	} {
		if counts[what] == 0 && *stories > 1 {
			t.Errorf("no story has %q: %v", what, counts)
		}
	}

	t.Log(counts)
}
