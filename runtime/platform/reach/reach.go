// Package reach decides which machines of an environment can reach each other.
//
// It knows networks only from the properties of targets. It assumes that everything it cannot know works, such as the
// routers of a company.
package reach

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Machine describes the network in which a machine of the model will run.
type Machine struct {
	Path    string
	Network target.Network
	Joins   bool // the machine connects to the port of its manager
}

// Link says that something on the machine From imports what the machine To exports. Both are paths.
type Link struct{ From, To string }

// Answer says how machines reach each other, for users.
type Answer struct {
	Ways     []i18n.Text // the ways in which machines connect
	Blockers []i18n.Text // the connections that cannot work, each with a remedy
}

const (
	publicAdvice i18n.Text = "write address = public into its target, or the same network = NAME into both targets if a VPN connects them"
	innerAdvice  i18n.Text = "put it elsewhere, or write the same network = NAME into both targets if a router connects them"
)

// Check works out how the machines of an environment reach each other. manager is the address HOST:PORT at which
// joining machines reach their manager and its broker.
func Check(machines []Machine, links []Link, manager string) Answer {
	var a Answer
	networks := map[string]target.Network{}
	for _, m := range machines {
		networks[m.Path] = m.Network
	}

	a.checkBroker(machines, manager)
	said := map[i18n.Text]bool{}
	report := func(to *[]i18n.Text, text i18n.Text) {
		if !said[text] {
			said[text] = true
			*to = append(*to, text)
		}
	}

	for _, l := range links {
		from, importer := networks[l.From]
		to, exporter := networks[l.To]
		switch {
		case !importer || !exporter || l.From == l.To || from.Name == to.Name:
		case to.Public:
			report(&a.Ways, i18n.Textf("%s reaches %s by public addresses",
				i18n.FromKey(from.Name), i18n.FromKey(to.Name)))
		case to.Inner:
			report(&a.Blockers, i18n.Textf("%s imports from %s, whose address is private to %s: %s",
				l.From, l.To, i18n.FromKey(to.Name), innerAdvice))
		case to.Closed || from.Far:
			report(&a.Blockers, i18n.Textf("%s imports from %s, whose address is private to %s: %s",
				l.From, l.To, i18n.FromKey(to.Name), publicAdvice))
		default:
			report(&a.Ways, i18n.Textf("%s reaches %s by private addresses, if your network connects them",
				i18n.FromKey(from.Name), i18n.FromKey(to.Name)))
		}
	}

	return a
}

// checkBroker adds to the answer how the machines reach the broker of their manager, or why they cannot.
func (a *Answer) checkBroker(machines []Machine, manager string) {
	if manager == "" {
		return
	}

	var names []string
	for _, m := range machines {
		if m.Joins && !slices.Contains(names, m.Network.Name) {
			names = append(names, m.Network.Name)
			if m.Network.Far && isPrivate(manager) {
				a.Blockers = append(a.Blockers, i18n.Textf(
					"%s cannot reach its manager at %s, a private address: "+
						"write connect = ssh into its target, or set manager.address to a public one",
					m.Network.Name, manager))
			}
		}
	}

	if len(names) > 0 && a.Blockers == nil {
		a.Ways = append(a.Ways, i18n.Textf("%s: machines must reach their manager at %s",
			strings.Join(names, ", "), manager))
	}
}

// isPrivate reports whether an address HOST:PORT is certainly unreachable from other networks. It does not look up
// names.
func isPrivate(address string) bool {
	at, err := netip.ParseAddrPort(address)
	return err == nil && target.IsPrivate(at.Addr())
}
