package cloud

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/target"
)

// findRivalMachines returns the machines of another deployment of the same application and environment, if that
// deployment has precedence over this one (TG-121). The deployment that has machines has precedence. If both have
// machines, because neither saw the other, the older deployment has precedence.
func findRivalMachines(all []target.Machine, own target.Key, o target.Origin) []target.Machine {
	var mine bool
	others := map[string][]target.Machine{} // by the name of the deployment
	for _, m := range all {
		switch {
		case m.Key.App != own.App || m.Phase == target.Deleting:
		case m.Key.Domain == own.Domain:
			mine = true
		case o.Environment != "" && m.Origin.Environment == o.Environment:
			others[m.Key.Domain] = append(others[m.Key.Domain], m)
		}
	}

	var first []target.Machine
	for domain, list := range others {
		before := func(began time.Time, other string) bool {
			return cmp.Or(list[0].Origin.Began.Compare(began), strings.Compare(domain, other)) < 0
		}
		if mine && !before(o.Began, own.Domain) {
			continue
		}

		if first == nil || before(first[0].Origin.Began, first[0].Key.Domain) {
			first = list
		}
	}

	return first
}

// errLeased means that another manager owns the machines of the environment.
var errLeased = i18n.Errorf("another manager has the machines of this environment")

// checkRivals returns errLeased if another manager has precedence. The error names that manager, and says what the user
// can do. ok reports whether this deployment has machines of the application.
func (c *provider) checkRivals(ctx context.Context, app string) (ok bool, err error) {
	all, err := c.listCloudMachines(ctx)
	if err != nil {
		return false, err
	}

	o := c.Origin
	if o.Began.IsZero() { // the deployment has not started, so it would start now
		o.Began = time.Now()
	}

	ok = slices.ContainsFunc(all, func(m target.Machine) bool { return m.Key.Domain == c.Domain && m.Key.App == app })

	other := findRivalMachines(all, target.Key{Domain: c.Domain, App: app}, o)
	if other == nil {
		return ok, nil
	}

	if other[0].Key.OfServer() {
		return ok, i18n.Errorf("%w: it runs on the server %s; restore one-server = true, or add another environment",
			errLeased, other[0].ID)
	}

	var paths []string
	for _, m := range other {
		paths = append(paths, m.Key.Scope)
	}

	slices.Sort(paths)
	name := other[0].Key.Domain
	return ok, i18n.Errorf("%w: %s on the host %s, with %s; push from there, or to an environment with another name. "+
		"If that host is gone for good: roboconf clean -e %s --lost %s",
		errLeased, name, cmp.Or(other[0].Origin.Manager, "unknown"), strings.Join(paths, ", "),
		shellword.Join(o.Environment), name)
}

// listCloudMachines returns the machines of all deployments in the clouds of the environment.
func (c *provider) listCloudMachines(ctx context.Context) ([]target.Machine, error) {
	var all []target.Machine
	for _, p := range c.Targets() {
		if !c.Boots(p) { // an existing host already serves only one manager at a time
			continue
		}

		p, err := c.Secrets.Resolve(p)
		if err != nil {
			return nil, err
		}

		list, err := c.machines.List(ctx, p, "")
		if err != nil {
			return nil, err
		}

		all = append(all, list...)
	}

	return all, nil
}

// leaseTime is how long a deployment that has machines may skip the check for other managers.
const leaseTime = time.Minute

// leasingHandler is a handler that creates no machine while another manager owns the environment. None of the clouds
// offers a lock that two managers could take, so each manager checks before and after it creates its first machine.
type leasingHandler struct {
	target.Handler
	checkRivals func(ctx context.Context, app string) (ok bool, err error)

	mu          sync.Mutex
	leaseExpiry map[string]time.Time // the expiry of the lease, by application
}

// Leased returns a handler that creates no machine while another manager owns the environment.
func (c *provider) Leased() target.Handler {
	return &leasingHandler{Handler: c.machines, leaseExpiry: map[string]time.Time{}, checkRivals: c.checkRivals}
}

// renewLease checks for other managers, unless the lease of the application is still valid. It extends the lease if
// this deployment has machines and no rival.
func (l *leasingHandler) renewLease(ctx context.Context, app string) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	if time.Now().Before(l.leaseExpiry[app]) {
		return nil
	}

	has, err := l.checkRivals(ctx, app)
	if has && err == nil {
		l.leaseExpiry[app] = time.Now().Add(leaseTime)
	}
	if errors.Is(err, errLeased) {
		err = &target.Error{Op: i18n.Key("create the machine"), Class: target.Conflict, Err: err}
	}

	return err
}

// Create creates a machine unless another manager owns the environment. If a rival turns up during the creation, it
// destroys the new machine again.
func (l *leasingHandler) Create(ctx context.Context, s target.Spec) (target.Machine, error) {
	if err := l.renewLease(ctx, s.Key.App); err != nil {
		return target.Machine{Key: s.Key}, err
	}

	m, err := l.Handler.Create(ctx, s)
	if err != nil {
		return m, err
	}

	if err := l.renewLease(ctx, s.Key.App); errors.Is(err, errLeased) {
		s.ID = m.ID
		return target.Machine{Key: s.Key}, errors.Join(err, l.Destroy(ctx, s))
	}

	return m, nil
}
