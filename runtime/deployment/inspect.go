package deployment

import (
	"context"
	"iter"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/embedded"
)

// newTargets yields the properties of each target of the environment that has to provide a new machine.
func (f *Record) newTargets(where infrastructure, app *model.Application, now managerd.App) iter.Seq[map[string]string] {
	return func(yield func(map[string]string) bool) {
		seen := map[string]bool{}
		for path, i := range model.Walk(app.Instances) {
			if !app.Graph.IsMachine(app.Graph.Component(i.Component)) {
				continue
			}
			element := target.ElementOf(f.Target, path, i.Component)
			if st, _ := now.Status(path); st.MachineID != "" || seen[element] {
				continue
			}
			seen[element] = true
			if !yield(where.properties([]string{""}, f.Recipes, manager.Machine{Path: path, Component: i.Component})) {
				return
			}
		}
	}
}

// inspect adds to a plan what is wrong with the targets of its new machines.
func (f *Record) inspect(ctx context.Context, where infrastructure, c *Plan, now managerd.App) {
	if f.Environment == "" {
		return
	}
	for p := range f.newTargets(where, c.from.App, now) {
		h := where.handler()
		if several, is := h.(target.Mux); is {
			h = several[strings.ToLower(p["handler"])]
		}
		if hosts, is := h.(*embedded.Handler); is {
			f.inspectHosts(ctx, hosts, p, c)
		} else if h != nil && Clouds[strings.ToLower(p["handler"])] != nil {
			if err := f.checkUserData(p, h.Describe().UserData); err != nil {
				c.Blockers = once(c.Blockers, err.Error())
			}
		}
	}
}

func (f *Record) inspectHosts(ctx context.Context, hosts *embedded.Handler, properties map[string]string, c *Plan) {
	properties, err := ResolveSecrets(properties)
	if err != nil { // the user is asked for secrets after the plan
		return
	}
	problems, err := hosts.Inspect(ctx, properties)
	if err != nil {
		c.Blockers = once(c.Blockers, err.Error())
	}
	for _, p := range problems {
		switch {
		case p.Severity == embedded.Denied && f.unadmitted:
			c.Notes = once(c.Notes, p.Host+" is not checked: the manager gets access to it with the push")
		case p.Severity == embedded.Denied, p.Severity == embedded.Unfit:
			c.Blockers = once(c.Blockers, p.Error())
		default:
			c.Notes = once(c.Notes, "warning: "+p.Error())
		}
	}
}

// once adds a text unless it is there: targets may share hosts.
func once(list []string, text string) []string {
	if slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}
