package deployment

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// preflight adds blockers and notes to c for anything that would keep its new machines from working: ports, images,
// disk space and database versions. It does not change the deployment.
//
// It runs when a plan is made, and again when the plan is applied (repeatPreflight). Every release passes through both,
// whichever client asks for it, and so does an automatic rollback. A new check of this kind belongs here. imagesFollow
// means that the client sends its images only after it has accepted the plan.
func (p *planner) preflight(
	ctx context.Context, c *Plan, files release.Choice, imagesFollow bool,
) error {
	if !c.createsMachines() {
		return nil
	}

	if err := p.planPorts(ctx, c, files.FreePorts); err != nil {
		return err
	}

	machines := p.newMachines(*c)
	if len(machines) == 0 {
		return nil
	}

	engine := p.capabilities.Preflighter
	p.checkDatabases(ctx, engine, c, machines, files)
	if engine == nil {
		return nil
	}

	p.checkSpace(ctx, engine, c, len(machines), files)
	if imagesFollow {
		return nil
	}

	return checkImages(ctx, engine, c, machines, files)
}

// imagesArriveLater reports whether the images of the files reach the engine only after their plan is accepted.
func (p *planner) imagesArriveLater(files release.Choice) bool {
	return target.OnOneServer(p.Target) && !files.Back && !files.Deployed
}

// repeatPreflight adds the blockers that have appeared since a plan was made, because the user may have read it for
// minutes. By now the engine must have all images.
func (s *Running) repeatPreflight(ctx context.Context, c *Plan, w release.Wanted) error {
	again := *c
	again.Notes = nil
	again.Blockers = nil
	again.blockerTopics = nil

	p := s.newPlanner(w)
	if err := p.preflight(ctx, &again, c.release, false); err != nil {
		return err
	}

	// They are cloned because the proposed plan shares them.
	c.Blockers = slices.Clone(c.Blockers)
	c.blockerTopics = maps.Clone(c.blockerTopics)
	for n, reason := range again.Blockers {
		if !slices.Contains(c.Blockers, reason) {
			c.addBlocker(again.blockerTopics[n], reason)
		}
	}

	return nil
}

// prepareImages pulls or builds the images that a plan lists, if the plan also stops something. Otherwise, a wrong name
// or an unreachable registry would only be noticed after the previous machine is gone.
func (s *Running) prepareImages(ctx context.Context, c Plan) error {
	engine := s.capabilities.Preflighter
	if engine == nil || len(c.Images) == 0 || c.Diff.Destroys() == 0 {
		return nil
	}

	f := s.Current()
	for _, machine := range f.newMachines(c) {
		name := machine.Properties[model.DockerImage]
		if len(secret.References(name)) > 0 || strings.Contains(name, "{{") {
			continue // The name is only known when the machine is created.
		}

		if err := engine.PrepareImage(ctx, machine); err != nil {
			return api.ErrBlocked.Errorf("%s has no image, so nothing was stopped: %w", machine.Key.Scope, err)
		}
	}

	return nil
}

// createsMachines reports whether the steps of a plan may create a machine. A start step creates a machine that was
// undeployed.
func (c Plan) createsMachines() bool {
	creates := func(s plan.Step) bool { return s.Kind == plan.Create || s.Kind == plan.Add || s.Kind == plan.Start }

	return c.Diff.Machines != nil || slices.ContainsFunc(c.Diff.Steps, creates)
}

// newMachines returns the machines that a plan creates, with the properties of the model.
func (f *Record) newMachines(c Plan) (list []target.Spec) {
	files := c.deployedFiles
	machines := slices.Collect(platform.Machines(files.App))

	for _, path := range c.Diff.Machines { // A replaced machine may have been added by a rule or a user.
		added := model.Find(c.Before.Instances, path)
		if added != nil && model.Find(files.App.Instances, path) == nil {
			machines = append(machines, manager.Machine{Path: path, Component: added.Component, Properties: added.Data})
		}
	}

	for _, m := range machines {
		if c.keepsMachine(m.Path) {
			continue
		}

		properties, _ := platform.Described(files.App.Graph, m, files.Targets)
		key := f.machineKey(f.Name, manager.Status{Path: m.Path})
		list = append(list, target.Spec{Key: key, Properties: properties})
	}

	return list
}

// checkImages adds a blocker to c for each image that its machines run and that the engine does not have. Such an image
// is never pulled again, because its name may refer to another image by now.
func checkImages(
	ctx context.Context, engine platform.Preflighter, c *Plan, machines []target.Spec, files release.Choice,
) error {
	checked := map[string]bool{}

	for _, machine := range machines {
		image := api.PlanImage{ID: machine.Properties[model.DockerImageID], Name: machine.Properties[model.DockerImage]}
		if image.ID == "" || checked[image.ID] {
			continue
		}
		checked[image.ID] = true

		lacks, err := engine.LacksImage(ctx, machine)
		if err != nil {
			return i18n.Errorf("look for the image of %s: %w", machine.Key.Scope, err)
		}
		if !lacks {
			continue
		}

		advice := i18n.Text("apply the files again, which builds it")
		if files.Target != nil {
			advice = i18n.Textf("check out the files of release %d and deploy them, or choose another release",
				files.Target.Number)
		}

		c.missingImages = append(c.missingImages, image)
		c.Blockers = append(c.Blockers,
			i18n.Textf("the engine no longer has the image %s of %s; %s", image.Name, machine.Key.Scope, advice))
	}

	return nil
}

const (
	// spacePerMachine is the disk space that a new container needs to start: a copy of the agent, its journal and its
	// logs.
	spacePerMachine = 16 << 20
	// spaceReserve is the disk space that a release leaves free for the data of the application.
	spaceReserve = 200 << 20
)

// checkSpace adds a blocker to c if its new machines would fill the disk of the engine. A rollback may use the reserve,
// because it repairs the application.
func (p *planner) checkSpace(
	ctx context.Context, engine platform.Preflighter, c *Plan, machines int, files release.Choice,
) {
	free, known := engine.FreeSpace(ctx)
	minimum := uint64(machines) * spacePerMachine
	needed := minimum + spaceReserve
	if !known || free >= needed {
		return
	}

	subject := i18n.Text("the disk of the container engine is too full")
	if target.OnOneServer(p.Target) {
		subject = "the disk of the server is too full"
	}

	if files.Back && free >= minimum {
		c.Notes = append(c.Notes, planline.Warningf("%s: only %d MB are free", subject, free>>20))
		return
	}
	if files.Back {
		needed = minimum
	}

	c.Blockers = append(c.Blockers, i18n.Textf("%s: %d MB are free, and the new containers need %d MB; "+
		"docker system df shows what takes the space", subject, free>>20, needed>>20))
}
