package cluster

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// DataEngine is an Engine that gives backups access to the volumes of an application. A spec named app has a key
// without a scope, and the properties of a target.
type DataEngine interface {
	Engine

	// DataVolumes returns the volumes that an application has.
	DataVolumes(ctx context.Context, app target.Spec) ([]DataVolume, error)
	// DataMachines returns the machines of an application, including those that are being removed.
	DataMachines(ctx context.Context, app target.Spec) ([]DataMachine, error)
	// EnsureVolumes creates the volumes that a machine lacks before that machine exists, and returns all its volumes. A
	// new volume has at least the size in minBytes.
	EnsureVolumes(ctx context.Context, machine target.Spec, minBytes map[target.NamedVolume]int64) ([]DataVolume, error)
	// StartWorker starts a container, and waits until it runs. If its image is missing, the error is an *ImageError.
	StartWorker(ctx context.Context, app target.Spec, w WorkerSpec) (Worker, error)
}

// DataVolume is a volume that exists in a cluster.
type DataVolume struct {
	target.NamedVolume
	ID     string // its name in the engine
	Folder string // where a machine mounts it
	// Node is the node that has it, or "" if only the scheduler knows.
	Node string
	// AllNodes means that machines on several nodes can write to it at the same time.
	AllNodes bool
	// IsBlank means that nothing has mounted it yet.
	IsBlank bool
	// Bytes is the size that was requested for it, or 0.
	Bytes int64
}

// DataMachine is a machine as a backup sees it.
type DataMachine struct {
	Key  target.Key
	Node string
	// Runs means that its container runs, and accepts commands.
	Runs bool
	// Unreachable says why it accepts no commands although its container may still run. It is "" otherwise.
	Unreachable i18n.Text
	Mounts      []DataMount
}

// DataMount is a volume in a machine.
type DataMount struct {
	VolumeID, Folder string
	ReadOnly         bool
}

// WorkerSpec describes a container that holds or copies the data of a backup. It runs as root.
type WorkerSpec struct {
	Image string
	// OnlyPulls says that the worker is only started to get the image of its one machine.
	OnlyPulls bool
	// IsStage gives it an empty folder StageFolder, and the memory for restic.
	IsStage bool
	// Exclusive makes it wait until no other exclusive worker of the application runs.
	Exclusive bool

	// Volumes are mounted so that their files are in WorkerFolder.
	Volumes  []DataVolume
	ReadOnly bool
	// Node is the node on which it must run, or "".
	Node string
	// Machines will mount the volumes later. A new volume may stay on the node of its first user, so the worker is
	// placed where they can run.
	Machines []target.Spec
}

// StageFolder is the folder of a worker that contains target.StageDir.
const StageFolder = "/stage"

// WorkerFolder returns the folder in which a worker has the files of WorkerSpec.Volumes[index]. The folder may be
// missing if no machine has started with that volume.
func WorkerFolder(index int) string { return "/volumes/" + strconv.Itoa(index) + "/data" }

// Worker is a running container of a WorkerSpec. It ends by itself after this process has died.
type Worker interface {
	// Exec runs a command, and returns its exit code. The streams of t may be nil.
	Exec(ctx context.Context, t Terminal, command []string) (exit int, err error)
	// Close removes the container, even if ctx is canceled.
	Close(ctx context.Context) error
}

// ImageError means that a node cannot get the image of a worker.
type ImageError struct{ Reason i18n.Text }

func (e *ImageError) Error() string { return e.Reason.String() }

// Words returns the reason for users.
func (e *ImageError) Words() i18n.Text { return e.Reason }

// WithOnlyVolumes returns a machine without the volumes that are not wanted.
func WithOnlyVolumes(s target.Spec, wanted []target.NamedVolume) target.Spec {
	var items []string
	for _, v := range volumesOf(s.Properties) {
		if slices.Contains(wanted, v.Identity(s)) {
			items = append(items, v.Name+":"+v.Folder)
		}
	}

	s.Properties = maps.Clone(s.Properties)
	s.Properties[target.VolumesKey] = strings.Join(items, ", ")

	return s
}

// MachineWithVolume returns a machine of an application that only mounts one volume.
func MachineWithVolume(app target.Spec, id target.NamedVolume, folder string) target.Spec {
	app.Key.Scope = id.Path
	app.Properties = maps.Clone(app.Properties)
	app.Properties[target.VolumesKey] = id.Name + ":" + folder

	if id.Path == ApplicationPath {
		app.Properties[NamedVolumesKey] = id.Name
	}

	return app
}
