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

// pollPause is the time between two looks at a task that starts.
const pollPause = 500 * time.Millisecond

// Create implements target.Handler. The service comes last, so one that exists has all that it needs.
func (h *Handler) Create(ctx context.Context, spec target.Spec) (target.Machine, error) {
	const op = "create the machine"
	m := target.Machine{Key: spec.Key}

	if _, err := read(spec); err != nil {
		return m, failure(op, spec, err)
	}

	err := h.call(ctx, op, spec, func(ctx context.Context, s session) error {
		service, err := s.service(ctx)
		if errors.Is(err, errNoService) {
			service.ID, err = s.create(ctx)
		}

		if err == nil {
			m.ID = service.ID
			m.Phase = target.Creating
		}

		return err
	})

	return m, err
}

func (s session) create(ctx context.Context) (id string, err error) {
	if len(s.Volumes) > 0 { // so that the choice of a node knows the previous one
		s.handler.pinning.Lock()
		defer s.handler.pinning.Unlock()
	}

	nodeID, err := s.pin(ctx)
	if err != nil {
		return "", err
	}

	networkID, err := s.ensureNetwork(ctx)
	if err != nil {
		return "", err
	}

	if err := s.ensureInstaller(ctx); err != nil {
		return "", err
	}

	if err := s.removeSecret(ctx); err != nil { // that of an interrupted call may have another password
		return "", err
	}

	secret, err := s.api.SecretCreate(ctx, client.SecretCreateOptions{Spec: swarm.SecretSpec{
		Annotations: swarm.Annotations{Name: s.name(), Labels: s.labels()},
		Data:        []byte(s.Settings),
	}})
	if err != nil {
		return "", err
	}

	made, err := s.api.ServiceCreate(ctx, client.ServiceCreateOptions{
		Spec:                s.serviceSpec(networkID, secret.ID, nodeID),
		EncodedRegistryAuth: s.registryAuth(),
	})

	return made.ID, err
}

func (s session) removeSecret(ctx context.Context) error {
	found, err := s.api.SecretInspect(ctx, s.name(), client.SecretInspectOptions{})
	if err == nil && s.spec.Identifies("", found.Secret.Spec.Labels) {
		_, err = s.api.SecretRemove(ctx, found.Secret.ID, client.SecretRemoveOptions{})
	}
	return ignoreMissing(err)
}

var errNoService = errdefs.ErrNotFound.WithMessage("the swarm has no service for it")

// service returns the service of the machine, or errNoService.
func (s session) service(ctx context.Context) (swarm.Service, error) {
	found, err := s.api.ServiceInspect(ctx, s.name(), client.ServiceInspectOptions{})
	if errdefs.IsNotFound(err) || (err == nil && !s.owns(found.Service.Spec.TaskTemplate)) {
		return swarm.Service{}, errNoService
	}
	return found.Service, err
}

// owns reads the labels of the container, which stay when a user removes those of the service.
func (s settings) owns(task swarm.TaskSpec) bool {
	return s.spec.Identifies("", containerOf(task).Labels)
}

// containerOf returns the zero value for the task of a plugin.
func containerOf(task swarm.TaskSpec) swarm.ContainerSpec { return valueOf(task.ContainerSpec) }

func valueOf[T any](optional *T) T { return *cmp.Or(optional, new(T)) }

func replicas(service swarm.ServiceSpec) uint64 {
	return valueOf(valueOf(service.Mode.Replicated).Replicas)
}

// tasks returns some tasks, the newest first.
func (s session) tasks(ctx context.Context, filters client.Filters) ([]swarm.Task, error) {
	found, err := s.api.TaskList(ctx, client.TaskListOptions{Filters: filters})
	slices.SortFunc(found.Items, func(a, b swarm.Task) int { return b.CreatedAt.Compare(a.CreatedAt) })
	return found.Items, err
}

// machine returns the service of the machine with its tasks.
func (s session) machine(ctx context.Context) (service swarm.Service, tasks []swarm.Task, err error) {
	if service, err = s.service(ctx); err == nil {
		tasks, err = s.tasks(ctx, client.Filters{}.Add("service", service.ID))
	}
	return service, tasks, err
}

// isRunning is false for the task of a lost node, which keeps its last state but is not desired any more.
func isRunning(t swarm.Task) bool {
	return t.DesiredState == swarm.TaskStateRunning && t.Status.State == swarm.TaskStateRunning
}

func hasEnded(t swarm.Task) bool {
	return slices.Contains([]swarm.TaskState{
		swarm.TaskStateComplete, swarm.TaskStateShutdown, swarm.TaskStateFailed, swarm.TaskStateRejected,
		swarm.TaskStateRemove, swarm.TaskStateOrphaned,
	}, t.Status.State)
}

// stateOf returns the state of a service with its tasks, the newest first.
func stateOf(service swarm.Service, tasks []swarm.Task) target.Machine {
	m := target.Machine{ID: service.ID, Phase: target.Creating, Origin: target.OriginOf(service.Spec.Labels)}
	m.Key, _ = target.KeyOf(containerOf(service.Spec.TaskTemplate).Labels) // callers have checked them
	switch at := slices.IndexFunc(tasks, isRunning); {
	case replicas(service.Spec) == 0:
		m.Phase = target.Stopped
		m.Reason = "its service is scaled to 0"

	case at >= 0:
		m.Phase = target.Running
		if attached := tasks[at].NetworksAttachments; len(attached) > 0 && len(attached[0].Addresses) > 0 {
			m.Address = attached[0].Addresses[0].Addr().String()
		}

	default:
		m.Waiting = "waiting for its task"

		for _, t := range tasks[:min(len(tasks), 2)] { // a task that failed has a successor at once
			m.Reason = cmp.Or(m.Reason, t.Status.Err)
		}

		if m.Reason != "" {
			m.Waiting = i18n.Textf("%s: %s", m.Waiting, m.Reason)
		}
	}

	return m
}

// Observe implements target.Handler.
func (h *Handler) Observe(ctx context.Context, spec target.Spec) (target.Machine, error) {
	m := target.Machine{Key: spec.Key}
	err := h.call(ctx, "look at the machine", spec, func(ctx context.Context, s session) error {
		service, tasks, err := s.machine(ctx)
		switch {
		case err == nil:
			m = s.explain(ctx, stateOf(service, tasks), service)
		case errdefs.IsNotFound(err):
			m.Phase, err = s.phaseWithoutService(ctx)
		}

		return err
	})

	return m, err
}

// explain names the node that a machine with volumes waits for. The engine only says that none is suitable.
func (s session) explain(ctx context.Context, m target.Machine, service swarm.Service) target.Machine {
	m = s.explainAgent(ctx, m, installerOf(service.Spec.TaskTemplate))
	id := containerOf(service.Spec.TaskTemplate).Labels[labelNode]
	if id == "" || m.Phase != target.Creating {
		return m
	}

	found, err := s.api.NodeInspect(ctx, id, client.NodeInspectOptions{})
	if state := unavailability(found.Node); err == nil && state != "" {
		m.Reason = fmt.Sprintf("its volumes are on the node %s, which is %s", found.Node.Description.Hostname, state)
		m.Waiting = i18n.Textf("waiting for its task: %s", m.Reason)
	}

	return m
}

// phaseWithoutService returns Deleting while a task still stops. A node that is down stops its own when it returns.
func (s session) phaseWithoutService(ctx context.Context) (target.Phase, error) {
	tasks, err := s.tasks(ctx, withLabel(target.LabelToken+"="+s.spec.Key.Token()))
	if err != nil {
		return target.Unknown, err
	}

	for _, t := range tasks {
		if !s.owns(t.Spec) || t.NodeID == "" || hasEnded(t) {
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

// Advance implements target.Handler.
func (h *Handler) Advance(ctx context.Context, spec target.Spec, seen target.Machine) (bool, time.Duration, error) {
	switch {
	case seen.Phase == target.Stopped:
		return false, pollPause, h.update(ctx, "start the machine", spec, func(_ settings, to *swarm.ServiceSpec) {
			to.Mode.Replicated = &swarm.ReplicatedService{Replicas: new(uint64(1))}
		})
	case seen.Phase == target.Running && len(targetkeys.VolumesOf(spec.Properties)) > 0:
		err := h.call(ctx, "record the volumes of", spec, markUsed)
		return err == nil, 0, err
	case seen.Phase == target.Creating && seen.Hindered: // its installer may have been removed
		return false, pollPause, h.call(ctx, "install the agent of", spec, restoreInstaller)
	case seen.Phase == target.Running, seen.Reason != "": // a problem may last, so polls slow down
		return seen.Phase == target.Running, 0, nil
	}

	return false, pollPause, nil
}

// Evict implements target.Evicter: the swarm replaces the task.
func (h *Handler) Evict(ctx context.Context, spec target.Spec) error {
	return h.update(ctx, "evict the machine", spec, func(_ settings, to *swarm.ServiceSpec) {
		to.TaskTemplate.ForceUpdate++
	})
}

// update changes the service of a machine.
func (h *Handler) update(
	ctx context.Context, op i18n.Text, spec target.Spec, change func(settings, *swarm.ServiceSpec),
) error {
	return h.call(ctx, op, spec, func(ctx context.Context, s session) error {
		service, err := s.service(ctx)
		if err == nil {
			change(s.settings, &service.Spec)
			_, err = s.api.ServiceUpdate(ctx, service.ID,
				client.ServiceUpdateOptions{Version: service.Version, Spec: service.Spec})
		}
		return err
	})
}

// Destroy implements target.Handler. Volumes stay.
func (h *Handler) Destroy(ctx context.Context, spec target.Spec) error {
	return h.call(ctx, "destroy the machine", spec, func(ctx context.Context, s session) error {
		service, err := s.service(ctx)
		if err == nil {
			_, err = s.api.ServiceRemove(ctx, service.ID, client.ServiceRemoveOptions{})
		}

		if ignoreMissing(err) != nil {
			return err
		}

		return s.removeSecret(ctx)
	})
}

// List implements target.Handler.
func (h *Handler) List(ctx context.Context, properties map[string]string, domain string) ([]target.Machine, error) {
	var all []target.Machine
	spec := target.Spec{Properties: properties}
	err := h.call(ctx, "list the machines of the swarm", spec, func(ctx context.Context, s session) error {
		inv, err := s.inventory(ctx)
		if err != nil {
			return err
		}

		for _, service := range inv.services {
			key, ours := target.KeyOf(containerOf(service.Spec.TaskTemplate).Labels)
			if ours && (domain == "" || key.Domain == domain) {
				all = append(all, stateOf(service, inv.tasks[service.ID]))
			}
		}

		return nil
	})

	return all, err
}
