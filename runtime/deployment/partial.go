package deployment

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plan"
)

// This file deploys only some services of the files, as "roboconf up web" does. The plan gets a template in which the
// other services are missing if they do not exist yet, and are declared as they were deployed if they do. The unit is
// the machine, so services that share a machine are deployed together.

// selection is the part of the files that a plan deploys.
type selection struct {
	release.Partial
	// serviceOn has the name of a service on each untouched machine, by path.
	serviceOn map[string]string
}

// selectServices returns the template that a plan deploys, and how it differs from the files in t.
func (p *planner) selectServices(
	ctx context.Context, t *template.Template, app api.App, files release.Choice,
) (*template.Template, selection, error) {
	current := files.Kept.Current().Partial
	if len(files.Services) == 0 && current.IsZero() && (files.Target == nil || files.Target.Partial.IsZero()) {
		return t, selection{}, nil
	}

	if files.ForOneOff {
		t = t.WithInstanceOf(files.Services[0])
	}

	whole := asDeployed(t, app)
	inFiles := services.Of(t.App)
	running := &services.Map{}
	if app.Graph != nil {
		running = services.Of(&model.Application{Graph: app.Graph, Instances: app.Instances})
	}

	var s selection
	var err error
	if s.Services, err = resolveServices(inFiles, files.Services); err != nil {
		return nil, s, err
	}

	var wanted, standby []*model.Instance
	switch {
	case files.ForOneOff:
		wanted, standby = machinesForOneOff(t.App.Instances, inFiles, running, s.Services[0], files.NoDeps)
		s.Untouched = otherMachines(app, nil, nil)

	case len(files.Services) > 0:
		needed := s.Services
		if !files.NoDeps {
			needed = inFiles.WithNeeds(s.Services...)
		}

		wanted = machinesWith(t.App.Instances, inFiles, needed)
		s.Untouched = otherMachines(app, wanted, machinesWith(app.Instances, running, needed))

	case files.Back:
		wanted = withoutServices(t.App.Instances, inFiles, files.Target.Partial.Omitted)
		if files.Release == 0 { // The rollback only undoes what the current release has done.
			s.Services = current.Services
			s.Untouched = machinesInGraph(app, current.Untouched, t.App.Graph)
		}

	case files.Live:
		exists := func(name string) bool { return running.Named(name) != nil } // A one-off command may have needed it.
		wanted = withoutServices(t.App.Instances, inFiles, slices.DeleteFunc(slices.Clone(current.Omitted), exists))

	default:
		return t, selection{}, nil
	}

	s.serviceOn = serviceNamesOn(running, s.Untouched)
	if err := s.checkStillDeclared(app, t.App.Graph); err != nil {
		return nil, s, err
	}

	replaced, err := p.findReplacements(ctx, whole, app, p.wantedRevisions(app, files.Revisions))
	if err != nil {
		return nil, s, err
	}

	planned := s.withUntouched(wanted, app)
	s.Omitted = omittedServices(inFiles, running, planned)
	s.classifyUntouched(app, whole.App.Instances, replaced)

	for _, root := range standby {
		if model.Find(planned, rootPath(root)) == nil {
			planned = append(planned, root)
			s.Untouched = append(s.Untouched, rootPath(root))
		}
	}

	return withInstances(t, planned), s, nil
}

// machinesForOneOff returns the machines to create for a one-off command of a service: those of the missing services
// that it needs, and one machine of its own that is not started.
func machinesForOneOff(
	roots []*model.Instance, inFiles, running *services.Map, name string, noDeps bool,
) (needed, standby []*model.Instance) {
	exists := func(name string) bool { return running.Named(name) != nil }
	if !noDeps {
		needed = machinesWith(roots, inFiles, slices.DeleteFunc(inFiles.Imported(name), exists))
	}

	if !exists(name) {
		standby = machinesWith(roots, inFiles, []string{name})[:1]
	}

	return needed, standby
}

// resolveServices returns the sorted names of the services that a user has typed. The name of a component or the path
// of an instance stands for its service.
func resolveServices(m *services.Map, typed []string) ([]string, error) {
	var names []string
	for _, name := range typed {
		if m.Named(name) != nil {
			names = append(names, name)
			continue
		}

		before := len(names)
		for _, s := range m.Services {
			isAt := func(c services.Copy) bool { return c.Path == name || c.Machine == name }
			if strings.EqualFold(s.Component, name) || slices.ContainsFunc(s.Copies, isAt) {
				names = append(names, s.Name)
			}
		}

		if len(names) == before {
			return nil, unknownServiceError(m, name)
		}
	}

	slices.Sort(names)

	return slices.Compact(names), nil
}

func unknownServiceError(m *services.Map, name string) error {
	var known []string
	for _, s := range m.Services {
		known = append(known, s.Name)
	}

	if len(known) == 0 {
		return api.ErrRefused.Errorf("no such service: %s; the application has no services", name)
	}

	slices.Sort(known)

	return api.ErrRefused.Errorf("no such service: %s; the services are %s", name, strings.Join(known, ", "))
}

func rootPath(root *model.Instance) string { return "/" + root.Name }

// runsOn reports whether a replica of a service is on the machine at a path.
func runsOn(s services.Service, machine string) bool {
	return slices.ContainsFunc(s.Copies, func(c services.Copy) bool { return model.Within(c.Path, machine) })
}

// hostsAny reports whether a root machine has one of the named services.
func hostsAny(root *model.Instance, m *services.Map, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		s := m.Named(name)
		return s != nil && runsOn(*s, rootPath(root))
	})
}

// machinesWith returns the root machines that have one of the named services.
func machinesWith(roots []*model.Instance, m *services.Map, names []string) []*model.Instance {
	return slices.DeleteFunc(slices.Clone(roots), func(root *model.Instance) bool { return !hostsAny(root, m, names) })
}

// withoutServices returns the root machines that have none of the named services.
func withoutServices(roots []*model.Instance, m *services.Map, names []string) []*model.Instance {
	return slices.DeleteFunc(slices.Clone(roots), func(root *model.Instance) bool { return hostsAny(root, m, names) })
}

// otherMachines returns the paths of the deployment's root machines that are in neither list. It leaves out the
// temporary machines of an earlier rollout, which every plan removes.
func otherMachines(app api.App, wanted, deployed []*model.Instance) (paths []string) {
	selected := slices.Concat(wanted, deployed)
	for _, root := range app.Instances {
		st, _ := app.Status(rootPath(root))
		if !st.Surge && model.Find(selected, rootPath(root)) == nil {
			paths = append(paths, rootPath(root))
		}
	}

	return paths
}

// machinesInGraph returns the paths of the machines that still exist, and whose instances all have a component in g.
func machinesInGraph(app api.App, paths []string, g *model.Graph) []string {
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool {
		root := model.Find(app.Instances, path)
		return root == nil || !isInGraph(root, g)
	})
}

func isInGraph(root *model.Instance, g *model.Graph) bool {
	for _, i := range model.Walk([]*model.Instance{root}) {
		if g.Component(i.Component) == nil {
			return false
		}
	}

	return true
}

// serviceNamesOn returns the name of the first service on each machine, by path. A machine without a service gets its
// path.
func serviceNamesOn(m *services.Map, machines []string) map[string]string {
	names := map[string]string{}
	for _, machine := range machines {
		names[machine] = machine
		if k := slices.IndexFunc(m.Services, func(s services.Service) bool { return runsOn(s, machine) }); k >= 0 {
			names[machine] = m.Services[k].Name
		}
	}

	return names
}

// checkStillDeclared returns an error if an untouched service cannot stay, because the files have lost its component.
func (s selection) checkStillDeclared(app api.App, g *model.Graph) error {
	for _, path := range s.Untouched {
		if !isInGraph(model.Find(app.Instances, path), g) {
			return api.ErrRefused.Errorf("%s is deployed, but is no longer in the files; "+
				"run roboconf up without a service to remove it", s.serviceOn[path])
		}
	}

	return nil
}

// withUntouched returns the wanted machines, followed by the untouched machines as they are deployed. A machine that a
// rule has added is left out, because plans keep it anyway.
func (s selection) withUntouched(wanted []*model.Instance, app api.App) []*model.Instance {
	roots := slices.DeleteFunc(slices.Clone(wanted), func(root *model.Instance) bool {
		return slices.Contains(s.Untouched, rootPath(root))
	})

	for _, path := range s.Untouched {
		if root := model.Find(app.Instances, path); root.Data[manager.ByRule] == "" {
			roots = append(roots, root)
		}
	}

	return roots
}

// withInstances returns a copy of a template with other instances.
func withInstances(t *template.Template, roots []*model.Instance) *template.Template {
	app := *t.App
	app.Instances = roots

	with := *t
	with.App = &app

	return &with
}

// omittedServices returns the names of the services in the files that are on none of the planned machines.
func omittedServices(inFiles, running *services.Map, planned []*model.Instance) (names []string) {
	for _, s := range inFiles.Services {
		own := []string{s.Name}
		isPlanned := func(root *model.Instance) bool {
			return hostsAny(root, inFiles, own) || hostsAny(root, running, own)
		}
		if !slices.ContainsFunc(planned, isPlanned) {
			names = append(names, s.Name)
		}
	}

	return names
}

// classifyUntouched sets Idle and Behind. declared are the machines in the files, and replaced are the machines that a
// plan for all services would replace.
func (s *selection) classifyUntouched(app api.App, declared []*model.Instance, replaced map[string]plan.Replacement) {
	for _, path := range s.Untouched {
		isIdle := func(st manager.Status) bool {
			runs := st.State == lifecycle.DeployedStarted && st.Unreachable == nil && !st.UpdateFailed()
			return model.Within(st.Path, path) && !runs
		}
		if slices.ContainsFunc(app.Statuses, isIdle) {
			s.Idle = append(s.Idle, path)
		}

		root := model.Find(app.Instances, path)
		_, isReplaced := replaced[path]
		if isReplaced || (root.Data[manager.ByRule] == "" && !hasDeclaration(root, model.Find(declared, path))) {
			s.Behind = append(s.Behind, path)
		}
	}
}

// hasDeclaration reports whether a deployed instance has everything that the files declare for it. It may have more,
// such as the ports that the manager has drawn. declared is nil if the files lack the instance.
func hasDeclaration(deployed, declared *model.Instance) bool {
	if deployed == nil || declared == nil || deployed.Component != declared.Component {
		return false
	}

	lacksValue := func(o model.Override) bool {
		return !slices.ContainsFunc(deployed.Overrides, func(own model.Override) bool {
			return own.Name == o.Name && own.Value == o.Value
		})
	}
	lacksChild := func(child *model.Instance) bool {
		return !hasDeclaration(model.Find(deployed.Children, "/"+child.Name), child)
	}

	return maps.Equal(model.WithDockerNames(deployed.Data), model.WithDockerNames(declared.Data)) &&
		!slices.ContainsFunc(declared.Overrides, lacksValue) && !slices.ContainsFunc(declared.Children, lacksChild)
}

// keepUntouched removes the untouched machines from the machines to replace.
func (s selection) keepUntouched(replaced map[string]plan.Replacement) {
	for _, path := range s.Untouched {
		delete(replaced, path)
	}
}

// reviewSelection adds the notes about the services that a plan leaves out. It blocks the plan if one of its steps
// would stop such a service after all.
func (c *Plan) reviewSelection() {
	s := c.selection
	for _, path := range s.Untouched {
		stops := func(step plan.Step) bool { return step.Destroy && model.Within(step.Path, path) }
		if k := slices.IndexFunc(c.Diff.Steps, stops); k >= 0 && !c.release.Back {
			c.Blockers = append(c.Blockers, i18n.Textf(
				"%s has to be updated too (%s); add it to the services, or run roboconf up without a service",
				s.serviceOn[path], c.Diff.Steps[k].Reason))
		}
	}

	if len(s.Omitted) > 0 {
		c.Notes = append(c.Notes, planline.Notef("not started: %s", strings.Join(s.Omitted, ", ")))
	}

	if behind := s.behindServices(); len(behind) > 0 {
		c.Notes = append(c.Notes, planline.Warningf("not updated, although the files have changed: %s",
			strings.Join(behind, ", ")))
	}
}

// behindServices returns the sorted names of the untouched services that differ from the files.
func (s selection) behindServices() (names []string) {
	for _, path := range s.Behind {
		names = append(names, s.serviceOn[path])
	}

	slices.Sort(names)

	return slices.Compact(names)
}

// hasFailingUntouched reports whether a service that the plan leaves untouched has failed. A rollout that must roll
// back after any failure would blame the release for that, so only the result of the release may decide.
func (c Plan) hasFailingUntouched() bool {
	return slices.ContainsFunc(c.Before.Statuses, func(st manager.Status) bool {
		isOnIdleMachine := func(machine string) bool { return model.Within(st.Path, machine) }
		return st.Failure != nil && slices.ContainsFunc(c.selection.Idle, isOnIdleMachine)
	})
}

// recordSelection stores in the current release which services a plan without steps has covered.
func (s *Running) recordSelection(c Plan) error {
	partial := c.selection.Partial
	if !c.release.Same { // The services are behind the new files, which have not become a release.
		before := c.release.Kept.Current().Partial.Behind
		partial.Behind = slices.DeleteFunc(slices.Clone(before), func(path string) bool {
			return !slices.Contains(partial.Untouched, path)
		})
	}

	return s.releases.SetPartial(c.Before, partial)
}
