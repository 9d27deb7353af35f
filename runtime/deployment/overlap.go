package deployment

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/plan/deployed"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
)

// This file decides whether a service keeps running until its successor works. overlapFor is the rule, and the other
// functions gather its facts.

// serviceFacts holds the facts that decide whether a temporary replica of an image may start beside the running
// container.
type serviceFacts struct {
	machine, component string

	isProgram      bool // The project builds the image.
	surgeRequested bool // The rollout file asks for a temporary replica.
	getsRequests   bool // The proxy, a balancer or another image would send requests to the replica.
	isBalanced     bool // A balancer would send requests to the replica.
	// wantTrial is true if the service has clients, so that a replica is worth starting even if they cannot use it.
	wantTrial bool
	// needsOwnAddress is true if clients reach the service at a published port, or may remember its address.
	needsOwnAddress bool
	// isMentioned is true if the variables or the command of another service have one of its host names.
	isMentioned bool
	// isMovable is true if the running program does not depend on the path of its instance. See isMovable.
	isMovable bool

	storage storageFacts
	// hasWrittenFiles is true if the program has written files outside of volumes, which its next container gets.
	hasWrittenFiles bool
}

// storageFacts describes the volumes that a temporary replica would also write to.
type storageFacts struct {
	database         string // the path of a database in the volumes
	ambiguousFolder  string // a folder with files whose name does not show that they are plain files
	unsearchedFolder string // a folder that had to be searched, but could not be
	unshared         bool   // A replica would get its own empty volumes.

	exclusive []string // the folders that must not have two writers
	tooLarge  bool     // The exclusive folders are too large for a snapshot.
	added     []string // the folders that only the successor mounts
}

// maxSnapshotBytes limits the data that are copied for a trial replica.
const maxSnapshotBytes = 256 << 20

// wantsReplica reports whether a temporary replica would be of any use.
func (s serviceFacts) wantsReplica() bool { return s.surgeRequested || s.getsRequests || s.wantTrial }

// addClients records in s what a replica could do for the clients of a machine with the given properties.
func (s *serviceFacts) addClients(
	callers plan.Callers, properties map[string]string, replicas target.ReplicaSupport, mayTry bool,
) {
	publishes := properties[model.DockerPorts] != ""
	proxied := len(ingress.ProxiedPorts(properties)) > 0
	hasClients := callers != plan.NoCallers || publishes || proxied
	getsPublicRequests := publishes && replicas.SharedPorts

	s.isBalanced = callers == plan.CallersFollow
	getsCalls := s.isBalanced || (callers == plan.CallersByName && replicas.SharedNames && mayTry)

	s.getsRequests = proxied || getsPublicRequests || (getsCalls && (replicas.HidesPorts || !publishes))
	s.wantTrial = replicas.Trials && mayTry && hasClients
	s.needsOwnAddress = (publishes && !replicas.SharedPorts) || callers == plan.CallersByName
}

// overlapFor returns how a service is replaced.
func overlapFor(s serviceFacts) plan.Overlap {
	canTry := s.wantTrial && !s.isBalanced // A balancer would send requests to the trial replica.

	switch {
	case !s.wantsReplica(), s.storage.unshared:
		return plan.OverlapOnRequest

	case s.storage.unsearchedFolder != "":
		return plan.OverlapNever

	case len(s.storage.exclusive) > 0:
		// The files of a running database server are useless as a snapshot.
		if canTry && s.isProgram && !s.storage.tooLarge {
			return plan.OverlapTrial
		}
		return plan.OverlapNever

	case s.getsRequests && !s.hasWrittenFiles:
		return plan.OverlapServing

	case s.getsRequests && s.surgeRequested: // The replica serves without the files, see writtenFileNotes.
		return plan.OverlapOnRequest

	case canTry:
		return plan.OverlapTrial
	}

	return plan.OverlapOnRequest
}

// allowsSuccessor reports whether the temporary replica may stay as the container of the service, so that the new
// version starts only once. Such a replica has the host names of the service before it is ready, so no other service
// may call it by name.
func (s serviceFacts) allowsSuccessor() bool {
	return overlapFor(s) == plan.OverlapServing && s.isMovable && !s.needsOwnAddress && !s.isMentioned
}

// isMentioned reports whether another service seems to call the instance at a path by its host name, although it
// declares no dependency.
func isMentioned(all *services.Map, path string) bool {
	own := all.At(path)
	return own != nil && slices.ContainsFunc(all.Guessed, func(d services.Dependency) bool { return d.To == own.Name })
}

// importersGetAddress reports whether a component exports its address, and all images that import from it get that.
func importersGetAddress(g *model.Graph, component string) bool {
	exporter := g.Component(component)
	isFromExporter := func(i model.Import) bool { return !i.External && bind.Publishes(g, exporter, i.Prefix) }
	getsAddress := func(i model.Import) bool { return isFromExporter(i) && (i.Name == "*" || model.IsAddress(i.Name)) }

	lacksAddress := func(c *model.Component) bool {
		imports := g.Imports(c)
		isImporter := g.Policy(c.Name).Image && slices.ContainsFunc(imports, isFromExporter)
		return isImporter && !slices.ContainsFunc(imports, getsAddress)
	}

	return model.Referred(component, g.Exports(exporter), "ip") >= 0 && !slices.ContainsFunc(g.Components(), lacksAddress)
}

// isMovable reports whether the program of an image can keep running when its instance gets another path. Scripts,
// templates, the variables of Roboconf and random values all differ between the two instances.
func isMovable(t *template.Template, component string, properties map[string]string) bool {
	g := t.App.Graph
	c := g.Component(component)
	isRandom := func(v model.Variable) bool { return v.Random }
	if g.Policy(component).Run != model.RunImage || slices.ContainsFunc(g.Exports(c), isRandom) {
		return false
	}

	isCode := func(f message.File) bool {
		return strings.HasPrefix(f.Name, "scripts/") || strings.HasPrefix(f.Name, "templates/")
	}
	for _, recipe := range managerd.RecipesOf(t) {
		if slices.Contains(g.Supers(c), g.Component(recipe.Component)) && slices.ContainsFunc(recipe.Files, isCode) {
			return false
		}
	}

	p, err := program.Decode(properties[platform.VariablePrefix+program.Variable(component)])
	return err == nil && !p.UsesOwnVariables()
}

// snapshotFolders returns the folders that a trial replica must not share with the running container. They include a
// new volume if it is about to receive the files of that container.
func (s serviceFacts) snapshotFolders() []string {
	if s.hasWrittenFiles {
		return appendNew(slices.Clone(s.storage.exclusive), s.storage.added)
	}

	return s.storage.exclusive
}

// stopWarning returns the warning that says why a service must stop before its successor starts. It returns the zero
// value if the volumes allow both to run together.
func (s serviceFacts) stopWarning() planline.Line {
	switch {
	case s.storage.database != "":
		return planline.Warningf("%s stops before its replacement starts, because the database %s must not "+
			"have two writers",
			s.machine, s.storage.database)
	case s.storage.unsearchedFolder != "":
		return planline.Warningf("%s stops before its replacement starts, because %s could not be searched "+
			"for a database",
			s.machine, s.storage.unsearchedFolder)
	case s.storage.ambiguousFolder != "":
		return planline.Warningf("%s stops before its replacement starts, because %s may hold a database; if it "+
			"only has plain files such as uploads, write \"surge %s by 1\" into %s",
			s.machine, s.storage.ambiguousFolder, s.component, model.RolloutFile)
	}

	return planline.Line{}
}

// overlapDecisions holds how each image of a plan is replaced, by the path of its machine.
type overlapDecisions struct {
	kinds      map[string]plan.Overlap
	successors map[string]bool // see plan.Want.Successors
	snapshots  map[string][]string
	warnings   map[string]planline.Line
}

// planOverlaps decides for each running image how it is replaced.
func (p *planner) planOverlaps(
	ctx context.Context, c Plan, files release.Choice,
	replaced map[string]plan.Replacement, found writtenFilesCache,
) overlapDecisions {
	result := overlapDecisions{
		kinds:      map[string]plan.Overlap{},
		successors: map[string]bool{},
		snapshots:  map[string][]string{},
		warnings:   map[string]planline.Line{},
	}
	if !p.Platform().Containers {
		return result
	}

	graph := c.deployedFiles.App.Graph
	wanted := wantedProperties(c)
	instances := plan.PermanentInstances(c.Before.Statuses)
	allServices := sync.OnceValue(func() *services.Map { return services.Of(c.deployedFiles.App) })
	replicas := p.capabilities.Replicas
	rollsBack := p.environmentChanges(files).Rollback == environment.RollbackOn

	for _, st := range instances {
		path := model.Parent(st.Path)
		policy := graph.Policy(st.Component)
		machine, _ := c.Before.Status(path)
		if !policy.Image || policy.Job || machine.MachineID == "" || wanted[path] == nil {
			continue
		}

		facts := serviceFacts{machine: path, component: st.Component, isProgram: c.files.IsProgram(st.Component)}
		facts.surgeRequested = !files.Live &&
			plan.AsksForSurge(wantedState(c.files, files.Wanted), deployed.Have(c.Before), st.Component)
		if _, isReplaced := replaced[path]; isReplaced {
			mayTry := facts.surgeRequested || (rollsBack && facts.isProgram)
			support := replicas
			support.SharedNames = replicas.SharedNames && importersGetAddress(graph, st.Component)
			facts.addClients(plan.CallersOf(graph, st.Component, instances), wanted[path], support, mayTry)
		}
		if image.HasExclusiveNetwork(wanted[path]) {
			result.kinds[path] = plan.OverlapNever
			continue
		}
		if !facts.wantsReplica() {
			continue
		}

		spec, _ := p.imageMachine(c.Before, path)
		written := found.lookup(ctx, p.capabilities.WrittenFileLister, spec)
		facts.hasWrittenFiles = written.moved && len(written.files) > 0
		facts.storage = inspectStorage(ctx, p.capabilities.VolumeSearcher, spec, wanted[path], facts.surgeRequested)

		facts.isMovable = isMovable(c.deployedFiles, st.Component, wanted[path])
		facts.isMentioned = isMentioned(allServices(), st.Path)

		result.kinds[path] = overlapFor(facts)
		result.successors[path] = replicas.Successors && facts.allowsSuccessor()
		result.snapshots[path] = facts.snapshotFolders()
		if !files.Live && !files.AtOnce { // Such plans start no replica anyway.
			result.warnings[path] = facts.stopWarning()
		}
	}

	return result
}

// wantedProperties returns the properties that the files give to each machine, by path.
func wantedProperties(c Plan) map[string]map[string]string {
	all := map[string]map[string]string{}
	for m := range platform.Machines(c.deployedFiles.App) {
		properties, _ := platform.Described(c.deployedFiles.App.Graph, m, c.deployedFiles.Targets)
		all[m.Path] = platform.ModelKeys(properties)
	}

	return all
}

// inspectStorage examines the volumes that a running machine or its successor can write. requested means that the user
// has declared them safe for two writers, unless they contain a database. searcher is nil on a platform where a
// temporary replica gets volumes of its own.
func inspectStorage(
	ctx context.Context, searcher platform.VolumeSearcher, machine target.Spec, wanted map[string]string,
	requested bool,
) storageFacts {
	volumes := platform.WritableVolumes(machine.Properties)

	var facts storageFacts
	for _, v := range platform.WritableVolumes(wanted) {
		if !slices.ContainsFunc(volumes, func(old image.Volume) bool { return old.Target == v.Target }) {
			volumes = append(volumes, v)
			facts.added = append(facts.added, v.Target)
		}
	}
	if len(volumes) == 0 {
		return facts
	}

	if searcher == nil {
		return storageFacts{unshared: true}
	}

	var folders []string
	for _, v := range volumes {
		folders = append(folders, v.Target)
	}

	contents, err := searcher.SearchFolders(ctx, machine, folders)
	if err != nil {
		// Older agents cannot search. With them, a replica that the user requested still mounts the shared volumes.
		hasOwnVolume := slices.ContainsFunc(volumes, func(v image.Volume) bool { return v.Kind == image.Anonymous })
		trusted := errors.Is(err, platform.ErrCannotSearch) && requested && !hasOwnVolume
		if !trusted {
			facts.unsearchedFolder = folders[0]
		}
		return facts
	}

	var exclusiveBytes int64
	for n, content := range contents {
		isEmpty := content.Bytes == 0 && !content.Partial
		switch {
		case content.Database != "":
			facts.database = cmp.Or(facts.database, content.Database)
		case isEmpty, requested, volumes[n].NamedForPlainFiles():
			continue
		default:
			facts.ambiguousFolder = cmp.Or(facts.ambiguousFolder, folders[n])
		}

		exclusiveBytes += content.Bytes
		facts.exclusive = append(facts.exclusive, folders[n])
		facts.tooLarge = facts.tooLarge || content.Partial || exclusiveBytes > maxSnapshotBytes
	}

	return facts
}

// notesFor returns notes that say how the machines without another replica are replaced.
func (o overlapDecisions) notesFor(c Plan) []planline.Line {
	copied := slices.Collect(maps.Values(c.Diff.Surge))

	var notes []planline.Line
	for _, path := range c.Diff.Machines {
		if o.kinds[path] == plan.OverlapTrial && slices.Contains(copied, path) {
			notes = append(notes, planline.Notef(
				"%s keeps running until a temporary replica of the new version is ready; that replica gets no requests",
				serviceOn(c.deployedFiles.App, path).Name))
		}
		if warning := o.warnings[path]; warning.Text != "" && c.hasSoleReplica(path) {
			notes = append(notes, warning)
		}
	}

	return notes
}

// hasSoleReplica reports whether a machine has a started instance that is the only replica of its component.
func (c Plan) hasSoleReplica(machine string) bool {
	instances := plan.PermanentInstances(c.Before.Statuses)
	return slices.ContainsFunc(instances, func(st manager.Status) bool {
		isReplica := func(other manager.Status) bool { return other.Component == st.Component && other.Path != st.Path }
		started := model.Parent(st.Path) == machine && st.State == lifecycle.DeployedStarted
		return started && !slices.ContainsFunc(instances, isReplica)
	})
}
