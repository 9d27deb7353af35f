package cloud

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/join"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
)

// inspection collects the lines of a plan about one target of a cloud.
type inspection struct {
	*provider
	platform.Inspection
	paths           []string                     // the paths of the machines in this target
	properties      map[string]map[string]string // by path
	notes, blockers []i18n.Text
}

// Inspect checks for a plan whether a target can provide its new machines. It returns notes for the user, and the
// reasons why the machines would not work.
func (c *provider) Inspect(ctx context.Context, q platform.Inspection) (notes, blockers []i18n.Text) {
	if other := platform.CapabilitiesOf(c.delegateFor(q.Properties)).Inspector; other != nil {
		return other.Inspect(ctx, q)
	}

	if !c.Boots(q.Properties) {
		return nil, nil
	}

	i := &inspection{provider: c, Inspection: q, properties: map[string]map[string]string{}}
	for m := range platform.ModelMachines(q.Template) {
		if target.ElementOf(c.Target, m.Path, m.Component) == q.Element {
			i.paths, i.properties[m.Path] = append(i.paths, m.Path), c.Properties(m, nil)
		}
	}

	if err := i.checkUserData(); err != nil {
		i.blockers = append(i.blockers, i18n.FromError(err))
	}

	if i.probeMachines(ctx) {
		i.reviewNetwork(ctx)
	}

	i.describeManagerDowntime(ctx)
	return i.notes, i.blockers
}

// checkUserData returns an error if the machines cannot get their user data (TG-166).
func (i *inspection) checkUserData() error {
	p := i.Inspection.Properties
	limit := i.machines.Mux[platform.HandlerOf(p)].Describe().UserData
	b, plain, err := join.BootOf(i.Source, p)
	if err != nil || plain || limit == 0 {
		return err
	}

	text := b.Sample(i.Target[target.ManagerAddress])
	if target.OverSSH(p) {
		text, err = sampleUserData(i.Source, p)
	}

	if err == nil {
		_, err = cloud.UserData(text, limit)
	}

	return err
}

// probeMachines probes the cloud once for each kind of machine, and records the problems. It returns true if all probes
// succeeded.
func (i *inspection) probeMachines(ctx context.Context) bool {
	asked := map[string]bool{}
	for _, path := range i.paths {
		kind := maps.Clone(i.properties[path])
		delete(kind, target.PortsKey)
		delete(kind, target.PackagesKey)
		if asked[fmt.Sprint(kind)] {
			continue
		}

		asked[fmt.Sprint(kind)] = true

		p, err := i.Secrets.Resolve(kind)
		if err != nil { // the user is asked for secrets after the plan
			return false
		}

		switch err := i.machines.Probe(ctx, p); {
		case err == nil, target.ClassOf(err) == target.Quota: // Estimate compares the quotas with all new machines
		case target.MayRetry(err):
			i.notes = append(i.notes, i18n.Textf("warning: the target could not be checked: %s", err))
			return false
		default:
			i.blockers = append(i.blockers, i18n.FromError(err))
			return false
		}
	}

	return true
}

// reviewNetwork adds notes about the network and the firewall that the machines get.
func (i *inspection) reviewNetwork(ctx context.Context) {
	p, err := i.Secrets.Resolve(i.Inspection.Properties)
	reviewer, reviews := target.As[target.Reviewer](i.machines, p)
	if err != nil || !reviews || len(i.paths) == 0 {
		return
	}

	var ports []string
	for _, path := range i.paths {
		ports = append(ports, targetkeys.Items(i.properties[path][target.PortsKey])...)
	}

	p[target.PortsKey] = strings.Join(ports, ", ")
	key := target.Key{Domain: i.Domain, App: i.Template.App.Descriptor.Name, Scope: i.paths[0]}
	r, err := reviewer.Review(ctx, target.Spec{Key: key, Origin: i.Origin, Properties: p})
	if err != nil {
		i.notes = append(i.notes, i18n.Textf("warning: network and firewall could not be checked: %s", err))
		return
	}

	if r.OwnFirewall {
		i.notes = append(i.notes, i.describeOpenPorts())
		if allow := p[target.AllowKey]; allow != "" && allow != targetkeys.Anywhere {
			i.notes = append(i.notes, "the manager only gets in if its public address is in allow")
		}
		i.checkBlockedImports(r.PublicMembers)
	}

	if created := append(r.Created, i18n.RawAll(r.Creates)...); len(created) > 0 {
		i.notes = append(i.notes,
			i18n.Textf("also created, and removed with the machines: %s", i18n.Join(", ", created...)))
	}

	for _, text := range append(r.Cautions, i18n.RawAll(r.Warnings)...) {
		i.notes = append(i.notes, i18n.Textf("warning: %s", text))
	}

	i.blockers = slices.Concat(i.blockers, r.Refusals, i18n.RawAll(r.Blockers))
}

// describeOpenPorts says which ports the firewall of the deployment opens.
func (i *inspection) describeOpenPorts() i18n.Text {
	var order []string
	machines := map[string][]string{} // by their ports
	for _, path := range i.paths {
		f, _ := cloud.FirewallOf(i.properties[path]) // Review has reported errors
		if len(f.Ports) == 0 {
			continue
		}

		ports := strings.Trim(fmt.Sprint(f.Ports), "[]")
		if machines[ports] == nil {
			order = append(order, ports)
		}

		machines[ports] = append(machines[ports], path)
	}

	open := []i18n.Text{"SSH"}
	for _, ports := range order {
		open = append(open, i18n.Textf("port %s of %s", ports, abbreviatePaths(machines[ports])))
	}

	f, _ := cloud.FirewallOf(i.Inspection.Properties)
	to := i18n.Raw(strings.ReplaceAll(strings.Trim(fmt.Sprint(f.Allow), "[]"), " ", ", "))
	if slices.ContainsFunc(f.Allow, func(p netip.Prefix) bool { return p.Bits() == 0 }) {
		to = "the whole internet"
	}

	return i18n.Textf("open to %s: %s", to, i18n.Join("; ", open...))
}

// abbreviatePaths joins paths with commas. A long list is cut off, with a count of the omitted paths.
func abbreviatePaths(paths []string) i18n.Text {
	const limit = 4
	if len(paths) > limit {
		return i18n.Textf("%s and %d more", strings.Join(paths[:limit-1], ", "), len(paths)-limit+1)
	}
	return i18n.Raw(strings.Join(paths, ", "))
}

// checkBlockedImports adds a blocker if the firewall of the deployment would block an import. publicMembers is the
// field of the same name in target.Review.
func (i *inspection) checkBlockedImports(publicMembers bool) {
	others := map[string]map[string]string{}
	for m := range platform.Machines(i.Template.App) {
		others[m.Path] = i.provider.Properties(m, nil)
	}

	place := func(p map[string]string) string { return i.machines.Network(p).Name }
	for _, l := range linksOf(i.Template.App) {
		to := i.properties[l.To]
		if to == nil || l.From == l.To || to[target.PortsKey] != "" {
			continue
		}

		if (to[target.AddressKey] == target.AddressPublic && !publicMembers) || place(others[l.From]) != place(to) {
			i.blockers = append(i.blockers, i18n.Textf("%s imports from %s, but does not come from a private address "+
				"of its network, so the firewall keeps it out: publish the port with %s, or name a security group of your own",
				l.From, l.To, target.PortsKey))
			return
		}
	}
}

// describeManagerDowntime adds notes about what happens to the machines while the manager is off.
func (i *inspection) describeManagerDowntime(ctx context.Context) {
	p := i.Inspection.Properties
	address := i.Target[target.ManagerAddress]
	if !target.OverSSH(p) {
		i.notes = append(i.notes, warnForeignAddress(ctx, address)...)
		if !i.EndOf(p).IsZero() {
			i.notes = append(i.notes,
				"if the manager is off when they expire, machines keep running and are billed; with connect = ssh "+
					"they stop automatically")
		}
		return
	}

	if !i.EndOf(p).IsZero() {
		after := cmp.Or(i18n.FromKey(i.machines.Mux[platform.HandlerOf(p)].Describe().AfterPowerOff), "power off")
		i.notes = append(i.notes, i18n.Textf("if the manager is off at the end, machines %s", after))
	}

	if address == "" { // a manager on its own host has an address
		i.notes = append(i.notes, "while this host sleeps, no rule acts; manager = ssh://HOST avoids that")
	}
}
