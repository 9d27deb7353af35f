package docker

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
)

// The labels that Docker Compose sets (docker/compose, pkg/api/labels.go).
const (
	labelComposeProject = "com.docker.compose.project"
	labelComposeFolder  = "com.docker.compose.project.working_dir"
	labelComposeService = "com.docker.compose.service"
	labelComposeVolume  = "com.docker.compose.volume"
)

// inventory lists the volumes and containers of an engine, from the view of one machine.
type inventory struct {
	machine target.Key
	owner   Owner
	// project is the folder of the project, with symbolic links resolved. It is empty if it is not known.
	project string

	// volumes holds the volumes by name, without unfinished copies.
	volumes map[string]volume.Volume
	// containers holds the running and the stopped containers, except for the containers of the machine's own
	// deployment.
	containers []container.Summary
}

// Volumes implements target.VolumeKeeper. A container gets only the volumes of its own deployment, and the volumes that
// its properties name. The engine is not contacted for a machine that runs recipes and has no volumes.
func (h *Handler) Volumes(ctx context.Context, spec target.Spec) (target.VolumePlan, error) {
	cfg, _ := h.parseSettings(spec.Properties) // Check reports errors
	storages := cfg.storages(spec.Key)
	if len(storages)+len(cfg.mounts) == 0 && !cfg.runsImage() {
		return target.VolumePlan{}, nil
	}

	e, err := h.engineAt(ctx, cfg.endpoint)
	if err != nil {
		return target.VolumePlan{}, err
	}

	inv, err := e.loadInventory(ctx, spec.Key, h.owner(spec.Key.App))
	if err != nil {
		return target.VolumePlan{}, err
	}

	plan := target.VolumePlan{Stored: inv.storedVolumes(storages, spec.Origin.Environment)}
	for _, wanted := range storages {
		inv.addWanted(&plan, wanted, spec.Origin.Environment)
	}
	inv.addWrittenFiles(&plan)

	for _, v := range cfg.mounts {
		if refusal := e.subpathRefusal(v); refusal != "" {
			plan.Refusals = append(plan.Refusals, refusal)
		}
	}

	inv.awaitStarts(ctx, e, cfg)
	inv.addWriters(&plan, cfg, func(id string) bool { return e.restartsAlways(ctx, id) })

	return plan, nil
}

// storages returns the machine's own volumes, followed by the volumes that it shares with other machines.
func (s machineSettings) storages(machine target.Key) []storage {
	var list []storage
	for _, k := range s.volumes {
		if k != (keptFolder{}) {
			list = append(list, storage{keptFolder: k, machine: machine})
		}
	}
	for _, v := range s.mounts {
		if v.Kind == image.Named {
			list = append(list, sharedStorage(machine, v))
		}
	}

	return list
}

// loadInventory lists the volumes and containers of the engine for a machine.
func (e *Engine) loadInventory(ctx context.Context, machine target.Key, owner Owner) (inventory, error) {
	volumes, err := e.api.VolumeList(ctx, client.VolumeListOptions{})
	if err != nil {
		return inventory{}, i18n.Errorf("list the volumes: %w", err)
	}

	containers, err := e.api.ContainerList(ctx, client.ContainerListOptions{All: true})
	if err != nil {
		return inventory{}, i18n.Errorf("list the containers: %w", err)
	}

	return newInventory(machine, owner, volumes.Items, containers.Items), nil
}

// newInventory returns the inventory for a machine. It leaves out the volumes whose copy is unfinished, the containers
// of the machine's own deployment, and helper containers. It reads the file system to resolve the path of the owner's
// project.
func newInventory(machine target.Key, owner Owner, volumes []volume.Volume, containers []container.Summary) inventory {
	inv := inventory{machine: machine, owner: owner, volumes: map[string]volume.Volume{}}
	if owner.Source != "" {
		inv.project = realPath(projectOf(owner.Source))
	}

	for _, v := range volumes {
		inv.volumes[v.Name] = v
	}
	for _, v := range volumes {
		delete(inv.volumes, v.Labels[labelUnfinished])
	}

	for _, c := range containers {
		// Helper containers, such as the containers of a backup, do not count.
		isHelper := c.Labels[LabelRole] == "workshop" || c.Labels[LabelRole] == roleCopy
		if c.Labels[LabelDomain] != machine.Domain && !isHelper && !isOneOffOf(c, machine.Domain) {
			inv.containers = append(inv.containers, c)
		}
	}

	return inv
}

// projectOf returns the folder of the project whose model is in source.
func projectOf(source string) string {
	if filepath.Base(source) == image.ModelFolder {
		return filepath.Dir(source)
	}

	return source
}

func (inv inventory) sortedVolumes() []volume.Volume {
	return slices.SortedFunc(maps.Values(inv.volumes), func(a, b volume.Volume) int {
		return cmp.Compare(a.Name, b.Name)
	})
}

// volumeName returns the name of the volume that the machine gets for a storage.
func (inv inventory) volumeName(s storage) string {
	_, hasOwn := inv.volumes[s.ownName()]

	return s.engineName(hasOwn)
}

// storedVolumes returns the volumes of this deployment and of its earlier forms that a user might expect on the
// machine.
func (inv inventory) storedVolumes(wanted []storage, environment string) []target.Volume {
	var list []target.Volume
	for _, v := range inv.sortedVolumes() {
		isOwn := v.Labels[labelData] == inv.machine.Domain
		hasDataLabel := v.Labels[labelData] != ""
		isRelated := isOwn || (hasDataLabel && ownerOf(v.Labels).mayHaveBecome(inv.owner))
		if !isRelated || v.Labels[labelFolder] == writtenVolume.folder {
			continue
		}

		found := inv.toTargetVolume(v, environment)
		// A shared volume only matters if a new volume takes its place, for example after a rename.
		if v.Labels[LabelScope] == sharedScope {
			replaces := func(s storage) bool {
				_, exists := inv.volumes[inv.volumeName(s)]
				return s.folder == v.Labels[labelFolder] && !exists
			}
			if !isOwn || !slices.ContainsFunc(wanted, replaces) {
				continue
			}
			found.Labels[LabelScope] = inv.machine.Scope
		}
		list = append(list, found)
	}

	return list
}

// toTargetVolume converts a volume of the engine to a target.Volume.
func (inv inventory) toTargetVolume(v volume.Volume, environment string) target.Volume {
	labels := map[string]string{
		LabelDomain: v.Labels[labelData], LabelApp: v.Labels[LabelApp], LabelScope: v.Labels[LabelScope],
	}
	if v.Labels[labelData] == inv.machine.Domain { // older volumes do not name the environment
		labels[target.LabelEnvironment] = environment
	}

	return target.Volume{ID: v.Name, Name: v.Name, Created: createdAt(v), Kept: true, Labels: labels}
}

// createdAt returns when a volume was created, or the zero time if the engine does not report it.
func createdAt(v volume.Volume) time.Time {
	created, _ := time.Parse(time.RFC3339, v.CreatedAt)

	return created
}

// addWanted adds the volume that the machine gets for a storage, with what the user must know about it.
func (inv inventory) addWanted(plan *target.VolumePlan, s storage, environment string) {
	name := inv.volumeName(s)
	wanted := target.WantedVolume{Name: name, Fixed: name != s.ownName()}
	found, exists := inv.volumes[name]

	definition := s.definition
	if exists {
		definition = definitionOf(found)
		wanted.Existing = new(inv.toTargetVolume(found, environment))
	}
	wanted.Place = describePlace(definition)
	if !wanted.Fixed && !definition.HasDriver() && found.Labels[labelCopiedFrom] == "" {
		wanted.Former = inv.findPrevious(s)
	}

	if !exists && s.definition.External {
		plan.Refusals = append(plan.Refusals, missingExternalText(name))
		return
	}
	if warning := s.deviationWarning(found); exists && warning != "" {
		plan.Warnings = append(plan.Warnings, warning)
	}
	plan.Wanted = append(plan.Wanted, wanted)
}

// describePlace says where a driver keeps the data of a volume. It returns "" for a plain volume.
func describePlace(d image.VolumeDefinition) i18n.Text {
	switch {
	case d.BindPath() != "":
		return i18n.Textf("its data are in the folder %s", d.BindPath())
	case d.HasDriver():
		return i18n.Textf("the driver %s has its data", cmp.Or(d.Options["type"], d.Driver, "local"))
	}

	return ""
}

// deviationWarning says how an existing volume differs from its definition. It returns "" if it does not differ.
func (s storage) deviationWarning(found volume.Volume) i18n.Text {
	wanted := s.definition
	actual := definitionOf(found)
	isOwn := found.Name == s.ownName()

	// Other options may be sealed, and engines add some of their own.
	samePlace := wanted.HasDriver() == actual.HasDriver() && wanted.BindPath() == actual.BindPath()
	switch {
	case isOwn && wanted.Name != "":
		return i18n.Textf("%s is not used for %s, because this deployment has its data in the volume %s; "+
			"to change that, export what you need, then remove that volume", wanted.Name, s.name, found.Name)
	case !wanted.External && !samePlace:
		return i18n.Textf("the volume %s keeps its data and the driver options that it was created with; "+
			"to apply those of %s, export what you need, then remove that volume", found.Name, s.name)
	}

	return ""
}

// addWrittenFiles adds the volume with the files that the program wrote, if only an earlier deployment has it.
func (inv inventory) addWrittenFiles(plan *target.VolumePlan) {
	s := storage{keptFolder: writtenVolume, machine: inv.machine}
	if _, exists := inv.volumes[s.ownName()]; exists {
		return
	}

	// This volume is removed when a machine starts, so only the lack of other volumes shows that the deployment is new.
	hasData := slices.ContainsFunc(plan.Wanted, func(w target.WantedVolume) bool {
		return w.Existing != nil && !w.Fixed
	})
	if previous := inv.findMoved(s); previous != nil && !hasData {
		plan.Wanted = append(plan.Wanted, target.WantedVolume{Name: s.ownName(), Former: previous, Transient: true})
	}
}

// findPrevious returns the volume that holds the earlier data of a storage, or nil if there is none.
func (inv inventory) findPrevious(s storage) *target.FormerVolume {
	if moved := inv.findMoved(s); moved != nil {
		return moved
	}
	if _, exists := inv.volumes[s.definition.CopyFrom]; exists {
		return &target.FormerVolume{Name: s.definition.CopyFrom, Origin: "which the model names"}
	}
	if s.machine.Scope == sharedScope {
		return inv.findComposeNamed(s)
	}

	return inv.findComposeAnonymous(s)
}

// findMoved returns the latest volume of a storage from before the folder was moved or the application was renamed, or
// nil if there is none.
func (inv inventory) findMoved(s storage) *target.FormerVolume {
	var latest *volume.Volume
	for _, v := range inv.sortedVolumes() {
		previousKey := target.Key{Domain: v.Labels[labelData], App: v.Labels[LabelApp], Scope: s.machine.Scope}
		owner := ownerOf(v.Labels)

		sameStorage := v.Name == s.volumeName(previousKey) && v.Name != s.ownName() && !definitionOf(v).HasDriver()
		sameAppOrFolder := previousKey.App == s.machine.App || owner.Source == inv.owner.Source
		sameProject := owner.ID != "" && owner.mayHaveBecome(inv.owner) && sameAppOrFolder
		isLatest := latest == nil || createdAt(v).After(createdAt(*latest))
		if sameStorage && sameProject && isLatest {
			latest = &v
		}
	}
	if latest == nil {
		return nil
	}

	previous := &target.FormerVolume{Name: latest.Name, Domain: latest.Labels[labelData], App: latest.Labels[LabelApp]}
	previous.Origin = i18n.Textf("made for %s in %s", previous.App, projectOf(latest.Labels[labelSource]))

	return previous
}

// findComposeNamed returns the volume that Compose created for the same entry of the top-level volumes, or nil if there
// is none.
func (inv inventory) findComposeNamed(s storage) *target.FormerVolume {
	for _, project := range inv.composeProjects() {
		for _, v := range inv.sortedVolumes() {
			sameEntry := strings.TrimLeft(v.Labels[labelComposeVolume], "_.-") == s.name
			if v.Labels[labelComposeProject] == project && sameEntry && !definitionOf(v).HasDriver() {
				return previousFromCompose(v.Name, project)
			}
		}
	}

	return nil
}

// findComposeAnonymous returns the anonymous volume that a Compose container of the same service mounts at the same
// folder, or nil if there is none. A volume below a bind mount is ignored, because it only hides files of the host,
// such as node_modules.
func (inv inventory) findComposeAnonymous(s storage) *target.FormerVolume {
	for _, c := range inv.containers {
		hidesFiles := slices.ContainsFunc(c.Mounts, func(m container.MountPoint) bool {
			return m.Type == mount.TypeBind && isInside(s.folder, m.Destination)
		})
		if !inv.belongsToProject(c) || c.Labels[labelComposeService] != path.Base(s.machine.Scope) || hidesFiles {
			continue
		}

		for _, m := range c.Mounts {
			if m.Destination == s.folder && anonymousVolumeName.MatchString(m.Name) {
				return previousFromCompose(m.Name, c.Labels[labelComposeProject])
			}
		}
	}

	return nil
}

// previousFromCompose describes a volume of a Compose project as a source of earlier data.
func previousFromCompose(name, project string) *target.FormerVolume {
	return &target.FormerVolume{Name: name, Origin: i18n.Textf("made by Docker Compose for the project %s", project)}
}

// notInProjectName matches what Compose drops from the name of a folder (compose-go, NormalizeProjectName).
var notInProjectName = regexp.MustCompile(`^[^a-z0-9]+|[^a-z0-9_-]`)

// composeProjectName normalizes a name as Compose does for the name of a project.
func composeProjectName(name string) string {
	return notInProjectName.ReplaceAllString(strings.ToLower(name), "")
}

// composeProjects returns the names under which Compose may have run the project, the most certain first.
func (inv inventory) composeProjects() []string {
	var names []string
	for _, c := range inv.containers {
		if inv.belongsToProject(c) {
			names = append(names, c.Labels[labelComposeProject])
		}
	}
	for _, name := range []string{inv.machine.App, filepath.Base(inv.project)} {
		name = composeProjectName(name)
		if name != "" {
			names = append(names, name)
		}
	}

	return names
}

// belongsToProject reports whether Compose has started a container from the folder of the project.
func (inv inventory) belongsToProject(c container.Summary) bool {
	folder := c.Labels[labelComposeFolder]
	if folder == "" || inv.project == "" {
		return false
	}

	return isInside(realPath(folder), inv.project) || inv.previousFolder(c) != ""
}

// previousFolder returns the folder that the project was in when one of its containers was created. It returns ""
// unless the project has been moved since.
func (inv inventory) previousFolder(c container.Summary) string {
	folder := c.Labels[labelComposeFolder]
	name := c.Labels[labelComposeProject]
	isSame := name == composeProjectName(inv.machine.App) || name == composeProjectName(filepath.Base(inv.project))
	if owner := ownerOf(c.Labels); owner.Source != "" {
		folder = projectOf(owner.Source)
		isSame = c.Labels[LabelApp] == inv.machine.App && !owner.isForeign(inv.owner)
	}
	if !isSame || folder == "" || inv.project == "" {
		return ""
	}

	if _, err := os.Stat(folder); !errors.Is(err, fs.ErrNotExist) {
		return ""
	}

	return folder
}
