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

// Plan holds the steps that bring a deployment to the state that its files describe. The steps are plain data, and
// Apply executes them.
type Plan struct {
	New  bool // Nothing is deployed yet, so everything is created.
	Diff plan.Plan
	// Images describes the images that must be built or pulled first.
	Images []i18n.Text
	// Uses are the ways in which the machines use this host. The user must allow them for the folder, see
	// Running.Trust.
	Uses []trust.Use
	// Warnings describe uses of this host that the user allows by confirming the plan.
	Warnings []i18n.Text

	Expenses *api.Expenses   // nil unless machines come from clouds
	Notes    []planline.Line // about new machines, restarts, and other deployments of the application
	// Blockers are the reasons why the plan cannot work. If there are any, nothing is created.
	Blockers []i18n.Text
	// Unknown lists the machines whose agents are silent. The plan assumes their last known states.
	Unknown []string

	Dir    string  // the folder that contains the planned files
	Before api.App // the application before the plan, or the zero value if nothing is deployed

	// files is the template that the plan deploys.
	files       *template.Template
	sharesPorts bool // see target.ReplicaSupport
	sharesNames bool // like sharesPorts
	// deployedFiles is files with the names under which replicas are already deployed, plus the temporary machines of
	// the rollout.
	deployedFiles         *template.Template
	bills                 map[string]price.Bill // the bills of the new machines, by path
	hosts                 map[string]string     // the hosts of the machines, by path
	moves                 []platform.Move       // Loss is empty in the moves of disposable data.
	readdressed           []string              // the machines whose hosts get another address
	losses                map[int]i18n.Text     // see api.Step.Loss, by step number
	priceAdvice           []i18n.Text           // how to obtain missing prices
	timeLeft              time.Duration         // the time until the last machine expires, or 0 for never
	name, environment     string
	untrusted             []trust.Use
	changedValues         []api.ValueChange
	knownWarnings         []planline.Line // the warnings in Notes that the current release also has
	unbilled              bool            // The plan changes an environment, but adds no billed machine.
	secrets, unusedImages []string
	missingSecrets        []string        // the secrets without a value
	missingImages         []api.PlanImage // see api.Plan
	joins                 []string        // see api.Plan
	oldAgents             []string        // the machines whose agents are upgraded first
	version               *api.AppVersion // the release that a rollback returns to, otherwise nil
	release               release.Choice
	selection             selection
	address               siteAddress
	settingsPlan          settingsPlan
	dataLoss              offsite.Loss
	ports                 platform.PortPlan
	volumeCopies          []volumeCopy           // see Running.CopyVolumes
	blockerTopics         map[int]planline.Topic // the topics of Blockers, by index
	fillsVolumes          bool                   // see movesFilesIntoVolumes
	rollsBack             bool                   // see planRollback
	keepsFailure          bool                   // see api.Plan.KeepsFailure
	rollbackWarnings      []i18n.Text            // what the plan cannot undo, if it is a rollback
	setsSite              bool                   // see website.Review.NeedsApply
	retargeted            bool                   // The plan has other targets than the deployment.
	changesSettings       bool                   // The plan changes settings that the manager reads while it runs.
}

// Template returns the files of the plan.
func (c Plan) Template() *template.Template { return c.files }

// Empty reports whether the deployment is up to date.
func (c Plan) Empty() bool { return c.Diff.Empty() }

// Doable returns the number of steps or phases that can be executed, without refused ones.
func (c Plan) Doable() int {
	if c.New {
		return len(c.Images) + len(c.firstSteps())
	}
	return len(c.Images) + cmp.Or(len(c.Diff.Phases), len(c.Diff.Steps))
}

// Lines returns the plan as users read it: first what they must know before they confirm it, then the steps with their
// reasons, then the ports and volumes of the machines, and finally the warnings that they have seen before.
func (c Plan) Lines() (lines []planline.Line) {
	uses, known := c.hostUseLines()
	lines = slices.Concat(c.refusalLines(), uses, c.costLines())

	var ports, volumes []planline.Line
	for _, note := range c.Notes {
		switch {
		case slices.Contains(c.knownWarnings, note):
			known = append(known, note)
		case note.Topic == planline.Port:
			ports = append(ports, note)
		case note.Topic == planline.Volume:
			volumes = append(volumes, note)
		default:
			lines = append(lines, note)
		}
	}

	lines = append(lines, changedValueLines(c.changedValues)...)
	for _, i := range c.Images {
		lines = append(lines, planline.Additionf(i))
	}

	if c.New {
		lines = append(lines, c.firstSteps()...)
	} else {
		lines = append(lines, c.stepLines()...)
	}

	for n, line := range known {
		known[n].Topic = cmp.Or(line.Topic, planline.Detail)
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

// refusalLines returns the lines that say why the plan cannot be applied.
func (c Plan) refusalLines() (lines []planline.Line) {
	var refused []i18n.Text
	if c.Expenses != nil {
		refused = c.Expenses.Refused
	}

	for _, reason := range slices.Concat(refused, c.Blockers) {
		lines = append(lines, planline.Refusalf(reason))
	}

	for n := range c.Blockers {
		lines[len(refused)+n].Topic = c.blockerTopics[n]
	}

	return lines
}

// addBlocker adds a blocker with a topic, by which programs can recognize it.
func (c *Plan) addBlocker(topic planline.Topic, reason i18n.Text) {
	if c.blockerTopics == nil {
		c.blockerTopics = map[int]planline.Topic{}
	}
	c.blockerTopics[len(c.Blockers)] = topic
	c.Blockers = append(c.Blockers, reason)
}

// firstSteps returns the lines for the steps of a new deployment. There is one for each instance or, in an environment,
// one for each machine.
func (c Plan) firstSteps() (lines []planline.Line) {
	graph := c.files.App.Graph
	for path, i := range model.Walk(c.files.App.Instances) {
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
		lines = append(lines, withPrice(line, c.priceOf(plan.Start, path)))
	}

	return lines
}

// softwareOn returns the names of the descendants of an instance, except for nested machines and their descendants.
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

		for path, i := range model.Walk(c.files.App.Instances) {
			if !yield(path, i.Component) {
				return
			}
		}
	}
}

// checkedApplicationName checks the application in a folder and returns its name. The error for an application with
// severe findings is a *template.Refused.
func checkedApplicationName(source string) (string, error) {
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

// makePlan compares a deployment with a template of its files, and returns the plan with all its notes and blockers.
// app is the zero value if nothing is deployed.
func (p *planner) makePlan(
	ctx context.Context, t *template.Template, app managerd.App, files release.Choice,
) (Plan, error) {
	address, originNotes, err := p.findSiteAddress(ctx, t, app, files)
	if err != nil {
		return Plan{}, err
	}

	t, selected, err := p.selectServices(ctx, address.applyTo(t), app, files)
	if err != nil {
		return Plan{}, err
	}

	c := Plan{New: app.Name == "", Before: app, files: t, name: p.Name, environment: p.Environment, selection: selected}
	c.address = address
	c.deployedFiles = asDeployed(t, app)
	c.sharesPorts = p.capabilities.Replicas.SharedPorts
	c.sharesNames = p.capabilities.Replicas.SharedNames
	stored := p.storedSecrets(t.App)
	granted := p.grantedSecretsWith(p.plannedSettingsDir())
	c.Uses = slices.Concat(
		hostUses(p.capabilities.HostUser, t, p.source, granted),
		p.secretUses(stored, granted),
		p.gatedPreferenceUses(p.source),
		sources.Uses(p.source, t.GitSources),
	)

	if app.Damaged != "" {
		return c, i18n.Errorf("up %s: the deployment is damaged (%s); roboconf down removes it", p.source, app.Damaged)
	}

	c.Unknown = app.SilentMachines()

	if err := p.checkTargetElements(t.App); err != nil {
		return c, err
	}

	replaced, err := p.findReplacements(ctx, c.deployedFiles, app, p.wantedRevisions(app, files.Revisions))
	if err != nil {
		return c, err
	}

	selected.keepUntouched(replaced)
	found := p.listWrittenFiles(ctx, app, replaced)
	overlaps := p.planOverlaps(ctx, c, files, replaced, found)
	c.Diff = p.computeSteps(t, app, files, replaced, overlaps, selected.Untouched)
	c.Warnings = p.sharedHostWarnings()
	if c.Diff.Conflict != nil {
		c.Blockers = []i18n.Text{c.Diff.Conflict.Headline()}
		return c, nil
	}

	c.addSurgeMachines()
	settingNotes := planline.Notes(p.planSettings(&c, files))

	has := func(kinds ...plan.Kind) bool {
		return slices.ContainsFunc(c.Diff.Steps, func(s plan.Step) bool { return slices.Contains(kinds, s.Kind) })
	}
	needsImages := has(plan.Create, plan.Add) || c.Diff.Machines != nil
	if maker := p.capabilities.ImageMaker; maker != nil && needsImages {
		c.Images, err = maker.MissingImages(ctx, c.deployedFiles)
	}

	if err == nil && has(plan.Create, plan.Add, plan.Start) { // A start creates a machine that was undeployed.
		err = p.addEstimate(ctx, &c)
		p.planVolumes(ctx, &c)
		p.inspectTargets(ctx, &c, app)
	}

	if len(c.Diff.Steps) == 0 {
		p.blockSecondWriter(ctx, &c)
	}

	if err == nil && c.createsMachines() {
		p.reviewWithCluster(ctx, &c, app)
		err = p.preflight(ctx, &c, files, p.imagesArriveLater(files))
	}

	p.placeMachines(ctx, &c, app, err == nil && has(plan.Create, plan.Add, plan.Start))
	p.checkMoves(&c, files)
	err = cmp.Or(err, p.planSite(ctx, &c, files))
	c.secrets = appendNew(secrets.Needed(p.provider, t, stored), p.alarmSecrets())
	p.planServerData(ctx, &c)
	p.blockWhileLeaving(&c)
	p.addGeneralNotes(&c)
	p.reviewRebuild(&c, files)
	c.Notes = append(c.Notes, p.hostExposureNotes(ctx, &c)...)
	c.Notes = slices.Concat(c.Notes, p.findLosses(ctx, &c, files, found), overlaps.notesFor(c),
		closedPortNotes(c, p.Source), settingNotes, originNotes)
	c.fillsVolumes = p.movesFilesIntoVolumes(c, found)

	return c, err
}

// addEstimate adds to c what its new machines cost, when they expire, and how they reach each other. It overwrites the
// notes and the blockers of c.
func (p *planner) addEstimate(ctx context.Context, c *Plan) (err error) {
	var e platform.Estimate
	if estimator := p.capabilities.Estimator; estimator != nil {
		exists := func(path string) bool {
			st, _ := c.Before.Status(path)
			return st.MachineID != ""
		}
		e, err = estimator.Estimate(ctx, p.plannedSettingsDir(), c.deployedFiles, exists)
	}

	c.Expenses = e.Expenses
	c.bills = e.Created
	c.Notes, c.Blockers = p.previewExpiry(time.Now(), p.plansProtection())
	c.Notes = append(c.Notes, planline.Notes(e.Reach.Ways)...) // These notes follow the price.
	c.Blockers = append(e.Reach.Blockers, c.Blockers...)
	return err
}

// addGeneralNotes adds to c the notes and the blockers that do not depend on new machines.
func (p *planner) addGeneralNotes(c *Plan) {
	t := c.files
	app := c.Before
	c.priceAdvice, c.timeLeft, c.unusedImages = p.priceAdvice(p.provider),
		p.timeLeft(c.New, time.Now()), p.unusedImages(t)
	p.reviewImages(c)
	c.Notes = slices.Concat(c.Notes, templateNotes(t), deployScriptNotes(t, c.Diff), c.Diff.Notes(),
		plan.RenamedReplicaWarnings(t.App, app.Statuses))
	c.Notes = slices.Concat(c.Notes, p.unchangedMachineNotes(c.deployedFiles, app),
		p.surgeNotes(*c), p.replacementNotes(*c), abandonedVolumeNotes(*c))
	c.Notes = append(c.Notes, sourceNotes(t.Findings)...)

	checkAgents(c, app, p.capabilities.AgentUpgrader != nil)

	if len(t.App.Instances) == 0 && c.Diff.Destroys() > 0 {
		c.addBlocker(planline.NoInstances, api.NoInstances)
	}

	c.Blockers = slices.Concat(c.Blockers, p.portBlockers(c.Diff, c.deployedFiles, app))
	c.Notes = append(c.Notes, p.undeployNotes(c.Diff)...)
	if c.New {
		others, _ := p.OnHost().List() // Some records may be damaged.
		c.Notes = append(c.Notes, planline.Notes(p.duplicateNotes(others))...)
		p.addNeighbourNotes(c, others)
	}
}

// computeSteps returns the steps that bring a deployment to the state of its files.
func (p *planner) computeSteps(
	t *template.Template, app managerd.App, files release.Choice, replaced map[string]plan.Replacement,
	overlaps overlapDecisions, untouched []string,
) plan.Plan {
	w := wantedState(t, files.Wanted)
	w.Overlap = overlaps.kinds
	w.Successors = overlaps.successors
	w.Snapshots = overlaps.snapshots
	w.Replace = replaced
	w.Lab = p.Environment == ""
	w.Untouched = untouched
	w.First = p.findHandovers(asDeployed(t, app), app)
	w.Context = p.digestContext(t.Targets) + p.limitsText()
	w.FixedHosts = p.Platform().HostsStay
	w.Revisions = p.wantedRevisions(app, files.Revisions)

	diff := plan.Make(w, deployed.Have(app))
	if files.Resumes && (diff.Conflict != nil || diff.Phases != nil) {
		return plan.Plan{} // The open rollout keeps its own order, stages and machines.
	}

	return diff
}

// asDeployed returns a template whose replicas have the names under which they are deployed, which they keep when their
// count changes.
func asDeployed(t *template.Template, now managerd.App) *template.Template {
	named := *t
	app := *t.App
	named.App = &app
	app.Instances = plan.AsDeployed(app.Instances, now.Statuses)
	return &named
}

// digestContext returns a text with everything besides the application that the steps of a plan depend on: the
// deployment, its machines, their targets and their prices.
func (p *planner) digestContext(targets []template.Target) string {
	domain := p.Domain
	if target.OnOneServer(p.Target) { // Its first plan is made on the host of the user.
		domain = p.Environment
	}

	text := fmt.Sprintf("%q %q %q", domain, p.Machines, p.Recipes)
	for _, t := range targets {
		text += fmt.Sprintf(" %q %q %t", t.Component, withoutOrigins(t.Text), t.Default)
	}

	if p.Environment != "" {
		dir := p.plannedSettingsDir()
		// There may be no prices. addEstimate reports errors.
		prices, _ := release.FilesDigest(filepath.Join(dir, price.Folder))
		text += fmt.Sprintf(" %q %x", p.Target, prices)
		for _, properties := range target.Each(p.Target) {
			extra, _ := platform.ReadExtra(dir, properties[target.UserDataExtra]) // inspectTargets reports errors.
			text += fmt.Sprintf(" %q", extra)
		}
	}

	return text
}

// wantedState converts a template and the options of a request into the input of plan.Make.
func wantedState(t *template.Template, w release.Wanted) plan.Want {
	folders := map[string]string{}
	for component, s := range t.Sources {
		// The project folder contains the model folder.
		folders[component] = "./" + strings.TrimPrefix(s.Dir+"/", "../")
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

// sharedHostWarnings returns a warning if the machines of an environment are processes on the manager's host.
func (p *planner) sharedHostWarnings() []i18n.Text {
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

	if err := errors.Join(s.applySettings(ctx, c), s.sendOperation(ctx, c.Diff.Steps[0].Op)); err != nil {
		return err
	}

	return s.associateTargets(ctx, c)
}
