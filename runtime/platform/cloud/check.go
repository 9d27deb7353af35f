package cloud

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/join"
	"github.com/roboconf/workbench/runtime/platform/reach"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

func (c *provider) Check(ctx context.Context, q platform.Check) (string, []api.Requirement) {
	if other := c.other(q.Properties); other != nil {
		return other.Check(ctx, q)
	}
	var quotas []api.Requirement
	place := platform.HandlerOf(q.Properties)
	need := q.Probe(place, func(properties map[string]string) error {
		err := c.machines.Probe(ctx, properties)
		if err != nil && target.ClassOf(err) != target.Quota { // a plan without new machines can use a full cloud
			return err
		}
		if q.Named {
			quotas = c.checkQuotas(ctx, properties)
		}
		return nil
	})
	return place, append([]api.Requirement{need}, quotas...)
}

// checkQuotas returns the quotas of a target. One has a problem if it has no room for another machine.
func (c *provider) checkQuotas(ctx context.Context, properties map[string]string) (needs []api.Requirement) {
	usages, err := c.machines.Usages(ctx, properties)
	if err != nil {
		return []api.Requirement{{Name: "quota", Problem: err.Error(), Fix: platform.FixTargets}}
	}
	for _, u := range usages {
		text := fmt.Sprintf("%s: %d of %d are used, a machine needs %d", u.Name, u.Used, u.Limit, u.Each)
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

// Inspect implements platform.Inspector.
func (c *provider) Inspect(ctx context.Context, q platform.Inspection) (notes, blockers []string) {
	if other, is := c.other(q.Properties).(platform.Inspector); is {
		return other.Inspect(ctx, q)
	}
	if err := c.checkUserData(q); err != nil {
		blockers = append(blockers, err.Error())
	}
	return nil, blockers
}

// checkUserData returns an error if the machines of a target cannot get their user data (TG-166).
func (c *provider) checkUserData(q platform.Inspection) error {
	if !c.Boots(q.Properties) {
		return nil
	}
	limit := c.machines[platform.HandlerOf(q.Properties)].Describe().UserData
	b, plain, err := join.BootOf(q.Source, q.Properties)
	if err != nil || plain || limit == 0 {
		return err
	}
	text, err := b.Sample(c.Target[target.ManagerAddress])
	if err == nil {
		_, err = cloud.UserData(text, limit)
	}
	return err
}

// reachability says how the machines of an application reach each other and their broker.
func (c *provider) reachability(app *model.Application) reach.Answer {
	var machines []reach.Machine
	on := map[string]string{} // the machine of each instance
	for m := range platform.Machines(app) {
		on[m.Path] = m.Path
		network := target.NetworkOf(c.machines, c.Properties(m, nil))
		machines = append(machines, reach.Machine{Path: m.Path, Network: network})
	}
	for path := range model.Walk(app.Instances) {
		on[path] = cmp.Or(on[path], on[path[:strings.LastIndexByte(path, '/')]])
	}
	var links []reach.Link
	for _, l := range bind.Links(app) {
		if !l.Optional {
			links = append(links, reach.Link{From: on[l.From], To: on[l.To]})
		}
	}
	return reach.Check(machines, links, c.Target[target.ManagerAddress])
}
