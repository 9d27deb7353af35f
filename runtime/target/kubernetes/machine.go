package kubernetes

import (
	"context"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// startingPoll is the pause between two observations of a starting pod. Its agent connects without waiting for them.
const startingPoll = 2 * time.Second

// findStatefulSet returns the StatefulSet of a machine, or nil if there is none.
func findStatefulSet(ctx context.Context, c *kubeapi.Client, s target.Spec) (*kubeapi.StatefulSet, error) {
	set := &kubeapi.StatefulSet{}
	if found, err := c.Get(ctx, statefulSetName(s), set); !found || !isStatefulSetOf(set, s) {
		return nil, err
	}
	return set, nil
}

// withStatefulSet is like withClient, and also passes the StatefulSet of the machine to run. It fails if there is none.
func (h *Handler) withStatefulSet(
	ctx context.Context, op i18n.Text, s target.Spec, run func(*kubeapi.Client, *kubeapi.StatefulSet) error,
) error {
	return h.withClient(op, s, func(c *kubeapi.Client) error {
		set, err := findStatefulSet(ctx, c, s)
		if err != nil {
			return err
		}
		if set == nil {
			return &target.Error{
				Class: target.NotFound, Err: i18n.Errorf("the StatefulSet %s is gone", statefulSetName(s)),
			}
		}

		return run(c, set)
	})
}

// withRunningPod is like withClient, and also passes the pod of the machine to run. It fails unless the pod runs.
func (h *Handler) withRunningPod(
	ctx context.Context, op i18n.Text, s target.Spec, run func(*kubeapi.Client, *kubeapi.Pod) error,
) error {
	return h.withStatefulSet(ctx, op, s, func(c *kubeapi.Client, set *kubeapi.StatefulSet) error {
		pod, waiting, err := c.PodOf(ctx, set)
		if err != nil {
			return err
		}
		if waiting.Text != "" {
			return i18n.Errorf(i18n.Textf("it does not run, but is %s", waiting.Text))
		}

		return run(c, pod)
	})
}

func busyError(format i18n.Text, args ...any) error {
	return &target.Error{Class: target.Conflict, Retry: true, Err: i18n.Errorf(format, args...)}
}

// Create creates the objects of a machine. Their names follow from the key, so a repeated request cannot duplicate
// anything.
func (h *Handler) Create(ctx context.Context, s target.Spec) (target.Machine, error) {
	m := target.Machine{Key: s.Key}
	err := h.withClient("create the machine", s, func(c *kubeapi.Client) error {
		b, err := newBlueprint(s)
		if err != nil {
			return err
		}

		if len(b.Volumes) > 0 {
			writer := dataKey(s, s.Key.Scope).Token()
			if _, other := h.writers.LoadOrStore(writer, true); other {
				return busyError("another machine with the same volumes is being created")
			}
			defer h.writers.Delete(writer)
		}

		if b.hasNamedVolume() {
			h.sharing.Lock()
			defer h.sharing.Unlock()
		}

		if err := b.ensureClaims(ctx, c); err != nil {
			return err
		}

		set := b.statefulSet()
		if err := b.ensureObject(ctx, c, set); err != nil {
			return err
		}

		if err := b.takeOverSuccessor(ctx, c, set); err != nil {
			return err
		}

		m.ID = set.Name
		m.Phase = target.Creating
		return b.ensureDependents(ctx, c, set)
	})

	return m, err
}

// ensureObject creates an object unless the machine already has it, and overwrites o with the stored object. It reads
// first, because a full quota refuses a creation before the name is checked.
func (b *blueprint) ensureObject(ctx context.Context, c *kubeapi.Client, o kubeapi.Object) error {
	switch found, err := c.Get(ctx, o.Metadata().Name, o); {
	case err != nil:
		return err
	case !found:
		return c.Create(ctx, o) // unlike Apply, it cannot take over an object that has appeared since
	case !belongsTo(o, b.expectedOwner(o)):
		return nameTakenError(o)
	case o.Metadata().Deleted():
		return busyError("the %s is being deleted", kindAndName(o))
	}

	return nil
}

// ensureOwned creates an object that a StatefulSet owns, if it is missing.
func (b *blueprint) ensureOwned(
	ctx context.Context, c *kubeapi.Client, set *kubeapi.StatefulSet, o kubeapi.Object,
) error {
	stored, err := c.Stored(ctx, o)
	_, secret := o.(*kubeapi.Secret)
	switch {
	case err != nil:
		return err
	case stored != nil && stored.Metadata().OwnedBy(set):
		return nil
	case stored != nil && !belongsTo(stored, b.spec):
		return nameTakenError(o)
	case secret && b.spec.UserData == "" && stored != nil:
		return nil
	case secret && b.spec.UserData == "":
		return i18n.Errorf(i18n.Textf("the %s with the settings of the agent is gone; replace the machine",
			kindAndName(o)))
	}

	o.Metadata().OwnerReferences = []kubeapi.Owner{kubeapi.AsOwner(set)}
	return c.Apply(ctx, o)
}

// ensureDependents creates the Secret and the Services of a StatefulSet, if they are missing. The Secret comes first,
// because a kubelet that misses it pauses before it tries again.
func (b *blueprint) ensureDependents(ctx context.Context, c *kubeapi.Client, set *kubeapi.StatefulSet) error {
	if err := b.ensureOwned(ctx, c, set, b.secret()); err != nil {
		return err
	}

	if err := b.takeOverKeptService(ctx, c, set); err != nil {
		return err
	}

	if service := b.service(); service != nil && !isKeptService(service) {
		if err := b.ensureOwned(ctx, c, set, service); err != nil {
			return err
		}
	}

	if err := b.ensureBudget(ctx, c, set); err != nil {
		return err
	}

	for _, k := range b.nameKeys() {
		err := b.ensureObject(ctx, c, b.nameService(k))
		if kubeapi.ReasonOf(err) == kubeapi.AlreadyExists { // another machine with that name was faster
			err = b.ensureObject(ctx, c, b.nameService(k))
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// Observe returns the state of a machine, which follows from its StatefulSet and its pod.
func (h *Handler) Observe(ctx context.Context, s target.Spec) (target.Machine, error) {
	m := target.Machine{Key: s.Key}
	err := h.withClient("look at the machine", s, func(c *kubeapi.Client) error {
		set := &kubeapi.StatefulSet{}
		found, err := c.Get(ctx, statefulSetName(s), set)
		switch {
		case err != nil:
			return err
		case !found:
			m, err = observeWithoutStatefulSet(ctx, c, s)
			return err
		case !isStatefulSetOf(set, s): // such as a successor before its handover, or its temporary replica afterwards
			m.Phase = target.Absent
			return nil
		}

		pod, waiting, err := c.PodOf(ctx, set)
		if err == nil {
			m = machineOf(s.Key, set, pod)
			m.Waiting = waiting.Text
			m.Hindered = waiting.Hindered
			m.EndsQuickly = true
		}

		return err
	})

	return m, err
}

// observeWithoutStatefulSet returns the state of a machine that has no StatefulSet. Its pod may still run.
func observeWithoutStatefulSet(ctx context.Context, c *kubeapi.Client, s target.Spec) (target.Machine, error) {
	m := target.Machine{Key: s.Key, EndsQuickly: true}
	pod := &kubeapi.Pod{}
	switch found, err := c.Get(ctx, kubeapi.PodName(statefulSetName(s)), pod); {
	case err != nil:
		return m, err
	case found && (belongsTo(pod, s) || isOfSuccessor(pod, s)):
		m.ID, m.Phase, m.Waiting = statefulSetName(s), target.Deleting, pod.Obstacle().Text
	case s.ID != "": // the API reads its own writes, so it will not appear later
		m.Phase = target.Absent
		m.Reason = "its StatefulSet was deleted"
	default:
		m.Phase = target.Absent
	}

	return m, nil
}

func machineOf(k target.Key, set *kubeapi.StatefulSet, pod *kubeapi.Pod) target.Machine {
	m := target.Machine{Key: k, ID: set.Name, Phase: target.Creating, Origin: target.OriginOf(set.Annotations)}
	switch {
	case set.Deleted():
		m.Phase = target.Deleting
	case set.Spec.Replicas == 0:
		m.Phase = target.Stopped
	case pod != nil && pod.Runs() && pod.OwnedBy(set):
		m.Phase = target.Running
		m.Address = pod.Status.PodIP
	}

	return m
}

// Advance finishes an interrupted Create, and scales a stopped machine up. It returns whether the machine runs, and
// otherwise when to observe it again.
func (h *Handler) Advance(ctx context.Context, s target.Spec, seen target.Machine) (bool, time.Duration, error) {
	if seen.Phase == target.Creating {
		// A missing Secret or claim soon shows as a reason. Until then, the API server is spared the requests.
		if !seen.Hindered {
			return false, startingPoll, nil
		}
	}

	err := h.withStatefulSet(ctx, "start the machine", s, func(c *kubeapi.Client, set *kubeapi.StatefulSet) error {
		b, err := newBlueprint(s)
		if err == nil {
			err = b.ensureDependents(ctx, c, set)
		}

		if err != nil || set.Spec.Replicas == 1 {
			return err
		}

		if err := b.checkClaimsAreFree(ctx, c); err != nil {
			return err
		}

		return c.Patch(ctx, set, kubeapi.Change{Replicas: new(1)})
	})

	return err == nil && seen.Phase == target.Running, startingPoll, err
}

// Destroy deletes the objects of a machine, except for its claims and public addresses. A pod is never deleted by
// force, because its node may still run it.
func (h *Handler) Destroy(ctx context.Context, s target.Spec) error {
	return h.withClient("destroy the machine", s, func(c *kubeapi.Client) error {
		if err := keepAddress(ctx, c, s); err != nil {
			return err
		}

		s, isGone, err := destroyedAs(ctx, c, s)
		if err != nil || isGone {
			return err
		}

		named := kubeapi.Meta{Name: nameOf(s.Key)}
		pod := &kubeapi.Pod{Meta: kubeapi.Meta{Name: kubeapi.PodName(named.Name)}}
		for _, o := range []kubeapi.Object{
			&kubeapi.StatefulSet{Meta: named}, &kubeapi.Service{Meta: named}, &kubeapi.Secret{Meta: named}, pod,
		} {
			found, err := c.Get(ctx, o.Metadata().Name, o)

			// An owned pod is left to the garbage collector, because a late controller would make another one.
			if found && belongsTo(o, s) && !isKeptService(o) && (o != pod || len(pod.OwnerReferences) == 0) {
				err = c.Delete(ctx, o)
			}

			if err != nil {
				return err
			}
		}

		return nil
	})
}

// Evict deletes the pod of a machine, as the drain of its node would.
func (h *Handler) Evict(ctx context.Context, s target.Spec) error {
	return h.withRunningPod(ctx, "evict the machine", s, func(c *kubeapi.Client, pod *kubeapi.Pod) error {
		return c.Delete(ctx, pod)
	})
}

// List returns the machines of a domain in the namespace of a target.
func (h *Handler) List(ctx context.Context, properties map[string]string, domain string) ([]target.Machine, error) {
	var all []target.Machine
	err := h.withClient("list the machines", target.Spec{Properties: properties}, func(c *kubeapi.Client) error {
		w, err := listWorkloads(ctx, c, domainSelector(domain))
		for _, set := range w.sets {
			var pod *kubeapi.Pod
			name := kubeapi.PodName(set.Name)
			if at := slices.IndexFunc(w.pods, func(p kubeapi.Pod) bool { return p.Name == name }); at >= 0 {
				pod = &w.pods[at]
			}

			if k, ours := machineKeyOf(domain, &set); ours && set.Name == nameOf(k) {
				all = append(all, machineOf(currentKeyOf(k, &set), &set, pod))
			}
		}

		return err
	})

	return all, err
}
