package docker

import (
	"cmp"
	"context"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/target"
)

// dataLocation is the place where data are really stored. Volumes with different names may have the same location.
// Exactly one field is set.
type dataLocation struct {
	folder string // a path on the host, with symbolic links resolved
	device string // what a driver mounts, such as an NFS export
	volume string
}

// addWriters adds to the plan the containers of other programs and deployments that write to the same places as the
// machine.
func (inv inventory) addWriters(plan *target.VolumePlan, cfg machineSettings, restartsAlways func(id string) bool) {
	shared := image.Items(cfg.labels[image.LabelSharedData])
	add := func(source, folder string, location dataLocation) {
		if slices.Contains(shared, folder) {
			return
		}
		for _, c := range inv.containers {
			if writer, found := inv.describeWriter(c, location, restartsAlways); found {
				writer.ID = c.ID
				writer.Source = source
				writer.SameProgram = writer.Harmful && inv.runsSameProgram(c, cfg)
				plan.Writers = append(plan.Writers, writer)
			}
		}
	}

	for _, k := range cfg.volumes {
		add("", k.folder, dataLocation{volume: k.volumeName(inv.machine)})
	}
	for _, v := range cfg.mounts {
		switch {
		case v.ReadOnly:
			// The machine does not write there.
		case v.Kind == image.Bind:
			add(v.Source, v.Target, dataLocation{folder: realPath(v.Source)})
		default:
			s := sharedStorage(inv.machine, v)
			add(v.Source, v.Target, inv.locateVolume(inv.volumeName(s), s.definition))
		}
	}

	if slices.ContainsFunc(inv.containers, func(c container.Summary) bool {
		return isActive(c) &&
			inv.belongsToProject(c)
	}) {
		plan.Warnings = append(plan.Warnings,
			"this project also runs under Docker Compose; to stop it there, run docker compose stop")
	}
}

// runsSameProgram reports whether a container is another instance of the machine's program: either Compose runs it for
// this project, or a user runs it from the machine's image.
func (inv inventory) runsSameProgram(c container.Summary, cfg machineSettings) bool {
	if _, isMachine := target.KeyOf(c.Labels); isMachine {
		return false
	}

	hasSameImage := cfg.runsImage() && c.ImageID == cfg.imageID

	return hasSameImage || inv.belongsToProject(c)
}

// awaitStarts refreshes the states of the other containers that run the machine's program. The engine lists a container
// as stopped until its start is complete, whereas an inspection waits for the start (moby, daemon/start.go: both take
// the container's lock).
func (inv inventory) awaitStarts(ctx context.Context, e *Engine, cfg machineSettings) {
	for i, c := range inv.containers {
		if isActive(c) || len(c.Mounts) == 0 || !inv.runsSameProgram(c, cfg) {
			continue
		}

		found, err := e.api.ContainerInspect(ctx, c.ID, client.ContainerInspectOptions{})
		if err == nil && found.Container.State != nil {
			inv.containers[i].State = found.Container.State.Status
		}
	}
}

// checkSoleWriter returns an error if another container runs the machine's program and writes to its data. It is called
// at every start of a container, because repairs and restarts have no plan.
func (h *Handler) checkSoleWriter(ctx context.Context, e *Engine, machine target.Key, cfg machineSettings) error {
	if len(cfg.volumes)+len(cfg.mounts) == 0 {
		return nil
	}

	inv, err := e.loadInventory(ctx, machine, h.owner(machine.App))
	if err != nil {
		return err
	}

	inv.awaitStarts(ctx, e, cfg)

	var plan target.VolumePlan
	inv.addWriters(&plan, cfg, func(string) bool { return false }) // a stopped container is no obstacle

	for _, writer := range plan.Writers {
		if writer.SameProgram {
			return &target.Error{
				Op:     i18n.Key("start the machine"),
				Target: Name,
				Scope:  machine.Scope,
				Class:  target.Conflict,
				Err:    i18n.Errorf(writer.Text),
			}
		}
	}

	return nil
}

// locateVolume returns the location of a volume's data. It uses the definition d only if the volume does not exist.
func (inv inventory) locateVolume(name string, d image.VolumeDefinition) dataLocation {
	if found, exists := inv.volumes[name]; exists {
		d = definitionOf(found)
	}

	device := d.Options[image.DeviceOption]
	switch {
	case d.BindPath() != "":
		return dataLocation{folder: realPath(d.BindPath())}
	case device != "" && d.Options["type"] != "tmpfs":
		return dataLocation{device: serverAddress.FindString(d.Options["o"]) + device}
	}

	return dataLocation{volume: name}
}

// serverAddress matches the server among the options of a network file system.
var serverAddress = regexp.MustCompile(`\baddr=[^,]*`)

// describeWriter describes a container that writes to a location, or that will do so automatically. The result is false
// for any other container.
func (inv inventory) describeWriter(
	c container.Summary, location dataLocation, restartsAlways func(id string) bool,
) (target.Writer, bool) {
	what, isData := inv.findOverlap(c, location)
	if what == "" {
		return target.Writer{}, false
	}

	name := containerName(c)
	key, isMachine := target.KeyOf(c.Labels)
	switch {
	case isMachine && isData: // its manager starts it again if it is stopped
		other := ownerOf(c.Labels).describe(key, inv.owner)
		return target.Writer{Harmful: true, Text: i18n.Textf("%s of %s writes %s too; "+
			"remove that deployment first, or give each one its own data", key.Scope, other, what)}, true
	case !isActive(c) && isData && restartsAlways(c.ID):
		return target.Writer{Text: i18n.Textf("the stopped container %s will write %s too when the engine restarts, "+
			"because it has restart: always; remove it with docker rm %[1]s", name, what)}, true
	case !isActive(c):
		return target.Writer{}, false
	case !isData && inv.belongsToProject(c): // the plan says that the project runs under Compose
		return target.Writer{}, false
	case !isData:
		return target.Writer{Text: i18n.Textf("the container %s can write %s too", name, what)}, true
	case inv.belongsToProject(c):
		return target.Writer{Harmful: true, Text: i18n.Textf("this project runs under Docker Compose, "+
			"and its container %s writes %s; two writers can destroy data, so run docker compose stop first",
			name, what)}, true
	}

	return target.Writer{Harmful: true, Text: i18n.Textf("the container %s writes %s; two writers can destroy data, "+
		"so run %s first, or list the folder in the label %s if they may share it",
		name, what, stopCommand(c), image.LabelSharedData)}, true
}

// findOverlap names the files at a location to which a container can write, or returns "" if there are none. isData
// reports whether they are data, which need a single writer, unlike source code.
func (inv inventory) findOverlap(c container.Summary, location dataLocation) (what i18n.Text, isData bool) {
	for _, m := range c.Mounts {
		var theirs dataLocation
		switch {
		case !m.RW:
			continue
		case m.Type == mount.TypeVolume:
			theirs = inv.locateVolume(m.Name, image.VolumeDefinition{})
		case m.Type == mount.TypeBind:
			// Docker Desktop adds the prefix /host_mnt.
			theirs = dataLocation{folder: realPath(strings.TrimPrefix(m.Source, "/host_mnt"))}
		default:
			continue
		}

		// When the project is moved, a mount follows its folder.
		if previous := inv.previousFolder(c); previous != "" && isInside(theirs.folder, previous) {
			theirs.folder = inv.project + strings.TrimPrefix(theirs.folder, previous)
		}

		switch {
		case location.folder == "" && theirs == location:
			return i18n.Textf("the volume %s", m.Name), true
		case location.folder == "" || theirs.folder == "":
			// The locations differ, and only two folders can contain each other.
		case isInside(location.folder, theirs.folder) && inv.holdsData(theirs.folder):
			return i18n.Raw(location.folder), true
		case isInside(theirs.folder, location.folder) && inv.holdsData(location.folder):
			return i18n.Raw(theirs.folder), true
		case theirs == location && !isSystemPath(location.folder):
			what = i18n.Raw(location.folder)
		}
	}

	return what, false
}

var (
	// systemPath matches what many containers mount on purpose, such as the socket of the engine.
	systemPath = regexp.MustCompile(`^/$|^(/private)?/(tmp|var/tmp|var/log)$|^(/private)?/(dev|etc|proc|run|sys|var/run)(/|$)`)
	// databaseFile matches an SQLite file, and the files by which PostgreSQL, MySQL, MongoDB and Redis mark their
	// folders.
	databaseFile = regexp.MustCompile(`\.(sqlite3?|db)$|^(PG_VERSION|ibdata1|WiredTiger|dump\.rdb)$`)
	// sourceFile matches code, pages and configuration.
	sourceFile = regexp.MustCompile(
		`\.(py|[cm]?js|jsx|tsx?|vue|go|rb|php|java|kt|rs|cs|exs?|c|cpp|sh|sql|html|css|conf|ya?ml|toml)$`)
	dataFolderName = regexp.MustCompile(`(data|uploads?|media|storage)$`)
)

func isSystemPath(name string) bool {
	isSystemFolder := systemPath.MatchString(name) && !strings.HasPrefix(name, "/run/media/")
	return isSystemFolder || strings.HasSuffix(name, ".sock")
}

// holdsData reports whether a path on the host holds data. Any folder does, unless it belongs to the system, contains
// the project, or has source files and no sign of data.
func (inv inventory) holdsData(name string) bool {
	containsProject := inv.project != "" && isInside(inv.project, name)
	if isSystemPath(name) || containsProject {
		return false
	}
	if info, err := os.Stat(name); err == nil && !info.IsDir() {
		return databaseFile.MatchString(path.Base(name))
	}
	if dataFolderName.MatchString(name) {
		return true
	}

	files := sampleFileNames(name)

	return slices.ContainsFunc(files, databaseFile.MatchString) || !slices.ContainsFunc(files, sourceFile.MatchString)
}

// maxInspectedFiles limits sampleFileNames, because a folder of uploads may be huge.
const maxInspectedFiles = 500

// sampleFileNames returns the base names of some files below a folder, in breadth-first order, as far as this user can
// read them.
func sampleFileNames(folder string) []string {
	var names []string
	for queue, seen := []string{folder}, 0; len(queue) > 0 && seen < maxInspectedFiles; queue = queue[1:] {
		entries, _ := os.ReadDir(queue[0])
		seen += len(entries)

		for _, entry := range entries {
			if !entry.IsDir() {
				names = append(names, entry.Name())
			} else if entry.Name() != "node_modules" {
				queue = append(queue, filepath.Join(queue[0], entry.Name()))
			}
		}
	}

	return names
}

// isActive reports whether the program of a container is running, paused or about to be restarted.
func isActive(c container.Summary) bool {
	return c.State == container.StateRunning || c.State == container.StatePaused || c.State == container.StateRestarting
}

// restartsAlways reports whether the engine starts a stopped container when it restarts itself.
func (e *Engine) restartsAlways(ctx context.Context, id string) bool {
	found, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	config := found.Container.HostConfig

	return err == nil && config != nil && config.RestartPolicy.IsAlways()
}

func containerName(c container.Summary) string {
	for _, name := range c.Names {
		name = strings.TrimPrefix(name, "/")
		if !strings.Contains(name, "/") { // the other names belong to links
			return name
		}
	}

	return c.ID
}

// stopCommand returns the command that stops a container, together with the other containers of its project or
// deployment.
func stopCommand(c container.Summary) string {
	if key, isMachine := target.KeyOf(c.Labels); isMachine {
		return shellword.Join("roboconf", "down", key.Domain)
	}
	if project := c.Labels[labelComposeProject]; project != "" {
		return shellword.Join("docker", "compose", "-p", project, "stop")
	}

	return shellword.Join("docker", "stop", containerName(c))
}

// isInside reports whether a path equals folder or is below it.
func isInside(name, folder string) bool {
	return name == folder || strings.HasPrefix(name, strings.TrimSuffix(folder, "/")+"/")
}

// realPath resolves the symbolic links in a path, if the path exists on this host.
func realPath(name string) string {
	resolved, _ := filepath.EvalSymlinks(name)

	return filepath.ToSlash(filepath.Clean(cmp.Or(resolved, name)))
}
