package edit

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/services"
)

// PortLists are the published ports of a service in two versions of the file that it was generated from.
type PortLists struct{ Before, After []string }

// FollowBalancedPort applies a changed, added or removed port mapping to the load balancer that has taken over the port
// of a component. If the container port has changed, the balancer forwards to the new one. It returns the lists without
// that mapping, and true. It changes nothing if no balancer has the port, or if the user has given it another one.
func (d *Draft) FollowBalancedPort(component string, ports PortLists) (rest PortLists, followed bool, err error) {
	all := d.Services().Services
	at := slices.IndexFunc(all, func(s services.Service) bool { return s.Component == component })
	balancer := d.balancer()
	if at < 0 || balancer == nil || !d.isSubtype(component, backendFacet) {
		return ports, false, nil
	}

	s := &all[at]
	isBalanced := func(item string) bool {
		p, _ := parsePort(item) // isBalanceable rejects an invalid port
		return isBalanceable(item) && p.Machine == d.portOf(s)
	}

	before, restBefore := cutFirst(ports.Before, isBalanced)
	after, restAfter := cutFirst(ports.After, isBalanced)
	isNew := func(item string) bool { return !slices.Contains(ports.Before, item) }
	if after == "" && slices.ContainsFunc(restAfter, isNew) { // the container port has changed
		after, restAfter = cutFirst(restAfter, isNew)
		if before == "" || !isBalanceable(after) || slices.ContainsFunc(restAfter, isNew) {
			return ports, false, nil
		}
	}

	if before == after || slices.ContainsFunc(d.publishedPorts(s), isBalanced) {
		return ports, false, nil
	}

	published := slices.Clone(d.publishedPorts(balancer))
	old, wanted := d.onBalancer(balancer, before), d.onBalancer(balancer, after)
	switch position := slices.Index(published, old); {
	case slices.Contains(published, wanted) && position < 0:
		// The user has made the same change.
	case position >= 0:
		published[position] = wanted
	case old == "" && len(published) == 0:
		published = []string{wanted}
	default:
		return ports, false, nil
	}

	ed := &serviceEditor{Draft: d}
	ed.setPublishedPorts(balancer, slices.DeleteFunc(published, func(item string) bool { return item == "" })...)

	if p, err := parsePort(after); err == nil && p.Machine != d.portOf(s) {
		ed.moveContainerPort(s, p.Machine)
	}

	return PortLists{restBefore, restAfter}, true, ed.err
}

// isBalanceable reports whether a load balancer can take over a port mapping.
func isBalanceable(item string) bool {
	p, err := parsePort(item)
	return err == nil && p.Host != 0 && p.Protocol == "tcp"
}

// moveContainerPort changes the port at which the load balancer and the readiness check reach a service.
func (ed *serviceEditor) moveContainerPort(s *services.Service, port uint16) {
	previous := ed.portOf(s)
	number := strconv.Itoa(int(port))

	if spec := ed.Model().Images[s.Component]; spec != nil {
		web := spec.Values[image.KeyWeb]
		if checked, _, err := image.ParseWeb(web); err == nil && checked == previous {
			ed.setKey(spec.File, image.KeyWeb, number+strings.TrimLeft(web, "0123456789"))
		}
	}

	ed.setExport(s.Component, "port", number)
}

// onBalancer returns the port mapping with which a balancer takes over that of a backend, or "" for "".
func (d *Draft) onBalancer(balancer *services.Service, item string) string {
	if item == "" {
		return ""
	}

	item = variableInPort.ReplaceAllString(item, "$1")
	inner := strconv.Itoa(int(cmp.Or(d.exportedPort(balancer), balancerPort)))

	return item[:strings.LastIndexByte(item, ':')+1] + inner
}

// cutFirst returns the first item that matches, or "" if there is none, and the other items.
func cutFirst(items []string, matches func(string) bool) (found string, rest []string) {
	at := slices.IndexFunc(items, matches)
	if at < 0 {
		return "", items
	}

	return items[at], slices.Concat(items[:at], items[at+1:])
}

// WrittenTexts returns the text of each file that the draft has written so far, by name.
func (d *Draft) WrittenTexts() map[string]string {
	texts := map[string]string{}
	for name := range d.files.written {
		texts[name] = d.text(name)
	}

	return texts
}
