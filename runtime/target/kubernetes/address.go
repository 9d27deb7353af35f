package kubernetes

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// A load balancer and a chosen node port last as long as their Service. So a machine that is destroyed leaves such a
// Service behind without an owner, which is called a kept Service. Each later machine with the same instance path takes
// it over, under its original name.

// labelPath marks a kept Service. Its value is the same for all machines of an instance path.
const labelPath = "rbc.path"

// pathToken returns a token that is the same for all generations of a machine.
func pathToken(k target.Key) string {
	k.Gen = 0
	return k.Token()
}

func isKeptService(o kubeapi.Object) bool {
	s, ok := o.(*kubeapi.Service)
	return ok && s.Labels[labelPath] != ""
}

// hasChosenAddress reports whether a stored Service has a public address that a new Service would not get again.
func hasChosenAddress(s *kubeapi.Service) bool {
	isChosen := func(p kubeapi.ServicePort) bool { return p.NodePort != p.Port }
	return s.Spec.Type == loadBalancer || (s.Spec.Type == nodePort && slices.ContainsFunc(s.Spec.Ports, isChosen))
}

// isInheritedBy reports whether a Service belongs to the machine k, or to an earlier machine with the same path.
func isInheritedBy(s *kubeapi.Service, k target.Key) bool {
	last, ours := machineKeyOf(k.Domain, s)
	return ours && pathToken(last) == pathToken(k) && last.Gen <= k.Gen && !s.Deleted()
}

// serviceToKeep returns the named Service if it has to be kept for later machines with the same path, and otherwise
// nil.
func serviceToKeep(ctx context.Context, c *kubeapi.Client, s target.Spec, name string) (*kubeapi.Service, error) {
	if s.SurgeOf != "" || readOptions(target.Read(description(), s.Properties)).serviceType == clusterIP {
		return nil, nil
	}

	service := &kubeapi.Service{}
	if found, err := c.Get(ctx, name, service); !found || !isInheritedBy(service, s.Key) || !hasChosenAddress(service) {
		return nil, err
	}

	return service, nil
}

// keepAddress makes the public Service of a machine outlive its StatefulSet.
func keepAddress(ctx context.Context, c *kubeapi.Client, s target.Spec) error {
	service, err := serviceToKeep(ctx, c, s, nameOf(s.Key))
	if service == nil || (isKeptService(service) && len(service.OwnerReferences) == 0) {
		return err
	}

	labels := map[string]*string{labelPath: new(pathToken(s.Key))}
	return c.Patch(ctx, service, kubeapi.Change{Labels: labels, Disown: true})
}

// keptService returns the Service that an earlier machine has left to the machine k, or nil if there is none.
func keptService(ctx context.Context, c *kubeapi.Client, k target.Key) (*kubeapi.Service, error) {
	if k.Gen <= 1 {
		return nil, nil
	}

	all, err := kubeapi.List[kubeapi.Service](ctx, c, kubeapi.Selector{Labels: labelPath + "=" + pathToken(k)})
	if at := slices.IndexFunc(all, func(s kubeapi.Service) bool { return isInheritedBy(&s, k) }); at >= 0 {
		return &all[at], err
	}

	return nil, err
}

// loadKeptService looks up the Service that an earlier machine has left, and stores it in b.keptService.
func (b *blueprint) loadKeptService(ctx context.Context, c *kubeapi.Client) (err error) {
	b.keptService, err = keptService(ctx, c, b.spec.Key)
	return err
}

// predictKeptService is like loadKeptService, for a plan in which the previous machine may still exist.
func (b *blueprint) predictKeptService(ctx context.Context, c *kubeapi.Client) error {
	err := b.loadKeptService(ctx, c)
	if err == nil && b.keptService == nil && b.spec.ID != "" {
		b.keptService, err = serviceToKeep(ctx, c, b.spec, b.spec.ID)
	}
	return err
}

// takeOverKeptService points the kept Service to the machine, or removes it if the machine has no ports. An apply
// preserves the fields that it has never set, such as chosen node ports (Kubernetes documentation, "Server-Side
// Apply").
func (b *blueprint) takeOverKeptService(ctx context.Context, c *kubeapi.Client) error {
	if err := b.loadKeptService(ctx, c); err != nil || b.keptService == nil || belongsTo(b.keptService, b.spec) {
		return err
	}

	if service := b.service(); service != nil {
		return c.Apply(ctx, service)
	}

	return c.Delete(ctx, b.keptService)
}

// ReleaseAddresses removes the kept Services of a domain whose paths are not wanted any more.
func (h *Handler) ReleaseAddresses(
	ctx context.Context, properties map[string]string, domain string, wanted func(target.Key) bool,
) error {
	var kept []kubeapi.Service
	marked := kubeapi.Selector{Labels: domainSelector(domain).Labels + "," + labelPath}
	err := h.withClient("list the leftovers", target.Spec{Properties: properties}, func(c *kubeapi.Client) (err error) {
		kept, err = kubeapi.List[kubeapi.Service](ctx, c, marked)
		return err
	})

	for _, s := range kept {
		if k, ours := machineKeyOf(domain, &s); err == nil && ours && !wanted(k) {
			err = h.Remove(ctx, properties, target.Leftover{Key: k, Kind: "service", ID: s.Name})
		}
	}

	return err
}
