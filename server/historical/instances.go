package historical

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// parentTimeout is how long a new instance waits for a parent that was posted at the same time (RA-32).
const parentTimeout = 2 * time.Second

// These are the keys of the instance data that the manager sets.
const (
	applicationKey = "application.name"
	addressKey     = "ip.address"
	machineKey     = "machine.id"
	problemKey     = "last.problem"
)

type componentJSON struct {
	Name      string `json:"name"`
	Installer string `json:"installer,omitempty"`
}

func toComponentsJSON(g *model.Graph, components ...*model.Component) (list []componentJSON) {
	for _, c := range components {
		f := componentJSON{c.Name, g.Installer(c)}
		if g.IsMachine(c) { // the installer may be written in any letter case
			f.Installer = model.MachineInstaller
		}
		list = append(list, f)
	}

	return list
}

func listComponents(_ *call, a application) []componentJSON {
	return toComponentsJSON(a.Graph, a.Graph.Components()...)
}

// listChildren lists the components that can be children of the named component, or the root components if no component
// is named.
func listChildren(c *call, a application) []componentJSON {
	if c.query.Get("component-name") == "" {
		return toComponentsJSON(a.Graph, a.Graph.Roots()...)
	}
	return c.relatedComponents(a.Graph, a.Graph.Children)
}

// listAncestors lists the components that can host the named component.
func listAncestors(c *call, a application) []componentJSON {
	return c.relatedComponents(a.Graph, a.Graph.Ancestors)
}

// relatedComponents applies relation to the component that the request names. It returns nil for an unknown component.
func (c *call) relatedComponents(g *model.Graph, relation func(*model.Component) []*model.Component) []componentJSON {
	if component := g.Component(c.query.Get("component-name")); component != nil {
		return toComponentsJSON(g, relation(component)...)
	}
	return nil
}

type instanceJSON struct {
	Name      string            `json:"name"`
	Path      string            `json:"path"`
	Status    string            `json:"status"`
	Component componentJSON     `json:"component,omitzero"`
	Channels  []string          `json:"channels,omitempty"`
	Exports   map[string]string `json:"exports,omitempty"`
	Data      map[string]string `json:"data,omitempty"`
}

// instanceIndex finds the instances of a snapshot by path.
type instanceIndex struct {
	app       string
	graph     *model.Graph
	instances map[string]*model.Instance
	statuses  map[string]*manager.Status
	redactor  *release.Redactor // nil for a client that may see all values
}

// newInstanceIndex indexes the instances of an application. Unless showsValues is set, the index redacts hidden values.
func newInstanceIndex(a api.App, showsValues bool) instanceIndex {
	x := instanceIndex{
		app:       a.Name,
		graph:     a.Graph,
		instances: maps.Collect(model.Walk(a.Instances)),
		statuses:  map[string]*manager.Status{},
	}
	if !showsValues {
		x.redactor = release.NewRedactor(a.Graph, a.Instances)
	}

	for i := range a.Statuses {
		x.statuses[a.Statuses[i].Path] = &a.Statuses[i]
	}
	return x
}

// toJSON returns the description of the instance at path. An unknown instance has only its name and path. Secrets in
// exports remain references.
func (x instanceIndex) toJSON(path string) instanceJSON {
	f := instanceJSON{Name: path[strings.LastIndexByte(path, '/')+1:], Path: path, Exports: map[string]string{}}

	i := x.instances[path]
	st := x.statuses[path]
	if i == nil || st == nil {
		return f
	}

	f.Status = st.State.String()
	f.Channels = i.Channels

	f.Data = maskSecrets(i.Data, nil)
	if x.redactor != nil {
		f.Data = release.RedactValues(f.Data)
	}

	f.Data[addressKey] = st.Address
	f.Data[machineKey] = st.MachineID
	if model.Parent(path) == "" { // the loader has set this key to the name of the template
		f.Data[applicationKey] = x.app
	}

	if st.Failure != nil {
		f.Data[problemKey] = st.Failure.String()
	}

	maps.DeleteFunc(f.Data, func(_, value string) bool { return value == "" })

	if c := x.graph.Component(i.Component); c != nil {
		f.Component = toComponentsJSON(x.graph, c)[0]
	}

	for !st.Machine { // every root instance is a machine
		st = x.statuses[model.Parent(st.Path)]
	}

	find := func(path string) *model.Instance { return x.instances[path] }
	exports := model.ResolvedExports(x.graph, path, i, st.Address, find)
	if x.redactor != nil {
		exports = x.redactor.Exports(path, exports)
	}

	for _, v := range exports {
		f.Exports[v.Name] = v.Value.Text
	}

	return f
}

func (c *call) instancePath() string { return c.query.Get("instance-path") }

// instanceStatus returns the status of the instance at path, or a 404 error.
func (a application) instanceStatus(path string) (manager.Status, error) {
	st, exists := a.Status(path)
	if !exists {
		return st, notFound.errorf("%s has no instance %q", a.Name, path)
	}
	return st, nil
}

// listInstances lists the children of the instance in the request, or all its descendants with all-children=true.
func listInstances(c *call, a application) (list []instanceJSON) {
	x := newInstanceIndex(a.App, release.MaySeeValues(c.ctx()))
	parent := c.instancePath()
	all := c.boolParam("all-children")
	for _, path := range slices.Sorted(maps.Keys(x.instances)) {
		if model.Parent(path) == parent || (all && strings.HasPrefix(path, parent+"/")) {
			list = append(list, x.toJSON(path))
		}
	}

	return list
}

// changeState requests a new state for one instance.
func changeState(c *call, a application) error {
	state, err := lifecycle.ParseState(c.query.Get("new-state"))
	if err != nil {
		return err
	}

	st, err := a.instanceStatus(c.instancePath())
	if err != nil {
		return err
	}

	parent, _ := a.Status(model.Parent(st.Path))
	switch {
	case st.Machine && state == lifecycle.DeployedStarted:
		err = a.running.CheckStart(c.ctx(), st.Path)
	case st.Machine, parent.Machine, state == lifecycle.NotDeployed:
	case parent.State == lifecycle.NotDeployed && parent.Requested == nil: // the agent would refuse it later (RA-30)
		err = fmt.Errorf("request %s of %s: its parent is not deployed", state, st.Path)
	}

	if err != nil {
		return err
	}

	return c.operate(a, manager.Request{Path: st.Path, State: state})
}

func deployAll(c *call, a application) error {
	if err := a.running.CheckStart(c.ctx(), c.instancePath()); err != nil {
		return err
	}
	return c.operate(a, manager.DeployAndStart{Path: c.instancePath()})
}

func stopAll(c *call, a application) error {
	return c.operate(a, manager.StopAll{Path: c.instancePath()})
}

func undeployAll(c *call, a application) error {
	return c.operate(a, manager.UndeployAll{Path: c.instancePath()})
}

func removeInstance(c *call, a application) error {
	return c.operate(a, manager.Remove{Path: c.instancePath()})
}

// addInstance adds the posted instance below its parent. An instance with its own exports or data requires the author
// role.
func addInstance(c *call, a application) error {
	f, err := readJSON[instanceJSON](c)
	if err != nil {
		return err
	}

	i, err := f.toInstance(a.Graph)
	if err != nil {
		return err
	}

	if len(i.Overrides)+len(i.Data) > 0 { // these values are passed to recipes and targets
		if err := cmp.Or(api.Require(c.ctx(), api.Author), c.checkAuthor()); err != nil {
			return denied.errorf("add an instance with its own exports or data: %w", err)
		}
	}

	parent := c.instancePath()
	within, cancel := context.WithTimeout(c.ctx(), parentTimeout)
	defer cancel()

	// The error is ignored, because the manager rejects the operation if the parent is still missing.
	_ = c.manager().Wait(within, a.Name, func(now api.App) bool {
		_, exists := now.Status(parent)
		return exists || parent == ""
	})

	action := fmt.Sprintf("add %s/%s (%s)", parent, i.Name, i.Component)
	return c.operateAs(action, a, manager.Add{Parent: parent, Instance: i})
}

// toInstance converts a posted instance to the model. An export that has the same value as in the component does not
// become an override (RA-32).
func (f instanceJSON) toInstance(g *model.Graph) (*model.Instance, error) {
	c := g.Component(f.Component.Name)
	if c == nil {
		return nil, notFound.errorf("there is no component %q", f.Component.Name)
	}

	if !model.IsFlexID(f.Name) {
		return nil, fmt.Errorf("add %q: a name begins with a letter or _, followed by letters, digits, _ - . or blanks",
			f.Name)
	}

	i := &model.Instance{Name: f.Name, Component: c.Name, Channels: f.Channels, Data: f.Data}
	for _, key := range []string{applicationKey, addressKey, machineKey, problemKey} {
		delete(i.Data, key)
	}

	exports := g.Exports(c)
	for _, name := range slices.Sorted(maps.Keys(f.Exports)) {
		if !model.IsID(name) {
			return nil, fmt.Errorf("add %s: %q cannot be the name of a variable", f.Name, name)
		}

		at := model.Referred(c.Name, exports, name)
		if at < 0 || (exports[at].Value.Text != f.Exports[name] && !model.IsAddress(exports[at].Name)) {
			i.Overrides = append(i.Overrides, model.Override{Name: name, Value: f.Exports[name]})
		}
	}

	return i, nil
}
