package vsphere

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/runtime/target"
)

// pathsBelow returns the paths of everything in a folder and its subfolders, relative to that folder.
func (c *client) pathsBelow(ctx context.Context, folder ref) (map[ref]string, error) {
	all, err := c.listObjects(ctx, folder, "ManagedEntity", "name", "parent")
	byRef := map[ref]object{}
	for _, o := range all {
		byRef[o.ref] = o
	}

	paths := map[ref]string{}
	for _, o := range all {
		for at, known := o, true; known && at.ref != folder; at, known = byRef[at.values["parent"].asRef()] {
			paths[o.ref] = path.Join(at.text("name"), paths[o.ref]) // a slash in a name is %2f, as in paths
		}
	}

	return paths, err
}

// listChoices returns the objects of the given kinds below a folder as choices, sorted by path.
func (c *client) listChoices(ctx context.Context, folder ref, kinds ...string) (list []target.Choice, err error) {
	paths, err := c.pathsBelow(ctx, folder)
	for found, name := range paths {
		if slices.Contains(kinds, found.kind) {
			list = append(list, target.Choice{Value: name})
		}
	}

	slices.SortFunc(list, func(a, b target.Choice) int { return strings.Compare(a.Value, b.Value) })
	return list, err
}

// datacenterFolder returns one of the folders that each data center has: vm or host.
func (c *client) datacenterFolder(ctx context.Context, datacenter, name string) (ref, error) {
	folder, err := c.findByPath(ctx, path.Join(datacenter, name))
	if err == nil && folder.kind != "Folder" {
		err = notFoundError{keyDatacenter, datacenter}
	}
	return folder, err
}

// cloneSource is a template or a machine that can be cloned.
type cloneSource struct {
	path, system     string
	template, debian bool // debian is set for the wanted release and for Debian 12
	isWantedRelease  bool
	cpus, memory     int
}

// listCloneSources returns the templates of a data center and the machines that are switched off, except for Roboconf's
// own. Templates come first, starting with the Debian release r, followed by Debian 12.
func (c *client) listCloneSources(
	ctx context.Context, datacenter string, r debian.Release,
) (list []cloneSource, err error) {
	const propTemplate, propGuest, propSystem = "config.template", "config.guestId", "config.guestFullName"

	folder, err := c.datacenterFolder(ctx, datacenter, "vm")
	if err != nil {
		return nil, err
	}

	paths, err := c.pathsBelow(ctx, folder)
	if err != nil {
		return nil, err
	}

	all, err := c.listMachines(ctx, folder,
		append(labelPaths(), propTemplate, propGuest, propSystem, propCPUs, propMemory, propState)...)
	for _, o := range all {
		template := o.text(propTemplate) == "true"
		if _, ours := keyOf(o); paths[o.ref] == "" || (!template && (ours || o.text(propState) != poweredOff)) {
			continue
		}

		wanted := isDebian(r, o.text(propGuest), paths[o.ref])
		list = append(list, cloneSource{
			path:            paths[o.ref],
			system:          o.text(propSystem),
			template:        template,
			isWantedRelease: wanted,
			debian:          wanted || isDebian(debian.Bookworm, o.text(propGuest), paths[o.ref]),
			cpus:            o.values[propCPUs].asInt(),
			memory:          o.values[propMemory].asInt(),
		})
	}

	slices.SortFunc(list, func(a, b cloneSource) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), strings.Compare(a.path, b.path))
	})

	return list, err
}

// isDebian reports whether a template has the Debian release r. It reads the name first, because vSphere has no guest
// id for a release that is newer than itself.
func isDebian(r debian.Release, guestID, name string) bool {
	name = strings.NewReplacer("-", "", "_", "", " ", "").Replace(strings.ToLower(path.Base(name)))
	for _, named := range debian.Releases() {
		if strings.Contains(name, "debian"+named.Number()) || strings.Contains(name, named.Codename()) {
			return named == r
		}
	}
	return strings.HasPrefix(guestID, "debian"+r.Number())
}

// rank orders sources by preference, where 0 is the best.
func (o cloneSource) rank() int {
	return slices.Index([]bool{
		o.template && o.isWantedRelease, o.template && o.debian, o.template, o.debian, true,
	}, true)
}

func (o cloneSource) choice() target.Choice {
	detail := fmt.Sprintf("%d vCPU, %d GiB", o.cpus, o.memory/1024)
	if o.memory%1024 != 0 {
		detail = fmt.Sprintf("%d vCPU, %d MiB", o.cpus, o.memory)
	}
	return target.Choice{Value: o.path, Detail: strings.TrimPrefix(o.system+", "+detail, ", ")}
}
