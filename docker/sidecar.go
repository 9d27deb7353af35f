package docker

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
)

// SidecarDir is the folder in a sidecar container whose content survives the container.
const SidecarDir = "/data"

// labelProgram contains the checksum of the program in a container.
const labelProgram = "rbc.program"

// SidecarOptions configures the sidecar of a deployment.
type SidecarOptions struct {
	Deployment string
	// Program is the path of a statically linked program on this host, followed by its arguments.
	Program  []string
	Progress Progress
}

// Sidecar is a program in its own container in the network of a deployment. Its image contains only the program, so
// no registry is needed. Its data are on a volume.
type Sidecar struct {
	engine  *Engine
	program string     // the path in the container
	Name    string     // the name of the container
	Address netip.Addr // where machines reach it; constant during the deployment
}

// RunSidecar starts the program, or returns it if it runs already. A container with another version of the program,
// or one that never started, is replaced; its data stay.
func (e *Engine) RunSidecar(ctx context.Context, o SidecarOptions) (*Sidecar, error) {
	name := sidecarName(o.Deployment)
	b, err := e.runSidecar(ctx, name, o)
	if err != nil {
		return nil, i18n.Errorf("run %s in the container %s: %w", filepath.Base(o.Program[0]), name, shorten(err))
	}

	return b, nil
}

func (e *Engine) runSidecar(ctx context.Context, name string, o SidecarOptions) (*Sidecar, error) {
	file, err := agentPath(o.Program[0])
	if err != nil {
		return nil, err
	}

	processor, err := e.Processor(ctx)
	if err != nil {
		return nil, err
	}

	alone, err := standalone(file, processor)
	if err != nil {
		return nil, err
	}

	n, err := e.Network(ctx, o.Deployment)
	if err != nil {
		return nil, err
	}

	b := &Sidecar{engine: e, Name: name, Address: n.Last, program: "/" + filepath.Base(file)}
	there, err := e.api.ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	switch {
	case absent(err):
		err = b.create(ctx, alone, n.Name, o)
	case err != nil:
		// The error is returned below.
	case there.Container.Config.Labels[LabelDeployment] != o.Deployment:
		err = i18n.Errorf("a container with that name exists that does not belong to this deployment; remove or rename it")
	case there.Container.Config.Labels[labelProgram] != alone.sum,
		there.Container.State.Status == container.StateCreated:
		// The container has another version of the program, or has never run.
		if err = e.remove(ctx, there.Container.ID); err == nil || absent(err) {
			err = b.create(ctx, alone, n.Name, o)
		}
	}

	if err == nil {
		_, err = e.api.ContainerStart(ctx, name, client.ContainerStartOptions{}) // succeeds if it runs already
	}

	return b, err
}

// create creates the image, the volume and the container.
func (b *Sidecar) create(ctx context.Context, p static, in string, o SidecarOptions) error {
	o.Progress.report("starting %s in a container next to the machines", filepath.Base(p.file))
	labels := map[string]string{LabelDeployment: o.Deployment, LabelRole: "broker", labelProgram: p.sum}

	image := Image{Tag: besideImage(o.Deployment)}
	changes := []string{"LABEL " + LabelDeployment + "=" + o.Deployment, "LABEL " + LabelRole + "=broker"}
	fill := func(to io.Writer) error { return lone(to, p.file) }
	if err := b.engine.importImage(ctx, image, changes, fill); err != nil {
		return err
	}

	if _, err := b.engine.api.VolumeCreate(ctx, client.VolumeCreateOptions{Name: b.Name, Labels: labels}); err != nil {
		return err
	}

	_, err := b.engine.createContainer(ctx, client.ContainerCreateOptions{
		Name: b.Name,
		Config: &container.Config{
			Image:      image.Tag,
			Labels:     labels,
			Entrypoint: append([]string{b.program}, o.Program[1:]...),
		},
		HostConfig: &container.HostConfig{
			NetworkMode:    container.NetworkMode(in),
			ReadonlyRootfs: true,
			CapDrop:        []string{"ALL"},
			SecurityOpt:    []string{"no-new-privileges"},
			Mounts:         []mount.Mount{{Type: mount.TypeVolume, Source: b.Name, Target: SidecarDir}},
			RestartPolicy: container.RestartPolicy{
				Name:              container.RestartPolicyOnFailure,
				MaximumRetryCount: restarts,
			},
		},
		NetworkingConfig: &network.NetworkingConfig{EndpointsConfig: map[string]*network.EndpointSettings{
			in: {IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: b.Address}},
		}},
	})

	return err
}

// Start starts the same program in the same container with other arguments, and returns a connection to its input and
// output. The program exits when the connection is closed.
func (b *Sidecar) Start(ctx context.Context, args []string) (net.Conn, error) {
	return b.engine.pipe(ctx, b.Name, append([]string{b.program}, args...)...)
}

// Stop stops the program. Its data stay; RunSidecar starts it again.
func (b *Sidecar) Stop(ctx context.Context) error {
	if _, err := b.engine.api.ContainerStop(ctx, b.Name, client.ContainerStopOptions{}); err != nil && !absent(err) {
		return i18n.Errorf("stop the container %s: %w", b.Name, shorten(err))
	}
	return nil
}

// Words returns the last line that the program printed.
func (b *Sidecar) Words(ctx context.Context) string { return b.engine.lastLine(ctx, b.Name) }

// RemoveBeside removes the sidecar of a deployment with its data. It succeeds if there is none.
func (e *Engine) RemoveBeside(ctx context.Context, deployment string) error {
	name := sidecarName(deployment)
	there, err := e.api.ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	if err == nil && there.Container.Config.Labels[LabelDeployment] != deployment {
		return nil
	}

	if err == nil {
		err = e.remove(ctx, there.Container.ID)
	}
	if err == nil || absent(err) {
		err = e.removeVolumeOf(ctx, deployment, name)
	}
	if err == nil || absent(err) {
		err = e.Forget(ctx, besideImage(deployment))
	}

	if err != nil && !absent(err) {
		return i18n.Errorf("remove the container %s with its data: %w", name, err)
	}

	return nil
}

func sidecarName(deployment string) string { return networkName(deployment) + "-beside" }
func besideImage(deployment string) string { return "roboconf/beside:" + strings.ToLower(deployment) }

// static is a statically linked program.
type static struct {
	file string
	sum  string // checksum of the file
}

// checkStaticProgram checks that a program is statically linked for the processor, and computes its checksum.
func standalone(file, processor string) (static, error) {
	if err := linuxbin.Check(file, processor); err != nil {
		return static{}, err
	}

	f, err := os.Open(file)
	if err != nil {
		return static{}, err
	}
	defer f.Close()

	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return static{}, i18n.Errorf("read %s: %w", file, err)
	}

	return static{file, hex.EncodeToString(h.Sum(nil)[:12])}, nil
}

// writeProgramArchive writes a tar archive that contains only the given program.
func lone(to io.Writer, name string) error {
	program, open, err := openProgram(name, filepath.Base(name))
	if err != nil {
		return err
	}
	defer open.Close()

	return archive(to, []file{program})
}
