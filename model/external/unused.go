package external

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/rollout"
)

// highestUnusedAncestor returns the path of the highest instance that existed only for a removed binding, or "" if
// there is none. That is the server of the binding if it has no binding left, or an ancestor that contains nothing
// else.
func highestUnusedAncestor(app *model.Application, binding string) (top string) {
	for at := model.Parent(binding); at != ""; at = model.Parent(at) {
		i := model.Find(app.Instances, at)
		if i == nil { // The instance was already removed together with another binding.
			return ""
		}

		isServer := top == "" && !app.Graph.IsMachine(app.Graph.Component(i.Component))
		others := len(i.Children) > 1 || (top == "" && len(i.Children) > 0)
		if (others && !isServer) || isSubtreeNeeded(app, at, i) {
			break
		}

		top = at
	}

	return top
}

// isSubtreeNeeded reports whether a tree has an instance with the property "for", or an instance that an instance
// outside the tree must import from.
func isSubtreeNeeded(app *model.Application, at string, top *model.Instance) bool {
	g := app.Graph
	var imports []model.Import
	for other, i := range model.Walk(app.Instances) {
		if !model.Within(other, at) && !model.IsStandIn(i) {
			imports = append(imports, g.Imports(g.Component(i.Component))...)
		}
	}

	for _, i := range model.Walk([]*model.Instance{top}) {
		mandatory := func(imp model.Import) bool { return !imp.Optional && satisfiesImport(g, i, imp) }
		if model.Consumers(g, i) != nil || slices.ContainsFunc(imports, mandatory) {
			return true
		}
	}

	return false
}

// dropJobs removes the scheduled jobs whose command names an absent instance, such as a nightly backup, because they
// would fail each time. It returns their files.
func dropJobs(app *model.Application, absent []string) (files []string) {
	failing := map[string]bool{}
	names := func(p command.Part) bool {
		return slices.ContainsFunc(absent, func(top string) bool { return model.Within(p.Text, top) })
	}
	for _, s := range app.Scripts {
		if slices.ContainsFunc(scriptInstructions(s), func(in *command.Instruction) bool {
			return len(in.Exists) == 0 && slices.ContainsFunc(in.Parts(), names)
		}) {
			failing[strings.TrimSuffix(path.Base(s.Name), commandsExt)] = true
		}
	}

	app.Scripts = slices.DeleteFunc(slices.Clone(app.Scripts), func(s model.Script) bool {
		drop := slices.ContainsFunc(job.Of([]model.Script{s}), func(j job.Job) bool { return failing[j.Command] })
		if drop {
			files = append(files, s.Name)
		}
		return drop
	})

	return files
}

// dropRolloutLines removes the rollout lines about types that have lost all their instances, because no plan could
// satisfy a line such as "at least 1 Database". It returns the removed lines.
func dropRolloutLines(app, before *model.Application) []rollout.Line {
	at := slices.IndexFunc(app.Scripts, rollout.IsScript)
	if at < 0 {
		return nil
	}

	file := app.Scripts[at]
	text, lines := rollout.Disable(file.Name, file.Text, rollout.Gone(before, app))
	rollout.Use(app, file.Name, text)

	return lines
}

const commandsExt = ".commands"

// scriptInstructions returns the instructions of a script as they are written, or nil if the script is not a command.
func scriptInstructions(s model.Script) (list []*command.Instruction) {
	name, ok := strings.CutSuffix(path.Base(s.Name), commandsExt)
	if !ok {
		return nil
	}

	for _, l := range command.Parse(s.Name, name, s.Text).Lines() {
		if l.Instruction != nil {
			list = append(list, l.Instruction)
		}
	}

	return list
}
