package deployment

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
)

// Plan has the steps that bring a deployment to the state of its files. They are data; Apply executes them.
type Plan struct {
	New  bool // nothing is deployed so far: everything is created
	Diff plan.Plan
	// Images are those that must be built or pulled first, as text.
	Images []string
	// Uses are the ways in which the machines use this host. The user must allow them for the folder, see Running.Trust.
	Uses []trust.Use
	// Warnings are the lines for uses of this host that the confirmation of the plan covers.
	Warnings []string

	Expenses *api.Expenses // nil unless machines come from clouds
	Notes    []string      // about new machines, restarts, and other deployments of the application
	Blockers []string      // why they would not work: then nothing is created
	// Unknown are the machines whose agents are not heard. The plan assumes their last known states.
	Unknown []string

	Dir    string  // has the files
	Before api.App // the application that it changes; the zero value if nothing is deployed

	from              *template.Template
	bills             map[string]price.Bill // of the new machines, by path
	name, environment string
	untrusted         []trust.Use
	secrets, unused   []string
	oldAgents         []string        // the machines whose agents are upgraded first
	version           *api.AppVersion // that it returns to; nil for the files of the user
	release           releasePlan
	retargeted        bool // it has other targets than the deployment
	settings          bool // it has other settings than those that the manager reads while it runs
}

// Template returns the files of the plan.
func (c Plan) Template() *template.Template { return c.from }

// Empty reports whether the deployment is up to date.
func (c Plan) Empty() bool { return c.Diff.Empty() }

// Doable returns the number of steps that can be executed, without refused ones.
func (c Plan) Doable() int {
	if c.New {
		steps := len(c.Images)
		for range model.Walk(c.from.App.Instances) {
			steps++
		}
		return steps
	}
	return len(c.Images) + len(c.Diff.Steps)
}

// Lines returns the steps with their reasons, for users.
func (c Plan) Lines() []string {
	lines := make([]string, 0, len(c.Uses)+len(c.Images))
	for _, u := range c.Uses {
		lines = append(lines, u.String())
	}
	lines = append(lines, c.Warnings...)
	for _, i := range c.Images {
		lines = append(lines, "+ "+i)
	}
	if c.New {
		for path, i := range model.Walk(c.from.App.Instances) {
			what := "add instance"
			if c.from.App.Graph.IsMachine(c.from.App.Graph.Component(i.Component)) {
				what = "create machine"
			}
			line := fmt.Sprintf("+ %s %s (%s)  new", what, path, i.Component)
			lines = append(lines, priced(line, c.priceOf(plan.Start, path)))
		}
		return slices.Concat(lines, expenseLines(c.Expenses), c.remarks())
	}
	steps := c.Diff.Lines()
	for n, s := range c.Diff.Steps {
		steps[n] = priced(steps[n], c.priceOf(s.Kind, s.Path))
	}
	return slices.Concat(lines, steps, expenseLines(c.Expenses), c.remarks())
}

// remarks returns the notes and barriers for users.
func (c Plan) remarks() []string {
	lines := slices.Clone(c.Notes)
	for _, why := range c.Blockers {
		lines = append(lines, "refused: "+why)
	}
	return lines
}

// Created returns the instances of a new deployment with their components, parents first.
func (c Plan) Created() iter.Seq2[string, string] {
	return func(yield func(path, component string) bool) {
		if !c.New {
			return
		}
		for path, i := range model.Walk(c.from.App.Instances) {
			if !yield(path, i.Component) {
				return
			}
		}
	}
}

// nameOf returns the name of the application in a folder. The error for an application with severe findings is a *template.Refused.
func nameOf(source string) (string, error) {
	info, err := os.Stat(source)
	if err != nil || !info.IsDir() {
		return "", fmt.Errorf("run %s: there is no such folder", source)
	}
	result, problems := check.Dir(os.DirFS(source), load.Options{})
	if check.Blocked(problems) || !result.HasGraph || result.Recipe {
		return "", &template.Refused{Dir: source, Problems: problems}
	}
	return result.App.Descriptor.Name, nil
}

// makePlan compares a deployment with a template of its files. app is the zero value if nothing is deployed.
func (f *Record) makePlan(
	ctx context.Context, where platform.Provider, t *template.Template, app managerd.App, restart bool,
) (Plan, error) {
	c := Plan{New: app.Name == "", Before: app, from: t, name: f.Name, environment: f.Environment}
	c.Uses = append(hostUses(where, t), f.mailUses()...)
	if app.Damaged != "" {
		return c, fmt.Errorf("up %s: the deployment is damaged (%s); roboconf down removes it", f.Source, app.Damaged)
	}
	c.Unknown = app.SilentMachines()
	if err := f.checkElements(t.App); err != nil {
		return c, err
	}
	w := want(t, restart)
	w.Context, w.FixedHosts = f.context(t.Targets)+f.limitsText(), f.Platform().HostsStay
	c.Diff, c.Warnings = plan.Make(w, app.Have()), f.warnings()
	f.planLimits(&c, app)
	var err error
	has := func(kinds ...plan.Kind) bool {
		return slices.ContainsFunc(c.Diff.Steps, func(s plan.Step) bool { return slices.Contains(kinds, s.Kind) })
	}
	if maker, is := where.(platform.ImageMaker); is && has(plan.Create, plan.Add) {
		c.Images, err = maker.MissingImages(ctx, t)
	}
	if err == nil && has(plan.Create, plan.Add, plan.Start) { // a machine that was undeployed is created again
		var e platform.Estimate
		if estimator, is := where.(platform.Estimator); is {
			exists := func(path string) bool { st, _ := app.Status(path); return st.MachineID != "" }
			e, err = estimator.Estimate(ctx, f.Source, t.App, exists)
		}
		c.Expenses, c.bills = e.Expenses, e.Created
		c.Notes, c.Blockers = f.previewExpiry(time.Now())
		c.Notes, c.Blockers = append(e.Reach.Ways, c.Notes...), append(e.Reach.Blockers, c.Blockers...)
		c.Notes = append(f.volumeNotes(ctx, where, t, app), c.Notes...)
		f.inspect(ctx, where, &c, app)
	}
	c.secrets, c.unused = secretsOf(where, t), f.unusedImages(t)
	c.Notes = slices.Concat(c.Notes, deployNotes(t, c.Diff), c.Diff.Notes(), plan.CopyNotes(t.App, app.Statuses))
	_, upgrades := where.(platform.AgentUpgrader)
	checkAgents(&c, app, upgrades)
	if len(t.App.Instances) == 0 && c.Diff.Destroys() > 0 {
		c.Blockers = append(c.Blockers, api.NoInstances)
	}
	if c.New {
		others, _ := f.OnHost().List() // some may be damaged
		c.Notes = append(c.Notes, f.duplicateNotes(others)...)
	}
	return c, err
}

// context is what the steps of a plan depend on in addition to the application: the deployment, its machines, their targets and prices.
func (f *Record) context(targets []template.Target) string {
	text := fmt.Sprintf("%q %q %q", f.Domain, f.Machines, f.Recipes)
	for _, t := range targets {
		text += fmt.Sprintf(" %q %q %t", t.Component, t.Text, t.Default)
	}
	if f.Environment != "" {
		prices, _ := filesDigest(filepath.Join(f.Source, price.Folder)) // there may be none; expenses reports those that cannot be read
		text += fmt.Sprintf(" %q %x", f.Target, prices)
		for _, p := range target.Each(f.Target) {
			extra, _ := platform.ReadExtra(f.Source, p[target.UserDataExtra]) // inspect reports errors
			text += fmt.Sprintf(" %q", extra)
		}
	}
	return text
}

// want describes a template for the planner.
func want(t *template.Template, restart bool) plan.Want {
	return plan.Want{
		App: t.App, Template: manager.TemplateID(t.ID), Recipes: managerd.RecipesOf(t), Start: true, Resume: true, Restart: restart,
	}
}

// warnings returns the lines that mark an environment whose machines are processes of this host.
func (f *Record) warnings() []string {
	if f.Environment == "" || !f.Platform().SharesHost {
		return nil
	}
	return []string{"! run the recipes on this host, with your rights  handler = local"}
}

// Create creates a new deployment without deploying any of its instances.
func (s *Running) Create(ctx context.Context, c Plan) error {
	if err := s.checkTrust(c); err != nil {
		return err
	}
	if err := errors.Join(s.limit(ctx), s.request(ctx, c.Diff.Steps[0].Op)); err != nil {
		return err
	}
	return s.associate(ctx, c.from)
}

// stuckAfter is how long nothing may happen before instances that are not started count as stuck.
const stuckAfter = 3 * time.Second

// reconnectTimeout is the same while a machine is silent: it may be booting, or its agent may be connecting again.
const reconnectTimeout = 40 * time.Second

// Started waits until every instance is started. If there is no more progress before that, it returns api.ErrStuck; Status has the reasons.
func (s *Running) Started(ctx context.Context) error {
	err := s.await(ctx, allStarted)
	if err == nil {
		s.markStarted()
	}
	return err
}

// await waits until something is so, like Started.
func (s *Running) await(ctx context.Context, so func(managerd.App) bool) error {
	r := stillness{since: time.Now()}
	for {
		version, app := uint64(0), managerd.App{}
		within, cancel := context.WithTimeout(ctx, stuckAfter)
		err := s.manager.Wait(within, s.Name, func(a managerd.App) bool {
			moved := version != 0 && a.Version != version
			version, app = a.Version, s.known(a)
			return moved || so(app)
		})
		cancel()
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case so(app):
			return nil
		case err == nil:
			r.since = time.Now()
		case !errors.Is(err, context.DeadlineExceeded):
			return err
		case !mayProgress(app.Graph, app.Statuses, r.duration(time.Now(), s.manager.Transferred())):
			return api.ErrStuck
		}
	}
}

// stillness measures how long nothing has happened: no change of an instance, no transfer of a file.
type stillness struct {
	since       time.Time
	transferred uint64
}

func (r *stillness) duration(now time.Time, transferred uint64) time.Duration {
	if r.transferred != transferred {
		r.since, r.transferred = now, transferred
	}
	return now.Sub(r.since)
}

// mayProgress reports whether something may still happen after a time without changes.
func mayProgress(g *model.Graph, list []manager.Status, still time.Duration) bool {
	up := map[string]bool{"": true}
	return slices.ContainsFunc(list, func(st manager.Status) bool { // parents come first
		up[st.Path] = st.State == lifecycle.DeployedStarted
		above := up[st.Path[:strings.LastIndexByte(st.Path, '/')]]
		asked := above && st.Failure == nil && (st.State == lifecycle.NotDeployed || st.State == lifecycle.DeployedStopped)
		failed := st.SetupFailed || st.Failure != nil && st.Failure.Operation == manager.StartMachine
		silent := st.Unknown || st.State == lifecycle.Problem && !failed
		return st.State.Transitive() || st.Failure.Retried() || still < reconnectTimeout && (asked || st.Restarting || silent || arriving(g, list, st))
	})
}

// arriving reports whether an instance only waits for imports that started instances export.
func arriving(g *model.Graph, list []manager.Status, st manager.Status) bool {
	if g == nil || st.State != lifecycle.Unresolved || st.Failure != nil {
		return false
	}
	return !slices.ContainsFunc(explain.Why(g, list, st.Path).Reasons, func(r explain.Reason) bool {
		return !slices.ContainsFunc(r.Behind, func(b explain.Reason) bool { return b.Code == explain.OnItsWay })
	})
}

// allStarted reports whether every instance is known to run with the values of the model.
func allStarted(a managerd.App) bool {
	behind := func(st manager.Status) bool {
		return st.Restarting || st.Outdated != "" || st.Unknown || st.UpdateFailed()
	}
	return a.Version != 0 && a.Rollout.State != manager.RolloutRunning &&
		a.All(lifecycle.DeployedStarted) &&
		!slices.ContainsFunc(a.Statuses, behind)
}
