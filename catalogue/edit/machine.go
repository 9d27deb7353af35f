package edit

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/properties"
)

// ensureMachineType returns the name of a machine type that can host the given components, and declares the type if it
// is missing. Each service has its own machine type, because a machine's image contains the Debian packages of
// everything that its type can host.
func (d *Draft) ensureMachineType(children []string) (string, error) {
	return d.ensureMachineTypeWithBase(d.ensureBaseMachine, children)
}

// ensureMachineTypeWithBase is like ensureMachineType, but calls baseType to get the type that a new machine type
// extends.
func (d *Draft) ensureMachineTypeWithBase(baseType func() (string, error), children []string) (string, error) {
	name := children[0] + "Machine"
	if c := d.graph().Component(name); c != nil && d.graph().IsMachine(c) {
		return name, d.allowChildren(c, children)
	}

	super, err := baseType()
	if err != nil {
		return "", err
	}

	name = d.freeTypeName(name)
	return name, d.declare("%s {\n\textends: %s;\n\tchildren: %s;\n}\n", name, super, strings.Join(children, ", "))
}

// freeTypeName returns the requested name, or a variant of it if a component or a facet already has that name.
func (d *Draft) freeTypeName(request string) string {
	return model.FreeName(request, func(name string) bool {
		return d.graph().Component(name) != nil || d.graph().Facet(name) != nil
	})
}

const baseMachineComment = "# What the machines of packages have in common."

// ensureBaseMachine returns the machine type that new machine types extend, so that new machines run on the same target
// as the existing ones. It chooses a root machine type without children, or else the only root machine type. If no type
// is suitable, it declares one for containers.
func (d *Draft) ensureBaseMachine() (string, error) {
	g := d.graph()
	all := slices.DeleteFunc(g.Roots(), func(c *model.Component) bool {
		return !g.IsMachine(c) || c.Extends.Name != ""
	})
	for _, c := range all {
		if (len(all) == 1 || len(g.Children(c)) == 0) && len(g.Imports(c)) == 0 && !d.hasExclusiveSettings(c) {
			return c.Name, nil
		}
	}

	return d.declareBaseMachine("")
}

// ensurePlainBaseMachine is like ensureBaseMachine, but for the server of a package. Such a server must not inherit the
// Debian packages of other software, so that it has the same image in every application. A target for hosts or for a
// cloud is never duplicated, because it describes a single pool of machines.
func (d *Draft) ensurePlainBaseMachine() (string, error) {
	name, err := d.ensureBaseMachine()
	if err != nil {
		return "", err
	}

	g := d.graph()
	target := d.targetOf(name)
	files, _ := fs.Glob(d.files, path.Join("graph", name, "*.properties")) // type names contain no wildcard characters
	if d.isPlain(g.Component(name)) || len(files) > 1 || (len(files) == 1 && target["handler"] != "docker") {
		return name, nil
	}

	for _, c := range g.Roots() {
		if g.IsMachine(c) && c.Extends.Name == "" && d.isPlain(c) && d.targetOf(c.Name)["handler"] == "docker" {
			return c.Name, nil
		}
	}

	more := ""
	for _, key := range slices.Sorted(maps.Keys(target)) {
		if !slices.Contains([]string{"id", "name", "description", "handler", debian.Key, model.DockerPackages}, key) {
			more += key + " = " + strings.NewReplacer(`\`, `\\`, "\n", `\n`).Replace(target[key]) + "\n"
		}
	}

	return d.declareBaseMachine(more)
}

// isPlain reports whether a machine type adds nothing to the image of a type that extends it.
func (d *Draft) isPlain(c *model.Component) bool {
	g := d.graph()
	return len(g.Children(c))+len(g.Imports(c)) == 0 &&
		!d.hasExclusiveSettings(c) && d.targetOf(c.Name)[model.DockerPackages] == ""
}

// targetOf returns the keys and values in the target.properties file of a machine type. The keys are normalised with
// model.DockerName.
func (d *Draft) targetOf(machine string) map[string]string {
	values := map[string]string{}
	for _, e := range properties.Parse(d.text(path.Join("graph", machine, "target.properties"))).Entries {
		values[model.DockerName(e.Key)] = e.Value
	}
	return values
}

// declareBaseMachine declares a base machine type for containers and returns its name. extraLines are appended to its
// target file.
func (d *Draft) declareBaseMachine(extraLines string) (string, error) {
	name := d.freeTypeName("Machine")
	d.createIfMissing(path.Join("graph", name, "target.properties"), d.defaultTargetText(name)+extraLines)
	return name, d.declare(baseMachineComment+"\n%s {\n\tinstaller: target;\n}\n", name)
}

// removeBaseMachine removes the type that declareBaseMachine added, unless the type is in use or its target differs
// from the default.
func (d *Draft) removeBaseMachine() error {
	const target = "graph/Machine/target.properties"
	c := d.graph().Component("Machine")
	if c == nil || !strings.Contains(inFrench(d.text(c.File)), inFrench(baseMachineComment)) ||
		d.text(target) != d.defaultTargetText(c.Name) ||
		len(d.graph().Subs(c))+len(c.Children)+len(d.instancesOf(c.Name)) > 0 {
		return nil
	}

	err := d.apply(refactor.DeleteComponent(d.Model(), c))
	d.files.remove(target)
	d.loaded = nil

	return err
}

// defaultTargetText returns the content of the target file for a new base machine type.
func (d *Draft) defaultTargetText(name string) string {
	id := model.TargetID(kebabCase(d.Model().App.Descriptor.Name + "-" + name))
	return "id = " + id + "\nname = Containers\nhandler = docker\n" + d.debianLine()
}

// debianLine returns the line of a new target that selects the release of the application, or "" if no machine type
// names a release.
func (d *Draft) debianLine() string {
	namesRelease := func(c *model.Component) bool {
		return d.graph().IsMachine(c) && d.targetOf(c.Name)[debian.Key] != ""
	}
	if !slices.ContainsFunc(d.graph().Components(), namesRelease) {
		return ""
	}

	return debian.Key + " = " + d.debianRelease().Number() + "\n"
}

// debianRelease returns the newest Debian release that any machine type names, so that new machines stay on the
// application's release.
func (d *Draft) debianRelease() (r debian.Release) {
	for _, c := range d.graph().Components() {
		if d.graph().IsMachine(c) {
			target := properties.Parse(d.text(path.Join("graph", c.Name, "target.properties")))
			r = max(r, debian.Numbered(target.Value(debian.Key)))
		}
	}
	return r
}

// hasExclusiveSettings reports whether the target of a machine type sets an image, ports or volumes, which other
// machines must not share.
func (d *Draft) hasExclusiveSettings(c *model.Component) bool {
	for _, e := range properties.Parse(d.text(path.Join("graph", c.Name, "target.properties"))).Entries {
		if slices.Contains([]string{"docker.image", model.DockerPorts, model.DockerVolumes}, model.DockerName(e.Key)) {
			return true
		}
	}
	return false
}

// allowChildren adds the given components to the children of parent in the graph, unless parent may already contain
// them.
func (d *Draft) allowChildren(parent *model.Component, children []string) error {
	for _, child := range children {
		g := d.graph()
		parent = g.Component(parent.Name)
		if g.MayContain(parent, g.Component(child)) {
			continue
		}

		if err := d.apply(refactor.AddEntry(d.Model(), parent, "children", child)); err != nil {
			return err
		}
	}

	return nil
}

// findMachine returns the normalised path and the instance of the machine that the user named. It rejects a machine
// that is replicated with count.
func (d *Draft) findMachine(at string) (string, *model.Instance, error) {
	at = path.Join("/", at)
	var machines []string
	for path, i := range model.Walk(d.Model().App.Instances) {
		if c := d.graph().Component(i.Component); c != nil && d.graph().IsMachine(c) {
			machines = append(machines, path)
		}
	}

	if !slices.Contains(machines, at) {
		return "", nil, i18n.Errorf("there is no machine %s%s", at, suggestNames(at, machines))
	}

	i := model.Find(d.Model().App.Instances, at)
	if i.Count > 1 {
		return "", nil, i18n.Errorf("%s is one of %d replicas, which would all get it; choose another machine",
			at, i.Count)
	}

	return at, i, nil
}

// suggestNames returns a suffix for an error about an unknown name. The suffix suggests similar names, or lists the
// known names if there are only a few. Otherwise it is empty.
func suggestNames(word string, known []string) i18n.Text {
	if alike := near.Names(word, known); len(alike) > 0 {
		return i18n.Textf("; did you mean %s?", i18n.Join(" or ", i18n.RawAll(alike)...))
	}

	if len(known) == 0 || len(known) > 12 {
		return ""
	}

	return i18n.Textf("; choose one of %s", strings.Join(known, ", "))
}

// freeName returns the requested name, or a variant of it, such that it collides with no instance under parent and with
// no block that has a count.
func (d *Draft) freeName(parent, request string) string {
	siblings := d.Model().App.Instances
	if parent != "" {
		siblings = model.Find(siblings, parent).Children
	}

	return model.FreeName(request, func(name string) bool {
		return slices.ContainsFunc(siblings, func(i *model.Instance) bool {
			return strings.EqualFold(i.Name, name) || (i.Count > 1 && strings.TrimRight(i.Name, "0123456789") == name)
		})
	})
}

// assignFreePorts returns a comma-separated list of port mappings, with each fixed host port changed to one that no
// other machine uses. That port becomes the start of a range, so that it does not conflict with other deployments
// either.
func (d *Draft) assignFreePorts(list string) string {
	used := map[uint16]bool{}
	for _, i := range model.Walk(d.Model().App.Instances) {
		for _, item := range splitList(model.WithDockerNames(i.Data)[model.DockerPorts]) {
			p, _ := model.ParsePublishedPort(item) // roboconf check reports an invalid port
			used[p.Host] = true
		}
	}

	for _, spec := range d.Model().Images { // any order: it is a set
		for _, text := range spec.List(image.KeyPorts) {
			published, _ := image.ParsePorts(text) // roboconf check reports an invalid port
			for _, item := range published {
				p, _ := model.ParsePublishedPort(item)
				used[p.Host] = true
			}
		}
	}

	ports := splitList(list)
	for k, item := range ports {
		p, _ := model.ParsePublishedPort(item)
		host := p.Host
		for host != 0 && used[host] {
			host++
		}

		used[host] = true

		if host != 0 && p.HostLast == 0 {
			ports[k] = withHostPort(item, compose.PortsFrom(host))
		}
	}

	return strings.Join(ports, ", ")
}

// splitList splits a comma-separated list, trims the items, and drops the empty ones.
func splitList(list string) (all []string) {
	for item := range strings.SplitSeq(list, ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			all = append(all, item)
		}
	}
	return all
}

// kebabCase returns name in lower case, with its runs of letters and digits joined by hyphens.
func kebabCase(name string) string {
	return strings.Join(splitWords(strings.ToLower(name)), "-")
}

// splitWords splits name at every character that is not an ASCII letter or digit.
func splitWords(name string) []string {
	return strings.FieldsFunc(name, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9')
	})
}
