package manager

import (
	"errors"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/automation"
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/message"
)

// codeGraph encodes or decodes the declared types of a graph, without their positions in files. Derived data is
// computed again after decoding.
func (c *coder) codeGraph(g **model.Graph) {
	exists := *g != nil
	c.Flags(&exists)
	if !exists {
		*g = nil
		return
	}

	var components []*model.Component
	var facets []*model.Facet
	if !c.Reading {
		components = (*g).Components()
		facets = (*g).Facets()
	}

	codec.List(c.Coder, &components, func(p **model.Component) {
		if c.Reading {
			*p = &model.Component{}
		}
		c.codeComponent(*p)
	})

	codec.List(c.Coder, &facets, func(p **model.Facet) {
		if c.Reading {
			*p = &model.Facet{}
		}
		c.codeFacet(*p)
	})

	var policies map[string]model.Policy
	if !c.Reading {
		policies = (*g).Policies()
	}

	if c.Format >= 2 {
		codec.Table(c.Coder, &policies, c.codePolicy)
	}

	if !c.Reading {
		return
	}

	if c.Err == nil && hasDuplicateNames(components, facets) {
		c.Fail(errors.New("two types have one name"))
	}
	if c.Err == nil {
		*g = model.NewGraph(components, facets).WithPolicies(policies)
	}
}

// codePolicy encodes or decodes the fields of a policy that the format of the coder has.
func (c *coder) codePolicy(p *model.Policy) {
	c.Flags(&p.Job, &p.KeepLost)
	codec.Number(c.Coder, &p.Retries)
	codec.Number(c.Coder, &p.Delay)

	if c.Format >= 6 {
		codec.Number(c.Coder, &p.Drain)
		for _, s := range []*string{
			&p.Run, (*string)(&p.Ready.Kind), &p.Ready.Arg, &p.Reload, &p.Packages, &p.User, &p.Sync,
		} {
			c.Text(s)
		}
	}

	if c.Format >= 10 {
		c.Flags(&p.Image, &p.KeepRunning)
		c.Text(&p.EarlyFor)
	}

	// Digests include the variables only if there are any, so that digests without variables do not change.
	isInDigest := c.Format == DigestFormat && p.Variables != ""
	if c.Format >= 16 || isInDigest {
		c.Text((*string)(&p.Variables))
	}
}

// hasDuplicateNames reports whether two of the components and facets have the same name.
func hasDuplicateNames(components []*model.Component, facets []*model.Facet) bool {
	names := map[string]bool{}
	for _, t := range components {
		names[t.Name] = true
	}

	for _, t := range facets {
		names[t.Name] = true
	}

	return len(names) != len(components)+len(facets)
}

func (c *coder) codeComponent(t *model.Component) {
	c.Word(&t.Name)
	c.Word(&t.Installer.Name)
	c.Word(&t.Extends.Name)
	c.codeRefs(&t.Facets)
	c.codeRefs(&t.Children)
	c.codeVariables(&t.Exports)

	codec.List(c.Coder, &t.Imports, func(i *model.Import) {
		c.Word(&i.Prefix)
		c.Word(&i.Name)
		c.Flags(&i.Optional, &i.External)
	})
}

func (c *coder) codeFacet(t *model.Facet) {
	c.Word(&t.Name)
	c.Word(&t.Installer.Name)
	c.codeRefs(&t.Extends)
	c.codeRefs(&t.Children)
	c.codeVariables(&t.Exports)
}

func (c *coder) codeRefs(l *[]model.Ref) {
	codec.List(c.Coder, l, func(r *model.Ref) { c.Word(&r.Name) })
}

func (c *coder) codeVariables(l *[]model.Variable) {
	codec.List(c.Coder, l, func(v *model.Variable) {
		c.Word(&v.Name)
		c.Flags(&v.Value.Set, &v.Random)
		c.Text(&v.Value.Text)
		c.Word(&v.Kind)
	})
}

// codeDeclaration encodes or decodes an instance without its children.
func (c *coder) codeDeclaration(i *model.Instance) {
	c.Text(&i.Name)
	c.Word(&i.Component)
	c.Texts(&i.Channels)
	c.codeOverrides(&i.Overrides)
	codec.Table(c.Coder, &i.Data, c.Text)
	c.Word(&i.State)

	if c.Format >= 5 { // plans recognize replicas by the count
		codec.Number(c.Coder, &i.Count)
	}
}

func (c *coder) codeOverrides(l *[]model.Override) {
	codec.List(c.Coder, l, func(o *model.Override) {
		c.Word(&o.Name)
		c.Text(&o.Value)
	})
}

// maxInstanceDepth limits the depth of nested instances when decoding.
const maxInstanceDepth = 10_000

func (c *coder) codeTree(i **model.Instance) { c.codeSubtree(i, 0) }

func (c *coder) codeSubtree(i **model.Instance, depth int) {
	if depth > maxInstanceDepth {
		c.Fail(errors.New("instances are nested too deep"))
		return
	}

	codec.Optional(c.Coder, i, func(i *model.Instance) {
		c.codeDeclaration(i)
		c.codeSubtrees(&i.Children, depth+1)
	})
}

func (c *coder) codeSubtrees(l *[]*model.Instance, depth int) {
	codec.List(c.Coder, l, func(i **model.Instance) {
		c.codeSubtree(i, depth)
		if c.Reading && c.Err == nil && *i == nil {
			c.Fail(errors.New("an instance is missing"))
		}
	})
}

func (c *coder) codeDescriptor(d *model.Descriptor) {
	for _, s := range []*string{
		&d.Name, &d.DisplayName, &d.Version, &d.Description, &d.DSL, &d.GraphEntry, &d.InstanceEntry, &d.ExportsPrefix,
	} {
		c.Text(s)
	}

	c.Texts(&d.Tags)

	codec.List(c.Coder, &d.Exports, func(e *model.Export) {
		c.Text(&e.Variable)
		c.Text(&e.Alias)
	})
}

func (c *coder) codeApplication(p **model.Application) {
	codec.Optional(c.Coder, p, func(t *model.Application) {
		c.codeDescriptor(&t.Descriptor)
		c.codeGraph(&t.Graph)
		c.codeSubtrees(&t.Instances, 0)

		if c.Format >= 3 {
			automation.CodeScripts(c.Coder, &t.Scripts)
		}
		if c.Format >= 6 {
			c.Flags(&t.Rollout)
		}
	})
}

// codeFiles encodes or decodes references to files, without their content.
func (c *coder) codeFiles(l *[]message.File) {
	codec.List(c.Coder, l, func(f *message.File) {
		c.Text(&f.Name)
		c.Text(&f.SHA256)
		codec.Number(c.Coder, &f.Size)
		c.Word(&f.Mode)
	})
}

func (c *coder) codeLifecycleState(s *lifecycle.State) {
	codec.Small(c.Coder, s, len(lifecycle.States()))
}

// codeFailure encodes or decodes a failure, which may be nil. When it decodes a format before 15, it infers the kind of
// the failure.
func (c *coder) codeFailure(p **lifecycle.Failure) {
	codec.Optional(c.Coder, p, func(f *lifecycle.Failure) {
		c.Time(&f.Time)
		c.Word(&f.Operation)
		c.Text(&f.Request)
		codec.Number(c.Coder, &f.ExitCode)
		c.Text(&f.Message)

		if c.Format >= 2 {
			codec.Number(c.Coder, &f.Tries)
			codec.Number(c.Coder, &f.Most)
			c.Time(&f.Next)
		}

		if c.Format >= 6 {
			c.Flags(&f.Persistent)
			c.Text(&f.Cause.Output)
			c.Text(&f.Cause.File)
			codec.Number(c.Coder, &f.Cause.Line)
		}

		if c.Format >= 15 {
			c.Sentence(&f.Text)
			c.Word((*string)(&f.Kind))
		} else if c.Reading {
			f.InferKind()
		}
	})
}

func (c *coder) codeTarget(t *Target) {
	c.Text(&t.ID)
	c.Text(&t.Text)
	codec.Table(c.Coder, &t.Properties, c.Text)
	c.codeTemplateID(&t.Creator)
}

func (c *coder) codeTemplateID(id *TemplateID) {
	c.Word(&id.Name)
	c.Word(&id.Version)
}
