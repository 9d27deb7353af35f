package swarm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/swarm"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// pollInterval is the time between two checks of a task that is starting.
const pollInterval = 500 * time.Millisecond

// Create creates the machine's service, unless it already exists. The service is created last, so a service that exists
// has everything it needs. It implements target.Handler.
func (h *Handler) Create(ctx context.Context, spec target.Spec) (target.Machine, error) {
	const op = "create the machine"
	m := target.Machine{Key: spec.Key}

	if _, err := readSettings(spec); err != nil {
		return m, wrapError(op, spec, err)
	}

	err := h.withSession(ctx, op, spec, func(ctx context.Context, s session) error {
		service, err := s.findService(ctx)
		if errors.Is(err, errNoService) {
			service.ID, err = s.createService(ctx)
		}

		if err == nil {
			m.ID = service.ID
			m.Phase = target.Creating
		}

		return err
	})

	return m, err
}

// createService chooses a node for the volumes, creates the network, the installer and the secret, and then the
// service. It returns the ID of the service.
func (s session) createService(ctx context.Context) (id string, err error) {
	// Machines with volumes are placed one at a time, so that each choice of a node sees the previous choice.
	if len(s.Volumes) > 0 {
		s.handler.placementMu.Lock()
		defer s.handler.placementMu.Unlock()
	}

	nodeID, err := s.pinVolumes(ctx)
	if err != nil {
		return "", err
	}

	if err := s.loadRecords(ctx); err != nil {
		return "", err
	}

	networkID, err := s.ensureNetwork(ctx)
	if err != nil {
		return "", err
	}

	if err := s.ensureInstaller(ctx); err != nil {
		return "", err
	}

	// The secret from an interrupted call may contain a different password.
	if err := s.removeSecret(ctx); err != nil {
		return "", err
	}

	secret, err := s.api.SecretCreate(ctx, client.SecretCreateOptions{Spec: swarm.SecretSpec{
		Annotations: swarm.Annotations{Name: s.serviceName(), Labels: s.labels()},
		Data:        []byte(s.Settings + s.Readiness),
	}})
	if err != nil {
		return "", err
	}

	spec := s.serviceSpec(networkID, secret.ID, nodeID)
	if err := s.spread(ctx, &spec); err != nil {
		return "", err
	}

	made, err := s.api.ServiceCreate(ctx, client.ServiceCreateOptions{
		Spec: spec, EncodedRegistryAuth: s.registryAuth(),
	})

	return made.ID, err
}

// removeSecret removes the secret with the machine's settings, if it exists and belongs to this machine.
func (s session) removeSecret(ctx context.Context) error {
	found, err := s.api.SecretInspect(ctx, s.serviceName(), client.SecretInspectOptions{})
	if err == nil && s.spec.Identifies("", found.Secret.Spec.Labels) {
		_, err = s.api.SecretRemove(ctx, found.Secret.ID, client.SecretRemoveOptions{})
	}
	return ignoreMissing(err)
}

var errNoService = errdefs.ErrNotFound.WithMessage("the swarm has no service for it")

// findService returns the service of the machine, or errNoService.
func (s session) findService(ctx context.Context) (swarm.Service, error) {
	found, err := s.api.ServiceInspect(ctx, s.serviceName(), client.ServiceInspectOptions{})
	if errdefs.IsNotFound(err) || (err == nil && !s.ownsTask(found.Service.Spec.TaskTemplate)) {
		return swarm.Service{}, errNoService
	}
	return found.Service, err
}

// ownsTask reports whether a task belongs to this machine. It reads the labels of the container, which remain when a
// user removes the labels of the service.
func (s settings) ownsTask(task swarm.TaskSpec) bool {
	return s.spec.Identifies("", containerOf(task).Labels)
}

// containerOf returns the container spec of a task, or the zero value for the task of a plugin.
func containerOf(task swarm.TaskSpec) swarm.ContainerSpec { return valueOrZero(task.ContainerSpec) }

// valueOrZero dereferences a pointer, and returns the zero value for nil.
func valueOrZero[T any](optional *T) T { return *cmp.Or(optional, new(T)) }

func replicaCount(service swarm.ServiceSpec) uint64 {
	return valueOrZero(valueOrZero(service.Mode.Replicated).Replicas)
}

// listTasks returns the tasks that match the filters, the newest first.
func (s session) listTasks(ctx context.Context, filters client.Filters) ([]swarm.Task, error) {
	found, err := s.api.TaskList(ctx, client.TaskListOptions{Filters: filters})
	slices.SortFunc(found.Items, func(a, b swarm.Task) int { return b.CreatedAt.Compare(a.CreatedAt) })
	return found.Items, err
}

// findServiceAndTasks returns the service of the machine with its tasks, the newest first.
func (s session) findServiceAndTasks(ctx context.Context) (service swarm.Service, tasks []swarm.Task, err error) {
	if service, err = s.findService(ctx); err == nil {
		tasks, err = s.listTasks(ctx, client.Filters{}.Add("service", service.ID))
	}
	return service, tasks, err
}

// isRunning reports whether a task runs and is meant to run. That excludes the task of a lost node, which keeps its
// last state but is no longer desired.
func isRunning(t swarm.Task) bool {
	return t.DesiredState == swarm.TaskStateRunning && t.Status.State == swarm.TaskStateRunning
}

func isTerminated(t swarm.Task) bool {
	return slices.Contains([]swarm.TaskState{
		swarm.TaskStateComplete, swarm.TaskStateShutdown, swarm.TaskStateFailed, swarm.TaskStateRejected,
		swarm.TaskStateRemove, swarm.TaskStateOrphaned,
	}, t.Status.State)
}

// machineState derives the state of a machine from its service and its tasks, which must be sorted newest first.
func machineState(service swarm.Service, tasks []swarm.Task) target.Machine {
	m := target.Machine{ID: service.ID, Phase: target.Creating, Origin: target.OriginOf(service.Spec.Labels)}
	// The callers have checked the labels.
	m.Key, _ = target.KeyOf(containerOf(service.Spec.TaskTemplate).Labels)
	switch at := slices.IndexFunc(tasks, isRunning); {
	case replicaCount(service.Spec) == 0:
		m.Phase = target.Stopped
		m.Reason = "its service is scaled to 0"

	case at >= 0:
		m.Phase = target.Running
		if attached := tasks[at].NetworksAttachments; len(attached) > 0 && len(attached[0].Addresses) > 0 {
			m.Address = attached[0].Addresses[0].Addr().String()
		}

	default:
		m.Waiting = "waiting for its task"

		// Look at two tasks, because a failed task gets a successor immediately.
		for _, t := range tasks[:min(len(tasks), 2)] {
			m.Reason = cmp.Or(m.Reason, t.Status.Err)
		}

		if m.Reason != "" {
			m.Waiting = i18n.Textf("%s: %s", m.Waiting, m.Reason)
		}
	}

	return m
}

// Observe returns the current state of the machine, derived from its service and tasks. It implements target.Handler.
func (h *Handler) Observe(ctx context.Context, spec target.Spec) (target.Machine, error) {
	m := target.Machine{Key: spec.Key}
	err := h.withSession(ctx, "look at the machine", spec, func(ctx context.Context, s session) error {
		service, tasks, err := s.findServiceAndTasks(ctx)
		switch {
		case err == nil:
			m = s.explainWaiting(ctx, machineState(service, tasks), service)
		case errdefs.IsNotFound(err):
			m.Phase, err = s.phaseWithoutService(ctx)
		}

		return err
	})

	return m, err
}

// explainWaiting returns m with a better reason if the machine waits for its agent, or for the node that has its
// volumes. The engine only says that no node is suitable.
func (s session) explainWaiting(ctx context.Context, m target.Machine, service swarm.Service) target.Machine {
	m = s.explainMissingAgent(ctx, m, installerOf(service.Spec.TaskTemplate))
	id := containerOf(service.Spec.TaskTemplate).Labels[labelNode]
	if id == "" || m.Phase != target.Creating {
		return m
	}

	found, err := s.api.NodeInspect(ctx, id, client.NodeInspectOptions{})
	if state := unavailableState(found.Node); err == nil && state != "" {
		m.Reason = fmt.Sprintf("its volumes are on the node %s, which is %s", found.Node.Description.Hostname, state)
		m.Waiting = i18n.Textf("waiting for its task: %s", m.Reason)
	}

	return m
}

// phaseWithoutService returns the phase of a machine that has no service: Deleting while one of its tasks is still
// stopping, and otherwise Absent. It ignores tasks on a node that is down, because the node stops them when it returns.
func (s session) phaseWithoutService(ctx context.Context) (target.Phase, error) {
	tasks, err := s.listTasks(ctx, labelFilter(target.LabelToken+"="+s.spec.Key.Token()))
	if err != nil {
		return target.Unknown, err
	}

	for _, t := range tasks {
		if !s.ownsTask(t.Spec) || t.NodeID == "" || isTerminated(t) {
			continue
		}

		found, err := s.api.NodeInspect(ctx, t.NodeID, client.NodeInspectOptions{})
		if ignoreMissing(err) != nil {
			return target.Unknown, err
		}
		if found.Node.Status.State == swarm.NodeStateReady {
			return target.Deleting, nil
		}
	}

	return target.Absent, nil
}

// Advance takes the next step toward a running machine: it starts a stopped service, restores a missing installer, or
// records that the volumes are in use. It returns whether the machine is ready, and how long to wait before the next
// poll. It implements target.Handler.
func (h *Handler) Advance(ctx context.Context, spec target.Spec, seen target.Machine) (bool, time.Duration, error) {
	if seen.Phase == target.Running || seen.Reason != "" { // The nodes that it may use could be lost meanwhile.
		if err := h.withSession(ctx, "place the machine", spec, liftAvoidance); err != nil {
			return false, pollInterval, err
		}
	}

	switch {
	case seen.Phase == target.Stopped:
		return false, pollInterval,
			h.updateService(ctx, "start the machine", spec, func(_ settings, to *swarm.ServiceSpec) {
				to.Mode.Replicated = &swarm.ReplicatedService{Replicas: new(uint64(1))}
			})
	case seen.Phase == target.Running && len(targetkeys.VolumesOf(spec.Properties)) > 0:
		h.placementMu.Lock() // Other users of a volume update the same record.
		defer h.placementMu.Unlock()

		err := h.withSession(ctx, "record the volumes of", spec, markVolumesUsed)
		return err == nil, 0, err
	case seen.Phase == target.Creating && seen.Hindered: // Its installer may have been removed.
		return false, pollInterval, h.withSession(ctx, "install the agent of", spec, restoreInstaller)
	case seen.Phase == target.Running, seen.Reason != "": // A problem may last, so polling slows down.
		return seen.Phase == target.Running, 0, nil
	}

	return false, pollInterval, nil
}

// Evict makes the swarm replace the machine's task. It implements target.Evicter.
func (h *Handler) Evict(ctx context.Context, spec target.Spec) error {
	return h.updateService(ctx, "evict the machine", spec, func(_ settings, to *swarm.ServiceSpec) {
		to.TaskTemplate.ForceUpdate++
	})
}

// updateService applies change to the spec of the machine's service, and sends the result to the swarm.
func (h *Handler) updateService(
	ctx context.Context, op i18n.Text, spec target.Spec, change func(settings, *swarm.ServiceSpec),
) error {
	return h.withSession(ctx, op, spec, func(ctx context.Context, s session) error {
		service, err := s.findService(ctx)
		if err == nil {
			change(s.settings, &service.Spec)
			_, err = s.api.ServiceUpdate(ctx, service.ID,
				client.ServiceUpdateOptions{Version: service.Version, Spec: service.Spec})
		}
		return err
	})
}

// Destroy removes the service and the secret of the machine, but keeps its volumes. It implements target.Handler.
func (h *Handler) Destroy(ctx context.Context, spec target.Spec) error {
	return h.withSession(ctx, "destroy the machine", spec, func(ctx context.Context, s session) error {
		service, err := s.findService(ctx)
		if err == nil {
			_, err = s.api.ServiceRemove(ctx, service.ID, client.ServiceRemoveOptions{})
		}

		if ignoreMissing(err) != nil {
			return err
		}

		return s.removeSecret(ctx)
	})
}

// List returns the machines of a domain in the swarm, or of all domains if domain is empty. It implements
// target.Handler.
func (h *Handler) List(ctx context.Context, properties map[string]string, domain string) ([]target.Machine, error) {
	var all []target.Machine
	spec := target.Spec{Properties: properties}
	err := h.withSession(ctx, "list the machines of the swarm", spec, func(ctx context.Context, s session) error {
		inv, err := s.loadInventory(ctx)
		if err != nil {
			return err
		}

		for _, service := range inv.services {
			key, ours := target.KeyOf(containerOf(service.Spec.TaskTemplate).Labels)
			if ours && (domain == "" || key.Domain == domain) {
				all = append(all, machineState(service, inv.tasks[service.ID]))
			}
		}

		return nil
	})

	return all, err
}
