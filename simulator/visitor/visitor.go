// Package visitor finds the times at which a request to an application may fail.
//
// A visitor is a simulated HTTP client. Its request enters at any entry, which is a process that clients call directly.
// Each process passes the request on to any endpoint of each of its calls. Nothing retries, except the load balancers
// that Visitor.Retry names, the calls that are Retried, and those of Visitor.Assume.
package visitor

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/visit"
)

// Process is the state of the program of an instance at a moment.
type Process struct {
	Path, Component string
	Exports         []model.Variable // the exports that it was started with
	Up              bool             // it answers requests
	Gone            bool             // its instance was removed
	Because         string           // the path of the instance because of which it has stopped, if any
	Calls           []Call
}

// Endpoint is a process as its callers know it. Without an address, they find it wherever it is.
type Endpoint struct {
	Path    string
	Address Address
}

// Address is where a process listens, according to its exports with a prefix.
type Address struct{ Prefix, IP, Port string }

// Call is a service that a process needs in order to answer a request. The call fails if it has no endpoint.
type Call struct {
	To   []Endpoint
	Last string // the path of an endpoint that the call had most recently
	// Retried means that the call goes to another endpoint if one does not answer.
	Retried bool

	byName bool // see Assume
}

// node is a process in the call graph. A walk is one traversal of that graph.
type node struct {
	Process
	calls [][]*node // the nodes of the endpoints in Process.Calls
	// the number of callers that use each address
	callers     map[Address]int
	calledBy    []*node   // a node for each call that leads here
	isDefective bool      // see updateDefect
	affectedAt  uint64    // the number of the last check at which a call led from it to a defect
	seen        uint64    // number of the last walk that reached it
	serves      bool      // result of that walk
	needs       [][]*node // its calls when it was last up
	behind      *node     // a process in needs that was down at the same time
	// how long it has been the cause of an interruption
	blamed  time.Duration
	proxied bool   // see FollowComponent
	assumed []Call // see Assume

	unconnected string       // the name of its service, if that is Unconnected
	takeover    visit.Reason // see NoteTakeover
}

// Visitor tracks the processes of an application, and measures how long requests fail. The zero value has no processes.
type Visitor struct {
	nodes     map[string]*node
	all       []*node // in the order of their arrival
	entries   []*node
	defective []*node // see updateDefect
	checks    uint64
	walks     uint64

	balancers []string        // see Retry
	tools     map[string]bool // the paths of the processes on which no request depends
	rerouted  bool
	assuming  []*node  // the nodes that have assumed calls
	unknown   []string // the Unconnected services of which a process has stopped

	checked bool
	since   time.Duration // the time of the last check
	// cause is the cause of the current interruption, initialCause is the cause of an interruption at the first check,
	// and mainCause is the node that was the cause for the longest time.
	cause, initialCause, mainCause *node
	// the total time for which requests have failed
	downtime    time.Duration
	totalOutage bool // all requests have failed at some time
}

// ensureNode returns the node for a path, and creates it if it is missing.
func (v *Visitor) ensureNode(path string) *node {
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

// answersAt reports whether the process is up, and listens at the given address.
func (n *node) answersAt(at Address) bool {
	return n.Up && !slices.ContainsFunc(n.Exports, func(v model.Variable) bool {
		local, own := strings.CutPrefix(v.Name, at.Prefix)
		return own && ((local == ".ip" && at.IP != "" && at.IP != v.Value.Text) ||
			(local == ".port" && at.Port != "" && at.Port != v.Value.Text))
	})
}

// Set replaces what the visitor knows about a process. Its cost only grows with the number of calls of that process.
func (v *Visitor) Set(p Process) {
	n := v.ensureNode(p.Path)
	arrives := n.Component == n.Path && p.Component != n.Path
	if n.Up && !p.Up && n.unconnected != "" && !slices.Contains(v.unknown, n.unconnected) {
		v.unknown = append(v.unknown, n.unconnected)
	}
	if p.Up && n.assumed != nil {
		p.Calls = slices.Concat(p.Calls, n.assumed)
	}

	if slices.ContainsFunc(p.Calls, v.leadsToTool) {
		p.Calls = slices.DeleteFunc(slices.Clone(p.Calls), v.leadsToTool)
	}

	before := n.calls
	n.countCalls(-1)

	n.calls = make([][]*node, len(p.Calls))
	n.Process = p
	for k, c := range p.Calls {
		n.calls[k] = make([]*node, len(c.To))
		for j, to := range c.To {
			n.calls[k][j] = v.ensureNode(to.Path)
		}
	}

	if p.Up {
		n.needs = n.calls
	}

	n.countCalls(1)
	v.updateDefect(n)

	for _, calls := range [...][][]*node{before, n.calls} {
		for _, callees := range calls {
			for _, callee := range callees {
				v.updateDefect(callee)
			}
		}
	}

	if arrives {
		v.inheritAssumedCalls(n)
	}
}

// unansweredCallers returns the number of callers that get no answer from the process.
func (n *node) unansweredCallers() (count int) {
	for at, callers := range n.callers { // a sum, so the order does not matter
		if callers > 0 && !n.answersAt(at) {
			count += callers
		}
	}
	return count
}

// countCalls adds the calls of n to the callers of their endpoints, or subtracts them if sign is -1.
func (n *node) countCalls(sign int) {
	for k, c := range n.Calls {
		for j, to := range c.To {
			callee := n.calls[k][j]
			callee.callers[to.Address] += sign

			if sign > 0 {
				callee.calledBy = append(callee.calledBy, n)
				continue
			}

			last := len(callee.calledBy) - 1
			callee.calledBy[slices.Index(callee.calledBy, n)] = callee.calledBy[last]
			callee.calledBy = callee.calledBy[:last]
		}
	}
}

// Enter adds entries. It skips the ones that are down, unless the visitor would then have none.
func (v *Visitor) Enter(paths []string) {
	some := len(v.entries) > 0 || slices.ContainsFunc(paths, func(path string) bool { return v.ensureNode(path).Up })
	for _, path := range paths {
		if n := v.ensureNode(path); (n.Up || !some) && !slices.Contains(v.entries, n) {
			v.entries = append(v.entries, n)
		}
	}
}

// EnterByProxy adds entries whose requests go to another process of their component while they are down.
func (v *Visitor) EnterByProxy(paths []string) {
	v.Enter(paths)
	for _, path := range paths {
		v.FollowComponent(path)
	}
}

// FollowComponent sends the requests of an entry to another process of its component while it is down.
func (v *Visitor) FollowComponent(path string) { v.ensureNode(path).proxied = true }

// NoteTakeover records that a standby has replaced the primary at a path, which explains an interruption.
func (v *Visitor) NoteTakeover(path string, reason visit.Reason) {
	v.ensureNode(path).takeover = reason
}

// Avoid removes the entries for which the given function returns true, unless none would be left.
func (v *Visitor) Avoid(shouldAvoid func(path string) bool) {
	if left := slices.DeleteFunc(slices.Clone(v.entries),
		func(n *node) bool { return shouldAvoid(n.Path) }); len(left) > 0 {
		v.entries = left
	}
}

// Assume adds a call that no import declares. The call uses a host name, so it goes to any of the processes in to that
// answers.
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

// Retry sets the components that try another endpoint when one does not answer.
func (v *Visitor) Retry(balancers []string) { v.balancers = balancers }

// Rerouted reports whether a request has been retried at another endpoint.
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

// Check evaluates all possible requests at the time now, and updates the visitor's measurements. Call it after the
// calls of Set for one event.
func (v *Visitor) Check(now time.Duration) {
	v.Pass(now - v.since)
	v.since = now

	v.markAffected()
	v.cause = v.rootCause(v.findFailure())
	if !v.checked {
		v.checked = true
		v.initialCause = v.cause
	}

	if v.cause != nil && !v.totalOutage {
		v.walks++
		v.totalOutage = !slices.ContainsFunc(v.entries, func(n *node) bool {
			n = v.receiver(n)
			return n.Up && v.mayServe(n)
		})
	}
}

// Restart forgets all measurements, and checks again at the time now.
func (v *Visitor) Restart(now time.Duration) {
	for _, n := range v.all {
		n.blamed = 0
		n.behind = nil
		n.takeover = ""
	}

	v.cause = nil
	v.mainCause = nil
	v.downtime = 0
	v.checked = false
	v.totalOutage = false
	v.rerouted = false
	v.unknown = nil

	v.Check(now)
}

// Pass accounts for a period in which nothing changes, and which is not included in the times given to Check.
func (v *Visitor) Pass(d time.Duration) {
	if v.cause == nil {
		return
	}

	v.downtime += d
	v.cause.blamed += d
	if v.mainCause == nil || v.cause.blamed > v.mainCause.blamed {
		v.mainCause = v.cause
	}
}

// findFailure returns a process whose absence makes a request fail, or nil if all requests succeed.
func (v *Visitor) findFailure() *node {
	if v.LockedOut() {
		return v.entries[0]
	}

	v.walks++

	for _, n := range v.entries {
		n = v.receiver(n)
		if !n.Up && !n.Gone {
			return n
		}

		if cause := v.findFailureBehind(n); cause != nil {
			return cause
		}
	}

	return nil
}

// findFailureBehind is like findFailure for the calls that n makes, directly or indirectly.
func (v *Visitor) findFailureBehind(n *node) *node {
	if !v.isAffected(n) || n.seen == v.walks {
		return nil
	}

	n.seen = v.walks

	for k, c := range n.Calls {
		if len(c.To) == 0 {
			return v.ensureNode(c.Last)
		}

		for j, callee := range n.calls[k] {
			if !callee.answersAt(c.To[j].Address) {
				if v.tryReroute(n, k) {
					continue
				}
				return callee
			}

			if cause := v.findFailureBehind(callee); cause != nil {
				return cause
			}
		}
	}

	return nil
}

// tryReroute returns true if a process can retry a call at another endpoint that answers, and records that in
// v.rerouted.
func (v *Visitor) tryReroute(n *node, call int) bool {
	if c := n.Calls[call]; !c.Retried && !c.byName && !slices.Contains(v.balancers, n.Component) {
		return false
	}

	for j, callee := range n.calls[call] {
		if callee.answersAt(n.Calls[call].To[j].Address) {
			v.rerouted = true
			return true
		}
	}

	return false
}

// mayServe reports whether a request to a process that is up can succeed. It caches the result for the current walk.
func (v *Visitor) mayServe(n *node) bool {
	if !v.isAffected(n) {
		return true
	}
	if n.seen == v.walks {
		return n.serves
	}

	n.seen = v.walks
	n.serves = true
	for k, c := range n.Calls {
		some := false
		for j, callee := range n.calls[k] {
			some = some || (callee.answersAt(c.To[j].Address) && v.mayServe(callee))
		}
		n.serves = n.serves && some
	}

	return n.serves
}

// rootCause follows the reasons for which processes have stopped, and returns the process at their origin. A plan may
// stop a process before the one that it needs, so rootCause also follows lost calls, and records them in node.behind.
func (v *Visitor) rootCause(n *node) *node {
	isUp := func(n *node) bool { return n.Up }
	lost := func(call []*node) bool { return len(call) > 0 && !slices.ContainsFunc(call, isUp) }
	for v.walks++; n != nil && n.seen != v.walks; {
		n.seen = v.walks
		if n.Because != "" {
			n = v.ensureNode(n.Because)
		} else if at := slices.IndexFunc(n.needs, lost); at >= 0 {
			n.behind = n.needs[at][0]
			n = n.behind
		}
	}

	return n
}

// Result returns what the visitor has seen up to its last check, or nil if it has no entry.
func (v *Visitor) Result() *visit.Result {
	if len(v.entries) == 0 {
		return nil
	}

	r := &visit.Result{Lasting: v.cause != nil}
	cause := v.mainCause
	for _, n := range v.entries {
		r.Entries = append(r.Entries, n.Path)
	}

	if r.Lasting {
		cause = v.cause
	}

	for v.walks++; !r.Lasting && cause != v.initialCause &&
		cause != nil && cause.behind != nil && cause.seen != v.walks; {
		cause.seen = v.walks
		cause = cause.behind
	}

	if cause == nil {
		r.Unknown = slices.Sorted(slices.Values(v.unknown))
		return r
	}

	r.Interrupted = true
	r.Partial = !v.totalOutage
	r.Seconds = float64(v.downtime.Milliseconds()) / 1000
	r.Path = cause.Path
	r.Component = cause.Component

	r.Reason = visit.Stops
	if cause == v.initialCause {
		r.Reason = visit.Down
	} else if cause.takeover != "" && !r.Lasting {
		r.Reason = cause.takeover
	} else if cause.Up {
		r.Reason = visit.Restarts
	}

	return r
}
