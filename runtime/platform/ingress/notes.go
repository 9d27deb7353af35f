package ingress

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/agentd/upstream"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform"
)

// WebMachines returns the WebPort of each machine that has one, by path. The template must be a result of
// Settings.Apply.
func WebMachines(t *template.Template) map[string]uint16 {
	all := map[string]uint16{}
	for m := range platform.Machines(t.App) {
		if properties, _ := platform.Described(t.App.Graph, m, t.Targets); WebPort(properties) != 0 {
			all[m.Path] = WebPort(properties)
		}
	}
	return all
}

// PortNotes returns the lines of a plan that say which ports are open on a server. The template must be a result of
// Apply.
func (s Settings) PortNotes(t *template.Template, server string) (lines []planline.Line) {
	add := func(format i18n.Text, args ...any) {
		lines = append(lines, planline.Notef(format, args...).About(planline.Port))
	}

	web := WebMachines(t)
	if paths := slices.Sorted(maps.Keys(web)); paths != nil && s.InCluster {
		add("public: %s leads to port %d of %s, through the ingress controller",
			s.URL(server), web[paths[0]], api.Few(paths))
	} else if paths != nil && s.Names == nil && server == "" {
		add("public: port 80, which leads to port %d of %s; with a domain it has HTTPS", web[paths[0]], api.Few(paths))
	} else if paths != nil && s.Names == nil {
		add("public: port 80, where %s leads to port %d of %s; with a domain it has HTTPS",
			s.URL(server), web[paths[0]], api.Few(paths))
	} else if paths != nil {
		add("public: ports 80 and 443, where %s leads to port %d of %s", s.URL(server), web[paths[0]], api.Few(paths))
	}

	lines = append(lines, s.ruleNotes(t)...)
	if s.InCluster { // The cluster reviews the other ports.
		return lines
	}

	unused := slices.Clone(s.Publish)
	for _, m := range machinesOf(t) {
		for _, p := range m.ports {
			if !p.Address.IsValid() {
				add("only on the server's loopback: port %s of %s", Port{p.Machine, p.Protocol}.String(), "/"+m.Name)
				continue
			}
			add("public: port %s, which leads to port %d of %s", outerPort(p).String(), p.Machine, "/"+m.Name)
			unused = filter(unused, func(other Port) bool { return other != outerPort(p) })
		}
	}

	for _, p := range unused {
		lines = append(lines, planline.Warningf("publish names port %s, which the model does not publish", p.String()))
	}

	return lines
}

var (
	passwordName  = regexp.MustCompile(`(?i)(PASSWORD|PASSWD|_PASS|_PWD|SECRET|SECRET_KEY(_BASE)?|TOKEN|API_?KEY)$`)
	passwordInURL = regexp.MustCompile(`://[^/:@]*:[^/@{}]+@`)
	noPassword    = regexp.MustCompile(`(?i)^(|true|false|yes|no|0|1)$|\$\{|\{\{`)
)

// DevelopmentNotes warns about the settings of a Compose file that were meant for development.
func DevelopmentNotes(t *template.Template, environment string) (lines []planline.Line) {
	for _, component := range t.UsedImages() {
		spec := t.Images[component]
		configured := t.App.Graph.Policy(component).Variables.Values()
		lines = append(lines, debugNotes(component, environment, t.Lock.Components[component].Debug, configured)...)

		variables := spec.Family(image.KeyEnv)
		for _, name := range slices.Sorted(maps.Keys(variables)) {
			value := variables[name]
			isPlainPassword := passwordName.MatchString(name) && !noPassword.MatchString(value)
			hasPassword := isPlainPassword || passwordInURL.MatchString(value)
			if _, replaced := configured[name]; hasPassword && !replaced {
				lines = append(lines, planline.Warningf("%s:%d: the password in %s is written in the project; "+
					"give %s its own with roboconf config set", spec.File,
					spec.Lines[image.KeyEnv+name], name, environment))
			}
		}

		for _, item := range image.Items(spec.Values[image.KeyVolumes]) {
			v, _ := image.ParseVolume(item) // the build reports errors
			if v.Kind == image.Bind && !path.IsAbs(v.Source) && spec.Values[image.KeyBuild] != "" {
				lines = append(lines, planline.Warningf("%s:%d: %s is mounted as for development, and hides what the "+
					"build puts at %s", spec.File, spec.Lines[image.KeyVolumes], v.Source, v.Target))
			}
		}
	}

	return lines
}

// debugNotes warns about the template.DebugSettings that a build has found. Configured variables override them.
func debugNotes(component, environment string, built []string, configured map[string]string) (lines []planline.Line) {
	env := filter(built, func(item string) bool {
		name, _, _ := strings.Cut(item, "=")
		_, replaced := configured[name]
		return !replaced
	})

	for _, name := range slices.Sorted(maps.Keys(configured)) {
		env = append(env, name+"="+configured[name])
	}

	if found := template.DebugSettings(env, nil); found != nil {
		lines = append(lines, planline.Warningf("%s runs with %s, as for development: users may see its code and "+
			"secrets, or get a debugger; change that for %s with roboconf config set",
			component, strings.Join(found, ", "), environment))
	}

	if slices.Contains(built, template.DjangoDebugLine) {
		lines = append(lines, planline.Warningf("%s has DEBUG = True in settings.py, so its error pages show users "+
			"its code and settings", component))
	}

	if slices.Contains(built, template.FlaskDebugFlag) {
		lines = append(lines, planline.Warningf("%s runs flask --debug, which exposes a debugger to users; remove "+
			"that flag from its command", component))
	}

	return lines
}

// HoldNotes warns if a plan has a period during which no machine serves the visitors. Otherwise it names the replaced
// dependencies that requests wait for.
func (s Settings) HoldNotes(before api.App, p plan.Plan, atOnce bool) (notes []planline.Line) {
	backends := filter(Backends(before), func(b Backend) bool { return b.Ready })

	hasStandIn := func(d Dependency) bool { return s.InCluster && p.SurgeServes(model.Parent(d.Path)) }
	for i, b := range backends {
		backends[i].Dependencies = slices.DeleteFunc(b.Dependencies, hasStandIn)
	}

	ready := byService(backends)

	for _, service := range slices.Sorted(maps.Keys(ready)) {
		for _, note := range serviceHoldNotes(ready[service], p, atOnce) {
			if !slices.ContainsFunc(notes, func(other planline.Line) bool { return other.String() == note.String() }) {
				notes = append(notes, note)
			}
		}
	}

	return notes
}

// serviceHoldNotes does the work of HoldNotes for the ready backends of one service.
func serviceHoldNotes(backends []Backend, p plan.Plan, atOnce bool) []planline.Line {
	stays := func(b Backend) bool {
		return !slices.ContainsFunc(p.Steps, func(s plan.Step) bool { return isStop(s) && b.Needs(s.Path) })
	}
	takeTurns := len(backends) > 1 && !atOnce
	keepsServing := takeTurns || slices.ContainsFunc(backends, stays)
	if keepsServing || p.SurgeServes(backends[0].Machine) {
		return append(dependencyNotes(backends, p), reconnectionNotes(backends[0], p)...)
	}

	warning := planline.Warningf("no second machine serves while %s is stopped: requests wait in the proxy, "+
		"and fail after %d seconds", backends[0].Machine, int(upstream.HoldTime.Seconds()))

	return []planline.Line{warning.About(planline.Visitors)}
}

// dependencyNotes names the replaced dependencies that visitors wait for.
func dependencyNotes(backends []Backend, p plan.Plan) []planline.Line {
	var notes []planline.Line
	for _, machine := range p.Machines {
		isOnMachine := func(d Dependency) bool { return d.Ready && model.Within(d.Path, machine) }
		dependsOnIt := func(b Backend) bool { return slices.ContainsFunc(b.Dependencies, isOnMachine) }
		if slices.ContainsFunc(backends, dependsOnIt) {
			note := planline.Notef("requests wait in the proxy while %s is replaced, for up to %d seconds",
				machine, int(dependencyTimeout.Seconds()))
			notes = append(notes, note.About(planline.Visitors))
		}
	}

	return notes
}

// reconnectionNotes warns about the restart of a supplier, such as a database, whose importers keep running.
func reconnectionNotes(b Backend, p plan.Plan) []planline.Line {
	surged := filter(slices.Collect(maps.Values(p.Surge)), p.SurgeServes)
	needsWarning := func(s Supplier) bool {
		hasOwnNote := slices.ContainsFunc(b.Dependencies, func(d Dependency) bool { return d.Path == s.Path })
		return s.IsOutlived && !hasOwnNote
	}

	for _, step := range filter(p.Steps, isStop) {
		hasStandIn := slices.ContainsFunc(surged, func(machine string) bool { return model.Within(step.Path, machine) })
		if hasStandIn || !slices.ContainsFunc(b.suppliersLostWith(step.Path), needsWarning) {
			continue
		}

		warning := planline.Warningf("requests wait in the proxy while %s restarts. That closes its connections: "+
			"a request fails if a program reuses one without checking it", step.Path)

		return []planline.Line{warning.About(planline.Visitors)}
	}

	return nil
}

// isStop reports whether a step stops the instances at and below its path.
func isStop(s plan.Step) bool {
	return s.Kind == plan.Stop || s.Kind == plan.Undeploy || s.Kind == plan.Restart
}
