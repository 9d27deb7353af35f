package route

import (
	"slices"

	"github.com/roboconf/workbench/runtime/broker/wire"
)

// Router holds the exchanges and their bindings. It knows only the names of queues.
type Router struct {
	exchanges map[string]*Exchange
	sourcesOf map[dest]map[*Exchange]int // exchanges that send to a destination, with the number of their bindings
	// searchID is incremented by each call of Route, so that exchanges and queues can be marked as visited.
	searchID uint64
	found    []string
	seen     map[string]uint64
}

type dest struct {
	name     string
	exchange bool
}

// New returns a router with the predeclared exchanges.
func New() *Router {
	r := &Router{exchanges: map[string]*Exchange{}, sourcesOf: map[dest]map[*Exchange]int{}, seen: map[string]uint64{}}
	for _, x := range Predeclared() {
		r.exchanges[x.Name] = newExchange(x.Name, x.Settings)
	}
	return r
}

// Predeclared returns the exchanges that always exist. The first one is the default exchange, whose name is empty.
func Predeclared() []Exchange {
	is := func(name, kind string, internal bool) Exchange {
		return Exchange{Name: name, Settings: Settings{Kind: kind, Durable: true, Internal: internal}}
	}
	return []Exchange{
		is("", Direct, false),
		is("amq.direct", Direct, false),
		is("amq.fanout", Fanout, false),
		is("amq.headers", Headers, false),
		is("amq.match", Headers, false),
		is("amq.topic", Topic, false),
	}
}

// Exchange returns an exchange by name, or nil if it does not exist.
func (r *Router) Exchange(name string) *Exchange { return r.exchanges[name] }

// Exchanges returns all exchanges, sorted by name.
func (r *Router) Exchanges() []*Exchange {
	list := make([]*Exchange, 0, len(r.exchanges))
	for _, x := range r.exchanges {
		list = append(list, x)
	}

	slices.SortFunc(list, func(a, b *Exchange) int {
		if a.Name < b.Name {
			return -1
		}
		return 1
	})

	return list
}

// Declare creates an exchange. An existing one is returned unchanged.
func (r *Router) Declare(name string, s Settings) *Exchange {
	if x := r.exchanges[name]; x != nil {
		return x
	}

	x := newExchange(name, s)
	r.exchanges[name] = x
	return x
}

// Delete deletes an exchange with all its bindings. It returns the deleted exchanges, beginning with this one;
// exchanges with AutoDelete are deleted with their last binding.
func (r *Router) Delete(name string) []*Exchange {
	x := r.exchanges[name]
	if x == nil {
		return nil
	}

	delete(r.exchanges, name)

	for _, b := range x.bindings {
		r.uncountBinding(x, *b)
	}

	return append([]*Exchange{x}, r.Drop(name, true)...)
}

// Drop deletes all bindings to a destination. It returns the exchanges that were deleted with their last binding.
func (r *Router) Drop(name string, exchange bool) []*Exchange {
	var gone []*Exchange
	sources := make([]*Exchange, 0, len(r.sourcesOf[dest{name, exchange}]))
	for x := range r.sourcesOf[dest{name, exchange}] {
		sources = append(sources, x)
	}

	slices.SortFunc(sources, func(a, b *Exchange) int {
		if a.Name < b.Name {
			return -1
		}
		return 1
	})

	for _, x := range sources {
		for _, b := range x.Bindings() {
			if b.Destination == name && b.ToExchange == exchange {
				_, ended := r.Unbind(*b)
				gone = append(gone, ended...)
			}
		}
	}

	return gone
}

// Bind adds a binding if its source exists. It returns true if the binding is new.
func (r *Router) Bind(b Binding) bool {
	x := r.exchanges[b.Source]
	if x == nil || !x.addBinding(b) {
		return false
	}

	to := dest{b.Destination, b.ToExchange}
	if r.sourcesOf[to] == nil {
		r.sourcesOf[to] = map[*Exchange]int{}
	}

	r.sourcesOf[to][x]++
	return true
}

// Unbind removes a binding. It returns whether the binding existed, and which exchanges were deleted with it.
func (r *Router) Unbind(b Binding) (existed bool, deleted []*Exchange) {
	x := r.exchanges[b.Source]
	if x == nil || !x.removeBinding(b) {
		return false, nil
	}

	r.uncountBinding(x, b)

	if x.Settings.AutoDelete && x.Unused() {
		deleted = r.Delete(x.Name)
	}

	return true, deleted
}

// uncountBinding removes a binding from the counts in sourcesOf.
func (r *Router) uncountBinding(x *Exchange, b Binding) {
	to := dest{b.Destination, b.ToExchange}
	r.sourcesOf[to][x]--
	if r.sourcesOf[to][x] <= 0 {
		delete(r.sourcesOf[to], x)
	}
	if len(r.sourcesOf[to]) == 0 {
		delete(r.sourcesOf, to)
	}
}

// Route returns the names of the queues for a message, without duplicates. The slice is valid until the next call.
//
// headers is called only if an exchange needs them; it may be nil. The default exchange returns the key as the name
// of a queue, which may not exist.
func (r *Router) Route(x *Exchange, key string, headers func() wire.Table) []string {
	r.found = r.found[:0]
	r.searchID++

	if x.Name == "" {
		return append(r.found, key)
	}

	if len(r.seen) > 4096 { // names of deleted queues
		clear(r.seen)
	}

	r.collectQueues(x, key, headers)
	return r.found
}

// collectQueues adds the queues that a message reaches through an exchange to r.found. It visits each exchange only
// once.
func (r *Router) collectQueues(x *Exchange, key string, headers func() wire.Table) {
	if x == nil || x.visitedIn == r.searchID {
		return
	}

	x.visitedIn = r.searchID
	reached := false
	x.forEachMatch(key, headers, func(b *Binding) {
		reached = true
		if b.ToExchange {
			r.collectQueues(r.exchanges[b.Destination], key, headers)
		} else if r.seen[b.Destination] != r.searchID {
			r.seen[b.Destination] = r.searchID
			r.found = append(r.found, b.Destination)
		}
	})

	if alternate := x.Settings.Alternate; alternate != "" && !reached {
		r.collectQueues(r.exchanges[alternate], key, headers)
	}
}

// forEachMatch calls do for the bindings that match a message.
func (x *Exchange) forEachMatch(key string, headers func() wire.Table, do func(*Binding)) {
	switch x.Settings.Kind {
	case Direct:
		for _, b := range x.byKey[key] {
			do(b)
		}

	case Topic:
		x.topics.forEachMatch(key, do)

	case Headers:
		if len(x.all) == 0 {
			return
		}

		var have wire.Table
		if headers != nil {
			have = headers()
		}

		for _, b := range x.all {
			if b.match.matches(have) {
				do(b)
			}
		}

	default:
		for _, b := range x.all {
			do(b)
		}
	}
}
