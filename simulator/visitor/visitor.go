// Package visitor finds the times at which a request to an application may fail.
//
// A request enters at any entry, and each process passes it on to any endpoint of each of its calls. Nothing retries,
// except the balancers that Visitor.Retry names, and the calls of Visitor.Assume.
package visitor

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/visit"
)

// Process is what the program of an instance does at a moment.
type Process struct {
	Path, Component string
	Exports         []model.Variable // that it was started with
	Up              bool             // it answers
	Gone            bool             // its instance was removed
	Because         string           // the path of the instance for which it has stopped, if any
	Calls           []Call
}

// Endpoint is a process as its callers know it. Without an address, they find it wherever it is.
type Endpoint struct {
	Path    string
	Address Address
}

// Address is where a process listens, according to its exports with a prefix.
type Address struct{ Prefix, IP, Port string }

// Call is a service that a process needs for a request. It fails if it has no endpoint.
type Call struct {
	To   []Endpoint
	Last string // the path of an endpoint that it had last

	byName bool // see Assume
}

type node struct {
	Process
	calls   [][]*node // as in Process.Calls
	callers map[Address]int
	seen    uint64    // number of the last walk that reached it
	serves  bool      // result of that walk
	needs   [][]*node // its calls when it was up last
	behind  *node     // one of those that was down with it
	blamed  time.Duration
	proxied bool   // see EnterByProxy
	assumed []Call // see Assume

	unconnected string // the name of its service, if that is Unconnected
}

// Visitor follows the processes of an application. The zero value has none.
type Visitor struct {
	nodes   map[string]*node
	all     []*node // in the order of their arrival
	entries []*node
	defects int // endpoints in use that do not answer, and calls without one; nothing is walked while there is none
	walks   uint64

	balancers []string // see Retry
	rerouted  bool
	assuming  []*node  // those with assumed calls
	unknown   []string // the Unconnected services of which a process has stopped

	checked            bool
	since              time.Duration // of the last check
	cause, first, main *node         // of the present interruption, of one at the start, of most
	sum                time.Duration
	total              bool // all requests have failed at some time
}

func (v *Visitor) node(path string) *node {
	n := v.nodes[path]
	if n == nil {
		if v.nodes == nil {
			v.nodes = map[string]*node{}
		}
		n = &node{Process: Process{Path: path, Component: path}, callers: map[Address]int{}}
		v.nodes[path] = n
		v.all = append(v.all, n)
	}

	return n
}

func (n *node) answers(at Address) bool {
	return n.Up && !slices.ContainsFunc(n.Exports, func(v model.Variable) bool {
		local, own := strings.CutPrefix(v.Name, at.Prefix)
		return own && ((local == ".ip" && at.IP != "" && at.IP != v.Value.Text) ||
			(local == ".port" && at.Port != "" && at.Port != v.Value.Text))
	})
}

// Set replaces what the visitor knows of a process. Its cost grows only with the calls of that process.
func (v *Visitor) Set(p Process) {
	n := v.node(p.Path)
	arrives := n.Component == n.Path && p.Component != n.Path
	if n.Up && !p.Up && n.unconnected != "" && !slices.Contains(v.unknown, n.unconnected) {
		v.unknown = append(v.unknown, n.unconnected)
	}
	if p.Up && n.assumed != nil {
		p.Calls = slices.Concat(p.Calls, n.assumed)
	}

	v.countCalls(n, -1)
	v.defects -= n.misled()

	n.calls = make([][]*node, len(p.Calls))
	n.Process = p
	for k, c := range p.Calls {
		n.calls[k] = make([]*node, len(c.To))
		for j, to := range c.To {
			n.calls[k][j] = v.node(to.Path)
		}
	}

	if p.Up {
		n.needs = n.calls
	}

	v.defects += n.misled()
	v.countCalls(n, 1)

	if arrives {
		v.adopt(n)
	}
}

// misled returns the number of the callers that get no answer from a process.
func (n *node) misled() (count int) {
	for at, callers := range n.callers { // a sum, so the order does not matter
		if !n.answers(at) {
			count += callers
		}
	}
	return count
}

func (v *Visitor) countCalls(n *node, sign int) {
	for k, c := range n.Calls {
		if len(c.To) == 0 {
			v.defects += sign
		}

		for j, to := range c.To {
			callee := n.calls[k][j]
			callee.callers[to.Address] += sign
			if !callee.answers(to.Address) {
				v.defects += sign
			}
		}
	}
}

// Enter adds entries. It leaves out those that are down, unless the visitor would have none.
func (v *Visitor) Enter(paths []string) {
	some := len(v.entries) > 0 || slices.ContainsFunc(paths, func(path string) bool { return v.node(path).Up })
	for _, path := range paths {
		if n := v.node(path); (n.Up || !some) && !slices.Contains(v.entries, n) {
			v.entries = append(v.entries, n)
		}
	}
}

// EnterByProxy adds entries whose requests go to another process of their component while they are down.
func (v *Visitor) EnterByProxy(paths []string) {
	v.Enter(paths)
	for _, path := range paths {
		v.node(path).proxied = true
	}
}

// Avoid removes some entries, unless none would be left.
func (v *Visitor) Avoid(entry func(path string) bool) {
	if left := slices.DeleteFunc(slices.Clone(v.entries), func(n *node) bool { return entry(n.Path) }); len(left) > 0 {
		v.entries = left
	}
}

// Assume adds a call that no import declares. It goes by a host name, to any of some processes that answers.
func (v *Visitor) Assume(from string, to []string) {
	n := v.nodes[from]
	call := Call{byName: true}
	for _, path := range to {
		if v.nodes[path] != nil { // a deployment may lack what its files have
			call.To = append(call.To, Endpoint{Path: path})
		}
	}

	if n == nil || call.To == nil {
		return
	}

	v.setAssumed(n, append(n.assumed, call))
}

// Retry names the components that try another endpoint when one does not answer.
func (v *Visitor) Retry(balancers []string) { v.balancers = balancers }

// Rerouted reports whether a request has needed such a second try.
func (v *Visitor) Rerouted() bool { return v.rerouted }

// receiver returns the process that gets the requests of an entry.
func (v *Visitor) receiver(entry *node) *node {
	if entry.proxied && !entry.Up {
		if at := slices.IndexFunc(v.all, func(n *node) bool {
			return n.Up &&
				n.Component == entry.Component
		}); at >= 0 {
			return v.all[at]
		}
	}

	return entry
}

// LockedOut reports whether all entries were removed.
func (v *Visitor) LockedOut() bool {
	return len(v.entries) > 0 && !slices.ContainsFunc(v.entries, func(n *node) bool { return !n.Gone })
}

// Check sends all possible requests, after the calls of Set for one event.
func (v *Visitor) Check(now time.Duration) {
	v.Pass(now - v.since)
	v.since = now

	v.cause = v.origin(v.failure())
	if !v.checked {
		v.checked = true
		v.first = v.cause
	}

	if v.cause != nil && !v.total {
		v.walks++
		v.total = !slices.ContainsFunc(v.entries, func(n *node) bool {
			n = v.receiver(n)
			return n.Up && v.mayServe(n)
		})
	}
}

// Pass counts a time in which nothing changes, and which the clock of Check leaves out.
func (v *Visitor) Pass(d time.Duration) {
	if v.cause == nil {
		return
	}

	v.sum += d
	v.cause.blamed += d
	if v.main == nil || v.cause.blamed > v.main.blamed {
		v.main = v.cause
	}
}

// failure returns a process for lack of which a request fails; nil if all succeed.
func (v *Visitor) failure() *node {
	if v.LockedOut() {
		return v.entries[0]
	}

	v.walks++

	for _, n := range v.entries {
		n = v.receiver(n)
		if !n.Up && !n.Gone {
			return n
		}

		if cause := v.failureBehind(n); cause != nil {
			return cause
		}
	}

	return nil
}

func (v *Visitor) failureBehind(n *node) *node {
	if v.defects == 0 || n.seen == v.walks {
		return nil
	}

	n.seen = v.walks

	for k, c := range n.Calls {
		if len(c.To) == 0 {
			return v.node(c.Last)
		}

		for j, callee := range n.calls[k] {
			if !callee.answers(c.To[j].Address) {
				if v.reroutes(n, k) {
					continue
				}
				return callee
			}

			if cause := v.failureBehind(callee); cause != nil {
				return cause
			}
		}
	}

	return nil
}

// reroutes reports whether a process passes the requests of a call on to another endpoint, if one does not answer.
func (v *Visitor) reroutes(n *node, call int) bool {
	if !n.Calls[call].byName && !slices.Contains(v.balancers, n.Component) {
		return false
	}

	for j, callee := range n.calls[call] {
		if callee.answers(n.Calls[call].To[j].Address) {
			v.rerouted = true
			return true
		}
	}

	return false
}

// mayServe reports whether a request to a process that is up can succeed.
func (v *Visitor) mayServe(n *node) bool {
	if n.seen == v.walks {
		return n.serves
	}

	n.seen = v.walks
	n.serves = true
	for k, c := range n.Calls {
		some := false
		for j, callee := range n.calls[k] {
			some = some || (callee.answers(c.To[j].Address) && v.mayServe(callee))
		}
		n.serves = n.serves && some
	}

	return n.serves
}

// origin follows the reasons for which processes have stopped. A plan may stop one before that which it needs.
func (v *Visitor) origin(n *node) *node {
	isUp := func(n *node) bool { return n.Up }
	lost := func(call []*node) bool { return len(call) > 0 && !slices.ContainsFunc(call, isUp) }
	for v.walks++; n != nil && n.seen != v.walks; {
		n.seen = v.walks
		if n.Because != "" {
			n = v.node(n.Because)
		} else if at := slices.IndexFunc(n.needs, lost); at >= 0 {
			n.behind = n.needs[at][0]
			n = n.behind
		}
	}

	return n
}

// Result returns what the visitor has seen until its last check; nil if it has no entry.
func (v *Visitor) Result() *visit.Result {
	if len(v.entries) == 0 {
		return nil
	}

	r := &visit.Result{Lasting: v.cause != nil}
	cause := v.main
	for _, n := range v.entries {
		r.Entries = append(r.Entries, n.Path)
	}

	if r.Lasting {
		cause = v.cause
	}

	for v.walks++; !r.Lasting && cause != v.first && cause != nil && cause.behind != nil && cause.seen != v.walks; {
		cause.seen = v.walks
		cause = cause.behind
	}

	if cause == nil {
		r.Unknown = slices.Sorted(slices.Values(v.unknown))
		return r
	}

	r.Interrupted = true
	r.Partial = !v.total
	r.Seconds = float64(v.sum.Milliseconds()) / 1000
	r.Path = cause.Path
	r.Component = cause.Component

	r.Reason = visit.Stops
	if cause == v.first {
		r.Reason = visit.Down
	} else if cause.Up {
		r.Reason = visit.Restarts
	}

	return r
}
