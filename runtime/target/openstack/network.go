package openstack

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servers"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/external"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/layer3/floatingips"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/networks"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/ports"

	"github.com/roboconf/workbench/runtime/target"
)

// allocated begins the description of the addresses that were allocated for a machine.
const allocated = "roboconf "

// label is the form of the rest of the description.
type label struct {
	target.Key
	Origin *target.Origin `json:",omitempty"`
}

// describe returns the description of the address of a machine. It is part of the creation call; tags would need a second one. Neutron
// accepts 255 characters: of a longer one the origin is left out, then everything but the token.
func describe(s target.Spec) string {
	for _, l := range []label{{s.Key, &s.Origin}, {Key: s.Key}} {
		text, _ := json.Marshal(l) // it has texts, times and a number
		if len(allocated)+utf8.RuneCount(text) <= 255 {
			return allocated + string(text)
		}
	}
	return allocated + s.Key.Token()
}

// labelled returns the key in a description, and the origin if it has one; false if it has no key.
func labelled(description string) (k target.Key, o target.Origin, ours bool) {
	text, ours := strings.CutPrefix(description, allocated)
	l := label{Origin: &o}
	ours = ours && json.Unmarshal([]byte(text), &l) == nil
	return l.Key, o, ours
}

// isFor reports whether a description is that of the address of a machine.
func isFor(description string, k target.Key) bool {
	other, _, ours := labelled(description)
	return ours && other == k || description == allocated+k.Token()
}

// associate gives a server a floating address of the pool.
func (p *project) associate(ctx context.Context, s settings, spec target.Spec, server servers.Server) (ready bool, err error) {
	if floating, _ := addresses(server); s.pool == "" || floating != "" {
		return true, nil
	}
	c, err := p.networking()
	if err != nil {
		return false, err
	}
	pool, err := p.pool(ctx, s.pool)
	if err != nil {
		return false, err
	}
	ends, err := list(ctx, ports.List(c, ports.ListOpts{DeviceID: server.ID}), ports.ExtractPorts)
	ends = slices.DeleteFunc(ends, func(end ports.Port) bool { return end.DeviceID != server.ID })
	if err != nil || len(ends) == 0 {
		return false, err
	}
	port := ends[0].ID
	// An administrator sees the addresses of all projects.
	all, err := list(ctx, floatingips.List(c, floatingips.ListOpts{FloatingNetworkID: pool, ProjectID: p.id}), floatingips.ExtractFloatingIPs)
	if err != nil || slices.ContainsFunc(all, func(a floatingips.FloatingIP) bool { return a.PortID == port }) {
		return false, err // Nova knows it soon
	}
	for _, a := range all {
		elsewhere := a.FloatingNetworkID != pool || p.id != "" && a.ProjectID != p.id // the filters are not relied on
		if elsewhere || a.PortID != "" || strings.HasPrefix(a.Description, allocated) && !isFor(a.Description, spec.Key) {
			continue
		}
		o := floatingips.UpdateOpts{PortID: &port}
		if a.RevisionNumber > 0 { // Neutron would take the address from another machine that got it meanwhile
			o.RevisionNumber = &a.RevisionNumber
		}
		return false, gone(floatingips.Update(ctx, c, a.ID, o).Err) // what is missing is looked for again
	}
	if !s.allocate {
		return false, &target.Error{
			Class: target.Quota, Err: fmt.Errorf("no address of the pool %s is free", s.pool), Advice: "allocate one, or set " + keyAllocate + " = true",
		}
	}
	return false, floatingips.Create(ctx, c, floatingips.CreateOpts{FloatingNetworkID: pool, PortID: port, Description: describe(spec)}).Err
}

// release deletes the addresses that were allocated for a machine; only one of them unless id is "".
func (p *project) release(ctx context.Context, k target.Key, id string) error {
	c, err := p.networking()
	if err != nil {
		return err
	}
	all, err := list(ctx, floatingips.List(c, floatingips.ListOpts{ProjectID: p.id}), floatingips.ExtractFloatingIPs)
	for _, a := range all {
		if isFor(a.Description, k) && (id == "" || id == a.ID) {
			err = errors.Join(err, gone(floatingips.Delete(ctx, c, a.ID).ExtractErr()))
		}
	}
	return err
}

// gone returns nil for what does not exist.
func gone(err error) error {
	if gophercloud.ResponseCodeIs(err, http.StatusNotFound) {
		return nil
	}
	return err
}

// pool returns the id of an external network.
func (p *project) pool(ctx context.Context, name string) (string, error) {
	c, err := p.networking()
	if err != nil {
		return "", err
	}
	yes := true
	all, err := list(ctx, networks.List(c, external.ListOptsExt{ListOptsBuilder: networks.ListOpts{}, External: &yes}), networks.ExtractNetworks)
	if err != nil {
		return "", err
	}
	n, err := named(all, keyPool, name, func(n networks.Network) (id, name string) { return n.ID, n.Name })
	return n.ID, err
}
