package swarm

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// Review checks whether the swarm can run the machines, without changing anything. It returns the notes and blockers
// for a plan. It implements cluster.Engine.
func (h *Handler) Review(ctx context.Context, specs []target.Spec) (r cluster.Review, err error) {
	var machines []session
	for _, spec := range specs {
		const op = "review the machine"

		if _, err := readSettings(spec); err != nil {
			return r, wrapError(op, spec, err)
		}

		if err := h.withSession(ctx, op, spec, func(_ context.Context, s session) error {
			machines = append(machines, s)
			if s.node.Cluster.ID != machines[0].node.Cluster.ID {
				return classifiedErrorf(target.Invalid, "it is in another swarm than %s, and would not reach it",
					specs[0].Key.Scope)
			}
			return nil
		}); err != nil {
			return r, err
		}
	}

	if machines == nil {
		return r, nil
	}

	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	inv, err := machines[0].loadInventory(ctx)
	if err == nil {
		_, err = machines[0].listLeftovers(ctx) // This only checks permissions, as in Probe.
	}

	if err == nil {
		inv = inv.withoutReplaced(specs)
		err = machines[0].reviewNetwork(ctx, inv, len(machines), &r)
	}

	if err == nil {
		reviewMachines(ctx, inv, machines, &r)
	}

	return r, wrapError("review the swarm", target.Spec{}, err)
}

// withoutReplaced returns a new inventory without the services that the successors replace.
func (inv inventory) withoutReplaced(successors []target.Spec) inventory {
	var nodes []swarm.Node
	for _, n := range inv.nodes {
		nodes = append(nodes, n.Node)
	}

	services := slices.DeleteFunc(slices.Clone(inv.services), func(service swarm.Service) bool {
		return slices.ContainsFunc(successors, func(s target.Spec) bool { return s.ID != "" && s.ID == service.ID })
	})

	return newInventory(nodes, services, slices.Concat(slices.Collect(maps.Values(inv.tasks))...), inv.volumeRecords)
}

// reviewMachines checks the images and the placement of the machines, and adds its findings to r. It reorders machines,
// and reserves their resources in inv.
func reviewMachines(ctx context.Context, inv inventory, machines []session, r *cluster.Review) {
	choices := map[target.Key]int{}
	images := map[string]bool{}
	stored := maps.Clone(inv.volumeRecords)
	for i := range machines {
		machines[i].records = stored
	}

	for _, s := range machines {
		choices[s.spec.Key] = inv.countSuitableNodes(s.settings)
		r.Notes = append(r.Notes,
			i18n.Textf("%s becomes the service %s, with a secret of that name", s.spec.Key.Scope, s.serviceName()))
		r.Notes = append(r.Notes, s.portNotes()...)

		for _, note := range s.sharingNotes() {
			if !slices.Contains(r.Notes, note) {
				r.Notes = append(r.Notes, note)
			}
		}

		if use := s.Image + " " + strings.Join(s.constraints, ","); !images[use] {
			images[use] = true
			s.reviewImage(ctx, inv, r)
		}

		if s.Program != nil && !images[s.installerName()] {
			images[s.installerName()] = true
			installer := s
			installer.Image = s.Program.Installer.Image
			installer.Program = nil
			r.Notes = append(r.Notes,
				i18n.Textf("a global service of the image %s brings the agent to the nodes", installer.Image))
			installer.reviewImage(ctx, inv, r)
		}
	}

	// Place the most constrained machines first.
	slices.SortStableFunc(machines, func(a, b session) int {
		return cmp.Or(cmp.Compare(choices[a.spec.Key], choices[b.spec.Key]),
			cmp.Compare(b.Memory, a.Memory), cmp.Compare(b.MilliCPU, a.MilliCPU))
	})

	for _, s := range machines {
		notes, err := s.reviewPlacement(ctx, inv, choices[s.spec.Key] == 1)
		r.Notes = append(r.Notes, notes...)
		if err != nil {
			r.Blockers = append(r.Blockers, i18n.Textf("%s: %s", s.spec.Key.Scope, errorReason(err)))
		}
	}
}

// reviewPlacement checks that the names of a machine are free, that a node can run it, and that its volumes still
// exist. It reserves the machine's resources in inv, and returns warnings about the volumes. certain means that
// the machine has no choice of nodes.
func (s session) reviewPlacement(ctx context.Context, inv inventory, certain bool) (notes []i18n.Text, err error) {
	for _, service := range inv.services {
		switch {
		case service.Spec.Name != s.serviceName():
		case s.ownsTask(service.Spec.TaskTemplate): // An interrupted push has created the service.
			return nil, nil
		default:
			return nil, i18n.Errorf("another service has the name %s; remove it", s.serviceName())
		}
	}

	if err := s.checkAliasConflicts(inv.services); err != nil {
		return nil, err
	}

	n, err := inv.reserveNode(s.settings)
	if err != nil || len(s.volumesOfOneNode()) == 0 {
		return nil, err
	}

	inv.planVolumes(s.settings, n)
	if s.isTemporaryReplica() { // Its original has the same notes.
		return nil, nil
	}

	where := i18n.Raw(n.name())
	if !certain { // The machines are created in any order.
		where = i18n.Textf("probably %s", where)
	}

	notes = append(notes, i18n.Textf("warning: %s stays on the node of its volumes, %s, and waits while that is "+
		"drained or down", s.spec.Key.Scope, where))

	unchecked, err := s.checkVolumesExist(ctx, inv, n.Node)
	for _, name := range unchecked {
		notes = append(notes, i18n.Textf("warning: the swarm does not list the volumes of %s; if %s was removed "+
			"there, it starts empty; with %s this is checked", n.name(), name, nodeEndpointKey(n.Node)))
	}

	return notes, err
}

// portNotes returns a note for each port of a machine, which says whether and where the port is published.
func (s settings) portNotes() (notes []i18n.Text) {
	if s.isTemporaryReplica() {
		return nil
	}

	for _, p := range s.Ports {
		port := i18n.Textf("the port %d of %s", p.Machine, s.spec.Key.Scope)
		switch {
		case isBoundToAddress(p):
			port = i18n.Textf("warning: %s is not published, because a swarm cannot limit it to %s", port, p.Address)
		case !s.publishesPorts:
			port = i18n.Textf("%s is not published; %s = %s opens it on its node", port, keyPublish, publishHost)
		case p.Host == 0:
			port = i18n.Textf("%s is open to every address, as a free port of its node", port)
		default:
			port = i18n.Textf("%s is open to every address, as the port %d of its node", port, p.Host)
		}

		notes = append(notes, port)
	}

	return notes
}

// registryTimeout keeps planning fast in a network that cannot reach the registry.
const registryTimeout = 10 * time.Second

// reviewImage checks that the nodes can pull the image or already have it, and adds its findings to r. Besides the
// connected node, it asks only the nodes whose engine the target names.
func (s session) reviewImage(ctx context.Context, inv inventory, r *cluster.Review) {
	quick, cancel := context.WithTimeout(ctx, registryTimeout)
	defer cancel()

	_, err := s.api.DistributionInspect(quick, s.Image,
		client.DistributionInspectOptions{EncodedRegistryAuth: s.registryAuth()})
	if err == nil {
		return
	}

	cause, certain := describePullError(err)

	// A built image is pushed after planning, and that push must not change the plan.
	if s.Program != nil && s.Program.Built {
		if isAccessDenied(err) && s.registryAuth() == "" {
			r.Blockers = append(r.Blockers, i18n.Textf("the image %s cannot be pulled (%s)", s.Image, cause))
		}
		return
	}

	var lacking, unknown []string
	for _, n := range inv.nodes {
		if n.whyUnsuitable(s.settings) != "" {
			continue
		}

		if err := s.checkNodeHasImage(ctx, n); errdefs.IsNotFound(err) || errdefs.IsInvalidArgument(err) {
			lacking = append(lacking, n.name())
		} else if err != nil {
			unknown = append(unknown, n.name())
		}
	}

	const pull, fix = "the image %s cannot be pulled (%s), and ", "; push it to a registry, or load it there"
	if certain && lacking != nil {
		r.Blockers = append(r.Blockers,
			i18n.Textf(pull+"is missing on %s"+fix, s.Image, cause, strings.Join(lacking, ", ")))
	} else if doubtful := strings.Join(append(lacking, unknown...), ", "); doubtful != "" {
		r.Notes = append(r.Notes, i18n.Textf("warning: "+pull+"may be missing on %s"+fix, s.Image, cause, doubtful))
	}
}

// checkNodeHasImage returns nil if a node has the machine's image. It returns docker.ErrNoEngine if the target names no
// engine for that node.
func (s session) checkNodeHasImage(ctx context.Context, n *node) error {
	if n.ID != s.node.NodeID && s.nodeEndpoints[n.name()] == "" {
		return docker.ErrNoEngine
	}

	c, err := s.connectToNode(ctx, n.Node)
	if err == nil {
		_, err = c.api.ImageInspect(ctx, s.Image)
	}

	return err
}

func isAccessDenied(err error) bool {
	text := err.Error()
	return errdefs.IsUnauthorized(err) || strings.Contains(text, "denied") || strings.Contains(text, "auth credentials")
}

// describePullError returns the cause of a registry error, and whether a pull is certain to fail. It uses fixed
// wording, because the text of the error may change between two plans.
func describePullError(err error) (cause i18n.Text, certain bool) {
	switch text := err.Error(); {
	case isAccessDenied(err):
		return "the registry denies access; see " + keyRegistry, true
	case errdefs.IsNotFound(err), strings.Contains(text, "manifest unknown"):
		return "the registry does not have it", true
	case errdefs.IsInvalidArgument(err):
		return "its name is invalid", true
	}

	return "the registry does not answer", false
}
