package deployment

import (
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/target"
)

// TrustIn returns the store of trusted folders, which is beside the deployments below a root, see Root.
func TrustIn(root string) trust.Store {
	return trust.Store{Dir: filepath.Join(filepath.Dir(root), "trusted")}
}

// useTexts are the descriptions of references in a plan.
var useTexts = map[string]string{
	secret.Command: "run on this host: ", secret.File: "read the file of this host ", secret.Variable: "read the variable ", secret.Kept: "read your secret ",
}

// usesIn returns the ways in which a container with these properties uses this host. where returns the origin of a key.
func usesIn(properties map[string]string, where func(key string) string) []trust.Use {
	list := imageUses(properties, where)
	for key, value := range properties {
		line := key + " = " + value
		for _, r := range secret.References(value) {
			list = append(list, trust.Use{What: useTexts[r.Kind] + r.Name, Line: line, Where: where(key)})
		}
		if docker.OpensHost(key, value) {
			list = append(list, trust.Use{What: "open this host to the machine: " + value, Line: line, Where: where(key)})
		}
	}
	return list
}

// TargetUses returns the commands and files of the host of the manager that the targets of an environment name.
func TargetUses(environment map[string]string) (list []trust.Use) {
	for element, properties := range target.Each(environment) {
		for _, key := range slices.Sorted(maps.Keys(properties)) {
			for _, r := range secret.References(properties[key]) {
				if r.Kind == secret.Command || r.Kind == secret.File {
					list = append(list, trust.Use{What: useTexts[r.Kind] + r.Name, Line: key + " = " + properties[key], Where: strings.TrimSuffix("target."+element, ".")})
				}
			}
		}
	}
	return list
}

// imageUses returns the uses by the image itself: packages are installed with the network of this host and its accounts for mirrors.
func imageUses(properties map[string]string, where func(key string) string) []trust.Use {
	on := docker.ImageOf(properties).Foreign()
	if on == "" {
		return nil
	}
	const key = "docker.image"
	return []trust.Use{{What: "install packages with this host's network, by programs of the image " + on, Line: key + " = " + properties[key], Where: where(key)}}
}

// withoutAddress returns the properties as the user saw them: before a machine exists, {{ ip }} is empty. Only IPv4 addresses are removed, because
// they cannot be part of the syntax of a reference.
func withoutAddress(properties map[string]string, address string) map[string]string {
	if ip, err := netip.ParseAddr(address); err != nil || !ip.Is4() {
		return properties
	}
	asked := maps.Clone(properties)
	for key, value := range asked {
		asked[key] = strings.ReplaceAll(value, address, "")
	}
	return asked
}

// Uses returns the ways in which the machines of an application use this host if they are containers, each once, sorted.
func Uses(app *model.Application, targets []template.Target) []trust.Use {
	return gather(app, targets, usesIn)
}

// ImageUses returns those of Uses that concern images.
func ImageUses(app *model.Application, targets []template.Target) []trust.Use {
	return gather(app, targets, imageUses)
}

func gather(app *model.Application, targets []template.Target, find func(properties map[string]string, where func(key string) string) []trust.Use) []trust.Use {
	var list []trust.Use
	eachMachine(app, targets, func(properties map[string]string, where func(key string) string) {
		for key, value := range properties {
			if !strings.HasPrefix(where(key), "/") { // it comes from a target: in the data of instances nothing is replaced
				properties[key] = manager.ExpandIP(value, "")
			}
		}
		list = append(list, find(properties, where)...)
	})
	slices.SortFunc(list, func(x, y trust.Use) int { return strings.Compare(x.String(), y.String()) })
	return slices.Compact(list)
}

// eachMachine passes the container properties of each machine to do. where returns the file or instance that defines a key.
func eachMachine(app *model.Application, targets []template.Target, do func(properties map[string]string, where func(key string) string)) {
	for path, i := range model.Walk(app.Instances) {
		c := app.Graph.Component(i.Component)
		if c == nil || !app.Graph.IsMachine(c) {
			continue
		}
		target, _ := containerTarget(targets, c.Name)
		properties := maps.Collect(containerKeys(target.Properties()))
		maps.Insert(properties, containerKeys(i.Data))
		do(properties, func(key string) string {
			if _, own := i.Data[key]; own {
				return path
			}
			return target.File
		})
	}
}

// relevantUses returns the uses that happen in this deployment. Variables are resolved only if recipes really run. Processes of this host use
// nothing else, and only if the user wants recipes to run on this host, where they can do anything.
func (f *Record) relevantUses(uses []trust.Use) []trust.Use {
	return slices.DeleteFunc(uses, func(u trust.Use) bool {
		return !f.hasContainers() || f.Recipes != Run && strings.HasPrefix(u.Key(), containerVariable)
	})
}

// HostUses returns how the application in a folder uses this host. It changes nothing.
func HostUses(dir string) (folder string, uses []trust.Use, err error) {
	t, err := template.Read(dir)
	if err != nil {
		return "", nil, err
	}
	folder, err = absolute(dir)
	return folder, append(Uses(t.App, t.Targets), preferenceUses(dir)...), err
}

// Trust stores that the user allows uses of this host, as far as a plan has them.
func (s *Running) Trust(c Plan, allowed []trust.Use) error {
	uses := slices.DeleteFunc(slices.Clone(c.Uses), func(u trust.Use) bool { return !slices.Contains(allowed, u) })
	return s.opt.Trust.Allow(s.Source, uses, time.Now())
}

// Untrusted returns the uses of this host that the user has not allowed.
func (s *Running) Untrusted(c Plan) ([]trust.Use, error) {
	return s.opt.Trust.Missing(s.Source, c.Uses)
}

// checkTrust refuses changes with uses of this host that the user has not allowed.
func (s *Running) checkTrust(c Plan) error {
	missing, err := s.Untrusted(c)
	if err == nil && len(missing) > 0 {
		err = &trust.Needed{Folder: s.Source, Uses: missing}
	}
	return err
}

// permit returns the properties of a machine: those of the deployment, and those that the model may add. It is the last check before a command
// runs, or a file or variable is read. So nothing happens without permission, whatever requested the machine.
func (s *Running) permit(m manager.Machine) (map[string]string, error) {
	own := maps.Collect(containerKeys(m.Properties))
	for key, value := range m.Properties {
		if name, variable := strings.CutPrefix(key, processVariable); variable {
			own[containerVariable+name] = value // as the model has it
		}
	}
	if labels := m.Properties[hostLabels]; labels != "" {
		own[hostLabels] = labels
	}
	uses := s.relevantUses(usesIn(withoutAddress(own, m.Below), func(string) string { return m.Path }))
	missing, err := s.opt.Trust.Missing(s.Source, uses)
	if err != nil {
		missing = uses
	}
	for _, u := range missing {
		delete(own, u.Key())
	}
	if err == nil && len(missing) > 0 {
		err = &trust.Needed{Folder: s.Source, Uses: missing}
	}
	if s.Machines != Cloud || isContainer(target.For(s.Target, m.Path, m.Component)) { // other handlers choose among all
		m.Properties = own
	}
	return s.infrastructure.properties(s.opt.Agent, s.Recipes, m), err
}
