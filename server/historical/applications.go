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

// applicationJSON is an application in the JSON format of the Java platform.
type applicationJSON struct {
	commonJSON
	Template string `json:"tplName,omitempty"`
	Version  string `json:"tplVersion,omitempty"`
	Prefix   string `json:"tplEep,omitempty"`
	Info     string `json:"info,omitempty"`
}

func (h *handler) toApplicationJSON(a application) applicationJSON {
	f := applicationJSON{Template: a.Template.Name, Version: a.Template.Version, Prefix: a.ExportsPrefix}
	f.Name = a.Name
	f.DisplayName = a.running.Title()
	f.Description = a.Description
	f.Icon = iconPath(h.applicationIcon(a), a.Name)
	f.Info = healthInfo(a.Statuses)
	f.setExternals(a.Graph, a.ExportsPrefix, a.Exports)

	return f
}

// healthInfo summarizes an application by its first deployed root instance: "warn" if that has a problem, otherwise
// "ok". It returns "" if no root instance is deployed.
func healthInfo(list []manager.Status) string {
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
	var list []applicationJSON
	for _, a := range c.applications() {
		if c.matchesFilter("name", a.Name) {
			list = append(list, c.toApplicationJSON(a))
		}
	}
	return replyList(c, list)
}

// createApplication creates an application from a template, and writes the current preferences into its folder.
func createApplication(c *call) error {
	f, err := readJSON[applicationJSON](c)
	if err = cmp.Or(err, c.checkAuthor()); err != nil {
		return err
	}

	c.changeMu.Lock()
	defer c.changeMu.Unlock()

	t, err := c.findTemplate(f.Template, f.Version)
	if err != nil {
		return err
	}

	s, err := c.readSettings()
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

	a, err := c.findApplication(d.Name)
	if err != nil {
		return err
	}

	return replyJSON(c, c.toApplicationJSON(a))
}

// deleteApplication deletes an application and its icon. Only an admin may delete an application that was not uploaded.
func deleteApplication(c *call, a application) error {
	if err := api.Require(c.ctx(), api.Admin); err != nil && !a.running.Current().Uploaded() {
		return denied.wrap(err)
	}

	if err := c.confirm(c.ctx(), a.running.Current().Record, manager.Delete{}); err != nil {
		return err
	}

	return c.runAudited("delete the application "+a.Name, func() error {
		if err := a.running.Delete(c.ctx()); err != nil {
			return err
		}
		return os.RemoveAll(c.applicationIconDir(a))
	})
}

// shutdownApplication undeploys all instances of an application.
func shutdownApplication(c *call, a application) error { return c.operate(a, manager.UndeployAll{}) }

// setDescription replaces the description of an application with the request body.
func setDescription(c *call, a application) error {
	text, err := c.readBody()
	if err != nil {
		return err
	}
	return c.operateAs("change the description", a, manager.Describe{Description: text})
}

// resynchronize makes the agents of an application publish their exports again.
func resynchronize(c *call, a application) error {
	if err := c.checkBroker(); err != nil {
		return err
	}
	return c.operate(a, manager.Resync{})
}

type bindingJSON struct {
	Name  string `json:"name"`
	Bound bool   `json:"bound"`
}

// listBindings lists, for each external prefix that an application imports, the applications that can provide it and
// whether they are bound.
func listBindings(c *call, a application) error {
	all := map[string][]bindingJSON{}
	for _, e := range a.running.Externals() {
		all[e.Prefix] = []bindingJSON{}
		for _, name := range slices.Sorted(slices.Values(slices.Concat(e.Bound, e.Others))) {
			all[e.Prefix] = append(all[e.Prefix], bindingJSON{name, slices.Contains(e.Bound, name)})
		}
	}

	return replyJSON(c, all)
}

// addBinding binds one more application to an external prefix.
func addBinding(c *call, a application) error {
	return c.changeBinding(a, func(bound []string) []string { return append(bound, c.query.Get("bound-app")) })
}

// removeBinding unbinds one application from an external prefix.
func removeBinding(c *call, a application) error {
	return c.changeBinding(a, func(bound []string) []string {
		return slices.DeleteFunc(bound, func(name string) bool { return name == c.query.Get("bound-app") })
	})
}

// replaceBindings replaces all applications that are bound to an external prefix.
func replaceBindings(c *call, a application) error {
	return c.changeBinding(a, func([]string) []string { return c.query["app"] })
}

// changeBinding applies change to the list of applications that are bound to the prefix in the parameter bound-tpl.
func (c *call) changeBinding(a application, change func(bound []string) []string) error {
	c.changeMu.Lock()
	defer c.changeMu.Unlock()
	now, _ := c.manager().App(a.Name)
	prefix := c.query.Get("bound-tpl")
	return c.operate(a, manager.Bind{Prefix: prefix, Apps: change(slices.Clone(now.Bindings[prefix]))})
}
