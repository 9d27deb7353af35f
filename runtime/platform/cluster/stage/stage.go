// Package stage copies the data of an application in a cluster, in the format of one server.
//
// The stage is a worker with room for a whole backup. Other workers, the copiers, mount the volumes on their nodes. The
// files travel between them through the API of the engine, so they need no open port and no further permission.
package stage

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/staging"
)

// Handler implements target.BackupHandler for a cluster.
type Handler struct {
	Engine cluster.DataEngine
	// Places returns a spec of an application for each namespace or swarm of its environment. The first one has the
	// default target.
	Places func(app target.Key) ([]target.Spec, error)
	// Model returns the machines that the files of an application describe.
	Model func(app target.Key) ([]target.Spec, error)
	Tools Tools
	// Dir is the folder of the deployment. It does not exist before the first deployment.
	Dir string
}

var _ interface {
	target.BackupHandler
	target.VolumeNamer
} = Handler{}

// Tools say how a stage gets restic and ssh.
type Tools struct {
	// Pushed is the name of an image with them in the registry of the environment, or "" if there is no registry.
	Pushed string
	// Otherwise, Packages are installed in a container of Base.
	Base     string
	Packages []string
}

// volume is a volume with the place that has it.
type volume struct {
	cluster.DataVolume
	place *target.Spec
}

// machine is a machine with the place that has it.
type machine struct {
	cluster.DataMachine
	place *target.Spec
}

// inventory is what an application has in all its places.
type inventory struct {
	volumes  []volume
	machines []machine
}

// NamedVolumes implements target.BackupHandler.
func (h Handler) NamedVolumes(ctx context.Context, app target.Key) (list []target.NamedVolume, err error) {
	places, err := h.Places(app)
	if err != nil {
		return nil, err
	}

	for _, place := range places {
		volumes, err := h.Engine.DataVolumes(ctx, place)
		if err != nil {
			return nil, err
		}

		for _, v := range volumes {
			list = append(list, v.NamedVolume)
		}
	}

	return list, nil
}

// NamedVolumesOf implements target.VolumeNamer.
func (Handler) NamedVolumesOf(machine target.Spec) []target.NamedVolume {
	return cluster.VolumeIdentities(machine)
}

// openedFile exists in Handler.Dir once a stage has been opened.
const openedFile = "stage-opened"

// CanStage reports whether the deployment has had a stage. Before that, the registry may lack its image, and a first
// plan must create nothing in the cluster.
func (h Handler) CanStage(context.Context) bool {
	_, err := os.Stat(filepath.Join(h.Dir, openedFile))
	return err == nil
}

// OpenStage implements target.BackupHandler.
func (h Handler) OpenStage(ctx context.Context, app target.Key, o target.StageOptions) (target.Stage, error) {
	if o.Folder != "" {
		return nil, i18n.Errorf("a cluster has no folder %s for backups", o.Folder)
	}

	places, err := h.Places(app)
	if err != nil {
		return nil, err
	}

	s := &stage{Handler: h, app: app, places: places}
	s.worker, err = s.startStage(ctx, o)
	if err != nil {
		return nil, i18n.Errorf("start the container for backups: %w", err)
	}

	if o.Repository {
		_ = os.WriteFile(filepath.Join(h.Dir, openedFile), nil, 0o600) // The deployment may not exist yet.
	}

	return s, nil
}

// stage implements target.Stage.
type stage struct {
	Handler
	worker
	app    target.Key
	places []target.Spec

	// Copiers are removed in the background, because that takes seconds.
	removals   sync.WaitGroup
	mu         sync.Mutex
	removalErr error
}

var _ target.InstallChecker = (*stage)(nil)

// installScript installs the Debian packages in its arguments.
const installScript = `export DEBIAN_FRONTEND=noninteractive
apt-get -qq -o APT::Update::Error-Mode=any update
apt-get -qq install --no-install-recommends "$@" >/dev/null`

// startStage starts the worker of the stage, with the programs that the options ask for.
func (s *stage) startStage(ctx context.Context, o target.StageOptions) (worker, error) {
	place := s.places[0]
	start := func(image string) (worker, error) {
		w, err := s.Engine.StartWorker(ctx, place, cluster.WorkerSpec{
			Image: image, IsStage: true, Exclusive: o.Exclusive,
		})
		return worker{w}, err
	}

	if !o.Repository || place.Properties[targetkeys.BackupImage] != "" {
		return start(plainImage(place))
	}

	var notPushed error
	if s.Tools.Pushed != "" {
		w, err := start(s.Tools.Pushed)
		if _, isMissing := errors.AsType[*cluster.ImageError](err); !isMissing {
			return w, err
		}
		notPushed = err
	}

	w, err := start(s.Tools.Base)
	if err == nil {
		if err = w.Run(ctx, target.StageScript{Text: installScript, Args: s.Tools.Packages}); err != nil {
			err = errors.Join(i18n.Errorf("install restic from Debian's mirrors: %w", err), w.Close(ctx))
		}
	}

	switch {
	case err == nil:
		return w, nil
	case notPushed != nil:
		return w, i18n.Errorf("%w; roboconf image push sends that image (%v)", notPushed, err)
	}

	return w, i18n.Errorf("%w; with %s in the target, roboconf deploy sends an image that has restic",
		err, targetkeys.Registry)
}

// plainImage returns the image of the workers that need neither restic nor ssh. Nodes usually have it already.
func plainImage(place target.Spec) string {
	return cmp.Or(place.Properties[targetkeys.BackupImage], place.Properties[cluster.ImageKey], cluster.StockImage)
}

// Close removes the stage, and waits until its copiers are gone too.
func (s *stage) Close(ctx context.Context) error {
	err := s.worker.Close(ctx)
	s.removals.Wait()

	return cmp.Or(err, s.removalErr)
}

// evictionShare is the share of a node's disk that must stay free, because a kubelet evicts pods below it (Kubernetes
// documentation, "Node-pressure Eviction").
const evictionShare = 10

// NeedRoom implements target.Stage.
func (s *stage) NeedRoom(ctx context.Context, bytes int64) error {
	var used, free int64
	script := target.StageScript{
		Text: `df -B1 --output=used,avail "$1" | tail -n 1`, Args: []string{cluster.StageFolder},
	}
	if err := s.scan(ctx, script, &used, &free); err != nil {
		return err
	}

	needed := bytes + max(staging.DiskReserve, (used+free)/evictionShare)
	if free >= needed {
		return nil
	}

	err := i18n.Errorf("the disk for the copy of the data is too full: %d MiB are needed, and %d MiB are free",
		needed>>20, free>>20)
	if s.places[0].Properties["handler"] == targetkeys.KubernetesHandler {
		return i18n.Errorf("%w; %s in the target gives it a volume of that size", err, targetkeys.BackupSpace)
	}

	return err
}

// takeInventory returns the volumes and the machines of the application.
func (s *stage) takeInventory(ctx context.Context) (inv inventory, err error) {
	for i := range s.places {
		place := &s.places[i]

		volumes, err := s.Engine.DataVolumes(ctx, *place)
		if err != nil {
			return inv, err
		}
		for _, v := range volumes {
			inv.volumes = append(inv.volumes, volume{v, place})
		}

		machines, err := s.Engine.DataMachines(ctx, *place)
		if err != nil {
			return inv, err
		}
		for _, m := range machines {
			inv.machines = append(inv.machines, machine{m, place})
		}
	}

	return inv, nil
}

// mountOf returns how the machine mounts a volume, and false if it does not.
func (m machine) mountOf(v volume) (cluster.DataMount, bool) {
	at := slices.IndexFunc(m.Mounts, func(mount cluster.DataMount) bool { return mount.VolumeID == v.ID })
	if at < 0 || m.place != v.place {
		return cluster.DataMount{}, false
	}

	return m.Mounts[at], true
}

// inParallel calls do for all items at the same time. The first error cancels the other calls, and is returned.
func inParallel[T any](ctx context.Context, items []T, do func(context.Context, T) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	var work sync.WaitGroup
	for _, item := range items {
		work.Go(func() {
			if err := do(ctx, item); err != nil {
				cancel(err)
			}
		})
	}

	work.Wait()
	return context.Cause(ctx)
}
