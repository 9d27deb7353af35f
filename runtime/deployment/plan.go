package deployment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/deployment/secrets"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/plan/deployed"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/sources"
	"github.com/roboconf/workbench/runtime/target"
)

// Plan has the steps that bring a deployment to the state of its files. They are data; Apply executes them.
type Plan struct {
	New  bool // nothing is deployed so far: everything is created
	Diff plan.Plan
	// Images are those that must be built or pulled first, as text.
	Images []i18n.Text
	// Uses are the ways in which the machines use this host. The user must allow them for the folder, see
	// Running.Trust.
	Uses []trust.Use
	// Warnings are the lines for uses of this host that the confirmation of the plan covers.
	Warnings []i18n.Text

	Expenses *api.Expenses   // nil unless machines come from clouds
	Notes    []planline.Line // about new machines, restarts, and other deployments of the application
	Blockers []i18n.Text     // why they would not work: then nothing is created
	// Unknown are the machines whose agents are not heard. The plan assumes their last known states.
	Unknown []string

	Dir    string  // has the files
	Before api.App // the application that it changes; the zero value if nothing is deployed

	from              *template.Template
	named             *template.Template    // from, with the deployed names of its copies, and with surge machines
	bills             map[string]price.Bill // of the new machines, by path
	hosts             map[string]string     // of the machines, by path
	moves             []platform.Move       // without a loss if the data are disposable
	readdressed       []string              // the machines whose hosts get another address
	losses            map[int]i18n.Text     // see api.Step.Loss, by the number of the step
	priceAdvice       []i18n.Text           // how to get the prices that are missing
	left              time.Duration         // until the end of the last machine; 0 for none
	name, environment string
	untrusted         []trust.Use
	values            []api.ValueChange
	known             []planline.Line // the warnings among Notes that the current release has too
	unbilled          bool            // it changes an environment, and orders no machine
	secrets, unused   []string
	missing           []string        // the secrets without a value
	missingImages     []api.PlanImage // see api.Plan
	joins             []string        // see api.Plan
	oldAgents         []string        // the machines whose agents are upgraded first
	version           *api.AppVersion // that it returns to; nil for the files of the user
	release           release.Choice
	settingsPlan      settingsPlan
	dataLoss          offsite.Loss
	ports             platform.PortPlan
	copies            []volumeCopy           // see Running.CopyVolumes
	topics            map[int]planline.Topic // of Blockers, by position
	fillsVolumes      bool                   // see movesFilesIntoVolumes
	rollsBack         bool                   // see planRollback
	rollbackWarnings  []i18n.Text            // what it cannot undo, if it is a rollback
	setsSite          bool                   // see website.Review.NeedsApply
	retargeted        bool                   // it has other targets than the deployment
	settings          bool                   // it has other settings than those that the manager reads while it runs
}

// Template returns the files of the plan.
func (c Plan) Template() *template.Template { return c.from }

// Empty reports whether the deployment is up to date.
func (c Plan) Empty() bool { return c.Diff.Empty() }

// Doable returns the number of steps or phases that can be executed, without refused ones.
func (c Plan) Doable() int {
	if c.New {
		return len(c.Images) + len(c.firstSteps())
	}
	return len(c.Images) + cmp.Or(len(c.Diff.Phases), len(c.Diff.Steps))
}

// Lines returns the plan for users: what they must know before they confirm it, the steps with their reasons, then
// the ports and volumes that machines get, and the warnings that users know.
func (c Plan) Lines() (lines []planline.Line) {
	uses, known := c.useLines()
	lines = slices.Concat(c.refusals(), uses, c.costLines())

	var ports, volumes []planline.Line
	for _, note := range c.Notes {
		switch {
		case slices.Contains(c.known, note):
			known = append(known, note)
		case note.Topic == planline.Port:
			ports = append(ports, note)
		case note.Topic == planline.Volume:
			volumes = append(volumes, note)
		default:
			lines = append(lines, note)
		}
	}

	lines = append(lines, changedValueLines(c.values)...)
	for _, i := range c.Images {
		lines = append(lines, planline.Additionf(i))
	}

	if c.New {
		lines = append(lines, c.firstSteps()...)
	} else {
		lines = append(lines, c.stepLines()...)
	}

	lines = slices.Concat(lines, ports, volumes, known)
	if c.Expenses != nil {
		lines = append(lines, planline.Notes(c.Expenses.Bill.Details())...)
	}

	return lines
}

// hostUses describes how the files use the host of the manager.
func (c Plan) hostUses() (uses []i18n.Text) {
	for _, u := range c.Uses {
		uses = append(uses, u.Words())
	}
	return append(uses, c.Warnings...)
}

// refusals returns the lines that say why no step is done.
func (c Plan) refusals() (lines []planline.Line) {
	var refused []i18n.Text
	if c.Expenses != nil {
		refused = c.Expenses.Refused
	}

	for _, reason := range slices.Concat(refused, c.Blockers) {
		lines = append(lines, planline.Refusalf(reason))
	}

	for n := range c.Blockers {
		lines[len(refused)+n].Topic = c.topics[n]
	}

	return lines
}

// block adds a blocker that programs treat specially.
func (c *Plan) block(topic planline.Topic, reason i18n.Text) {
	if c.topics == nil {
		c.topics = map[int]planline.Topic{}
	}
	c.topics[len(c.Blockers)] = topic
	c.Blockers = append(c.Blockers, reason)
}

// firstSteps returns the steps of a new deployment: one for each instance; in an environment, one for each machine.
func (c Plan) firstSteps() (lines []planline.Line) {
	graph := c.from.App.Graph
	for path, i := range model.Walk(c.from.App.Instances) {
		var what, detail i18n.Text = "create machine %s (%s)", "new"
		switch machine := graph.IsMachine(graph.Component(i.Component)); {
		case !machine && c.environment != "":
			continue
		case !machine:
			what = "add instance %s (%s)"
		case c.environment != "":
			if names := softwareOn(graph, i); names != nil {
				detail = i18n.Textf("with %s", api.Few(names))
			}
		}

		line := planline.Additionf(what, path, i.Component).With(detail).At(path)
		lines = append(lines, priced(line, c.priceOf(plan.Start, path)))
	}

	return lines
}

// softwareOn returns the names of the instances below one, without machines and what is on those.
func softwareOn(g *model.Graph, parent *model.Instance) (names []string) {
	for _, i := range parent.Children {
		if !g.IsMachine(g.Component(i.Component)) {
			names = append(append(names, i.Name), softwareOn(g, i)...)
		}
	}
	return names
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

// nameOf returns the name of the application in a folder. The error for an application with severe findings is a
// *template.Refused.
func nameOf(source string) (string, error) {
	info, err := os.Stat(source)
	if err != nil || !info.IsDir() {
		return "", i18n.Errorf("run %s: there is no such folder", source)
	}

	result, problems := check.Dir(os.DirFS(source), load.Options{})
	if check.Blocked(problems) || !result.HasGraph || result.Recipe {
		return "", &template.Refused{Dir: source, Problems: problems}
	}

	return result.App.Descriptor.Name, nil
}

// makePlan compares a deployment with a template of its files. app is the zero value if nothing is deployed.
func (p *planner) makePlan(
	ctx context.Context, t *template.Template, app managerd.App, files release.Choice,
) (Plan, error) {
	c := Plan{New: app.Name == "", Before: app, from: t, name: p.Name, environment: p.Environment}
	c.named = asDeployed(t, app)
	stored := p.storedSecrets(t.App)
	granted := p.grantedSecretsWith(p.plannedSettingsDir())
	c.Uses = slices.Concat(
		hostUses(p.capabilities.HostUser, t, p.source, granted),
		secrets.Uses(stored, granted...),
		p.mailUses(p.source),
		sources.Uses(p.source, t.GitSources),
	)

	if app.Damaged != "" {
		return c, i18n.Errorf("up %s: the deployment is damaged (%s); roboconf down removes it", p.source, app.Damaged)
	}

	c.Unknown = app.SilentMachines()

	if err := p.checkElements(t.App); err != nil {
		return c, err
	}

	found := writtenFiles{}

	replaced, err := p.replacements(ctx, c.named, app, p.wantedRevisions(app, files.Revisions))
	if err != nil {
		return c, err
	}

	overlaps := p.planOverlaps(ctx, c, files, replaced, found)
	c.Diff, c.Warnings = p.difference(t, app, files, replaced, overlaps), p.warnings()
	if c.Diff.Conflict != nil {
		c.Blockers = []i18n.Text{c.Diff.Conflict.Headline()}
		return c, nil
	}

	c.addSurge()
	settingNotes := planline.Notes(p.planSettings(&c, files))

	has := func(kinds ...plan.Kind) bool {
		return slices.ContainsFunc(c.Diff.Steps, func(s plan.Step) bool { return slices.Contains(kinds, s.Kind) })
	}
	needsImages := has(plan.Create, plan.Add) || c.Diff.Machines != nil
	if maker := p.capabilities.ImageMaker; maker != nil && needsImages {
		c.Images, err = maker.MissingImages(ctx, c.named)
	}

	if err == nil && has(plan.Create, plan.Add, plan.Start) { // a machine that was undeployed is created again
		err = p.estimate(ctx, &c)
		p.planVolumes(ctx, &c)
		p.inspect(ctx, &c, app)
	}

	if len(c.Diff.Steps) == 0 {
		p.planSecondCopy(ctx, &c)
	}

	if err == nil && c.createsMachines() {
		p.review(ctx, &c, app)
		err = p.preflight(ctx, &c, files, p.imagesFollow(files))
	}

	p.place(ctx, &c, app, err == nil && has(plan.Create, plan.Add, plan.Start))
	p.judgeMoves(&c, files)
	err = cmp.Or(err, p.planSite(ctx, &c, files))
	c.secrets = secrets.Needed(p.provider, t, stored)
	p.planServerData(ctx, &c)
	p.annotate(&c)
	c.Notes = append(c.Notes, p.openHostNotes(ctx, &c)...)
	c.Notes = slices.Concat(c.Notes, p.findLosses(ctx, &c, files, found), overlaps.notesFor(c),
		closedPortNotes(c), settingNotes)
	c.fillsVolumes = p.movesFilesIntoVolumes(c, found)

	return c, err
}

// estimate adds to a plan what its new machines cost, when they expire, and how they reach each other.
func (p *planner) estimate(ctx context.Context, c *Plan) (err error) {
	var e platform.Estimate
	if estimator := p.capabilities.Estimator; estimator != nil {
		exists := func(path string) bool {
			st, _ := c.Before.Status(path)
			return st.MachineID != ""
		}
		e, err = estimator.Estimate(ctx, p.plannedSettingsDir(), c.named, exists)
	}

	c.Expenses = e.Expenses
	c.bills = e.Created
	c.Notes, c.Blockers = p.previewExpiry(time.Now(), p.plansProtection())
	c.Notes = append(c.Notes, planline.Notes(e.Reach.Ways)...) // after the price
	c.Blockers = append(e.Reach.Blockers, c.Blockers...)
	return err
}

// annotate adds the notes and the blockers that do not depend on new machines.
func (p *planner) annotate(c *Plan) {
	t := c.from
	app := c.Before
	c.priceAdvice, c.left, c.unused = p.priceAdvice(p.provider), p.timeLeft(c.New, time.Now()), p.unusedImages(t)
	p.reviewImages(c)
	c.Notes = slices.Concat(c.Notes, templateNotes(t), deployNotes(t, c.Diff), c.Diff.Notes(),
		plan.CopyNotes(t.App, app.Statuses))
	c.Notes = slices.Concat(c.Notes, p.keptNotes(c.named, app),
		p.surgeNotes(*c), p.replacementNotes(*c), leftVolumeNotes(*c))
	c.Notes = append(c.Notes, sourceNotes(t.Findings)...)

	checkAgents(c, app, p.capabilities.AgentUpgrader != nil)

	if len(t.App.Instances) == 0 && c.Diff.Destroys() > 0 {
		c.block(planline.NoInstances, api.NoInstances)
	}

	c.Blockers = slices.Concat(c.Blockers, p.portBlockers(c.Diff, c.named, app))
	c.Notes = append(c.Notes, p.undeployNotes(c.Diff)...)
	if c.New {
		others, _ := p.OnHost().List() // some may be damaged
		c.Notes = append(c.Notes, planline.Notes(p.duplicateNotes(others))...)
		p.nameNeighbours(c, others)
	}
}

// difference returns the steps from a deployment to its files.
func (p *planner) difference(
	t *template.Template, app managerd.App, files release.Choice, replaced map[string]plan.Replacement,
	overlaps overlaps,
) plan.Plan {
	w := want(t, files.Wanted)
	w.Overlap = overlaps.kinds
	w.Snapshots = overlaps.snapshots
	w.Replace = replaced
	w.First = p.handovers(asDeployed(t, app), app)
	w.Context = p.context(t.Targets) + p.limitsText()
	w.FixedHosts = p.Platform().HostsStay
	w.Revisions = p.wantedRevisions(app, files.Revisions)

	diff := plan.Make(w, deployed.Have(app))
	if files.Resumes && (diff.Conflict != nil || diff.Phases != nil) {
		return plan.Plan{} // the open rollout keeps its own order, stages and machines
	}

	return diff
}

// asDeployed returns a template whose copies have the names that they keep when their count changes.
func asDeployed(t *template.Template, now managerd.App) *template.Template {
	named := *t
	app := *t.App
	named.App = &app
	app.Instances = plan.AsDeployed(app.Instances, now.Statuses)
	return &named
}

// context is what the steps of a plan depend on in addition to the application: the deployment, its machines, their
// targets and prices.
func (p *planner) context(targets []template.Target) string {
	domain := p.Domain
	if target.OnOneServer(p.Target) { // its first plan is made on the host of the user
		domain = p.Environment
	}

	text := fmt.Sprintf("%q %q %q", domain, p.Machines, p.Recipes)
	for _, t := range targets {
		text += fmt.Sprintf(" %q %q %t", t.Component, t.Text, t.Default)
	}

	if p.Environment != "" {
		dir := p.plannedSettingsDir()
		prices, _ := release.FilesDigest(filepath.Join(dir, price.Folder)) // there may be none; expenses reports errors
		text += fmt.Sprintf(" %q %x", p.Target, prices)
		for _, properties := range target.Each(p.Target) {
			extra, _ := platform.ReadExtra(dir, properties[target.UserDataExtra]) // inspect reports errors
			text += fmt.Sprintf(" %q", extra)
		}
	}

	return text
}

// want describes a template for the planner.
func want(t *template.Template, w release.Wanted) plan.Want {
	folders := map[string]string{}
	for component, s := range t.Sources {
		folders[component] = "./" + strings.TrimPrefix(s.Dir+"/", "../") // the project is around its model
	}

	return plan.Want{
		App:      t.App,
		Template: manager.TemplateID(t.ID),
		Recipes:  managerd.RecipesOf(t),
		Start:    true,
		Resume:   true,
		Restart:  w.Restart,
		AtOnce:   w.AtOnce,
		Back:     w.Back,
		Live:     w.Live,
		Sources:  folders,
	}
}

// warnings returns the lines that mark an environment whose machines are processes of this host.
func (p *planner) warnings() []i18n.Text {
	if p.Environment == "" || !p.Platform().SharesHost {
		return nil
	}

	return []i18n.Text{
		i18n.Textf("%s  %s",
			i18n.Text("run the recipes on the host of the manager, with its rights"), "handler = local"),
	}
}

// Create creates a new deployment without deploying any of its instances.
func (s *Running) Create(ctx context.Context, c Plan) error {
	if err := s.checkTrust(c); err != nil {
		return err
	}

	if err := errors.Join(s.applySettings(ctx, c), s.request(ctx, c.Diff.Steps[0].Op)); err != nil {
		return err
	}

	return s.associate(ctx, c)
}
