package kubernetes

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// The replicas of a service share one Service, which selects those that are ready. A load balancer and a chosen node
// port last as long as their Service, so it has no owner, and is called a kept Service. Each new machine takes it over.
//
// Earlier releases gave each machine a Service of its own. If that has a public address, it becomes a kept Service when
// its machine is destroyed, and the later machines with the same instance path continue to use it.

// labelPath marks a kept Service. Its value is that of labelService, or a pathToken.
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

// sharedService returns the Service of the pods that have a value of labelService, or nil if there is none.
func sharedService(ctx context.Context, c *kubeapi.Client, token string) (*kubeapi.Service, error) {
	all, err := kubeapi.List[kubeapi.Service](ctx, c, kubeapi.Selector{Labels: labelPath + "=" + token})
	if at := slices.IndexFunc(all, func(s kubeapi.Service) bool { return !s.Deleted() }); at >= 0 {
		return &all[at], err
	}

	return nil, err
}

// storedService returns the Service through which the pod of a StatefulSet is reached, or nil if there is none.
func storedService(
	ctx context.Context, c *kubeapi.Client, k target.Key, set *kubeapi.StatefulSet,
) (*kubeapi.Service, error) {
	if kept, err := keptService(ctx, c, k); kept != nil || err != nil {
		return kept, err
	}

	if token := set.Spec.Template.Meta.Labels[labelService]; token != "" {
		return sharedService(ctx, c, token)
	}

	own := &kubeapi.Service{}
	if found, err := c.Get(ctx, set.Name, own); !found || !own.OwnedBy(set) {
		return nil, err
	}

	return own, nil
}

// loadService finds out which Service the machine has, or gets. set is its stored StatefulSet, or nil in a plan.
func (b *blueprint) loadService(ctx context.Context, c *kubeapi.Client, set *kubeapi.StatefulSet) (err error) {
	b.hasOwnService = set != nil && set.Spec.Template.Meta.Labels[labelService] == ""
	b.keptService, err = keptService(ctx, c, b.spec.Key)

	mayHaveService := len(b.Ports) > 0 || b.spec.Key.Gen > 1
	if err != nil || b.keptService != nil || b.hasOwnService || !mayHaveService {
		return err
	}

	b.keptService, err = sharedService(ctx, c, b.serviceKey().Token())
	if err != nil || b.keptService != nil || len(b.Ports) == 0 {
		return err
	}

	// Another environment of the application may be in the same namespace.
	var other kubeapi.Service
	found, err := c.Get(ctx, b.plainServiceName(), &other)
	wasJustCreated := other.Labels[labelPath] == b.serviceKey().Token() && !other.Deleted()
	b.isPlainNameTaken = found && !wasJustCreated

	return err
}

// predictService is like loadService, for a plan in which the previous machine may still exist.
func (b *blueprint) predictService(ctx context.Context, c *kubeapi.Client) error {
	if err := b.loadService(ctx, c, nil); err != nil || b.spec.ID == "" {
		return err
	}

	previous, err := serviceToKeep(ctx, c, b.spec, b.spec.ID)
	b.keptService = cmp.Or(previous, b.keptService)

	return err
}

// plainServiceName returns the name that users expect for the Service of the machine, such as shop-web.
func (b *blueprint) plainServiceName() string {
	if name := strings.ToLower(b.spec.Key.App + "-" + b.Service); isServiceName(name) {
		return name
	}

	return nameOf(b.serviceKey())
}

// serviceName returns the name of the Service of the machine, after loadService.
func (b *blueprint) serviceName() string {
	switch {
	case b.keptService != nil:
		return b.keptService.Name
	case b.hasOwnService:
		return nameOf(b.spec.Key)
	case b.isPlainNameTaken:
		return nameOf(b.serviceKey())
	}

	return b.plainServiceName()
}

// serviceWith returns the Service of the machine with the given ports, after loadService.
func (b *blueprint) serviceWith(ports []kubeapi.ServicePort) *kubeapi.Service {
	service := &kubeapi.Service{
		Meta: b.metaFor(b.serviceName(), b.spec),
		Spec: kubeapi.ServiceSpec{Type: b.serviceType, Selector: b.selector(), Ports: ports},
	}

	if !b.hasOwnService {
		service.Labels[labelPath] = b.serviceKey().Token()
		service.Spec.Selector = map[string]string{labelService: b.serviceKey().Token()}
	}

	if b.keptService != nil {
		service.Labels[labelPath] = cmp.Or(b.keptService.Labels[labelPath], pathToken(b.spec.Key))
	}

	return service
}

// takeOverKeptService creates the kept Service, gives it the ports of the machine, or removes it if the machine has
// none. An apply preserves the fields that it has never set, such as chosen node ports (Kubernetes documentation,
// "Server-Side Apply").
func (b *blueprint) takeOverKeptService(ctx context.Context, c *kubeapi.Client, set *kubeapi.StatefulSet) error {
	if err := b.loadService(ctx, c, set); err != nil || b.spec.SurgeOf != "" {
		return err
	}

	service := b.service()
	switch {
	case b.keptService != nil && belongsTo(b.keptService, b.spec):
		return nil
	case service != nil && isKeptService(service):
		return c.Apply(ctx, service)
	case b.keptService != nil:
		return c.Delete(ctx, b.keptService)
	}

	return nil
}

// selects reports whether an object is a kept Service that selects the pods of one of the StatefulSets.
func (w workloads) selects(o kubeapi.Object) bool {
	return isKeptService(o) && slices.ContainsFunc(w.sets, func(set kubeapi.StatefulSet) bool {
		return set.Spec.Template.Meta.Labels[labelService] == o.Metadata().Labels[labelPath]
	})
}

// ReleaseAddresses removes the kept Services of a domain whose paths are not wanted any more.
func (h *Handler) ReleaseAddresses(
	ctx context.Context, properties map[string]string, domain string, wanted func(target.Key) bool,
) error {
	var kept []kubeapi.Service
	marked := kubeapi.Selector{Labels: domainSelector(domain).Labels + "," + labelPath}
	err := h.withClient("list the leftovers", target.Spec{Properties: properties}, func(c *kubeapi.Client) (err error) {
		kept, err = kubeapi.List[kubeapi.Service](ctx, c, marked)
		if err != nil || len(kept) == 0 {
			return err
		}

		sets, err := kubeapi.List[kubeapi.StatefulSet](ctx, c, domainSelector(domain))
		kept = slices.DeleteFunc(kept, func(s kubeapi.Service) bool { return workloads{sets: sets}.selects(&s) })

		return err
	})

	for _, s := range kept {
		if k, ours := machineKeyOf(domain, &s); err == nil && ours && !wanted(k) {
			err = h.Remove(ctx, properties, target.Leftover{Key: k, Kind: kindService, ID: s.Name})
		}
	}

	return err
}
