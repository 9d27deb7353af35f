// Package route finds the queues for a message.
//
// It has no locks. Its methods must not be called concurrently.
package route

import (
	"slices"

	"github.com/roboconf/workbench/runtime/broker/wire"
)

// These are the types of exchanges.
const (
	Direct  = "direct"
	Fanout  = "fanout"
	Topic   = "topic"
	Headers = "headers"
)

// Known reports whether a type of exchange exists.
func Known(kind string) bool {
	return slices.Contains([]string{Direct, Fanout, Topic, Headers}, kind)
}

// Settings contains the properties of an exchange.
type Settings struct {
	Kind       string
	Durable    bool
	AutoDelete bool
	Internal   bool
	Alternate  string // exchange for messages that match no binding; "" for none
}

// Exchange is an exchange with its bindings.
type Exchange struct {
	Name     string
	Settings Settings

	bindings map[string]*Binding // by identity
	byKey    map[string][]*Binding
	all      []*Binding // the bindings of a fanout or a headers exchange
	topics   trie
	// visitedIn is the last search of the router that has reached the exchange.
	visitedIn uint64
}

// Binding connects an exchange with a queue or another exchange.
type Binding struct {
	Source, Destination string
	ToExchange          bool // Destination is an exchange, not a queue
	Key                 string
	Arguments           wire.Table

	match matcher // only for a headers exchange
}

// identity returns a key that is unique for a binding. Bindings that differ only in their arguments are different.
func (b Binding) identity() string {
	kind := "q"
	if b.ToExchange {
		kind = "e"
	}
	return kind + b.Destination + "\x00" + b.Key + "\x00" + string(sortedTable(b.Arguments).Append(nil))
}

// sortedTable returns the entries of a table sorted by name, so that equal tables are encoded equally.
func sortedTable(t wire.Table) wire.Table {
	t = slices.Clone(t)
	slices.SortStableFunc(t, func(a, b wire.Field) int {
		switch {
		case a.Name < b.Name:
			return -1
		case a.Name > b.Name:
			return 1
		}
		return 0
	})

	return t
}

func newExchange(name string, s Settings) *Exchange {
	return &Exchange{Name: name, Settings: s, bindings: map[string]*Binding{}, byKey: map[string][]*Binding{}}
}

// addBinding adds a binding. It returns false if the binding already exists.
func (x *Exchange) addBinding(b Binding) bool {
	id := b.identity()
	if x.bindings[id] != nil {
		return false
	}

	x.bindings[id] = &b

	switch x.Settings.Kind {
	case Direct:
		x.byKey[b.Key] = append(x.byKey[b.Key], &b)
	case Topic:
		x.topics.add(b.Key, &b)
	case Headers:
		b.match = newMatcher(b.Arguments)
		x.all = append(x.all, &b)
	default:
		x.all = append(x.all, &b)
	}

	return true
}

// removeBinding removes a binding. It returns false if the binding did not exist.
func (x *Exchange) removeBinding(b Binding) bool {
	id := b.identity()
	at := x.bindings[id]
	if at == nil {
		return false
	}

	delete(x.bindings, id)
	same := func(other *Binding) bool { return other == at }
	switch x.Settings.Kind {
	case Direct:
		x.byKey[b.Key] = slices.DeleteFunc(x.byKey[b.Key], same)
		if len(x.byKey[b.Key]) == 0 {
			delete(x.byKey, b.Key)
		}
	case Topic:
		x.topics.remove(b.Key, at)
	default:
		x.all = slices.DeleteFunc(x.all, same)
	}

	return true
}

// Bindings returns the bindings of this exchange, in no particular order.
func (x *Exchange) Bindings() []*Binding {
	list := make([]*Binding, 0, len(x.bindings))
	for _, b := range x.bindings {
		list = append(list, b)
	}
	return list
}

// Unused reports whether the exchange has no bindings.
func (x *Exchange) Unused() bool { return len(x.bindings) == 0 }
