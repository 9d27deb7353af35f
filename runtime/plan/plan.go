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
	Template   manager.TemplateID // template of the application; the zero value when it does not matter
	Graph      *model.Graph       // nil if the application does not exist yet
	Instances  []*model.Instance  // Manager.Instances
	Statuses   []manager.Status   // Manager.Statuses; an instance without a status is not deployed
	Recipes    []manager.Recipe   // Manager.Recipes
	Scripts    []model.Script     // of Manager.Automation
	// Files are the instances in the files before the change. Instances that were never in the files were added while
	// the application ran, so they stay. If Files is nil, all instances that are not in the new files are removed,
	// except those that a rule, a job or a command created.
	Files []*model.Instance
}

// Want describes the new files. The model must not have severe findings.
type Want struct {
	App      *model.Application
	Template manager.TemplateID // template version of the files
	Recipes  []manager.Recipe
	Start    bool // also start new instances if their machine is deployed or new too
	Resume   bool // also start the other instances that are not started, see Unstarted
	Restart  bool // upgrade all components in place, as model.Application.Rollout does
	// Sources has the source folders of components, as users call them. Reasons name files by them.
	Sources map[string]string
	// AtOnce stops all that changes, then upgrades and starts it. It ignores "at least" and the strategies.
	AtOnce bool
	// Back means that the files are those of an earlier release. There are no stages, and jobs that ran stay new.
	Back bool
	// Live means that a saved file causes the plan, which then follows only "roll", and "at least" where it can.
	Live bool
	// FixedHosts means that machines come from a list, so a new one may need the host of one that is removed.
	FixedHosts bool
	// Replace has the machines that differ from the files in what only a new one can get, by path.
	Replace map[string]Replacement
	// Overlap says which machines of images get a temporary copy first, by path.
	Overlap map[string]Overlap
	// Snapshots has the folders that the trial copy of a machine must not share with it, by the path of the machine.
	Snapshots map[string][]string
	// Revisions are for the instances that are not in the files. Those of App have theirs in their data.
	Revisions Revisions
	// First are the paths of removed or replaced machines that must end before anything starts, because another one
	// gets their port or their volume.
	First []string
	// Context identifies the application, and contains what the caller uses to execute the steps, such as targets.
	// Plans with different contexts have different digests.
	Context string

	phased bool // the plan gets Phases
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
	// tell which files of a running instance change; they are used by its next recipe, and there is no operation
	Files
	Upgrade // change the template version of the application (MG-16)
	Add     // add an instance and everything below it
	Start   // start an instance that was started before, or is new
	Values  // change the overrides of an instance that stays
	Restart // stop an instance and the software on it, then start them again; nothing is undeployed
	Reload  // bring templates or synced files to an instance that keeps running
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
	Number  int   // from 1
	After   []int // numbers of the steps that must have had their effect
	Kind    Kind
	Path    string    // of the instance; "" for the application
	Detail  i18n.Text // more text for users, such as the new name or the files
	Reason  i18n.Text
	Destroy bool       // the step ends something that runs, so it is counted separately (TG-131)
	Gate    bool       // the step has its effect when the instance and everything below it is started; a Stop, stopped
	Op      manager.Op // the operation for the manager; nil for none
	// Changed are the variables that a Restart changes, as far as they are known.
	Changed []Variable
	// Upgrade is what a Restart or a Reload does to an instance that keeps its version; UpToDate for others.
	Upgrade message.Upgrade

	noReturn   i18n.Text // see Phase
	scripts    []string  // the files that a step of the kind Scripts changes
	deployOnly bool      // a step of the kind Start leaves its instance stopped
}

// Variable names a variable of the instances of a component.
type Variable struct{ Component, Name string }

// Refusal is a change that is not possible in the current state of the application. Kind is that of the step that would
// do it.
type Refusal struct {
	Kind         Kind
	Path         string
	Text, Reason i18n.Text
	Ports        bool // the change includes the published ports of a machine
	// Settings is set if the change needs another machine.
	Settings bool
}

// Change says what cannot be done, and to which instance.
func (r Refusal) Change() i18n.Text { return i18n.Join(" ", r.Text, i18n.Raw(r.Path)) }

// Plan contains the steps for a change. The zero value means that nothing changed.
type Plan struct {
	Steps   []Step
	Refused []Refusal
	// paths of instances that are not in the files, because they were added while the application ran
	Kept      []string
	Unchanged int // number of instances that no step concerns
	// Outdated are the paths of the started instances that keep an earlier recipe, because they are not upgraded in
	// place.
	Outdated []string
	// Replaced are the paths of the deployed instances that are undeployed only because their values changed.
	Replaced []string

	// Machines are the paths of those in Want.Replace that the steps replace.
	Machines []string

	// Phases divide the steps for a rollout file with lines, for Want.AtOnce and for Want.Replace. Other plans are
	// shown step by step.
	Phases []Phase
	// Invariants are the written ones of a plan with Phases, without percentages. Their ages are those of
	// manager.Status.
	Invariants []rollout.Line
	// Conflict is set if no order was found. There are no steps then.
	Conflict *Conflict
	// Surge has the temporary machines: by the path of each, the path of the machine in the files that it copies.
	Surge map[string]string

	warnings []i18n.Text // where the order does not do what a line suggests
	inPlace  bool        // see manager.Rollout
	order    *manager.Order
	context  string // see Want
}

// Empty reports whether there are no steps, no refusals and no conflict.
func (p Plan) Empty() bool { return len(p.Steps) == 0 && len(p.Refused) == 0 && p.Conflict == nil }

// Ordered reports whether a search has ordered the steps.
func (p Plan) Ordered() bool { return p.order != nil }

// Destroys returns the number of steps that end something that runs.
func (p Plan) Destroys() int {
	n := 0
	for _, s := range p.Steps {
		if s.Destroy {
			n++
		}
	}
	return n
}

// Rollout returns the operation that executes the steps. A first plan has none: its application must be created.
func (p Plan) Rollout() manager.Rollout {
	r := manager.Rollout{Steps: make([]manager.RolloutStep, len(p.Steps)), InPlace: p.inPlace, Order: p.order}
	for k, s := range p.Steps {
		r.Steps[k] = manager.RolloutStep{
			Op:           s.Op,
			After:        s.After,
			Gate:         s.Gate,
			NoReturn:     s.noReturn.String(),
			NoReturnText: s.noReturn,
		}
	}

	return r
}

// Notes returns what a plan loses or leaves outdated because the application has no rollout file, and its point of no
// return.
func (p Plan) Notes() (notes []planline.Line) {
	if len(p.Replaced) > 0 {
		notes = append(notes, planline.Warningf(
			"the undeploy recipe may delete the data of %s; with the file %s, changed values are applied in place",
			someInstances(p.Replaced), model.RolloutFile))
	}

	if len(p.Outdated) > 0 {
		notes = append(notes, planline.Warningf(
			"outdated after this: %s; --restart upgrades in place, and so does an empty file %s",
			someInstances(p.Outdated), model.RolloutFile))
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

// Lines returns the plan as a table: number, the steps that it waits for, step, reason. Phases replace the steps.
func (p Plan) Lines() []planline.Line {
	lines := p.phaseLines()
	row := func(kind planline.Kind, path string, columns ...i18n.Text) {
		lines = append(lines, planline.Line{Kind: kind, Path: path, Columns: [4]i18n.Text(columns)})
	}
	for _, s := range p.Steps {
		if p.Phases == nil {
			row(planline.Step, s.Path, i18n.Raw(strconv.Itoa(s.Number)), s.after(), s.what(i18n.Raw(s.Path)), s.Reason)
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

// what says what a step does to some instances.
func (s Step) what(paths i18n.Text) i18n.Text {
	if s.deployOnly {
		return i18n.Textf("start %s without starting it", paths)
	}
	return i18n.Join(" ", s.Kind.Words(), paths, s.Detail)
}

// after returns the steps that a step waits for: "after 2 and 3", "after 1 to 5"; "" for none.
func (s Step) after() i18n.Text {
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
