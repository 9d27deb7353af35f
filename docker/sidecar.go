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
	s, err := e.runSidecar(ctx, name, o)
	if err != nil {
		return nil, i18n.Errorf("run %s in the container %s: %w", filepath.Base(o.Program[0]), name, shortenError(err))
	}

	return s, nil
}

// runSidecar starts the container of a sidecar, and first creates the container and the network of the deployment if
// they are missing. It replaces a container that has another version of the program or has never run. It fails if a
// container with that name does not belong to the deployment.
func (e *Engine) runSidecar(ctx context.Context, name string, o SidecarOptions) (*Sidecar, error) {
	file, err := agentPath(o.Program[0])
	if err != nil {
		return nil, err
	}

	processor, err := e.Processor(ctx)
	if err != nil {
		return nil, err
	}

	program, err := checkStaticProgram(file, processor)
	if err != nil {
		return nil, err
	}

	n, err := e.Network(ctx, o.Deployment)
	if err != nil {
		return nil, err
	}

	s := &Sidecar{engine: e, Name: name, Address: n.Last, program: "/" + filepath.Base(file)}
	found, err := e.api.ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	switch {
	case isNotFound(err):
		err = s.create(ctx, program, n.Name, o)
	case err != nil:
		// The error is returned below.
	case found.Container.Config.Labels[LabelDeployment] != o.Deployment:
		err = i18n.Errorf("a container with that name exists that does not belong to this deployment; remove or rename it")
	case found.Container.Config.Labels[labelProgram] != program.sum,
		found.Container.State.Status == container.StateCreated:
		// The container has another version of the program, or has never run.
		if err = e.removeWithVolumes(ctx, found.Container.ID); err == nil || isNotFound(err) {
			err = s.create(ctx, program, n.Name, o)
		}
	}

	if err == nil {
		_, err = e.api.ContainerStart(ctx, name, client.ContainerStartOptions{}) // succeeds if it runs already
	}

	return s, err
}

// create creates the image, the volume and the container.
func (s *Sidecar) create(ctx context.Context, p staticProgram, networkName string, o SidecarOptions) error {
	o.Progress.report("starting %s in a container next to the machines", filepath.Base(p.file))
	labels := map[string]string{LabelDeployment: o.Deployment, LabelRole: "broker", labelProgram: p.sum}

	image := Image{Tag: sidecarImage(o.Deployment)}
	changes := []string{"LABEL " + LabelDeployment + "=" + o.Deployment, "LABEL " + LabelRole + "=broker"}
	fill := func(to io.Writer) error { return writeProgramArchive(to, p.file) }
	if err := s.engine.importImage(ctx, image, changes, fill); err != nil {
		return err
	}

	if _, err := s.engine.api.VolumeCreate(ctx, client.VolumeCreateOptions{Name: s.Name, Labels: labels}); err != nil {
		return err
	}

	_, err := s.engine.createContainer(ctx, client.ContainerCreateOptions{
		Name: s.Name,
		Config: &container.Config{
			Image:      image.Tag,
			Labels:     labels,
			Entrypoint: append([]string{s.program}, o.Program[1:]...),
		},
		HostConfig: &container.HostConfig{
			NetworkMode:    container.NetworkMode(networkName),
			ReadonlyRootfs: true,
			CapDrop:        []string{"ALL"},
			SecurityOpt:    []string{"no-new-privileges"},
			Mounts:         []mount.Mount{{Type: mount.TypeVolume, Source: s.Name, Target: SidecarDir}},
			RestartPolicy: container.RestartPolicy{
				Name:              container.RestartPolicyOnFailure,
				MaximumRetryCount: maxRestarts,
			},
		},
		NetworkingConfig: &network.NetworkingConfig{EndpointsConfig: map[string]*network.EndpointSettings{
			networkName: {IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: s.Address}},
		}},
	})

	return err
}

// Start starts the same program in the same container with other arguments, and returns a connection to its input and
// output. The program exits when the connection is closed.
func (s *Sidecar) Start(ctx context.Context, args []string) (net.Conn, error) {
	return s.engine.dialExec(ctx, s.Name, append([]string{s.program}, args...)...)
}

// Stop stops the program. Its data stay; RunSidecar starts it again.
func (s *Sidecar) Stop(ctx context.Context) error {
	if _, err := s.engine.api.ContainerStop(ctx, s.Name, client.ContainerStopOptions{}); err != nil &&
		!isNotFound(err) {
		return i18n.Errorf("stop the container %s: %w", s.Name, shortenError(err))
	}
	return nil
}

// Words returns the last line that the program printed.
func (s *Sidecar) Words(ctx context.Context) string { return s.engine.lastLogLine(ctx, s.Name) }

// RemoveSidecar removes the sidecar of a deployment with its data. It succeeds if there is none.
func (e *Engine) RemoveSidecar(ctx context.Context, deployment string) error {
	name := sidecarName(deployment)
	found, err := e.api.ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	if err == nil && found.Container.Config.Labels[LabelDeployment] != deployment {
		return nil
	}

	if err == nil {
		err = e.removeWithVolumes(ctx, found.Container.ID)
	}
	if err == nil || isNotFound(err) {
		err = e.removeDeploymentVolume(ctx, deployment, name)
	}
	if err == nil || isNotFound(err) {
		err = e.RemoveOwnImage(ctx, sidecarImage(deployment))
	}

	if err != nil && !isNotFound(err) {
		return i18n.Errorf("remove the container %s with its data: %w", name, err)
	}

	return nil
}

func sidecarName(deployment string) string  { return networkName(deployment) + "-beside" }
func sidecarImage(deployment string) string { return "roboconf/beside:" + strings.ToLower(deployment) }

// staticProgram is a statically linked program.
type staticProgram struct {
	file string
	sum  string // checksum of the file
}

// checkStaticProgram checks that a program is statically linked for the processor, and computes its checksum.
func checkStaticProgram(file, processor string) (staticProgram, error) {
	if err := linuxbin.Check(file, processor); err != nil {
		return staticProgram{}, err
	}

	f, err := os.Open(file)
	if err != nil {
		return staticProgram{}, err
	}
	defer f.Close()

	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return staticProgram{}, i18n.Errorf("read %s: %w", file, err)
	}

	return staticProgram{file, hex.EncodeToString(h.Sum(nil)[:12])}, nil
}

// writeProgramArchive writes a tar archive that contains only the given program.
func writeProgramArchive(to io.Writer, name string) error {
	program, closer, err := openProgram(name, filepath.Base(name))
	if err != nil {
		return err
	}
	defer closer.Close()

	return writeArchive(to, []containerFile{program})
}
