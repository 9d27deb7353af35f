package managerpod

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// StandIn returns the engine that is used while the pod of the manager does not exist. Its plans include the manager,
// and its leftovers include the claim that an earlier manager has kept.
func (p *Pod) StandIn(h *kubernetes.Handler) cluster.Engine { return standIn{h, p} }

type standIn struct {
	*kubernetes.Handler
	pod *Pod
}

// Review reviews the new machines together with the objects of the manager, and adds the step that installs the
// manager.
func (s standIn) Review(ctx context.Context, machines []target.Spec) (cluster.Review, error) {
	p := s.pod
	set := p.statefulSet("")
	set.Spec.Template.Spec.ServiceAccountName = "" // a dry run needs one that exists

	r, err := s.ReviewWith(ctx, machines, set, p.service(""), p.claim())
	if err != nil {
		return r, err
	}

	grants, err := p.mayGrant(ctx)
	kinds := i18n.Text("StatefulSet, Service, claim")
	if grants {
		kinds = "StatefulSet, Service, claim, account, Role, binding"
	} else if refused := p.dryRunPod(ctx, false); errors.Is(refused, errNoAccount) { // the review already reports other refusals
		r.Blockers = append(r.Blockers, i18n.FromError(refused))
	}

	r.Installs = i18n.Textf("install the manager %s  %s", p.objectName(), kinds)
	return r, err
}

// Leftovers returns the leftovers of machines, and the kept claim of the manager.
func (s standIn) Leftovers(
	ctx context.Context, properties map[string]string, domain string,
) ([]target.Leftover, error) {
	p := s.pod
	list, err := s.Handler.Leftovers(ctx, properties, domain)
	if err != nil || (domain != "" && domain != p.Domain) {
		return list, err
	}

	var claim kubeapi.PersistentVolumeClaim
	found, err := p.getOwnObject(ctx, &claim)
	if found && !claim.Deleted() {
		list = append(list, target.Leftover{
			Key:     target.Key{Domain: p.Domain, App: p.App, Scope: "the manager"},
			Kind:    "volume",
			ID:      claim.Name,
			Origin:  target.Origin{Environment: p.Environment},
			Created: claim.CreationTimestamp,
			Kept:    true,
		})
	}

	return list, err
}

// Remove deletes a leftover. The claim of the manager is only deleted when no volume of a machine remains.
func (s standIn) Remove(ctx context.Context, properties map[string]string, l target.Leftover) error {
	p := s.pod
	quiet := func(i18n.Text) {}
	if l.ID != p.objectName() {
		return s.Handler.Remove(ctx, properties, l)
	}

	if err := p.waitUntilClear(ctx, p.limits().Deleting, quiet, p.remainingVolume); err != nil {
		return err
	}

	return p.deleteAndWait(ctx, &kubeapi.PersistentVolumeClaim{}, quiet)
}

// remainingVolume returns an obstacle that names a claim whose data may need the secrets of the manager. permanent is
// true unless that claim is being deleted. It reads all claims, because the leftovers lack the claims that are mounted
// or have lost their labels.
func (p *Pod) remainingVolume(ctx context.Context) (reason kubeapi.Obstacle, permanent bool, err error) {
	claims, err := kubeapi.List[kubeapi.PersistentVolumeClaim](ctx, p.api, kubeapi.Selector{})
	for _, claim := range claims {
		if k, ours := target.KeyOf(claim.Annotations); ours && k.Domain == p.Domain && !permanent {
			reason.Text = i18n.Textf("its secrets stay, because the volume %s may need them; remove that volume first",
				claim.Name)
			permanent = !claim.Deleted()
		}
	}

	return reason, permanent, err
}
