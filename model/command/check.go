package command

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
)

// checkInstruction checks a syntactically valid instruction against the simulated application.
func (r *runner) checkInstruction(in *Instruction) {
	switch in.Kind {
	case Associate:
		r.checkAssociate(in)
	case Change:
		r.checkChangeStatus(in)
	case Bulk:
		r.checkBulk(in)
	case Email, Webhook:
		r.checkMessage(in)
	case Create:
		r.checkCreate(in)
	case Replicate:
		r.checkReplicate(in)
	case Rename:
		r.checkRename(in)
	case Write, Append:
		if in.File.Text == "" {
			r.report(diag.CmdMissingTargetFile, in.File)
		}
	case Execute:
		r.checkExecute(in)
	case Wait:
		r.wait(in)
	}
}

// requireInstance returns true if the instance exists. Otherwise it adds a finding, unless the instances are uncertain.
// details is false where the historical platform gives no details with that finding.
func (r *runner) requireInstance(path Part, details bool) bool {
	if r.model.has(path.Text) {
		return true
	}
	if r.instancesUncertain {
		return false
	}

	p := r.report(diag.CmdNoMatchingInstance, path)
	p.On = path.Text

	if details {
		p.Details = []diag.Detail{detail(diag.KindInstance, path.Text)}
	}

	if r.codesOnly {
		return false
	}

	r.paths = near.Among(slices.Clone(r.model.sortedPaths()), r.paths)
	r.addSuggestion(p, path, r.paths.Names(path.Text), r.paths.All())
	return false
}

// isPathTaken reports whether a path certainly belongs to an instance.
func (r *runner) isPathTaken(path string) bool { return !r.instancesUncertain && r.model.has(path) }

// checkAssociate reports an instruction "associate" whose target is missing or unknown, or whose instance does not
// exist or is not a machine.
func (r *runner) checkAssociate(in *Instruction) {
	switch {
	case in.Target.Text == "":
		r.report(diag.CmdInvalidTargetID, in.Target, detail(diag.KindValue, ""))
	case !slices.Contains(r.Targets, in.Target.Text):
		p := r.report(diag.XCmdUnknownTarget, in.Target, detail(diag.KindValue, in.Target.Text))
		r.suggest(p, in.Target, r.Targets)
	}

	if !r.requireInstance(in.Path, true) {
		return
	}

	c := r.Graph.Component(r.model.componentByPath[in.Path.Text])
	if c == nil || !r.Graph.IsMachine(c) {
		r.report(diag.CmdNotAScopedInstance, in.Path)
	}
}

// These are the states of instances: the states that a script can request, the stable states that it cannot request,
// and the transitional states.
var (
	requestableStates   = []string{"NOT_DEPLOYED", "DEPLOYED_STOPPED", "DEPLOYED_STARTED"}
	unrequestableStates = []string{"UNRESOLVED", "WAITING_FOR_ANCESTOR"}
	transitionalStates  = []string{"DEPLOYING", "STARTING", "STOPPING", "UNDEPLOYING", "PROBLEM"}
)

// formalStatusName returns the name of a state for the words of a script (CMD-20).
func formalStatusName(words string) string {
	name := strings.ToUpper(strings.Join(strings.Fields(words), "_"))
	return strings.ReplaceAll(name, "_AND_", "_")
}

func (r *runner) checkChangeStatus(in *Instruction) {
	r.checkStatus(in, requestableStates)
	r.requireInstance(in.Path, false)
}

// checkStatus checks that the state that an instruction names is allowed, and replaces it by its formal name.
func (r *runner) checkStatus(in *Instruction, allowed []string) {
	wanted := formalStatusName(in.Status.Text)
	switch {
	case slices.Contains(allowed, wanted):
	case slices.Contains(unrequestableStates, wanted):
		r.report(diag.XCmdStatusNotRequestable, in.Status, detail(diag.KindValue, wanted))
	case slices.Contains(transitionalStates, wanted):
		r.report(diag.CmdInstableInstanceStatus, in.Status)
	default:
		p := r.report(diag.CmdInvalidInstanceStatus, in.Status, detail(diag.KindValue, in.Status.Text))
		r.suggest(p, in.Status, allowed)
	}

	in.Status.Text = wanted
}

// checkBulk checks the path or component of a bulk instruction, and whether a deletion has to wait.
func (r *runner) checkBulk(in *Instruction) {
	switch {
	case in.Component.Text == "":
		if r.requireInstance(in.Path, true) && in.Verb == "delete" {
			r.checkDeferredDelete(in.Path, r.model.subtree(in.Path.Text))
		}
	case r.Graph.Component(in.Component.Text) == nil:
		r.reportUnknownComponent(in.Component, detail(diag.KindInstance, ""))
	case in.Verb == "delete":
		for _, path := range r.model.instancesOf(in.Component.Text) {
			if r.checkDeferredDelete(in.Component, r.model.subtree(path)) {
				return
			}
		}
	}
}

// checkDeferredDelete adds a finding and returns true if a deletion must wait, because an earlier instruction deploys
// one of the instances (CMD-50).
func (r *runner) checkDeferredDelete(at Part, paths []string) bool {
	for _, p := range paths {
		if r.model.deployed[p] {
			r.report(diag.XCmdDeferredDelete, at, detail(diag.KindInstance, p))
			return true
		}
	}
	return false
}

func (r *runner) reportUnknownComponent(name Part, d diag.Detail) {
	p := r.report(diag.CmdInexistingComponent, name, d)
	p.On = name.Text

	var all []string
	for _, c := range r.Graph.Components() {
		all = append(all, c.Name)
	}

	r.suggest(p, name, all)
}

// checkMessage checks an instruction that sends a message. The list of addresses may be empty, but the text may not
// (CMD-23).
func (r *runner) checkMessage(in *Instruction) {
	if in.Message.Text == "" && !in.usesEmptyValue {
		r.report(diag.CmdEmailNoMessage, in.Message)
	}

	for _, to := range in.To {
		if in.Kind == Email && !isEmailAddress(to.Text) {
			r.report(diag.XCmdInvalidAddress, to, detail(diag.KindValue, to.Text))
		}
	}

	in.To = slices.DeleteFunc(in.To, func(p Part) bool { return p.Text == "" })
}

// isEmailAddress reports whether a text has the form name@host, or Name <name@host> (RFC 5322, section 3.4).
func isEmailAddress(s string) bool {
	if name, rest, named := strings.Cut(s, "<"); named &&
		(!strings.Contains(name, "@") || strings.HasPrefix(name, `"`)) {
		s, named = strings.CutSuffix(rest, ">")
		if !named {
			return false
		}
	}

	name, host, _ := strings.Cut(s, "@")
	for _, part := range []string{name, host} {
		if strings.ContainsAny(part, " \t\r\n@<>\"\\:") || slices.Contains(strings.Split(part, "."), "") {
			return false
		}
	}

	return true
}

// checkCreate reports an instruction "create" whose component is missing or unknown, whose parent is missing or not
// acceptable, or whose name is invalid or taken. It does not create the instance.
func (r *runner) checkCreate(in *Instruction) {
	component := detail(diag.KindComponent, in.Component.Text)
	c := r.Graph.Component(in.Component.Text)
	placed := true // the path of the new instance is known
	switch {
	case in.Component.Text == "":
		r.report(diag.CmdMissingComponentName, in.Component)
	case c == nil:
		r.reportUnknownComponent(in.Component, component)
	case in.Under.Text == "":
		placed = r.Graph.IsRoot(c)
		if !placed {
			r.report(diag.CmdMissingParentInstance, in.Component)
		}
	case r.Graph.IsRoot(c):
		r.report(diag.CmdCannotHaveAnyParent, in.Under, component)
		placed = false
	case !r.requireInstance(in.Under, true):
		placed = false
	default:
		parent := r.Graph.Component(r.model.componentByPath[in.Under.Text])
		if parent == nil || !r.Graph.MayContain(parent, c) {
			r.report(diag.CmdNotAnAcceptableParent, in.Under, component)
			placed = false
		}
	}

	if r.checkInstanceName(in.Name, detail(diag.KindInstance, in.Name.Text)) &&
		placed && r.isPathTaken(in.Under.Text+"/"+in.Name.Text) {
		r.report(diag.CmdConflictingInstanceName, in.Name).On = in.Under.Text + "/" + in.Name.Text
	}
}

// checkInstanceName returns true if the name of a new instance is valid, and adds a finding otherwise.
func (r *runner) checkInstanceName(name Part, details ...diag.Detail) bool {
	switch {
	case name.Text == "":
		r.report(diag.CmdMissingInstanceName, name)
	case !model.IsFlexID(name.Text):
		r.report(diag.CmdInvalidInstanceName, name, details...).On = name.Text
	default:
		return true
	}

	return false
}

func (r *runner) checkReplicate(in *Instruction) {
	ok := r.checkInstanceName(in.Name)

	if r.requireInstance(in.Path, true) && model.Parent(in.Path.Text) != "" {
		r.report(diag.CmdNotARootInstance, in.Path, detail(diag.KindInstance, in.Path.Text))
	}

	if path := "/" + in.Name.Text; ok && r.isPathTaken(path) {
		r.report(diag.CmdConflictingInstanceName, in.Name, detail(diag.KindConflicting, path)).On = path // DEV-25
	}
}

func (r *runner) checkRename(in *Instruction) {
	ok := r.checkInstanceName(in.Name, detail(diag.KindName, in.Name.Text))
	if !r.requireInstance(in.Path, true) || !ok {
		return
	}

	if path := model.Parent(in.Path.Text) + "/" + in.Name.Text; r.isPathTaken(path) {
		r.report(diag.CmdConflictingInstanceName, in.Name, detail(diag.KindConflicting, path)).On = path
	}
}

// checkExecute checks the command that an instruction executes. Longer cycles are found by Circles, when all scripts
// are known.
func (r *runner) checkExecute(in *Instruction) {
	name := in.Command.Text
	switch {
	case name == "":
		r.report(diag.CmdMissingCommandName, in.Command)
	case name == r.File.Command:
		r.report(diag.CmdLoopingCommand, in.Command, detail(diag.KindName, name))
	case !slices.Contains(r.Commands, name):
		if left, _, ok := strings.Cut(name, " with "); ok && slices.Contains(r.Commands, left) {
			r.report(diag.CmdInvalidSyntax, in.Command, detail(diag.KindInstruction, in.Text))
			return
		}
		p := r.report(diag.CmdInexistingCommand, in.Command, detail(diag.KindName, name))
		r.suggest(p, in.Command, r.Commands)
	}
}

// changesPaths reports whether an instruction adds, moves or removes instances.
func (in *Instruction) changesPaths() bool {
	return in.Kind == Create || in.Kind == Replicate || in.Kind == Rename || (in.Kind == Bulk && in.Verb == "delete")
}

// apply makes the change of an instruction in the simulated application.
func (r *runner) apply(in *Instruction) {
	switch in.Kind {
	case Create:
		r.model.create(in.Under.Text+"/"+in.Name.Text, in.Component.Text)

	case Replicate:
		r.model.replicate(in.Path.Text, in.Name.Text)

	case Rename:
		r.model.rename(in.Path.Text, model.Parent(in.Path.Text)+"/"+in.Name.Text)

	case Change:
		r.model.setDeployed([]string{in.Path.Text}, in.Status.Text != "NOT_DEPLOYED")

	case Bulk:
		paths := []string{in.Path.Text}
		if in.Component.Text != "" {
			paths = r.model.instancesOf(in.Component.Text)
		}

		for _, p := range paths {
			r.applyBulk(in.Verb, p)
		}
	}
}

func (r *runner) applyBulk(verb, path string) {
	switch verb {
	case "deploy and start all":
		r.model.setDeployed(r.model.subtree(path), true)
	case "undeploy all":
		r.model.setDeployed(r.model.subtree(path), false)
	case "delete":
		r.model.remove(path)
	}
}
