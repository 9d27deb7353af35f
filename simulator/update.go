package simulator

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/property"
)

// Release announces the files that the next operations will deploy. An instance takes on their traits at its next start
// or upgrade.
func (w *World) Release(app *model.Application) {
	traits := map[string]model.Traits{}
	maps.Copy(traits, w.traits)
	for _, c := range app.Graph.Components() {
		traits[c.Name] = app.Traits[c.Name]
	}

	w.traits = traits
	w.hasClusterKeys = services.HasClusterKeys(traits)
	w.truth.stale = w.truth.stale || w.hasClusterKeys
}

// needsRestart reports whether an update of a service can only be applied by a new process. On real machines, package
// service makes this decision.
func (i *instance) needsRestart(r agent.Run) bool {
	switch p := r.View.Policy; {
	case i.traits.UpdateScript || p.Reload != "":
		return false
	case r.Replace: // A template has changed.
		return true
	}

	before, after := i.foldImports(i.applied), i.foldImports(r.View.Imports)
	if r.View.Policy.Run == model.RunImage && !i.traits.Templates {
		return slices.ContainsFunc(strings.Fields(i.traits.Variables), func(name string) bool {
			return importedValue(before, name) != importedValue(after, name)
		})
	}

	return !sameImports(before, after)
}

func sameImports(before, after []agent.Imports) bool {
	return slices.EqualFunc(before, after, func(a, b agent.Imports) bool {
		return a.Prefix == b.Prefix && slices.EqualFunc(a.From, b.From, sameImport)
	})
}

// ignoresUpdates reports whether a script has started the program of the instance, and no script updates it.
func (i *instance) ignoresUpdates() bool {
	return !i.Service && i.traits.StartScript && !i.traits.UpdateScript
}

func sameImport(a, b agent.Import) bool {
	same := func(x, y model.Variable) bool { return x.Name == y.Name && x.Value == y.Value }
	return a.Path == b.Path && slices.EqualFunc(a.Vars, b.Vars, same)
}

// importedValue returns the value that the imports give to a variable of a recipe, such as Db_0_ip.
func importedValue(imports []agent.Imports, name string) string {
	for _, list := range imports {
		m := recipe.Names{Imports: map[string][]string{list.Prefix: nil}}.Decode(name)
		k, err := strconv.Atoi(m.Index)
		switch {
		case m.Role == recipe.Size:
			return strconv.Itoa(len(list.From))
		case err != nil || k >= len(list.From):
			continue
		case m.Role == recipe.Path:
			return list.From[k].Path
		}

		for _, v := range list.From[k].Vars {
			if _, local := model.SplitName(v.Name); recipe.Mangle(local) == m.Local {
				return v.Value.Text
			}
		}
	}

	return ""
}

// restartService replaces the process of a service within an update, and returns how long its stop and its start take.
func (w *World) restartService(c *client, i *instance, v agent.View) (took time.Duration) {
	for _, op := range [...]lifecycle.Operation{lifecycle.Stop, lifecycle.Start} {
		rule := w.options.Profile.Recipe(v.Path, w.typeNamesOf(v.Component), op)
		random := newRNG(w.options.Seed+uint64(i.recipes[lifecycle.Update].count)<<32, "restart "+op.String(), v.Path)
		took += random.durationBetween(rule.Min, rule.Max)
	}

	took = w.applySlowdown(c, i, took)
	reported := c.machine.findService(v.Path).reported
	s := w.spawnService(c, runningRecipe{path: v.Path}, took)
	s.reported = reported
	s.restarting = true
	i.applied = v.Imports
	i.restarts++
	w.truth.markSubtree(v.Path)

	return took
}

// Restarts returns how often an update has replaced the process of an instance.
func (w *World) Restarts(path string) int {
	if i := w.lookupInstance(path); i != nil {
		return i.restarts
	}
	return 0
}

// isRestarting reports whether an update is replacing the process of an instance or of one of its ancestors.
func (m *simMachine) isRestarting(path string) bool {
	return slices.ContainsFunc(m.services, func(s *service) bool {
		return s.restarting && model.Within(path, s.start.path)
	})
}

// Unapplied describes the started programs whose imports differ from the exports that are published now.
func (w *World) Unapplied() []property.Broken {
	return w.System().Applied(func(i *property.Instance) (imports []agent.Import) {
		for _, list := range w.lookupInstance(i.Path).applied {
			imports = append(imports, list.From...)
		}
		return imports
	})
}
