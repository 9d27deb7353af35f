package swarm

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// A swarm has no init containers, and a config is too small for the agent. So machines that run an image share an
// installer: a global service that puts the agent into a volume on each node where they may run. The volume is in
// memory. The installer keeps running, because a node empties the volume when no container has it mounted.

// labelInstaller marks the service of an installer.
const labelInstaller = "rbc.installer"

const (
	// restartDelay is the wait before a task restarts. It is short, because a task fails to start until the installer
	// on its node has provided the agent.
	restartDelay = 2 * time.Second
	// volumeRemovalTimeout limits the time for removing the volumes of an installer.
	volumeRemovalTimeout = 15 * time.Second
)

// installerName returns the name of the installer service and its volume. The name changes with the agent and with the
// placement constraints.
func (s settings) installerName() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q", s.Program.Installer, s.constraints))
	domain := s.spec.Key.Domain
	return target.Key{
		Domain: fmt.Sprintf("%s %x", domain, sum),
		App:    "roboconf-agent",
		Scope:  domain,
	}.Name(maxNameLength)
}

// agentMount returns the mount of the volume that contains the agent. Machines and installers use the same options,
// because whichever starts first on a node creates the volume.
func (s settings) agentMount(readOnly bool) mount.Mount {
	return mount.Mount{
		Type:     mount.TypeVolume,
		Source:   s.installerName(),
		Target:   cluster.AgentFolder,
		ReadOnly: readOnly,
		VolumeOptions: &mount.VolumeOptions{NoCopy: true, Labels: s.sharedLabels(), DriverConfig: &mount.Driver{
			Name:    "local",
			Options: map[string]string{"type": "tmpfs", "device": "tmpfs", "o": "mode=0755"},
		}},
	}
}

// installerSpec returns the spec of the global service that installs the agent in a volume on each Linux node that fits
// the constraints. Its tasks sleep afterwards, and keep the volume mounted.
func (s settings) installerSpec() swarm.ServiceSpec {
	i, labels := s.Program.Installer, s.sharedLabels()
	labels[labelInstaller] = "true"
	return swarm.ServiceSpec{
		Annotations: swarm.Annotations{Name: s.installerName(), Labels: labels},
		Mode:        swarm.ServiceMode{Global: &swarm.GlobalService{}},
		TaskTemplate: swarm.TaskSpec{
			Placement: &swarm.Placement{Constraints: append(slices.Clone(s.constraints), "node.platform.os == linux")},
			ContainerSpec: &swarm.ContainerSpec{
				Image:       i.Image,
				Command:     slices.Concat(i.Command, []string{"sleep", "infinity"}),
				User:        "0:0",
				Labels:      labels,
				Mounts:      []mount.Mount{s.agentMount(false)},
				StopSignal:  "SIGTERM",
				Healthcheck: &container.HealthConfig{Test: []string{"NONE"}},
			},
		},
	}
}

// adaptToProgram changes a task in place for a machine that runs an image. It mounts the agent, and sets the
// environment, host name, labels, platform and restart policy.
func (s settings) adaptToProgram(task *swarm.TaskSpec) {
	machine := task.ContainerSpec
	p := s.Program
	machine.Env = cluster.Environ()
	machine.Init = new(false)

	if s.hasLocks() {
		machine.Env = append(machine.Env, pid1.LocksVariable+"="+lockFolder)
	}

	machine.Mounts = append(machine.Mounts, s.agentMount(true))

	// The host name does not include the generation, because programs such as RabbitMQ store their data under it.
	machine.Hostname = p.Hostname
	if p.Hostname == "" {
		machine.Hostname = path.Base(s.spec.Key.Scope)
	}

	if k := s.spec.Key; !cluster.IsHostName(machine.Hostname) {
		machine.Hostname = target.Key{App: k.App, Scope: k.Scope}.Name(maxNameLength)
	}

	own := machine.Labels
	machine.Labels = map[string]string{}
	maps.Copy(machine.Labels, p.Labels)
	maps.Copy(machine.Labels, own)

	if p.Architecture != "" {
		task.Placement.Platforms = []swarm.Platform{{OS: p.OS, Architecture: p.Architecture}}
	}

	task.RestartPolicy = &swarm.RestartPolicy{Condition: swarm.RestartPolicyConditionAny, Delay: new(restartDelay)}
}

// installerOf returns the name of the installer that the task of a machine uses, or "" if it uses none.
func installerOf(task swarm.TaskSpec) string {
	for _, m := range containerOf(task).Mounts {
		if m.Target == cluster.AgentFolder && m.ReadOnly {
			return m.Source
		}
	}
	return ""
}

// unusedInstallers returns the installers that no machine uses.
func unusedInstallers(services []swarm.Service) []swarm.Service {
	used := map[string]bool{}
	for _, service := range services {
		used[installerOf(service.Spec.TaskTemplate)] = true
	}
	return slices.DeleteFunc(slices.Clone(services), func(service swarm.Service) bool {
		return service.Spec.Labels[labelInstaller] == "" || used[service.Spec.Name]
	})
}

// ensureInstaller creates the installer of a machine, unless another machine has done so. It also removes unused
// installers that carry the agent of an earlier manager, because no new machine can need them.
func (s session) ensureInstaller(ctx context.Context) error {
	if s.Program == nil {
		return nil
	}

	// List all services, because a machine may have lost its labels.
	found, err := s.api.ServiceList(ctx, client.ServiceListOptions{})
	if err != nil {
		return err
	}

	own := s.installerSpec()
	for _, idle := range unusedInstallers(found.Items) {
		if idle.Spec.Labels[target.LabelDomain] == s.spec.Key.Domain &&
			!slices.Equal(containerOf(idle.Spec.TaskTemplate).Command, own.TaskTemplate.ContainerSpec.Command) {
			_ = s.removeInstaller(ctx, idle) // If this fails, the installer becomes a leftover.
		}
	}

	if slices.ContainsFunc(found.Items, func(there swarm.Service) bool { return there.Spec.Name == own.Name }) {
		return nil
	}

	_, err = s.api.ServiceCreate(ctx, client.ServiceCreateOptions{
		Spec:                own,
		EncodedRegistryAuth: s.registryAuthFor(s.Program.Installer.Image),
	})
	if err != nil {
		if _, failed := s.api.ServiceInspect(ctx, own.Name, client.ServiceInspectOptions{}); failed == nil {
			return nil // Another machine has created it in the meantime.
		}
	}

	return err
}

// removeInstaller removes an installer service, and removes its volume from each node whose engine answers. The volumes
// that remain on other nodes are empty.
func (s session) removeInstaller(ctx context.Context, installer swarm.Service) error {
	inv, err := s.loadInventory(ctx)
	if err == nil {
		_, err = s.api.ServiceRemove(ctx, installer.ID, client.ServiceRemoveOptions{})
	}

	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, volumeRemovalTimeout)
	defer cancel()

	var work sync.WaitGroup
	for _, n := range inv.nodes {
		if slices.ContainsFunc(inv.tasks[installer.ID], func(t swarm.Task) bool { return t.NodeID == n.ID }) {
			work.Go(func() {
				if c, err := s.connectToNode(ctx, n.Node); err == nil {
					_ = c.removeVolumeWhenUnused(ctx, installer.Spec.Name) // The volume has no data.
				}
			})
		}
	}

	work.Wait()
	return nil
}

// restoreInstaller recreates the installer of an existing machine, unless the machine uses the agent of an earlier
// manager.
func restoreInstaller(ctx context.Context, s session) error {
	service, err := s.findService(ctx)
	if err != nil || s.Program == nil || installerOf(service.Spec.TaskTemplate) != s.installerName() {
		return ignoreMissing(err)
	}
	return s.ensureInstaller(ctx)
}

// explainMissingAgent returns m with a readable reason if its task failed because the installer had not provided the
// agent yet. It then also marks the machine as hindered.
func (s session) explainMissingAgent(ctx context.Context, m target.Machine, installer string) target.Machine {
	if m.Phase != target.Creating || installer == "" || !strings.Contains(m.Reason, cluster.AgentFolder+"/") ||
		!strings.Contains(m.Reason, "no such file") {
		return m
	}

	m.Reason = ""
	m.Hindered = true

	m.Waiting = i18n.Textf("waiting for the agent from the service %s", installer)
	// The state is known even without the tasks.
	tasks, _ := s.listTasks(ctx, client.Filters{}.Add("service", installer))
	for _, t := range tasks[:min(len(tasks), 2)] {
		if t.Status.Err != "" {
			m.Reason = t.Status.Err
			m.Waiting = i18n.Textf("%s: %s", m.Waiting, m.Reason)
			break
		}
	}

	return m
}

// checkAliasConflicts returns an error if a machine of another application already has one of this machine's names in
// the overlay network, because both machines would answer to that name.
func (s settings) checkAliasConflicts(services []swarm.Service) error {
	for _, service := range services {
		task := service.Spec.TaskTemplate
		other, ours := target.KeyOf(containerOf(task).Labels)
		if !ours || other.Domain != s.spec.Key.Domain || other.App == s.spec.Key.App || len(task.Networks) == 0 {
			continue
		}

		for _, name := range task.Networks[0].Aliases {
			if slices.Contains(s.Names, name) {
				return i18n.Errorf("%s of the application %s has the name %s too; rename the instance, or change the key "+
					"aliases", other.Scope, other.App, name)
			}
		}
	}

	return nil
}
