package deployment

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform/reach"
	"github.com/roboconf/workbench/runtime/target"
)

// reachability says how the machines of an application reach each other and their broker, if they come from clouds.
func (f *Record) reachability(where infrastructure, app *model.Application) reach.Answer {
	clouds, is := where.(*cloud)
	if !is {
		return reach.Answer{}
	}
	var machines []reach.Machine
	on := map[string]string{} // the machine of each instance
	for path, i := range model.Walk(app.Instances) {
		if !app.Graph.IsMachine(app.Graph.Component(i.Component)) {
			on[path] = on[path[:strings.LastIndexByte(path, '/')]]
			continue
		}
		on[path] = path
		p := where.properties([]string{""}, f.Recipes, manager.Machine{Path: path, Component: i.Component, Properties: i.Data})
		machines = append(machines, reach.Machine{Path: path, Network: target.NetworkOf(clouds.machines, p)})
	}
	var links []reach.Link
	for _, l := range bind.Links(app) {
		if !l.Optional {
			links = append(links, reach.Link{From: on[l.From], To: on[l.To]})
		}
	}
	return reach.Check(machines, links, f.Target[target.ManagerAddress])
}

// announced adds to the settings of an agent the address by which machines of other networks reach it: the machine itself only knows its private one. A machine whose
// public address is not there yet asks again.
func (s *Running) announced(ctx context.Context, key target.Key, settings string) (string, error) {
	m := s.machineKeys()[key]
	p := s.infrastructure.properties(s.opt.Agent, s.Recipes, m)
	if !target.NetworkOf(s.infrastructure.handler(), p).Public {
		return settings, nil
	}
	p, err := ResolveSecrets(p)
	if err != nil {
		return "", err
	}
	seen, err := s.infrastructure.handler().Observe(ctx, target.Spec{Key: key, ID: m.MachineID, Component: m.Component, Properties: p})
	if err != nil {
		return "", err
	}
	at := publicOf(seen)
	switch {
	case at == "" && p[target.AddressKey] != target.AddressPublic: // a host that only has a name
		return settings, nil
	case at == "":
		return "", fmt.Errorf("the machine %s has no public address yet", key.Scope)
	}
	return settings + "agent.ip-address-of-the-agent = " + at + "\n", nil
}

// publicOf returns the public address of a machine; "" if there is none. The id of a host is the address by which the user knows it.
func publicOf(m target.Machine) string {
	known := m.ID
	if host, _, err := net.SplitHostPort(m.ID); err == nil {
		known = host
	}
	for _, text := range []string{m.Address, known} {
		if at, err := netip.ParseAddr(text); err == nil && !target.IsPrivate(at) {
			return text
		}
	}
	return ""
}
