// Package model holds what the files of an application declare, as plain values.
//
// All values are immutable once built: goroutines and snapshots share them, so callers must not change them.
package model

import "github.com/roboconf/workbench/model/source"

// Origin is the position of a declaration. Its spans, and the spans of each Ref, Variable, Import or Override of the
// declaration, are relative to Base, so the declaration can be reused when the text before it changes.
type Origin struct {
	// File is relative to the application's folder, with slashes. It is "" for a declaration that is not in a file.
	File string
	// Base is the offset of the chunk of text that holds the declaration.
	Base int
	// Header is the header line without its line end; Name is the name in it.
	Header, Name source.Span
}

// Place turns a span relative to the declaration into a place in the file.
func (o Origin) Place(s source.Span) source.Place {
	if o.File == "" {
		return source.Place{}
	}
	return source.Place{File: o.File, Span: s.Shift(o.Base)}
}

// Ref is a name in a list, with its place.
type Ref struct {
	Name string      `json:"name"`
	Span source.Span `json:"-"` // relative to the declaration's Origin
}

// Value is the value of a variable; the zero value is "no value" (null, MOD-80).
type Value struct {
	Set  bool   `json:"set,omitempty"`
	Text string `json:"text,omitempty"`
}

// Text makes a value that is set.
func Text(s string) Value { return Value{Set: true, Text: s} }

// Variable is an exported variable as its type declares it, or with its full name in computed sets.
type Variable struct {
	Name  string `json:"name"`
	Value Value  `json:"value,omitzero"`
	// Random is true if the variable is declared with random[...].
	Random bool        `json:"random,omitempty"`
	Kind   string      `json:"kind,omitempty"` // the kind of a random variable, as written
	Span   source.Span `json:"-"`
	// ValueSpan covers the default without quotes. It is empty when there is none.
	ValueSpan source.Span `json:"-"`
}

// Import is one entry of imports.
type Import struct {
	// Prefix is the part before the first dot: a component, a facet or an external prefix.
	Prefix string `json:"prefix"`
	// Name is a local name, or "*" for all variables.
	Name     string      `json:"name"`
	Optional bool        `json:"optional,omitempty"`
	External bool        `json:"external,omitempty"`
	Span     source.Span `json:"-"`
}

// Full returns the full name of the import, which is Prefix and Name joined by a dot.
func (i Import) Full() string { return i.Prefix + "." + i.Name }

// Component is a concrete type, as declared. What it inherits is computed by Graph.
type Component struct {
	Origin    `json:"-"`
	Name      string     `json:"name"`
	Installer Ref        `json:"installer,omitzero"`
	Extends   Ref        `json:"extends,omitzero"`
	Facets    []Ref      `json:"facets,omitempty"`
	Children  []Ref      `json:"children,omitempty"`
	Exports   []Variable `json:"exports,omitempty"`
	Imports   []Import   `json:"imports,omitempty"`
	Label     string     `json:"label,omitempty"` // legacy alias (DSL-90)
	Doc       string     `json:"doc,omitempty"`   // annotation (DSL-80)
}

// Facet is an abstract type, as declared.
type Facet struct {
	Origin    `json:"-"`
	Name      string     `json:"name"`
	Installer Ref        `json:"installer,omitzero"` // legacy
	Extends   []Ref      `json:"extends,omitempty"`
	Children  []Ref      `json:"children,omitempty"`
	Exports   []Variable `json:"exports,omitempty"`
	Doc       string     `json:"doc,omitempty"`
}

// Override is a value that an instance gives to a variable.
type Override struct {
	// Name is the local or full name of the variable, as written.
	Name  string `json:"name"`
	Value string `json:"value,omitempty"`
	// Span covers the name.
	Span      source.Span `json:"-"`
	ValueSpan source.Span `json:"-"`
}

// Instance is a declared instance. An instance with a count has already been expanded into its replicas. Children are
// in declaration order.
type Instance struct {
	Origin    `json:"-"`
	Name      string `json:"name"`
	Component string `json:"component"`
	// Count is the declared count, which every replica keeps. It is 0 if the instance has no count.
	Count     int               `json:"count,omitempty"`
	Channels  []string          `json:"channels,omitempty"`
	Overrides []Override        `json:"overrides,omitempty"`
	Data      map[string]string `json:"data,omitempty"`
	// State is the property instance-state as written, or "" if it is absent.
	State    string      `json:"state,omitempty"`
	Children []*Instance `json:"children,omitempty"`
	// NameSpan and CountSpan cover the values of name and count. They are zero when absent.
	NameSpan, CountSpan source.Span `json:"-"`
}

// Export is an external export of the descriptor: a variable of the graph under another name (MOD-130).
type Export struct {
	Variable string `json:"variable"`
	Alias    string `json:"alias"`
	// Span is the absolute position in the descriptor.
	Span source.Span `json:"-"`
}

// Descriptor is the content of descriptor/application.properties.
type Descriptor struct {
	Name, DisplayName, Version, Description, DSL string
	Tags                                         []string
	GraphEntry, InstanceEntry                    string
	ExportsPrefix                                string
	Exports                                      []Export
}

// Application is the content of all files of one folder.
type Application struct {
	Descriptor Descriptor
	Graph      *Graph
	// Instances are the root instances.
	Instances []*Instance
	// Scripts are the files of commands, rules, jobs and probes, sorted by folder, then by name.
	Scripts []Script
	// Rollout means that RolloutFile exists: changes of all components are rolled out in place.
	Rollout bool
	// Traits holds the traits of each component. They are not stored with a deployment.
	Traits map[string]Traits `json:"-"`
}

// Traits are what simulations need to know of the files of a component, besides its Policy.
type Traits struct {
	// StartScript and UpdateScript mean that a component with imports has such a script.
	StartScript, UpdateScript bool
	// Templates means that an image has templates, which may use any import.
	Templates bool
	// Variables are the variables that the environment of an image names, such as Db_0_ip, separated by blanks.
	Variables string
	// Ports are the ports that an image or the default target of a machine publishes, separated by commas.
	Ports string
	// Volumes means that an image or the default target of a machine mounts something that it can write to.
	Volumes bool
	// Image is the name of an image as written, or "" for an image that is only built.
	Image string
	// Aliases are the host names of an image, and Hosts are the host names that its environment or its command seem to
	// mention. Both are in lower case, separated by blanks.
	// They include the hosts that UpstreamsFile lists for the component.
	Aliases, Hosts string
	// RoutedBy is the proxy that the labels or the variables of an image ask for requests.
	RoutedBy Proxy
	// Cluster holds the keys of the recipe that say how the replicas work together.
	Cluster ClusterKeys
}

// Proxy is a kind of reverse proxy that finds its backends by inspecting the containers of its engine.
type Proxy uint8

// The proxies.
const (
	NoProxy Proxy = iota
	Traefik
	CaddyDockerProxy
	NginxProxy
)

// UpstreamsFile lists, for each component that is a proxy, the hosts that its configuration names.
const UpstreamsFile = "descriptor/application.upstreams"

// RolloutFile is the file whose presence turns rollouts on.
const RolloutFile = "descriptor/application.rollout"

// Script is a file that tells an application how to adapt by itself.
type Script struct {
	// Name is the path in the folder of the application, such as "commands/add-app.commands".
	Name string `json:"name"`
	Text string `json:"text,omitempty"`
}
