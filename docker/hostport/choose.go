// Package hostport decides which ports of its host a container gets.
package hostport

import (
	"cmp"
	"math"
	"net/netip"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
)

// Request is a port that a new machine publishes. It asks either for a fixed host port, or for any port of a range,
// where the first port of the range is the usual one.
type Request struct {
	Path string
	model.PublishedPort
}

// IsFixed reports whether the model names a single port of the host.
func (r Request) IsFixed() bool { return r.HostLast == 0 }

// WithHostPort returns the port that is published if the request gets the given host port.
func (r Request) WithHostPort(port uint16) model.PublishedPort {
	p := r.PublishedPort
	p.Host = port
	p.HostLast = 0
	p.Address = cmp.Or(p.Address, loopback)
	return p
}

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// Holder is a container or a program that has a host port.
type Holder struct {
	model.PublishedPort
	Name i18n.Text
	// Path is set if the holder is a machine of the same application and deployment.
	Path string
	// Leaves is set if that machine is about to be replaced or removed.
	Leaves bool
	// Stopped is set if the holder is not running, but needs the port when it starts again.
	Stopped bool
	// Sibling is set if the holder belongs to another deployment of the same folder.
	Sibling bool
}

// overlaps reports whether two ports cannot be open at the same time.
func overlaps(a, b model.PublishedPort) bool {
	anyAddress := a.Address.IsUnspecified() || b.Address.IsUnspecified()
	sharesAddress := a.Address == b.Address || (anyAddress && a.Address.Is4() == b.Address.Is4())

	return a.Host == b.Host && a.Protocol == b.Protocol && sharesAddress
}

// Host holds what is known about the ports of an engine's host.
type Host struct {
	Holders []Holder
	// Listens reports whether a program listens on a port.
	Listens func(model.PublishedPort) bool
	// Kept holds the stored assignments of the application.
	Kept Assignments
	// Reserved lists the ports that deployments have stored. They replace a busy port only if no other port is free.
	Reserved []uint16
	// Pinned is set if a stored port must be treated like a fixed port, because users know the address.
	Pinned bool
}

// Choice is the answer to a Request.
type Choice struct {
	Request
	Port uint16 // 0 if the request gets no port
	// Busy is the holder of the port that the request would have got. It is nil if that port was free.
	Busy   *Holder
	pinned bool // the request gets no port because of Host.Pinned
	// Movable lets a fixed port move if something takes it between the plan and the start of the machine.
	Movable bool
}

// Choose returns a choice for each request, starting with the fixed ports. yields reports whether a request may give
// way to a holder, and get a port that it does not name.
func (h Host) Choose(requests []Request, yields func(Holder) bool) (choices []Choice) {
	h.Holders = slices.Clone(h.Holders)
	h.Reserved = slices.Clone(h.Reserved)
	for _, r := range requests {
		h.Reserved = append(h.Reserved, r.Host)
	}

	byRank := func(a, b Request) int { return h.rank(a) - h.rank(b) }
	for _, r := range slices.SortedStableFunc(slices.Values(requests), byRank) {
		c := h.choosePort(r, yields)
		choices = append(choices, c)
		h.Holders = append(h.Holders, Holder{
			PublishedPort: r.WithHostPort(c.Port),
			Name:          i18n.Raw(r.Path),
			Path:          r.Path,
		})
	}

	return choices
}

// rank orders requests, so that no request takes the port that another request needs or had before.
func (h Host) rank(r Request) int {
	switch {
	case r.IsFixed():
		return 0
	case h.Kept.PortOf(r) != 0:
		return 1
	case h.inheritedPort(r) != 0:
		return 2
	}

	return 3
}

// choosePort chooses the host port for a single request.
func (h Host) choosePort(r Request, yields func(Holder) bool) Choice {
	kept := h.Kept.PortOf(r)
	first := cmp.Or(h.inheritedPort(r), r.Host)
	c := Choice{Request: r, Busy: h.findHolder(r, first)}
	switch {
	case c.Busy == nil:
		c.Port = first
	case kept != 0 && h.findHolder(r, kept) == nil:
		c.Port = kept
	case kept != 0 && h.Pinned && !yields(*h.findHolder(r, kept)):
		return Choice{Request: r, Busy: h.findHolder(r, kept), pinned: true}
	case !r.IsFixed():
		c.Port = h.findFreePort(r, r.Host, r.HostLast)
	}

	isOutsideRange := kept < r.Host || kept > max(r.Host, r.HostLast)
	movedBefore := kept != 0 && isOutsideRange
	if c.Port == 0 && (movedBefore || yields(*c.Busy)) {
		const (
			firstUnprivileged = 1024
			shift             = 8000
		)

		first = r.Host
		if first < firstUnprivileged {
			first += shift
		}
		c.Port = h.findFreePort(r, first, math.MaxUint16)
	}

	return c
}

// inheritedPort returns the port that a request continues to use, or 0 if there is none. A machine that is replaced or
// removed passes its port on, even to a machine with another name. Without such a machine, a request for a fixed port
// tries that port again.
func (h Host) inheritedPort(r Request) (port uint16) {
	kept := h.Kept.PortOf(r)

	for _, leaving := range h.Holders {
		if !leaving.Leaves || leaving.Protocol != r.Protocol || h.findHolder(r, leaving.Host) != nil {
			continue
		}

		previous := Request{leaving.Path, r.PublishedPort}
		previous.Machine = leaving.Machine

		wasAssigned := h.Kept.PortOf(previous) == leaving.Host
		inRange := leaving.Host >= r.Host && leaving.Host <= r.HostLast
		if previous == r && (wasAssigned || inRange) {
			return leaving.Host
		} else if wasAssigned {
			port = leaving.Host
		}
	}

	if r.IsFixed() {
		return port
	}

	return cmp.Or(kept, port)
}

// findHolder returns the holder that keeps a request from getting a port, or nil if the port is free.
func (h Host) findHolder(r Request, port uint16) *Holder {
	wanted := r.WithHostPort(port)
	released := false
	for _, other := range h.Holders {
		switch {
		case !overlaps(wanted, other.PublishedPort):
			// This holder has another port.
		case other.Leaves:
			released = released || !other.Stopped
		case !other.Stopped || !r.IsFixed() || port != r.Host:
			return &other
		}
	}

	if !released && h.Listens(wanted) {
		return &Holder{PublishedPort: wanted, Name: "another program"}
	}

	return nil
}

// Blocker returns the holder that has taken a port of the stopped machine at path, or nil if there is none.
func (h Host) Blocker(path string) *Holder {
	for _, held := range h.Holders {
		if held.Path == path && held.Stopped {
			if other := h.findHolder(Request{path, held.PublishedPort}, held.Host); other != nil {
				return other
			}
		}
	}

	return nil
}

// findFreePort returns a free port between first and last, or 0 if there is none. It returns a reserved port only as a
// last resort.
func (h Host) findFreePort(r Request, first, last uint16) (reserved uint16) {
	for port := first; port >= first && port <= last; port++ {
		if h.findHolder(r, port) != nil {
			continue
		}
		if port == r.Host || !slices.Contains(h.Reserved, port) {
			return port
		}
		reserved = cmp.Or(reserved, port)
	}

	return reserved
}

// Note says why a machine does not get its usual port, or the port that it had before. It returns "" if there is
// nothing to explain.
func (c Choice) Note() i18n.Text {
	switch {
	case c.Port == 0:
		// Refusal explains this case.
	case c.Busy != nil:
		return i18n.Textf("%s is published on port %d, because port %d is in use by %s",
			c.Path, c.Port, c.Busy.Host, c.Busy.Name)
	case c.Port != c.Host:
		return i18n.Textf("%s keeps port %d instead of %d", c.Path, c.Port, c.Host)
	}

	return ""
}

// Refusal says why a machine gets no port.
func (c Choice) Refusal() i18n.Text {
	if !c.IsFixed() && !c.pinned {
		return i18n.Textf("ports %d to %d of this host are in use, so %s gets none", c.Host, c.HostLast, c.Path)
	}
	return i18n.Textf("port %d of this host is in use by %s, so %s cannot get it", c.Busy.Host, c.Busy.Name, c.Path)
}
