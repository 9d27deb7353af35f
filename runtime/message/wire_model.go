package message

import (
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"

	"github.com/roboconf/workbench/internal/codec/jsoncodec"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// codeFields writes or reads the fields of the body. Reading sorts the bindings by their prefix.
func (b *ModelSet) codeFields(c *coder) {
	codeNumber(c, "revision", &b.Revision, required)
	codeNumber(c, "gen", &b.Gen, required)
	c.Object("graph", required, func() { c.graph(&b.Graph) })

	codeList(c, "ancestors", &b.Ancestors, optional, func(a *Ancestor) {
		c.path("path", &a.Path)
		c.Text("component", &a.Component)
		c.Opt("address", &a.Address)
		c.variables("exports", &a.Exports)
	})

	c.instanceTree("root", &b.Root)

	c.Object("externalExports", optional, func() { // the variables for other applications
		c.Opt("prefix", &b.ExternalPrefix)
		codeList(c, "variables", &b.ExternalExports, required, func(e *model.Export) {
			c.Text("name", &e.Variable)
			c.Text("alias", &e.Alias)
		})
	})

	c.Object("bindings", optional, func() {
		if c.Reading {
			for _, prefix := range c.Keys() {
				b.Bindings = append(b.Bindings, Binding{Prefix: prefix})
			}
		}

		for i := range b.Bindings {
			c.Texts(b.Bindings[i].Prefix, &b.Bindings[i].Apps, optional)
		}

		if c.Reading {
			sort.Slice(b.Bindings, func(i, j int) bool { return b.Bindings[i].Prefix < b.Bindings[j].Prefix })
		}
	})

	c.files("scripts", &b.Scripts, optional)
	c.Flag("keepValues", &b.KeepValues, omitempty)
	c.Flag("keepVersions", &b.KeepVersions, omitempty)
	c.Flag("coordinated", &b.Coordinated, omitempty)
}

func (b *InstanceAdd) codeFields(c *coder) {
	c.path("parent", &b.Parent)
	c.instanceTree("node", &b.Node)
	codeNumber(c, "revision", &b.Revision, optional)
}

// maxNested is the number of levels of instances that are nested in the JSON text. Deeper instances are written in a
// list beside the tree, because instances can be nested without limit, but messages only up to MaxDepth (MS-51).
const maxNested = 12

// deepInstance is an instance that is too deep to be nested, and is written in the list after its parent. The path of
// the parent begins with the name of the root.
type deepInstance struct {
	parent string
	node   *model.Instance
}

// instanceTree codes a tree of instances, followed by a list of the instances that are too deep for it, parents first.
func (c *coder) instanceTree(name string, root **model.Instance) {
	var rest []deepInstance
	c.Object(name, required, func() { c.instanceNode(root, "", maxNested, &rest) })
	codeList(c, "below", &rest, omitempty, func(b *deepInstance) {
		c.path("parent", &b.parent)
		c.Object("node", required, func() { c.instanceNode(&b.node, b.parent, maxNested, &rest) })

		if !c.Reading || c.Err() != nil {
			return
		}

		parent := model.Find([]*model.Instance{*root}, b.parent)
		if parent == nil {
			c.Fail("parent", "%q is not an instance of the tree", b.parent)
			return
		}

		parent.Children = append(parent.Children, b.node)
	})
}

// instanceNode codes an instance with the given number of levels, without source positions. When writing, it appends
// deeper instances to rest.
func (c *coder) instanceNode(p **model.Instance, parent string, generations int, rest *[]deepInstance) {
	i := jsoncodec.New(&c.Coder, p)
	c.Text("name", &i.Name)
	if c.Reading && strings.Contains(i.Name, "/") {
		c.Fail("name", "%q contains a slash", i.Name)
	}

	c.Text("component", &i.Component)
	c.Texts("channels", &i.Channels, omitempty)
	jsoncodec.Map(&c.Coder, "data", &i.Data, omitempty, func(key string, value *string) {
		c.String(key, value, optional)
	})

	codeList(c, "overrides", &i.Overrides, omitempty, func(o *model.Override) {
		c.Text("name", &o.Name)
		c.String("value", &o.Value, optional)
	})

	c.Opt("status", &i.State)

	if c.Reading && i.State != "" {
		if _, err := lifecycle.ParseState(i.State); err != nil {
			c.Fail("status", "%q is not a state", i.State)
		}
	}

	path := parent + "/" + i.Name
	nested := i.Children
	if generations == 1 && !c.Reading {
		for _, child := range nested {
			*rest = append(*rest, deepInstance{path, child})
		}
		nested = nil
	}

	codeList(c, "children", &nested, optional, func(child **model.Instance) {
		c.instanceNode(child, path, generations-1, rest)
	})

	if c.Reading {
		i.Children = nested
	}
}

// graph codes the declarations of components and facets. Inherited values are computed again.
func (c *coder) graph(g **model.Graph) {
	var components []*model.Component
	var facets []*model.Facet
	var policies map[string]model.Policy
	if !c.Reading {
		components = (*g).Components()
		facets = (*g).Facets()
		policies = (*g).Policies()
	}

	codeList(c, "components", &components, required, func(p **model.Component) {
		t := jsoncodec.New(&c.Coder, p)
		c.Text("name", &t.Name)
		c.Opt("installer", &t.Installer.Name)
		c.Opt("extends", &t.Extends.Name)
		c.refs("facets", &t.Facets)
		c.refs("children", &t.Children)
		c.exports(&t.Exports)

		codeList(c, "imports", &t.Imports, omitempty, func(i *model.Import) {
			c.Text("prefix", &i.Prefix)
			c.Text("name", &i.Name)
			c.Flag("optional", &i.Optional, optional)
			c.Flag("external", &i.External, optional)
		})
	})

	codeList(c, "facets", &facets, optional, func(p **model.Facet) {
		t := jsoncodec.New(&c.Coder, p)
		c.Text("name", &t.Name)
		c.Opt("installer", &t.Installer.Name)
		c.refs("extends", &t.Extends)
		c.refs("children", &t.Children)
		c.exports(&t.Exports)
	})

	c.policies(&policies)

	if c.Reading && c.Err() == nil {
		*g = model.NewGraph(components, facets).WithPolicies(policies)
	}
}

// VariablesProtocol is the first Protocol with model.Policy.Variables.
const VariablesProtocol = 7

// policies codes the policies that differ from the default. Older agents ignore them. Drain and Sync are left out,
// because only the manager uses them.
func (c *coder) policies(set *map[string]model.Policy) {
	names := slices.Sorted(maps.Keys(*set))
	codeList(c, "policies", &names, omitempty, func(component *string) {
		c.Text("component", component)
		p := (*set)[*component]
		c.Flag("job", &p.Job, optional)
		codeNumber(c, "retries", &p.Retries, required)
		c.millis("delay", &p.Delay)
		c.Flag("keepLost", &p.KeepLost, optional)
		c.Flag("keepRunning", &p.KeepRunning, omitempty)
		c.Opt("run", &p.Run)
		c.Opt("ready", (*string)(&p.Ready.Kind))
		c.Opt("readyArg", &p.Ready.Arg)
		c.Opt("reload", &p.Reload)
		c.Opt("packages", &p.Packages)
		c.Opt("user", &p.User)
		c.Flag("image", &p.Image, omitempty)
		c.Opt("earlyFor", &p.EarlyFor)
		c.Opt("variables", (*string)(&p.Variables))

		if !c.Reading {
			return
		}

		if *set == nil {
			*set = map[string]model.Policy{}
		}

		p.Retries = min(p.Retries, model.Unlimited)
		(*set)[*component] = p
	})
}

// refs codes a list of type references as their names.
func (c *coder) refs(name string, l *[]model.Ref) {
	names := make([]string, 0, len(*l))
	for _, r := range *l {
		names = append(names, r.Name)
	}

	c.Texts(name, &names, omitempty)

	if c.Reading {
		for _, s := range names {
			*l = append(*l, model.Ref{Name: s})
		}
	}
}

func (c *coder) exports(l *[]model.Variable) {
	codeList(c, "exports", l, omitempty, func(v *model.Variable) {
		c.Text("name", &v.Name)
		c.Maybe("value", &v.Value.Set, &v.Value.Text)
		if c.Reading || v.Random {
			c.Maybe("random", &v.Random, &v.Kind)
		}
	})
}

// variables codes variables as an object, with a string or null for each full name. Reading sorts them by name.
func (c *coder) variables(name string, l *[]model.Variable) {
	c.Object(name, required, func() {
		if c.Reading {
			keys := c.Keys()
			*l = make([]model.Variable, len(keys))
			for i, key := range keys {
				(*l)[i].Name = key
				if key == "" {
					c.Fail(key, "a variable has no name")
				}
			}
		}

		for i := range *l {
			v := &(*l)[i]
			if !c.Reading && slices.ContainsFunc((*l)[:i], func(o model.Variable) bool { return o.Name == v.Name }) {
				c.Refuse(fmt.Errorf("duplicate variable %s", v.Name))
			}
			c.Maybe(v.Name, &v.Value.Set, &v.Value.Text)
		}

		if c.Reading {
			slices.SortFunc(*l, func(x, y model.Variable) int { return strings.Compare(x.Name, y.Name) })
		}
	})
}
