package edit

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
)

// addMembers completes a cluster that has only its first server. Each further member gets a machine of its own, and
// commands for backups on it.
func (d *Draft) addMembers(p *catalogue.Package, first string) error {
	example := p.Example()
	exampleServer := example.Machine + "/" + example.Instance(example.Machine).Children[0].Name

	stem := example.Instance(example.Machine).Name
	if d.hasOnlyMember(model.Parent(first)) {
		stem = strings.TrimRight(path.Base(model.Parent(first)), "0123456789")
	}

	var machines []string
	for range clusterSize - 1 {
		machine := "/" + model.FreeName(stem, func(name string) bool {
			return name == stem || refactor.Taken(d.Model(), "", name)
		})
		if err := d.addMember(example, first, machine); err != nil {
			return err
		}

		machines = append(machines, machine)
		d.copyScripts(p, pathMapping{example.Machine: machine, exampleServer: machine + "/" + path.Base(first)})
	}

	d.note("the other members run on %s", strings.Join(machines, ", "))
	return nil
}

// hasOnlyMember reports whether nothing but a server of the cluster and its peer runs on a machine.
func (d *Draft) hasOnlyMember(machine string) bool { return len(d.instance(machine).Children) == 2 }

// addMember adds a machine with copies of the first server and of its peer.
func (d *Draft) addMember(example catalogue.Example, first, machine string) error {
	original := model.Parent(first)
	settings := model.WithDockerNames(d.instance(original).Data)
	component := d.instance(original).Component

	if !d.hasOnlyMember(original) || model.Parent(original) != "" {
		var err error
		if component, err = d.ensureMachineTypeWithBase(d.ensurePlainBaseMachine,
			componentsOn(example.Instance(example.Machine))); err != nil {
			return err
		}
	}

	ed := &serviceEditor{Draft: d}
	ed.recordError(d.instantiate("", instanceText(component, machine[1:], 1)))
	ed.setProperty(machine, "data.machine.volumes", d.memberVolumes(first))

	// Other data may name a specific host or address.
	for _, key := range slices.Sorted(maps.Keys(d.instance(original).Data)) {
		name := model.DockerName(key)
		if strings.HasPrefix(name, "docker.") && name != model.DockerPorts && name != model.DockerVolumes {
			ed.setProperty(machine, "data."+key, settings[name])
		}
	}

	for _, child := range d.instance(original).Children {
		if at := original + "/" + child.Name; at == first || child.Component == clusterPeer {
			ed.copyInstance(at, machine)
		}
	}

	return ed.err
}

// memberVolumes returns the volumes for the data and the backups of a server.
func (d *Draft) memberVolumes(server string) string {
	exports := model.EffectiveExports(d.graph(), server, d.instance(server), "")
	valueOf := func(name string) string {
		return exports[model.Referred(d.instance(server).Component, exports, name)].Value.Text
	}

	return "data:" + valueOf("folder") + ", backups:" + valueOf("backups")
}

// copyInstance adds a copy of the instance at a path, with everything on it, to another parent.
func (ed *serviceEditor) copyInstance(at, parent string) {
	text, err := refactor.Text(ed.Model(), at)
	ed.recordError(err)

	if ed.err == nil {
		ed.err = ed.instantiate(parent, text)
	}
}

// otherMembers returns the other servers of the cluster to which a server belongs, or nil if it is a single server.
func (d *Draft) otherMembers(server string) []string {
	servers := d.clusterServers()
	if !slices.Contains(servers, server) {
		return nil
	}

	return slices.DeleteFunc(servers, func(other string) bool { return other == server })
}

// mirrorBindings gives the other members of a cluster the bindings of a server, because any of them can be the primary.
func (d *Draft) mirrorBindings(server string) error {
	ed := &serviceEditor{Draft: d}
	for _, member := range d.otherMembers(server) {
		for _, twin := range d.instance(member).Children {
			original := server + "/" + twin.Name
			if wasRemoved := d.instance(original) == nil && model.Find(d.original.App.Instances, original) != nil; wasRemoved {
				ed.applyEdits(refactor.Delete(d.Model(), member+"/"+twin.Name))
			}
		}

		for _, binding := range d.instance(server).Children {
			original, twin := server+"/"+binding.Name, member+"/"+binding.Name
			if d.instance(twin) == nil {
				ed.copyInstance(original, member)
				continue
			}

			for _, name := range []string{catalogue.KeyFor, moreDatabases} {
				if value := refactor.Property(d.Model(), original, name); value != refactor.Property(d.Model(), twin, name) {
					ed.setProperty(twin, name, value)
				}
			}
		}
	}

	return ed.err
}

// importWholeBindings makes the consumers of a cluster import all variables of its bindings, which include those that
// lead to the primary. It changes nothing for a single server.
func (d *Draft) importWholeBindings(server string) error {
	if d.otherMembers(server) == nil {
		return nil
	}

	ed := &serviceEditor{Draft: d}
	for _, link := range bind.Links(d.Model().App) {
		if model.Parent(link.To) != server {
			continue
		}

		consumer := d.instance(link.From).Component
		isWhole := func(i model.Import) bool { return i.Prefix == link.Prefix && i.Name == "*" }
		imports := d.graph().Imports(d.graph().Component(consumer))
		if slices.ContainsFunc(imports, isWhole) {
			continue
		}

		whole := model.Import{Prefix: link.Prefix, Name: "*"}
		whole.Optional = !slices.ContainsFunc(imports, func(i model.Import) bool {
			return i.Prefix == link.Prefix && !i.Optional
		})
		ed.addEntries(consumer, "imports", importText(whole))
	}

	return ed.err
}
