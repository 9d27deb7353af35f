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

// Request is a port that a new machine publishes: a fixed one, or one of a range, whose first port is the usual one.
type Request struct {
	Path string
	model.PublishedPort
}

// IsFixed reports whether the model names a single port of the host.
func (r Request) IsFixed() bool { return r.HostLast == 0 }

// At returns what is published if the request gets a port.
func (r Request) At(port uint16) model.PublishedPort {
	p := r.PublishedPort
	p.Host = port
	p.HostLast = 0
	p.Address = cmp.Or(p.Address, loopback)
	return p
}

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// Holder is what has a port.
type Holder struct {
	model.PublishedPort
	Name    i18n.Text
	Path    string // of a machine of the same application and deployment; "" for others
	Leaves  bool   // that machine is replaced or removed
	Stopped bool   // it needs the port when it starts again
	Sibling bool   // it is another deployment of the same folder
}

// overlaps reports whether two ports cannot be open together.
func overlaps(a, b model.PublishedPort) bool {
	anyAddress := a.Address.IsUnspecified() || b.Address.IsUnspecified()
	return a.Host == b.Host && a.Protocol == b.Protocol &&
		(a.Address == b.Address || (anyAddress && a.Address.Is4() == b.Address.Is4()))
}

// Host is what is known of the ports of an engine's host.
type Host struct {
	Holders []Holder
	// Listens reports whether a program has a port.
	Listens  func(model.PublishedPort) bool
	Kept     Assignments // of the application
	Reserved []uint16    // that deployments have kept; they replace a busy port only if nothing else does
	Pinned   bool        // a kept port is like a fixed one, because users know the address
}

// Choice is the answer to a Request.
type Choice struct {
	Request
	Port uint16 // 0 if it gets none
	// Busy has the port that it would have got; nil if that was free.
	Busy   *Holder
	pinned bool // it gets none because of Host.Pinned
	// Movable lets a fixed port move if something takes it between the plan and the start of the machine.
	Movable bool
}

// Choose returns a choice for each request, fixed ports first. yields reports whether a request may get a port that it
// does not name, because of a holder.
func (h Host) Choose(requests []Request, yields func(Holder) bool) (choices []Choice) {
	h.Holders = slices.Clone(h.Holders)
	h.Reserved = slices.Clone(h.Reserved)
	for _, r := range requests {
		h.Reserved = append(h.Reserved, r.Host)
	}

	byRank := func(a, b Request) int { return h.rank(a) - h.rank(b) }
	for _, r := range slices.SortedStableFunc(slices.Values(requests), byRank) {
		c := h.choose(r, yields)
		choices = append(choices, c)
		h.Holders = append(h.Holders, Holder{PublishedPort: r.At(c.Port), Name: i18n.Raw(r.Path), Path: r.Path})
	}

	return choices
}

// rank orders requests, so that none takes the port that another one needs or had.
func (h Host) rank(r Request) int {
	switch {
	case r.IsFixed():
		return 0
	case h.Kept.Of(r) != 0:
		return 1
	case h.inherited(r) != 0:
		return 2
	}

	return 3
}

func (h Host) choose(r Request, yields func(Holder) bool) Choice {
	kept := h.Kept.Of(r)
	first := cmp.Or(h.inherited(r), r.Host)
	c := Choice{Request: r, Busy: h.holder(r, first)}
	switch {
	case c.Busy == nil:
		c.Port = first
	case kept != 0 && h.holder(r, kept) == nil:
		c.Port = kept
	case kept != 0 && h.Pinned && !yields(*h.holder(r, kept)):
		return Choice{Request: r, Busy: h.holder(r, kept), pinned: true}
	case !r.IsFixed():
		c.Port = h.free(r, r.Host, r.HostLast)
	}

	movedBefore := kept != 0 && (kept < r.Host || kept > max(r.Host, r.HostLast))
	if c.Port == 0 && (movedBefore || yields(*c.Busy)) {
		const firstUnprivileged, shift = 1024, 8000
		first = r.Host
		if first < firstUnprivileged {
			first += shift
		}
		c.Port = h.free(r, first, math.MaxUint16)
	}

	return c
}

// inherited returns the port that a request goes on with; 0 for none. A machine that leaves passes its port on, also to
// one with another name. Without such a machine, a fixed port is tried again.
func (h Host) inherited(r Request) (port uint16) {
	kept := h.Kept.Of(r)

	for _, old := range h.Holders {
		if !old.Leaves || old.Protocol != r.Protocol || h.holder(r, old.Host) != nil {
			continue
		}

		had := Request{old.Path, r.PublishedPort}
		had.Machine = old.Machine

		same := h.Kept.Of(had) == old.Host
		inRange := old.Host >= r.Host && old.Host <= r.HostLast
		if had == r && (same || inRange) {
			return old.Host
		} else if same {
			port = old.Host
		}
	}

	if r.IsFixed() {
		return port
	}

	return cmp.Or(kept, port)
}

// holder returns what keeps a request from a port; nil if that is free.
func (h Host) holder(r Request, port uint16) *Holder {
	wanted := r.At(port)
	released := false
	for _, other := range h.Holders {
		switch {
		case !overlaps(wanted, other.PublishedPort):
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

// Blocker returns what has taken a port of the stopped machine at a path; nil if nothing has.
func (h Host) Blocker(path string) *Holder {
	for _, own := range h.Holders {
		if own.Path == path && own.Stopped {
			if other := h.holder(Request{path, own.PublishedPort}, own.Host); other != nil {
				return other
			}
		}
	}

	return nil
}

// free returns a free port of a range; 0 if there is none.
func (h Host) free(r Request, first, last uint16) (reserved uint16) {
	for port := first; port >= first && port <= last; port++ {
		if h.holder(r, port) != nil {
			continue
		}
		if port == r.Host || !slices.Contains(h.Reserved, port) {
			return port
		}
		reserved = cmp.Or(reserved, port)
	}

	return reserved
}

// Note says why a machine does not get the usual port, or the one that it had; "" if it does.
func (c Choice) Note() i18n.Text {
	switch {
	case c.Port == 0:
	case c.Busy != nil:
		return i18n.Textf("%s gets port %d, because %d is in use by %s", c.Path, c.Port, c.Busy.Host, c.Busy.Name)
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
