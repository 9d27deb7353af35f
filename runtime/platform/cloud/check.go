package cloud

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/reach"
	"github.com/roboconf/workbench/runtime/target"
)

// Check probes whether a target can provide machines. It returns the name of the location for users, and the
// requirements with their results. If the user named the environment, quotas and the agent are checked too.
func (c *provider) Check(ctx context.Context, q platform.Check) (i18n.Text, []api.Requirement) {
	if other := c.delegateFor(q.Properties); other != nil {
		return other.Check(ctx, q)
	}

	var quotas []api.Requirement
	place := i18n.FromKey(strings.TrimSpace(c.machines.Network(q.Properties).Name))
	need := q.Probe(place, func(properties map[string]string) error {
		err := c.machines.Probe(ctx, properties)
		// a plan without new machines works even if the quota is exhausted
		if err != nil && target.ClassOf(err) != target.Quota {
			return err
		}

		if q.Named {
			quotas = c.checkQuotas(ctx, properties)
			processor, _ := c.machines.Processor(ctx, properties) // Probe has already reported any error
			return c.CheckAgent(ctx, processor)
		}

		return nil
	})

	return place, append([]api.Requirement{need}, quotas...)
}

// checkQuotas returns one requirement for each quota of a target. A requirement has a problem if its quota has no room
// for another machine.
func (c *provider) checkQuotas(ctx context.Context, properties map[string]string) (needs []api.Requirement) {
	usages, err := c.machines.Usages(ctx, properties)
	if err != nil {
		return []api.Requirement{{Name: "quota", Found: i18n.Textf("the quotas are unknown: %s", err)}}
	}

	for _, u := range usages {
		text := i18n.Textf("%s: %d of %d are used, a machine needs %d", i18n.FromKey(u.Name), u.Used, u.Limit, u.Each)
		switch {
		case u.Limit < 0:
		case u.Used+u.Each > u.Limit:
			const fix = "remove machines, or ask for a higher quota"
			needs = append(needs, api.Requirement{Name: "quota", Problem: text, Fix: fix})
		default:
			needs = append(needs, api.Requirement{Name: "quota", Found: text})
		}
	}

	return needs
}

// reachability says how the machines of an application reach each other and their broker.
func (c *provider) reachability(app *model.Application) reach.Answer {
	var machines []reach.Machine
	for m := range platform.Machines(app) {
		p := c.Properties(m, nil)
		machines = append(machines, reach.Machine{
			Path:    m.Path,
			Network: target.NetworkOf(c.machines, p),
			Joins:   c.usesJoinPort(p),
		})
	}

	return reach.Check(machines, linksOf(app), c.Target[target.ManagerAddress])
}

// linksOf returns the pairs of machines of an application in which one machine imports from the other.
func linksOf(app *model.Application) (links []reach.Link) {
	on := map[string]string{} // the machine of each instance
	for m := range platform.Machines(app) {
		on[m.Path] = m.Path
	}

	for path := range model.Walk(app.Instances) {
		on[path] = cmp.Or(on[path], on[path[:strings.LastIndexByte(path, '/')]])
	}

	for _, l := range bind.Links(app) {
		if !l.Optional {
			links = append(links, reach.Link{From: on[l.From], To: on[l.To]})
		}
	}

	return links
}

// warnForeignAddress returns a warning if the address of the manager does not belong to this host. It is only a
// warning, because a router may forward the address.
func warnForeignAddress(ctx context.Context, address string) []i18n.Text {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil
	}

	const lookupTimeout = 3 * time.Second
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()

	named, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return []i18n.Text{i18n.Textf("warning: this host does not know the name %s of manager.address", host)}
	}

	own, _ := net.InterfaceAddrs() // after an error, the warning is returned
	for _, a := range own {
		at, err := netip.ParsePrefix(a.String())
		if err == nil &&
			slices.ContainsFunc(named, func(n netip.Addr) bool { return n.Unmap() == at.Addr() || n.IsLoopback() }) {
			return nil
		}
	}

	return []i18n.Text{i18n.Textf("warning: %s is no address of this host, so a router must forward the port %s; "+
		"with connect = ssh in the target, nothing has to reach this host", host, port)}
}
