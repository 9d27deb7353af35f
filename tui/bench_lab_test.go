package tui

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/session"
)

// Bench is a lab for tests. Its machines are simulated, and each call returns when the simulation is idle.
type Bench struct {
	*session.Session
	Log      live.Log
	Refuses  error              // the result of each piece of work
	Left     string             // how the lab ended
	Uses     string             // a use of this host that is not trusted yet
	Changed  []live.Drift       // by others
	Choices  []string           // what was done about it
	Good     *model.Application // the last good version; nil for none
	Done     []string           // the operations and faults that reached it
	Silent   bool               // its manager does not answer
	Slow     bool               // nothing has happened yet when a plan was accepted
	Planning func()             // is called while a plan is made
	During   func()             // is called while a plan is applied
	Applying context.Context    // of the last plan
	Fails    error              // the result of applying a plan
	First    string             // the steps of a new lab, one a line; "" for one that creates everything

	text     *model.Application // the newest one
	Outdated []string           // instances that a reload restarts
	Same     bool               // it has the saved files
	Kept     []api.Release
	Reloads  int              // how many were planned
	Alter    func(*live.View) // changes each view

	Environment string         // "" on this host
	Question    *live.Question // of its server
	Names       []string       // that came with each operation, fault, plan and removal
	typed       string

	Restart func(context.Context, func(i18n.Text)) (live.Lab, error) // of its plans
}

func (b *Bench) rest() {
	for b.Awake() {
		b.Advance(time.Second)
	}
}

// Do requests an operation and waits until the simulation is idle.
func (b *Bench) Do(op manager.Op) {
	b.Done = append(b.Done, scenario.Words(op))
	b.Names = append(b.Names, b.typed)
	b.Session.Do(op)
	b.rest()
}

// Break injects a fault and waits until the simulation is idle.
func (b *Bench) Break(f fault.Fault) error {
	b.Done = append(b.Done, f.Fault())
	b.Names = append(b.Names, b.typed)
	err := b.Session.Break(f)
	b.rest()
	return err
}

// View returns a view that looks like that of a lab.
func (b *Bench) View() *live.View {
	v := *b.Session.View()
	v.Place = "LAB"
	v.Pace = ""
	v.Real = true
	v.Log = &b.Log
	v.Printed = b.Log.End()
	v.Silent = b.Silent
	v.Question = b.Question

	if b.Alter != nil {
		v.Statuses = slices.Clone(v.Statuses)
		b.Alter(&v)
	}

	return &v
}

// BusyPort is a first plan that needs a free port.
const BusyPort = "refused: port 8080 is in use"

// Propose adds a step if the lab is new.
func (b *Bench) Propose(want *model.Application) func(context.Context) (live.Plan, error) {
	find := b.Session.Propose(want)
	return func(ctx context.Context) (live.Plan, error) {
		if b.Planning != nil {
			b.Planning()
		}

		p, _ := find(ctx)
		if len(b.View().Reasons) == 0 {
			p.Steps = append(p.Steps, PlanLines(strings.Split(cmp.Or(b.First, firstFakeStep),
				"\n")...)...)
			p.Doable++
		}

		p.Untrusted = b.Uses != "" && len(p.Steps) > 0
		if p.Untrusted {
			p.Steps = append(PlanLines(b.Uses), p.Steps...)
		}

		p.Restart = b.Restart

		if b.First == BusyPort {
			free := p
			free.Steps = PlanLines("+ create everything  new", "/front gets port 8081")
			p.Doable = 0
			p.WithFreePorts = func(context.Context) (live.Plan, error) { return free, nil }
		}

		return b.withName(p), b.Refuses
	}
}

// Compare notes the newest text.
func (b *Bench) Compare(want *model.Application) {
	b.text = want
	b.Session.Compare(want)
}

// ProposeReload returns the plan to the saved files, with a step for each instance of Outdated.
func (b *Bench) ProposeReload(ctx context.Context) (live.Plan, error) {
	b.Reloads++
	p, err := b.Propose(b.text)(ctx)
	for _, path := range b.Outdated {
		p.Steps = append(p.Steps, planline.Preparationf("restart %s", path))
		p.Doable++
	}

	return p, err
}

// Reload applies the plan of ProposeReload, unless it needs a dialog.
func (b *Bench) Reload(ctx context.Context, force bool, progress func(i18n.Text)) (live.Plan, bool, error) {
	p, err := b.ProposeReload(ctx)
	if b.Same && !force {
		return live.Plan{}, false, err
	}
	if err != nil || p.Doable == 0 || p.Conflict || p.Untrusted || p.Undeploys || p.Restart != nil {
		return p, false, err
	}

	return p, true, b.Accept(p)(ctx, progress)
}

// IsBehind reports whether the test has named outdated instances.
func (b *Bench) IsBehind(context.Context) bool { return len(b.Outdated) > 0 }

// Releases returns those of the test.
func (b *Bench) Releases(context.Context) ([]api.Release, error) { return b.Kept, nil }

// Diff returns a long line with the number of the release.
func (b *Bench) Diff(_ context.Context, release int) (api.Diff, error) {
	line := fmt.Sprintf("+line of %d%sits end\n", release, strings.Repeat(" ", 90))
	return api.Diff{From: 1, To: release, Files: []api.FileDiff{{Path: "app.py", Hunks: line}}}, nil
}

// ProposeBack returns the plan to the last good version.
func (b *Bench) ProposeBack(ctx context.Context, release int) (live.Plan, error) {
	if b.Good == nil {
		return live.Plan{}, i18n.Errorf("there is no earlier successful release to roll back to")
	}

	p, err := b.Session.Propose(b.Good)(ctx)
	p.Back = true
	p.Release = release

	return b.withName(p), err
}

// withName asks for the name of the environment where a server does.
func (b *Bench) withName(p live.Plan) live.Plan {
	if p.Undeploys {
		p.Confirm = b.Environment
	}
	return p
}

// Confirm stores the name for the next requests.
func (b *Bench) Confirm(typed string) { b.typed = typed }

// Accept applies the plan, starts everything and adds lines to the log.
func (b *Bench) Accept(p live.Plan) live.Work {
	return func(ctx context.Context, progress func(i18n.Text)) error {
		b.Names = append(b.Names, api.CallerOf(ctx).Confirmed)
		b.Uses = ""
		progress(i18n.Raw("doing it: " + strings.Repeat("a long step, ", 10)))
		b.Applying = ctx

		if b.During != nil {
			b.During()
		}

		if b.Fails != nil {
			return b.Fails
		}

		b.Session.Accept(p)

		if b.Slow {
			return nil
		}

		if _, over, _ := b.Applied(); !over {
			b.rest()
		}

		b.Do(manager.DeployAndStart{})
		b.Log.Add(live.Line{Path: "/back/mysql", Source: "start", Text: "ready for connections"})
		b.Log.Add(live.Line{Path: "/front/haproxy", Source: "update", Text: "cannot reload", Bad: true})

		return b.Refuses
	}
}

// News returns nil, because tests send the notices themselves.
func (b *Bench) News() <-chan struct{} { return nil }

// Console returns a link with the code CODE.
func (b *Bench) Console(_ context.Context, page api.ConsolePage) (string, error) {
	return page.URL(api.Credential{Secret: "CODE"}), nil
}

// Shell returns a command that contains the name of the machine.
func (b *Bench) Shell(machine string) (*exec.Cmd, error) {
	return exec.Command("sh", "-c", machine), nil
}

// Externals returns one application that is bound and one that is not.
func (b *Bench) Externals(context.Context) ([]live.External, error) {
	return []live.External{{Prefix: "Lamp", Bound: []string{"one"}, Others: []string{"two"}}}, b.Refuses
}

// Drifts returns what others changed.
func (b *Bench) Drifts(context.Context) ([]live.Drift, error) { return b.Changed, b.Refuses }

// Resolve records what was done about a change, which is gone then.
func (b *Bench) Resolve(d live.Drift, choice string) live.Work {
	return func(context.Context, func(i18n.Text)) error {
		b.Choices = append(b.Choices, choice+" "+d.Path)
		b.Changed = slices.DeleteFunc(slices.Clone(b.Changed), func(o live.Drift) bool { return o.Path == d.Path })
		return b.Refuses
	}
}

// End records that the lab was undeployed.
func (b *Bench) End() live.Work {
	b.Names = append(b.Names, b.typed)
	return b.over("taken down")
}

// Leave records that the lab was left running.
func (b *Bench) Leave() live.Work { return b.over("left") }

func (b *Bench) over(how string) live.Work {
	return func(context.Context, func(i18n.Text)) error {
		b.Left = how
		return b.Refuses
	}
}

func (b *Bench) Kind() live.Kind { return live.Deployment }
func (b *Bench) Busy() bool      { return b.View().Moving() }

// PlanLines returns lines of a plan whose kinds follow from their signs.
func PlanLines(texts ...string) (lines []planline.Line) {
	for _, text := range texts {
		l := planline.Notef(i18n.Raw(text))
		switch sign, _, _ := strings.Cut(text, " "); sign {
		case "!":
			l.Kind = planline.Warning
		case "refused:":
			l.Kind = planline.Refusal
		case "+":
			l.Kind = planline.Addition
		case "~":
			l.Kind = planline.Preparation
		case "1", "2", "3":
			l.Kind = planline.Step
		}

		if strings.HasPrefix(text, "machines expire") {
			l.Topic = planline.Expiry
		}

		l.Path = regexp.MustCompile(`\B/\S+`).FindString(text)
		lines = append(lines, l)
	}

	return lines
}

// firstFakeStep is a text of the fake, so it has no translation.
const firstFakeStep = "+ create everything  new"
