package historical

import (
	"cmp"
	"errors"
	"os"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

type applicationForm struct {
	commonForm
	Template string `json:"tplName,omitempty"`
	Version  string `json:"tplVersion,omitempty"`
	Prefix   string `json:"tplEep,omitempty"`
	Info     string `json:"info,omitempty"`
}

func (h *handler) applicationForm(a application) applicationForm {
	f := applicationForm{Template: a.Template.Name, Version: a.Template.Version, Prefix: a.ExportsPrefix}
	f.Name = a.Name
	f.DisplayName = a.running.Title()
	f.Description = a.Description
	f.Icon = iconPath(h.applicationIcon(a), a.Name)
	f.Info = info(a.Statuses)
	f.setExternals(a.Graph, a.ExportsPrefix, a.Exports)

	return f
}

// info summarizes an application by its first root that is deployed.
func info(list []manager.Status) string {
	for _, st := range list {
		switch {
		case model.Parent(st.Path) != "", st.State == lifecycle.NotDeployed:
		case st.State == lifecycle.Problem:
			return "warn"
		default:
			return "ok"
		}
	}

	return ""
}

func listApplications(c *call) error {
	var list []applicationForm
	for _, a := range c.applications() {
		if c.matches("name", a.Name) {
			list = append(list, c.applicationForm(a))
		}
	}
	return replyList(c, list)
}

func createApplication(c *call) error {
	f, err := readJSON[applicationForm](c)
	if err = cmp.Or(err, c.checkAuthor()); err != nil {
		return err
	}

	c.changing.Lock()
	defer c.changing.Unlock()

	t, err := c.template(f.Template, f.Version)
	if err != nil {
		return err
	}

	s, err := c.settings()
	if err = cmp.Or(err, c.checkBroker()); err != nil {
		return notStored.wrap(err)
	}

	d, err := c.deployment.Instantiate(c.ctx(), t, cmp.Or(f.DisplayName, f.Name), f.Description)
	if err != nil {
		return err
	}

	if err := writePreferences(d.Source, s.Preferences); err != nil {
		return notStored.wrap(errors.Join(err, d.Delete(c.ctx())))
	}

	a, err := c.application(d.Name)
	if err != nil {
		return err
	}

	return reply(c, c.applicationForm(a))
}

func deleteApplication(c *call, a application) error {
	if err := api.Require(c.ctx(), api.Admin); err != nil && !a.running.Current().Uploaded() {
		return denied.wrap(err)
	}

	if err := c.confirm(c.ctx(), a.running.Current().Record, manager.Delete{}); err != nil {
		return err
	}

	return c.audit("delete the application "+a.Name, func() error {
		if err := a.running.Delete(c.ctx()); err != nil {
			return err
		}
		return os.RemoveAll(c.applicationIconDir(a))
	})
}

func shutdown(c *call, a application) error { return c.operate(a, manager.UndeployAll{}) }

func describe(c *call, a application) error {
	text, err := c.body()
	if err != nil {
		return err
	}
	return c.operateAs("change the description", a, manager.Describe{Description: text})
}

func resynchronize(c *call, a application) error {
	if err := c.checkBroker(); err != nil {
		return err
	}
	return c.operate(a, manager.Resync{})
}

type bindingForm struct {
	Name  string `json:"name"`
	Bound bool   `json:"bound"`
}

func listBindings(c *call, a application) error {
	all := map[string][]bindingForm{}
	for _, e := range a.running.Externals() {
		all[e.Prefix] = []bindingForm{}
		for _, name := range slices.Sorted(slices.Values(slices.Concat(e.Bound, e.Others))) {
			all[e.Prefix] = append(all[e.Prefix], bindingForm{name, slices.Contains(e.Bound, name)})
		}
	}

	return reply(c, all)
}

func bind(c *call, a application) error {
	return c.changeBinding(a, func(bound []string) []string { return append(bound, c.query.Get("bound-app")) })
}

func unbind(c *call, a application) error {
	return c.changeBinding(a, func(bound []string) []string {
		return slices.DeleteFunc(bound, func(name string) bool { return name == c.query.Get("bound-app") })
	})
}

func rebind(c *call, a application) error {
	return c.changeBinding(a, func([]string) []string { return c.query["app"] })
}

func (c *call) changeBinding(a application, change func(bound []string) []string) error {
	c.changing.Lock()
	defer c.changing.Unlock()
	now, _ := c.manager().App(a.Name)
	prefix := c.query.Get("bound-tpl")
	return c.operate(a, manager.Bind{Prefix: prefix, Apps: change(slices.Clone(now.Bindings[prefix]))})
}
