// Package plan computes the steps that apply changed files to a running application.
//
// Each step has a reason and is plain data, so users can see the plan before it is executed. The code that executes
// the steps makes no decisions.
package plan

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// Have describes the application as known to the manager.
type Have struct {
	Descriptor model.Descriptor
	// Template is the template of the application, or the zero value if it does not matter.
	Template manager.TemplateID
	// Graph is nil if the application does not exist yet.
	Graph *model.Graph
	// Instances is the result of Manager.Instances.
	Instances []*model.Instance
	// Statuses is the result of Manager.Statuses. An instance without a status is not deployed.
	Statuses []manager.Status
	// Recipes is the result of Manager.Recipes.
	Recipes []manager.Recipe
	// Scripts are the scripts of Manager.Automation.
	Scripts []model.Script
	// Files are the instances in the files before the change. Instances that were never in the files were added while
	// the application ran, so they stay. If Files is nil, all instances that are not in the new files are removed,
	// except those that a rule, a job or a command created.
	Files []*model.Instance
}

// Want describes the new files. The model must not have severe findings.
type Want struct {
	App *model.Application
	// Template is the template version of the files.
	Template manager.TemplateID
	Recipes  []manager.Recipe
	// Start also starts the new instances whose machine is deployed or is new too.
	Start bool
	// Resume also starts the existing instances that are not started. See Unstarted.
	Resume bool
	// Restart upgrades all components in place, as model.Application.Rollout does.
	Restart bool
	// Sources has the source folder of each component, as the user calls it. The reasons of steps use it to name files.
	Sources map[string]string
	// AtOnce stops everything that changes, then upgrades and starts it. It ignores "at least" and the strategies.
	AtOnce bool
	// Back means that the plan is a rollback to the files of an earlier release. There are no stages, and jobs that
	// have run stay new.
	Back bool
	// Live means that a saved file causes the plan. The plan then follows only "roll", and "at least" where it can.
	Live bool
	// Lab means that a service that is not ready before the plan does not hold back the steps of other services.
	Lab bool
	// FixedHosts means that machines come from a list of hosts, so a new machine may need the host of a removed
	// machine.
	FixedHosts bool
	// Replace has, by path, the machines that differ from the files in settings that only a new machine can get.
	Replace map[string]Replacement
	// Untouched lists the paths of the machines on which nothing is started, restarted or upgraded. They may be new.
	Untouched []string
	// Overlap says, by path, which machines of images get a temporary replica first.
	Overlap map[string]Overlap
	// Successors has the paths of the machines that may take over the container of their temporary replica, so that
	// the new version starts only once.
	Successors map[string]bool
	// Snapshots has, by the path of a machine, the folders that its trial replica must not share with it.
	Snapshots map[string][]string
	// Revisions has the revisions of secrets for the instances that are not in the files. The instances of App have
	// their revisions in their data.
	Revisions Revisions
	// First lists the paths of the removed or replaced machines that must stop before anything starts, because another
	// machine gets their port or their volume.
	First []string
	// Context identifies the application, and contains what the caller uses to execute the steps, such as targets.
	// Plans with different contexts have different digests.
	Context string

	// phased is true if the plan gets Phases.
	phased bool
}

// Kind is the kind of a step.
type Kind uint8

// The kinds. Their numbers are part of digests.
const (
	Create   Kind = iota // create the application with all its instances
	Describe             // change the description of the application
	Undeploy             // undeploy an instance and everything below it; a machine is destroyed
	Remove               // remove an undeployed instance and everything below it
	Rename               // rename an instance that is not deployed
	Graph                // change the graph
	Recipes              // change the files of recipes
	Scripts              // change commands, rules, jobs and probes
	// report which files of a running instance change; its next recipe uses them, and the step has no operation
	Files
	Upgrade // change the template version of the application (MG-16)
	Add     // add an instance and everything below it
	Start   // start an instance that was started before, or is new
	Values  // change the overrides of an instance that stays
	Restart // stop an instance and the software on it, then start them again; nothing is undeployed
	Reload  // update the templates or synced files of an instance that keeps running
	Stop    // stop an instance, which a later step starts again or removes
	Weigh   // set the weight of the old or the new instances of a type
	Watch   // wait at a gate
)

// kinds has the name of each kind in the API, and its text for users.
var kinds = [...]struct {
	name  string
	words i18n.Text
}{
	Create:   {"create application", "[[step]]create application"},
	Describe: {"change description", "[[step]]change description"},
	Undeploy: {"undeploy", "[[step]]undeploy"},
	Remove:   {"remove instance", "[[step]]remove instance"},
	Rename:   {"rename instance", "[[step]]rename instance"},
	Graph:    {"change graph", "[[step]]change graph"},
	Recipes:  {"change recipes", "[[step]]change recipes"},
	Scripts:  {"change commands and rules", "[[step]]change commands and rules"},
	Files:    {"update files", "[[step]]update files"},
	Upgrade:  {"move to", "[[step]]move to"},
	Add:      {"add instance", "[[step]]add instance"},
	Start:    {"start", "[[step]]start"},
	Values:   {"change values", "[[step]]change values"},
	Restart:  {"restart", "[[step]]restart"},
	Reload:   {"reload", "[[step]]reload"},
	Stop:     {"stop", "[[step]]stop"},
	Weigh:    {"set weight", "[[step]]set weight"},
	Watch:    {"watch", "[[step]]watch"},
}

// String returns the name of the kind, for programs.
func (k Kind) String() string { return kinds[k].name }

// Words returns the kind for users.
func (k Kind) Words() i18n.Text { return kinds[k].words }

// Step is a step of a plan.
type Step struct {
	// Number is the position of the step in the plan, starting at 1.
	Number int
	// After has the numbers of the steps that must have had their effect before this step begins.
	After []int
	Kind  Kind
	// Path is the path of the instance, or "" for the application.
	Path string
	// Detail is additional text for users, such as the new name or the files.
	Detail i18n.Text
	Reason i18n.Text
	// Destroy is true if the step stops something that runs. Such steps are counted separately (TG-131).
	Destroy bool
	// Gate means that the step has its effect only when the instance and everything below it is started or, for a Stop,
	// stopped.
	Gate bool
	// MayFail means that later steps begin even if the instance does not become ready. See Want.Lab.
	MayFail bool
	// Op is the operation for the manager, or nil if there is none.
	Op manager.Op
	// Changed are the variables that a Restart changes, as far as they are known.
	Changed []Variable
	// Upgrade is what a Restart or a Reload does to an instance that keeps its version until then. It is UpToDate for
	// other instances.
	Upgrade message.Upgrade

	// noReturn is Phase.NoReturn, on the first step of that phase.
	noReturn i18n.Text
	// scripts lists the files that a Scripts step changes.
	scripts []string
	// deployOnly is true if a Start step only deploys its instance and leaves it stopped.
	deployOnly bool
}

// Variable names a variable of the instances of a component.
type Variable struct{ Component, Name string }

// Refusal is a change that is not possible in the current state of the application. Kind is the kind of the step that
// would make the change.
type Refusal struct {
	Kind         Kind
	Path         string
	Text, Reason i18n.Text
	// Ports is set if the change includes the published ports of a machine.
	Ports bool
	// Settings is set if the change needs a new machine.
	Settings bool
}

// Change says what cannot be done, and to which instance.
func (r Refusal) Change() i18n.Text { return i18n.Join(" ", r.Text, i18n.Raw(r.Path)) }

// Plan contains the steps for a change. The zero value means that nothing changed.
type Plan struct {
	Steps   []Step
	Refused []Refusal
	// Kept lists the paths of the instances that stay although they are not in the files, because they were added while
	// the application ran.
	Kept []string
	// Unchanged is the number of instances that no step affects.
	Unchanged int
	// Outdated are the paths of the started instances that keep an earlier recipe, because they are not upgraded in
	// place.
	Outdated []string
	// Replaced are the paths of the deployed instances that are undeployed only because their values changed.
	Replaced []string
	// KeepsData are the paths of the instances that are undeployed while their data stay in use, because a single server
	// joins a cluster or leaves it.
	KeepsData []string

	// Machines are the paths of the machines in Want.Replace that the steps replace.
	Machines []string

	// Phases divide the steps for a rollout file with lines, for Want.AtOnce and for Want.Replace. Other plans are
	// shown step by step.
	Phases []Phase
	// Invariants are the written invariants of a plan with Phases, with percentages resolved. Old and new mean the same
	// in them as in manager.Status.
	Invariants []rollout.Line
	// Conflict is set if no order was found. There are no steps then.
	Conflict *Conflict
	// Surge maps the path of each temporary machine to the path of the machine in the files that it replicates.
	Surge map[string]string

	// warnings point out where the order does not do what a line suggests.
	warnings []i18n.Text
	// inPlace becomes InPlace of the manager.Rollout.
	inPlace bool
	order   *manager.Order
	// context is Want.Context.
	context string
}

// Empty reports whether there are no steps, no refusals and no conflict.
func (p Plan) Empty() bool { return len(p.Steps) == 0 && len(p.Refused) == 0 && p.Conflict == nil }

// Ordered reports whether a search has ordered the steps.
func (p Plan) Ordered() bool { return p.order != nil }

// Destroys returns the number of steps that stop something that runs.
func (p Plan) Destroys() int {
	n := 0
	for _, s := range p.Steps {
		if s.Destroy {
			n++
		}
	}
	return n
}

// Rollout returns the operation that executes the steps. It does not apply to the first plan of an application, which
// must create the application.
func (p Plan) Rollout() manager.Rollout {
	r := manager.Rollout{Steps: make([]manager.RolloutStep, len(p.Steps)), InPlace: p.inPlace, Order: p.order}
	for k, s := range p.Steps {
		r.Steps[k] = manager.RolloutStep{
			Op:           s.Op,
			After:        s.After,
			Gate:         s.Gate,
			MayFail:      s.MayFail,
			NoReturn:     s.noReturn.String(),
			NoReturnText: s.noReturn,
		}
	}

	return r
}

// Notes returns the warnings of a plan. They say what it loses or leaves outdated because the application has no
// rollout file, and where its point of no return is.
func (p Plan) Notes() (notes []planline.Line) {
	if len(p.Replaced) > 0 {
		notes = append(notes, planline.Warningf(
			"the undeploy recipe may delete the data of %s; with the file %s, changed values are applied in place",
			listInstances(p.Replaced), model.RolloutFile))
	}

	if len(p.Outdated) > 0 {
		notes = append(notes, planline.Warningf(
			"outdated after this: %s; --restart upgrades in place, and so does an empty file %s",
			listInstances(p.Outdated), model.RolloutFile))
	}

	for _, text := range p.warnings {
		notes = append(notes, planline.Warningf(text))
	}

	for k, phase := range p.Phases {
		if phase.NoReturn != "" {
			notes = append(notes, planline.Warningf("no abort from step %d on: %s", k+1, phase.NoReturn))
		}
	}

	return notes
}

// Lines returns the plan as a table. Each row has the number of a step, the steps that it waits for, its action and its
// reason. If the plan has phases, they are listed instead of the steps.
func (p Plan) Lines() []planline.Line {
	lines := p.phaseLines()
	row := func(kind planline.Kind, path string, columns ...i18n.Text) {
		lines = append(lines, planline.Line{Kind: kind, Path: path, Columns: [4]i18n.Text(columns)})
	}
	for _, s := range p.Steps {
		if p.Phases == nil {
			row(planline.Step, s.Path, i18n.Raw(strconv.Itoa(s.Number)),
				s.describeAfter(), s.describeAction(i18n.Raw(s.Path)), s.Reason)
		}
	}

	for _, r := range p.Refused {
		row(planline.Warning, r.Path, "!", "", i18n.Textf("cannot %s", r.Change()), r.Reason)
	}

	for _, path := range p.Kept {
		const reason = "added while the application ran, not in its files"
		row(planline.Note, path, "=", "", i18n.Textf("keep instance %s", path), reason)
	}

	return planline.Align(lines, i18n.Text.String)
}

// String returns the plan in English, one line for each step.
func (p Plan) String() string { return strings.Join(planline.Strings(p.Lines()), "\n") }

// describeAction says what a step does to the instances in paths.
func (s Step) describeAction(paths i18n.Text) i18n.Text {
	if s.deployOnly {
		return i18n.Textf("start %s without starting it", paths)
	}
	return i18n.Join(" ", s.Kind.Words(), paths, s.Detail)
}

// describeAfter names the steps that a step waits for, such as "after 2 and 3" or "after 1 to 5". It returns "" if
// there are none.
func (s Step) describeAfter() i18n.Text {
	numbers := slices.Compact(slices.Sorted(slices.Values(s.After)))
	last := len(numbers) - 1
	switch {
	case last < 0:
		return ""
	case last == 0:
		return i18n.Textf("after %d", numbers[0])
	case last > 1 && numbers[last]-numbers[0] == last:
		return i18n.Textf("after %d to %d", numbers[0], numbers[last])
	}

	others := make([]string, last)
	for k, n := range numbers[:last] {
		others[k] = strconv.Itoa(n)
	}

	return i18n.Textf("after %s and %d", strings.Join(others, ", "), numbers[last])
}
