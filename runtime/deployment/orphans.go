package deployment

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// Orphan is an api.Orphan that can be removed.
type Orphan struct {
	api.Orphan
	key    target.Key
	remove func(context.Context) error
}

// newOrphan returns an Orphan whose remove function is not set yet.
func (f Record) newOrphan(kind, id string, key target.Key, o target.Origin) Orphan {
	return Orphan{key: key, Orphan: api.Orphan{
		Kind:       kind,
		Path:       key.Scope,
		ID:         id,
		Deployment: key.Domain,
		Manager:    o.Manager,
		Expires:    o.Expires,
		Certain:    key.Domain == f.Domain || o.Expired(time.Now()),
	}}
}

// isOrphanCandidate reports whether a resource with these labels belongs to this application in this environment.
// Resources of the other deployments on this host are excluded, because those deployments track them.
func (f Record) isOrphanCandidate(others []Record, key target.Key, o target.Origin) bool {
	if key.App != f.Name || key.Domain == f.Domain {
		return key.App == f.Name
	}
	known := slices.ContainsFunc(others, func(other Record) bool { return other.Domain == key.Domain })
	return f.Environment != "" && o.Environment == f.Environment && !known && !key.OfServer()
}

// incompleteError returns api.ErrIncomplete with the hosts that could not be queried, or nil if there are none.
func incompleteError(silent target.Unanswered) error {
	if len(silent) == 0 {
		return nil
	}

	var reasons []i18n.Text
	for _, host := range slices.Sorted(maps.Keys(silent)) {
		reasons = append(reasons, i18n.Textf("the host %s could not be asked: %v", host, silent[host]))
	}

	return i18n.Errorf("%w:\n  %s", api.ErrIncomplete, i18n.Join("\n  ", reasons...))
}

// Orphans returns the resources that a deployment left behind, that its manager lost track of, or that have expired.
// The deployment need not exist any more, see Planned. In that case, Orphans also finds what another manager created
// for the environment. If some hosts do not answer, it returns the other results together with api.ErrIncomplete.
func Orphans(ctx context.Context, view View) ([]Orphan, error) {
	f := view.Current()
	if err := f.checkManagedHere(); err != nil {
		return nil, err
	}

	others, _ := f.OnHost().List() // Some records may be damaged.
	domain := f.Domain
	if f.Environment != "" {
		domain = ""
	}

	provider := f.openProvider(nil)
	defer provider.Close()

	machines, err := f.listMachines(ctx, provider, domain)
	var silent target.Unanswered
	if err != nil && !errors.As(err, &silent) {
		return nil, err
	}

	var list []Orphan
	for _, m := range machines {
		if !f.isOrphanCandidate(others, m.Key, m.Origin) {
			continue
		}
		o := f.newOrphan("machine", m.ID, m.Key, m.Origin)
		o.remove = func(ctx context.Context) error { return removeMachine(ctx, view, m) }
		list = append(list, o)
	}

	left, err := f.findLeftovers(ctx, provider, domain, others)
	if err != nil {
		return nil, err
	}

	list = append(list, left...)

	// The state is read last, so that it includes every resource that was found.
	app, err := view.App(ctx)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	now := time.Now()
	protected := f.Protected()
	return slices.DeleteFunc(list, func(o Orphan) bool {
		expired := o.Kind == "machine" && o.Expired(now) && !protected
		return o.key.Domain == f.Domain && o.isKnown(app.Statuses) && !expired
	}), incompleteError(silent)
}

// findLeftovers returns the resources of the application that belong to no machine.
func (h Handle) findLeftovers(
	ctx context.Context, provider platform.Provider, domain string, others []Record,
) ([]Orphan, error) {
	cleaner := platform.CapabilitiesOf(provider).Cleaner
	if cleaner == nil {
		return nil, nil
	}

	var list []Orphan
	for _, p := range provider.Targets() {
		p, err := h.resolveSecrets(p)
		if err != nil {
			return nil, err
		}

		left, err := cleaner.Leftovers(ctx, p, domain)
		if err != nil {
			return nil, err
		}

		for _, l := range left {
			// Two targets may share an account.
			twice := slices.ContainsFunc(list, func(o Orphan) bool { return o.Kind == l.Kind && o.ID == l.ID })
			if twice || !h.isOrphanCandidate(others, l.Key, l.Origin) {
				continue
			}

			o := h.newOrphan(l.Kind, l.ID, l.Key, l.Origin)
			o.Created = l.Created
			o.Kept = l.Kept

			o.remove = func(ctx context.Context) error {
				provider := h.openProvider(nil)
				defer provider.Close()
				return platform.RemoveLeftover(ctx, platform.CapabilitiesOf(provider).Cleaner, p, l)
			}

			list = append(list, o)
		}
	}

	return list, nil
}

// removeMachine removes a machine. If a running manager knows the machine, that manager undeploys it, so that its
// recipes run.
func removeMachine(ctx context.Context, view View, m platform.Machine) error {
	h := view.Current()

	app, err := view.App(ctx)
	if err == nil && m.Key.Domain == h.Domain && h.newOrphan("machine", m.ID, m.Key, m.Origin).isKnown(app.Statuses) {
		err := h.Manager().Operate(ctx, manager.UndeployAll{Path: m.Key.Scope})
		if !errors.Is(err, api.ErrNoManager) {
			return err
		}
	}

	provider := h.openProvider(nil)
	defer provider.Close()

	_, err = target.Converge(ctx, provider.Handler(), m.Spec(), target.Gone, target.Options{})
	return err
}

// isKnown reports whether the orphan is a machine that the manager knows, or a resource that a machine being created
// may be using.
func (o Orphan) isKnown(statuses []manager.Status) bool {
	return slices.ContainsFunc(statuses, func(st manager.Status) bool {
		switch at := st.Path == o.key.Scope; {
		case !st.Machine || st.State == lifecycle.NotDeployed:
			return false
		case st.State == lifecycle.Deploying:
			return at || o.key.Scope == "" // Shared resources have no scope.
		default:
			return (at && st.Gen == o.key.Gen) || st.MachineID == o.ID
		}
	})
}

// Remove deletes the orphaned resource.
func (o Orphan) Remove(ctx context.Context) error { return o.remove(ctx) }
