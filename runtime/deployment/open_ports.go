package deployment

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/plugin/listen"
)

// hostExposure holds the facts that decide who can reach the services of a host.
type hostExposure struct {
	id                string
	exported, reached string // see platform.HostAddresser
	previous          string // the address that the host exported before the plan
	isOnlyMachine     bool   // The application has no other machine.
	// oldAgent is true if the agent cannot confine ports to an address. Such an agent stays unless the address changes.
	oldAgent bool
	// published are the ports that the machine was created with, and wanted are the ports that the files publish.
	published, wanted []model.PublishedPort
	listeners         []listeningPort
}

// hostExposureNotes returns notes about the ports that will be open on the hosts of a plan that changes something. It
// also records in c.readdressed which hosts get another address.
func (p *planner) hostExposureNotes(ctx context.Context, c *Plan) (notes []planline.Line) {
	addresser := p.capabilities.HostAddresser
	if addresser == nil || len(c.hosts) == 0 || p.Recipes != Run || (c.Empty() && !p.retargeted) {
		return nil
	}

	const parallel = 16

	machines := slices.Collect(platform.ModelMachines(c.deployedFiles))
	hosts := make([]hostExposure, len(machines))
	slots := make(chan struct{}, parallel)
	var all sync.WaitGroup
	for n, m := range machines {
		st, _ := c.Before.Status(m.Path)
		m.MachineID = c.hosts[m.Path]

		h := hostExposure{
			id:            m.MachineID,
			isOnlyMachine: len(machines) == 1,
			listeners:     listenersOn(c.deployedFiles, m.Path),
		}
		h.published, h.wanted = openPorts(m.Properties), openPorts(m.Properties)
		if h.id == "" || (h.listeners == nil && (st.MachineID != h.id || !p.retargeted)) {
			continue
		}

		if st.MachineID == h.id {
			h.previous = st.Address
			h.oldAgent = hasOldAgent(st) && st.Protocol < message.ListenProtocol &&
				!slices.Contains(c.oldAgents, m.Path)
			if requested, known := c.Before.Requested[m.Path]; known {
				h.published = openPorts(requested)
			}
		}

		slots <- struct{}{}

		all.Go(func() {
			defer func() { <-slots }()
			ctx, cancel := context.WithTimeout(ctx, addressTimeout)
			defer cancel()
			h.exported, h.reached = addresser.HostAddresses(ctx, m)
			hosts[n] = h
		})
	}

	all.Wait()

	for n, h := range hosts {
		notes = append(notes, h.notes()...)
		if h.isReaddressed() {
			c.readdressed = append(c.readdressed, machines[n].Path)
		}
	}

	return notes
}

func (h hostExposure) isReaddressed() bool {
	return h.previous != "" && h.exported != "" && h.previous != h.exported
}

func (l listeningPort) describe() i18n.Text {
	if l.port == 0 {
		return i18n.Textf("a port of %s", l.path)
	}
	return i18n.Textf("port %s of %s", strconv.Itoa(int(l.port)), l.path)
}

func (l listeningPort) isAmong(ports []model.PublishedPort) bool {
	return slices.ContainsFunc(ports, func(p model.PublishedPort) bool { return p.Machine == l.port })
}

// notes lists the open ports of a host. Ports that are not published, but may be reachable from the internet, get
// warnings.
func (h hostExposure) notes() (lines []planline.Line) {
	on, _ := targetkeys.ParseHost(h.id) // The id is valid, because the handler created it.
	exported := cmp.Or(h.exported, h.previous, h.reached, on.Name)
	address := listen.Address(exported, func(netip.Addr) bool { return true })
	var published, confined, late, others, moved []i18n.Text
	for _, l := range h.listeners {
		if l.confined && !l.isAmong(h.published) {
			moved = append(moved, l.describe())
		}

		bound := l.confined && address != "" && !l.isAmong(h.published) && (!h.oldAgent || h.previous != exported)
		switch {
		case bound && l.isAmong(h.wanted):
			late = append(late, l.describe())
		case bound:
			confined = append(confined, l.describe())
		case l.isAmong(h.wanted):
			published = append(published, l.describe())
		default:
			others = append(others, l.describe())
		}
	}

	add := func(ports []i18n.Text, more ...planline.Line) {
		if ports != nil {
			lines = append(lines, more...)
		}
	}

	list := func(ports []i18n.Text) i18n.Text { return i18n.Join(", ", ports...) }
	add(published, planline.Notef("published on %s: %s", h.id, list(published)))

	behindGateway := listen.IsPublic(on.Name) && address == h.reached // A gateway may forward all ports.
	if listen.IsPublic(address) || behindGateway {
		add(confined, planline.Warningf("open to the internet on %s, unless a firewall closes them: %s",
			h.id, list(confined)), h.closingAdvice())
	} else {
		add(confined, planline.Notef("open on %s, only at %s: %s", h.id, address, list(confined)))
	}

	if slices.ContainsFunc([]string{on.Name, h.reached, exported}, listen.IsPublic) {
		add(others,
			planline.Warningf("may be open to the internet on %s, unless a firewall closes them: %s",
				h.id, list(others)),
			planline.Notef("to limit them to the IP address that the host exports, "+
				"run roboconf packages upgrade, and let your own programs listen on $ROBOCONF_LISTEN_port"))
	} else {
		add(others, planline.Notef("may be open on all addresses of %s: %s", h.id, list(others)))
	}

	add(late, planline.Warningf("published, but only open at %s until the machine is created again: %s",
		address, list(late)))

	if h.isReaddressed() && moved == nil {
		return append(lines, planline.Warningf("%s moves from %s to %s, so services that use its address may restart",
			h.id, h.previous, exported))
	} else if h.isReaddressed() {
		add(moved, planline.Warningf("services restart to move from %s to %s: %s", h.previous, exported, list(moved)))
	}

	return lines
}

// closingAdvice tells the user how to close the ports that listen on a public address.
func (h hostExposure) closingAdvice() planline.Line {
	key := "embedded.address." + strings.ReplaceAll(h.id, ":", `\:`)
	if h.isOnlyMachine {
		return planline.Notef("to close them, write into the target: %s = 127.0.0.1", key)
	}
	return planline.Notef("to close them, set %s in the target to an address of a private network", key)
}
