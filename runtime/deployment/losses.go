package deployment

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// writtenFileSet describes the files that the program of an image has written outside of volumes.
type writtenFileSet struct {
	files   []string
	moved   bool // The machine that replaces this one gets the files.
	unknown bool // The platform could not list the files.
}

// findLosses records in c.losses the steps that can lose data. It returns notes about the affected files and mounts.
func (p *planner) findLosses(
	ctx context.Context, c *Plan, files release.Choice, found writtenFilesCache,
) []planline.Line {
	images := map[string]writtenFileSet{}
	disposable := p.environmentChanges(files).Disposable
	c.markFailedJobsHarmless()

	c.losses = map[int]i18n.Text{}
	var notes []planline.Line
	for _, step := range c.Diff.Steps {
		// No other step removes a disk or runs an undeploy recipe.
		if step.Kind != plan.Undeploy || !step.Destroy {
			continue
		}

		st, _ := c.Before.Status(step.Path)
		if spec, runsImage := p.imageMachine(c.Before, step.Path); runsImage {
			images[step.Path] = found.lookup(ctx, p.capabilities.WrittenFileLister, spec)
		}

		i := model.Find(c.Before.Instances, step.Path)
		var left []string
		if p.Environment != "" && slices.Contains(c.Diff.Machines, step.Path) {
			left = c.abandonedBy(step.Path, platform.LeftHostPaths)
		}

		switch w, isImage := images[step.Path]; {
		case st.Surge, isJobRemains(c.Before, step.Path), i != nil && isDisposable(c.Before.Graph, i, disposable):
		case slices.Contains(c.Diff.KeepsData, step.Path):
		case len(left) > 0:
			c.losses[step.Number] = i18n.Textf("it no longer mounts %s", api.Few(left))
			notes = append(notes, planline.Warningf(
				"%s no longer mounts %s; the data stays on this host, and is not moved",
				step.Path, api.Few(left)))
		case services.IsBareBalancer(c.Before.Graph, i), c.keepsDataWithNewImage(step.Path):
		case isImage && i != nil && len(i.Children) == 1 && len(i.Children[0].Children) == 0:
			c.losses[step.Number] = c.imageLoss(step.Path, w)
		case st.Machine:
			c.losses[step.Number] = "the machine is deleted with its disk"
		default:
			c.losses[step.Number] = "undeploying it may delete its data"
		}
	}

	return slices.Concat(notes, c.writtenFileNotes(images), c.findDataMoves(disposable))
}

// findDataMoves records in c.losses the restarts after which instances may use other data than before, and returns a
// note for each.
func (c *Plan) findDataMoves(disposable []string) (notes []planline.Line) {
	for _, step := range c.Diff.Steps {
		start, _ := step.Op.(manager.StartAlone)
		if step.Kind != plan.Restart && !start.Upgrade {
			continue
		}

		top := model.Find(c.Before.Instances, step.Path)
		if top == nil {
			continue
		}

		for below, was := range model.Walk([]*model.Instance{top}) {
			path := model.Parent(step.Path) + below
			is := model.Find(c.deployedFiles.App.Instances, path)
			if is == nil || is.Component != was.Component || slices.Contains(disposable, was.Component) {
				continue
			}

			before := model.EffectiveExports(c.Before.Graph, path, was, "")
			name := changedDataVariable(before, model.EffectiveExports(c.deployedFiles.App.Graph, path, is, ""))
			if name != "" {
				c.losses[step.Number] = i18n.Textf("with another %s it cannot see its current data", name)
				notes = append(notes,
					planline.Warningf("%s gets another %s; its current data is not moved there", path, name))
			}
		}
	}

	slices.SortFunc(notes, func(a, b planline.Line) int { return strings.Compare(a.String(), b.String()) })
	return slices.Compact(notes)
}

// changedDataVariable returns the name of a variable in manager.PlacesOfData whose value has changed, or "" if there is
// none.
func changedDataVariable(before, after []model.Variable) string {
	for _, was := range before {
		_, name := model.SplitName(was.Name)
		changed := func(is model.Variable) bool { return is.Name == was.Name && is.Value != was.Value }
		if slices.Contains(manager.PlacesOfData, name) && slices.ContainsFunc(after, changed) {
			return name
		}
	}

	return ""
}

// environmentChanges returns the settings of the environment that apply to a plan. A rollback uses the settings of the
// last push.
func (p *planner) environmentChanges(files release.Choice) environment.Changes {
	dir := files.Dir
	if now := files.Kept.Current(); files.Back && now.Foreign {
		dir = p.releases.Dir(now)
	} else if files.Back {
		dir = p.plannedSettingsDir()
	}

	changes, _ := environment.ReadChanges(dir, p.Environment) // Without a file, no data are disposable.
	return changes
}

// isDisposable reports whether an instance and its descendants consist only of disposable components and stand-ins. A
// machine is disposable if it has software and all of that software is disposable.
func isDisposable(g *model.Graph, i *model.Instance, components []string) bool {
	follows := g.IsMachine(g.Component(i.Component)) && len(i.Children) > 0
	matters := func(child *model.Instance) bool { return !isDisposable(g, child, components) }
	return (follows || model.IsStandIn(i) || slices.Contains(components, i.Component)) &&
		!slices.ContainsFunc(i.Children, matters)
}

// writtenFilesCache caches the written files of each machine during one plan, because the engine compares a whole image
// for each query.
type writtenFilesCache map[target.Key]writtenFileSet

// maxWrittenFileQueries limits how many machines are asked for their written files at the same time.
const maxWrittenFileQueries = 4

// listWrittenFiles returns a cache with the written files of the machines that are replaced. It asks them concurrently,
// because each query starts a process in a container.
func (p *planner) listWrittenFiles(
	ctx context.Context, app api.App, replaced map[string]plan.Replacement,
) writtenFilesCache {
	found := writtenFilesCache{}
	lister := p.capabilities.WrittenFileLister
	if lister == nil {
		return found
	}

	var mu sync.Mutex
	var queries sync.WaitGroup
	slots := make(chan struct{}, maxWrittenFileQueries)
	for path := range replaced {
		machine, runsImage := p.imageMachine(app, path)
		if !runsImage {
			continue
		}

		slots <- struct{}{}
		queries.Go(func() {
			written := queryWrittenFiles(ctx, lister, machine)
			<-slots

			mu.Lock()
			defer mu.Unlock()
			found[machine.Key] = written
		})
	}

	queries.Wait()
	return found
}

// imageMachine returns the deployed machine at a path, and reports whether it runs the image of a component.
func (p *planner) imageMachine(app api.App, path string) (machine target.Spec, runsImage bool) {
	st, _ := app.Status(path)
	requested := app.Requested[path]
	machine = target.Spec{
		Key:        p.machineKey(p.Name, st),
		ID:         st.MachineID,
		Component:  st.Component,
		Properties: platform.ModelKeys(requested),
	}

	return machine, requested[model.DockerImageID] != ""
}

// queryWrittenFiles asks a platform for the files that the program of a machine has written.
func queryWrittenFiles(ctx context.Context, lister platform.WrittenFileLister, machine target.Spec) writtenFileSet {
	files, moved, err := lister.WrittenFiles(ctx, machine)
	return writtenFileSet{files: files, moved: moved, unknown: err != nil}
}

// lookup returns the files that the program of a machine has written. It asks lister only once for each machine.
func (found writtenFilesCache) lookup(
	ctx context.Context, lister platform.WrittenFileLister, machine target.Spec,
) writtenFileSet {
	if lister == nil {
		return writtenFileSet{unknown: true}
	}

	if _, asked := found[machine.Key]; !asked {
		found[machine.Key] = queryWrittenFiles(ctx, lister, machine)
	}

	return found[machine.Key]
}

// imageLoss describes the data that the program of an image loses when its machine is removed. It returns "" if nothing
// is lost.
func (c Plan) imageLoss(path string, w writtenFileSet) i18n.Text {
	replaced := slices.Contains(c.Diff.Machines, path)
	left := platform.LeftVolumes(c.Before.Requested[path], c.mountsOfOtherReplica(path))
	if replaced {
		left = c.abandonedVolumes(path)
	}

	switch {
	case len(left) > 0:
		return i18n.Textf("it no longer mounts %s", api.Few(left))
	case w.unknown:
		return "its program may have written files outside of volumes"
	case len(w.files) > 0 && !(replaced && w.moved):
		return i18n.Textf("its program has written %s", api.Few(w.files))
	}

	return ""
}

// mountsOfOtherReplica returns the mounts of a replica that stays on the same engine as the machine at a path. The
// replicas share the named volumes among them. It returns nil if no such replica stays.
func (c Plan) mountsOfOtherReplica(path string) map[string]string {
	leaving, _ := c.Before.Status(path)

	for m := range platform.Machines(c.deployedFiles.App) {
		if m.Path == path || m.Component != leaving.Component || model.Parent(m.Path) != model.Parent(path) {
			continue
		}

		mounts, _ := platform.Described(c.deployedFiles.App.Graph, m, c.deployedFiles.Targets)
		mounts = maps.Clone(platform.ModelKeys(mounts))
		maps.DeleteFunc(mounts, func(key, _ string) bool { return !strings.HasPrefix(key, model.DockerMountPrefix) })

		return mounts
	}

	return nil
}

// abandonedVolumes returns the volumes of a replaced machine that its successor does not mount.
func (c Plan) abandonedVolumes(path string) []string {
	return c.abandonedBy(path, platform.LeftVolumes)
}

// abandonedBy calls left with the properties of a machine and of its successor, and returns the result. It returns nil
// if there is no successor.
func (c Plan) abandonedBy(path string, left func(has, wanted map[string]string) []string) []string {
	for m := range platform.Machines(c.deployedFiles.App) {
		if m.Path == path {
			wanted, _ := platform.Described(c.deployedFiles.App.Graph, m, c.deployedFiles.Targets)
			return left(c.Before.Requested[path], wanted)
		}
	}
	return nil
}

// writtenFileNotes returns notes about the files that the programs of replaced images have written outside of volumes.
func (c Plan) writtenFileNotes(images map[string]writtenFileSet) (notes []planline.Line) {
	wanted := wantedProperties(c)

	var unknown []string
	for _, path := range c.Diff.Machines {
		getsNoVolume := func(file string) bool { return !isInVolume(wanted[path], file) }

		switch w := images[path]; {
		case w.unknown:
			unknown = append(unknown, path)
		case len(w.files) > 0 && w.moved && !slices.ContainsFunc(w.files, getsNoVolume):
			notes = append(notes,
				planline.Notef("what the program of %s wrote moves into a volume, and stays there: %s",
					path, api.Few(w.files)))
		case len(w.files) > 0 && w.moved:
			notes = append(notes, planline.Notef("the next %s gets what its program wrote: %s (as *.old where the "+
				"image has a newer file), and no replica can serve meanwhile; to share such files with other "+
				"processes, or to keep them in a cluster, use a volume in the Compose file, or roboconf "+
				"init --keep PATH",
				path, api.Few(w.files)))
		case len(w.files) > 0:
			notes = append(notes,
				planline.Warningf("%s loses what its program wrote outside of volumes: %s", path, api.Few(w.files)))
		}
	}
	if unknown != nil {
		notes = append(notes,
			planline.Warningf("what programs wrote outside of volumes is lost with %s", api.Few(unknown)))
	}
	return notes
}
