package swarm

import (
	"context"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// worker implements cluster.Worker. It is a plain container on the engine of a node, because a service would outlast
// this process.
type worker struct{ docker.Worker }

func (w worker) Exec(ctx context.Context, t cluster.Terminal, command []string) (int, error) {
	return w.Worker.Exec(ctx, docker.Terminal(t), command)
}

// StartWorker starts a container on the node of a spec, or else on the manager node. It implements cluster.DataEngine.
func (h *Handler) StartWorker(ctx context.Context, app target.Spec, spec cluster.WorkerSpec) (cluster.Worker, error) {
	var s session
	var node *connection
	var host container.HostConfig

	err := h.withSession(ctx, "run a container", app, func(ctx context.Context, opened session) (err error) {
		s = opened
		if node, err = s.connectToNodeID(ctx, spec.Node); err != nil {
			return err
		}

		host, err = s.workerHostConfig(ctx, node, spec)
		return err
	})
	if err != nil {
		return nil, err
	}

	if err := node.ensureImage(ctx, spec.Image, s.registryAuthFor(spec.Image)); err != nil {
		return nil, &cluster.ImageError{Reason: i18n.Textf("pull %s: %s", spec.Image, errorReason(err))}
	}

	name := ""
	if spec.Exclusive {
		name = app.Key.Name(maxNameLength) + ".backup"
	}

	w, err := node.engine.StartWorker(ctx, name, spec.Image, host)
	if err != nil {
		return nil, err
	}

	return worker{w}, nil
}

// workerHostConfig returns the mounts and the network of a worker. A stage uses the network of its node, as on one
// server.
func (s session) workerHostConfig(
	ctx context.Context, node *connection, spec cluster.WorkerSpec,
) (container.HostConfig, error) {
	host := container.HostConfig{NetworkMode: "none"}
	if spec.IsStage {
		host.NetworkMode = "host"
		host.Memory, _ = targetkeys.ParseMemory(setting(s.spec.Properties, targetkeys.BackupMemory)) // It is checked.
		host.Mounts = []mount.Mount{{Type: mount.TypeVolume, Target: cluster.StageFolder}}
	}

	records, err := s.listVolumeRecords(ctx)
	if err != nil {
		return host, err
	}

	for i, v := range spec.Volumes {
		options := &mount.VolumeOptions{NoCopy: true}

		// The engine would create an empty volume in place of a missing one.
		if v.AllNodes {
			err = s.checkSharedDriver(records[v.ID])
			options.DriverConfig = new(driverFor(s.sharedDriver, v.ID))
			options.Labels = records[v.ID].Spec.Labels
		} else {
			_, err = node.api.VolumeInspect(ctx, v.ID, client.VolumeInspectOptions{})
		}
		if err != nil {
			return host, err
		}

		host.Mounts = append(host.Mounts, mount.Mount{
			Type:          mount.TypeVolume,
			Source:        v.ID,
			Target:        cluster.WorkerFolder(i),
			ReadOnly:      spec.ReadOnly,
			VolumeOptions: options,
		})
	}

	return host, nil
}

const pullTimeout = 10 * time.Minute

// ensureImage pulls an image unless the engine has it.
func (c *connection) ensureImage(ctx context.Context, image, auth string) error {
	if _, err := c.api.ImageInspect(ctx, image); !errdefs.IsNotFound(err) {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, pullTimeout)
	defer cancel()

	progress, err := c.api.ImagePull(ctx, image, client.ImagePullOptions{RegistryAuth: auth})
	if err != nil {
		return err
	}
	defer progress.Close()

	return progress.Wait(ctx)
}
