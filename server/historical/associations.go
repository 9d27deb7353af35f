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

type associationJSON struct {
	Path      string     `json:"path"`
	Component string     `json:"component,omitempty"`
	Target    targetJSON `json:"desc,omitzero"`
}

// listAssociations lists the target associations of an application: first the default target, then the target of each
// machine, then the target of each machine component (RA-33).
func listAssociations(c *call) error {
	name := c.req.PathValue("name")
	return replyState(c, func(m *manager.Manager) []associationJSON {
		g := m.Graph(name)
		associations := m.Associations(name)
		chosen := map[string]targetJSON{}

		if g == nil {
			return nil
		}

		for _, t := range m.Targets() {
			form := toTargetJSON(t, associations)
			for _, a := range associations {
				if a.Target == t.ID {
					chosen[a.Element] = form
				}
			}
		}

		list := []associationJSON{{Target: chosen[""]}}
		for _, st := range m.Statuses(name) {
			if st.Machine {
				list = append(list, associationJSON{st.Path, st.Component, chosen[st.Path]})
			}
		}

		for _, component := range g.Components() {
			if element := "@" + component.Name; g.IsMachine(component) {
				list = append(list, associationJSON{Path: element, Target: chosen[element]})
			}
		}

		return list
	})
}

type usageJSON struct {
	Name        string `json:"name"`
	Version     string `json:"version,omitempty"`
	Qualifier   string `json:"qualifier,omitempty"` // RA-42
	Using       bool   `json:"using,omitempty,string"`
	Referencing bool   `json:"referencing,omitempty,string"`
}

// targetUsage returns the applications and templates that use or reference the target with the given id.
func targetUsage(m *manager.Manager, id string) (list []usageJSON) {
	refers := func(a manager.Association) bool { return a.Target == id }
	machines := m.MachinesOnTarget(id)
	for _, name := range m.Apps() {
		f := usageJSON{Name: name, Referencing: slices.ContainsFunc(m.Associations(name), refers)}
		f.Using = slices.ContainsFunc(machines, func(machine manager.Machine) bool { return machine.App == name })
		if f.Using || f.Referencing {
			list = append(list, f)
		}
	}

	for _, t := range m.Templates() {
		if slices.ContainsFunc(m.TemplateAssociations(t), refers) {
			list = append(list, usageJSON{Name: t.Name, Version: t.Version, Qualifier: t.Version, Referencing: true})
		}
	}

	return list
}

func listUsage(c *call) error {
	id := c.req.PathValue("id")
	return replyState(c, func(m *manager.Manager) []usageJSON { return targetUsage(m, id) })
}

// appOrTemplate is a template if the field template is set, and otherwise an application.
type appOrTemplate struct {
	app      application
	template *template.Template
}

// findAppOrTemplate returns the template with the given name and version. If version is "", it returns the application
// with that name.
func (h *handler) findAppOrTemplate(name, version string) (o appOrTemplate, err error) {
	if version == "" {
		o.app, err = h.findApplication(name)
	} else {
		o.template, err = h.findTemplate(name, version)
	}
	return o, err
}

// appOrTemplateInQuery returns the application or template that the parameters name and qualifier identify.
func (c *call) appOrTemplateInQuery() (appOrTemplate, error) {
	o, err := c.findAppOrTemplate(c.query.Get("name"), c.query.Get("qualifier"))
	return o, badElement.wrap(err)
}

// templateID returns the ID of the template, or the zero value for an application.
func (o appOrTemplate) templateID() (none manager.TemplateID) {
	if o.template == nil {
		return none
	}
	return manager.TemplateID(o.template.ID)
}

func (o appOrTemplate) String() string {
	return cmp.Or(o.app.Name, "the template "+o.templateID().String())
}

// setAssociation associates a target with an application or a template, or with one of its instances or components.
// With bind=false, it removes the association.
func setAssociation(c *call) error {
	c.changeMu.Lock()
	defer c.changeMu.Unlock()

	o, err := c.appOrTemplateInQuery()
	if err = cmp.Or(err, c.checkAuthor()); err != nil {
		return err
	}

	op := manager.Associate{Element: c.query.Get("elt"), Template: o.templateID()}
	if c.boolParam("bind") { // otherwise the id is ignored (RA-40)
		t, err := c.findTarget(c.req.PathValue("id"))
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

	return c.operateGlobally(action, op)
}

// setHint adds or removes the hint that offers a target to an application or a template.
func setHint(c *call) error {
	o, err := c.appOrTemplateInQuery()
	if err != nil {
		return err
	}

	op := manager.Hint{
		Target:   c.req.PathValue("id"),
		App:      o.app.Name,
		Template: o.templateID(),
		Off:      !c.boolParam("bind"),
	}
	return c.operateGlobally(fmt.Sprintf("set the hint of the target %q for %s to %t", op.Target, o, !op.Off), op)
}
