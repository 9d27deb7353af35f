package historical

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

type associationForm struct {
	Path      string     `json:"path"`
	Component string     `json:"component,omitempty"`
	Target    targetForm `json:"desc,omitzero"`
}

// listAssociations lists the target associations of an application: first the default target, then the target of each
// machine, then the target of each machine component (RA-33).
func listAssociations(c *call) error {
	name := c.req.PathValue("name")
	return replyState(c, func(m *manager.Manager) []associationForm {
		g := m.Graph(name)
		associations := m.Associations(name)
		chosen := map[string]targetForm{}

		if g == nil {
			return nil
		}

		for _, t := range m.Targets() {
			form := targetFormOf(t, associations)
			for _, a := range associations {
				if a.Target == t.ID {
					chosen[a.Element] = form
				}
			}
		}

		list := []associationForm{{Target: chosen[""]}}
		for _, st := range m.Statuses(name) {
			if st.Machine {
				list = append(list, associationForm{st.Path, st.Component, chosen[st.Path]})
			}
		}

		for _, component := range g.Components() {
			if element := "@" + component.Name; g.IsMachine(component) {
				list = append(list, associationForm{Path: element, Target: chosen[element]})
			}
		}

		return list
	})
}

type usageForm struct {
	Name        string `json:"name"`
	Version     string `json:"version,omitempty"`
	Qualifier   string `json:"qualifier,omitempty"` // RA-42
	Using       bool   `json:"using,omitempty,string"`
	Referencing bool   `json:"referencing,omitempty,string"`
}

// targetUsage returns the applications and templates that use or reference the target with the given id.
func usageOf(m *manager.Manager, id string) (list []usageForm) {
	refers := func(a manager.Association) bool { return a.Target == id }
	machines := m.Users(id)
	for _, name := range m.Apps() {
		f := usageForm{Name: name, Referencing: slices.ContainsFunc(m.Associations(name), refers)}
		f.Using = slices.ContainsFunc(machines, func(machine manager.Machine) bool { return machine.App == name })
		if f.Using || f.Referencing {
			list = append(list, f)
		}
	}

	for _, t := range m.Templates() {
		if slices.ContainsFunc(m.TemplateAssociations(t), refers) {
			list = append(list, usageForm{Name: t.Name, Version: t.Version, Qualifier: t.Version, Referencing: true})
		}
	}

	return list
}

func listUsage(c *call) error {
	id := c.req.PathValue("id")
	return replyState(c, func(m *manager.Manager) []usageForm { return usageOf(m, id) })
}

// appOrTemplate is a template if the field template is set, and otherwise an application.
type owner struct {
	app      application
	template *template.Template
}

// findAppOrTemplate returns the template with the given name and version. If version is "", it returns the application
// with that name.
func (h *handler) owner(name, version string) (o owner, err error) {
	if version == "" {
		o.app, err = h.application(name)
	} else {
		o.template, err = h.template(name, version)
	}
	return o, err
}

// appOrTemplateInQuery returns the application or template that the parameters name and qualifier identify.
func (c *call) ownerInQuery() (owner, error) {
	o, err := c.owner(c.query.Get("name"), c.query.Get("qualifier"))
	return o, badElement.wrap(err)
}

// templateID returns the ID of the template, or the zero value for an application.
func (o owner) templateID() (none manager.TemplateID) {
	if o.template == nil {
		return none
	}
	return manager.TemplateID(o.template.ID)
}

func (o owner) String() string { return cmp.Or(o.app.Name, "the template "+o.templateID().String()) }

// setAssociation associates a target with an application or a template, or with one of its instances or components.
// With bind=false, it removes the association.
func associate(c *call) error {
	c.changing.Lock()
	defer c.changing.Unlock()

	o, err := c.ownerInQuery()
	if err = cmp.Or(err, c.checkAuthor()); err != nil {
		return err
	}

	op := manager.Associate{Element: c.query.Get("elt"), Template: o.templateID()}
	if c.flag("bind") { // otherwise the id is ignored (RA-40)
		t, err := c.target(c.req.PathValue("id"))
		if err == nil && deployment.IsOwnTarget(t.ID) {
			err = fmt.Errorf("%w; a machine gets it by bind=false", ownTargetError(t.ID))
		}

		if err = cmp.Or(err, c.deployment.CheckTarget(t)); err != nil {
			return notAssociated.wrap(err)
		}

		op.Target = t.ID
	}

	element := strings.TrimPrefix(fmt.Sprintf("%q of %s", op.Element, o), `"" of `)
	action := fmt.Sprintf("set the target of %s to %s", element, cmp.Or(op.Target, "none"))

	if d := o.app.running; d != nil {
		return d.Audit(c.ctx(), action, func() error {
			return notAssociated.wrap(d.Associate(c.ctx(), op.Element, op.Target))
		})
	}

	return c.manage(action, op)
}

// setHint adds or removes the hint that offers a target to an application or a template.
func hint(c *call) error {
	o, err := c.ownerInQuery()
	if err != nil {
		return err
	}

	op := manager.Hint{Target: c.req.PathValue("id"), App: o.app.Name, Template: o.templateID(), Off: !c.flag("bind")}
	return c.manage(fmt.Sprintf("set the hint of the target %q for %s to %t", op.Target, o, !op.Off), op)
}
