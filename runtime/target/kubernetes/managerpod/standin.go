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

// StandIn returns the engine for the time in which the pod does not exist. Its plans include the manager, and its
// leftovers the claim that an earlier one has kept.
func (p *Pod) StandIn(h *kubernetes.Handler) cluster.Engine { return standIn{h, p} }

type standIn struct {
	*kubernetes.Handler
	pod *Pod
}

func (s standIn) Review(ctx context.Context, machines []target.Spec) (cluster.Review, error) {
	p := s.pod
	set := p.set("")
	set.Spec.Template.Spec.ServiceAccountName = "" // a dry run needs one that exists
	r, err := s.ReviewWith(ctx, machines, set, p.service(""), p.claim())
	if err != nil {
		return r, err
	}
	grants, err := p.mayGrant(ctx)
	kinds := i18n.Text("StatefulSet, Service, claim")
	if grants {
		kinds = "StatefulSet, Service, claim, account, Role, binding"
	} else if refused := p.tryPod(ctx, false); errors.Is(refused, errNoAccount) { // the review has the others
		r.Blockers = append(r.Blockers, i18n.FromError(refused))
	}
	r.Installs = i18n.Textf("install the manager %s  %s", p.name(), kinds)
	return r, err
}

func (s standIn) Leftovers(ctx context.Context, properties map[string]string, domain string) ([]target.Leftover, error) {
	p := s.pod
	list, err := s.Handler.Leftovers(ctx, properties, domain)
	if err != nil || domain != "" && domain != p.Domain {
		return list, err
	}
	var claim kubeapi.PersistentVolumeClaim
	found, err := p.find(ctx, &claim)
	if found && !claim.Deleted() {
		list = append(list, target.Leftover{
			Key: target.Key{Domain: p.Domain, App: p.App, Scope: "the manager"}, Kind: "volume", ID: claim.Name,
			Origin: target.Origin{Environment: p.Environment}, Created: claim.CreationTimestamp, Kept: true,
		})
	}
	return list, err
}

func (s standIn) Remove(ctx context.Context, properties map[string]string, l target.Leftover) error {
	if l.ID == s.pod.name() {
		return s.pod.delete(ctx, &kubeapi.PersistentVolumeClaim{}, func(i18n.Text) {})
	}
	return s.Handler.Remove(ctx, properties, l)
}
