package vsphere

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// notFoundError is the error for a property that names something that does not exist.
type notFoundError struct{ key, path string }

func (e notFoundError) Error() string { return e.Words().String() }

func (e notFoundError) Words() i18n.Text { return i18n.Textf("there is no %q (%s)", e.path, e.key) }

// poolKinds are the kinds of objects that can run machines.
const poolKinds = "ComputeResource ClusterComputeResource ResourcePool"

// placement is where a machine is created, and from what.
type placement struct {
	datacenter, folder, pool, template ref
	datastore, snapshot                ref // the zero value means the same as the template
}

// resolvePlacement looks up everything that the settings name.
func (c *client) resolvePlacement(ctx context.Context, s settings) (p placement, err error) {
	if err := c.checkVCenter(); err != nil {
		return p, err
	}

	var cluster ref
	for _, w := range []struct {
		key, path, kinds string
		ref              *ref
	}{
		{keyDatacenter, s.datacenter, "Datacenter", &p.datacenter},
		{keyFolder, s.folder, "Folder", &p.folder},
		{keyCluster, s.cluster, poolKinds, &cluster},
		{keyDatastore, s.datastore, "Datastore", &p.datastore},
	} {
		if w.path == "" {
			continue
		}

		*w.ref, err = c.findByPath(ctx, w.path)
		if err != nil {
			return p, err
		}
		if !slices.Contains(strings.Fields(w.kinds), w.ref.kind) {
			return p, notFoundError{w.key, w.path}
		}
	}

	p.pool = cluster
	if cluster.kind != "ResourcePool" {
		o, err := c.getObject(ctx, cluster, "resourcePool")
		if err != nil {
			return p, err
		}
		p.pool = o.values["resourcePool"].asRef()
	}

	return p, c.resolveSource(ctx, s, &p)
}

// resolveSource looks up the template, and the snapshot for a linked clone, and stores them in p.
func (c *client) resolveSource(ctx context.Context, s settings, p *placement) (err error) {
	p.template, err = c.findTemplate(ctx, s)
	if err != nil {
		return err
	}
	if p.template == (ref{}) {
		return notFoundError{keyTemplate, s.template}
	}

	if !s.linked {
		return nil
	}

	o, err := c.getObject(ctx, p.template, "snapshot.currentSnapshot")
	p.snapshot = o.values["snapshot.currentSnapshot"].asRef()
	if err == nil && p.snapshot.id == "" {
		err = notFoundError{keyLinked, "snapshot of " + s.template}
	}

	return err
}

// findTemplate returns the template by its path or by its name alone, or the zero value if there is none.
func (c *client) findTemplate(ctx context.Context, s settings) (ref, error) {
	root := path.Join(s.datacenter, "vm")
	found, err := c.findByPath(ctx, path.Join(root, s.template))
	if err != nil || found.kind == "VirtualMachine" {
		return found, err
	}

	folder, err := c.findByPath(ctx, root)
	if err != nil || folder == (ref{}) {
		return ref{}, err
	}

	all, err := c.listMachines(ctx, folder, "name")
	for _, o := range all {
		if o.text("name") == s.template {
			return o.ref, nil
		}
	}

	return ref{}, err
}
