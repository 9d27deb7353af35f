package inspector

import (
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// rebuild lists the facts about the selected instance. They come from the run if it has the instance, and otherwise
// from the files.
func (p *Pane) rebuild() {
	p.facts = p.facts[:0]
	s, there := p.view.Status(p.path)
	switch {
	case there:
		p.running(s)
	case p.app != nil:
		p.written()
	}

	p.lay(p.width)
}

// addTitle adds the heading, which shows the path of the instance and its component.
func (p *Pane) title(component string) {
	p.facts = append(p.facts, fact{
		label:   i18n.Raw(p.path),
		value:   i18n.Raw(component),
		role:    theme.SynType,
		heading: true,
		copy:    p.path,
	})
}

func (p *Pane) head(name i18n.Text) { p.facts = append(p.facts, fact{label: name, heading: true}) }

func (p *Pane) fact(name, text i18n.Text, r theme.Role) {
	p.facts = append(p.facts, fact{label: name, value: text, role: r, copy: text.String()})
}

// running adds the facts about an instance of the run.
func (p *Pane) running(s manager.Status) {
	p.title(s.Component)
	style := pane.InstanceStyle(theme.Plain(), s)
	p.facts = append(p.facts, fact{label: "state", value: explain.Word(s), role: style.Role, state: true})
	p.broken(p.view.MachineOf(p.path))
	p.rollout(s)

	reason := p.view.Present().Why(p.path)
	var reasons []explain.Reason
	for _, r := range reason.Reasons {
		if r.Path == p.path && (r.Code == explain.Started || r.Code == explain.Done) { // the state already says this
			reasons = append(reasons, r.Behind...)
		} else {
			reasons = append(reasons, r)
		}
	}

	reason.Reasons = reasons
	var name i18n.Text = "why"
	for _, line := range reason.Outline() {
		role := theme.Text
		if line.Failed != "" {
			role = theme.Severe
		}
		p.facts = append(p.facts, fact{label: name, value: line.Words, role: role, long: true, failed: line.Failed})
		name = ""
	}

	if !s.State.Waits() { // a waiting instance has no process, and its imports matter more
		p.usage(s)
	}

	p.imports(s)
	p.exports(present.ExportsTitle(s), p.view.Exports(p.path))
	p.machine(s)
}

// addRolloutFacts adds the part that the instance plays in a rollout.
func (p *Pane) rollout(s manager.Status) {
	switch _, role := pane.RolloutTag(nil, s); s.Age {
	case rollout.Old:
		p.fact("rollout", "old version", role)
	case rollout.New:
		p.fact("rollout", "new version", role)
	}

	if s.Weight != nil {
		p.fact("weight", i18n.Raw(strconv.Itoa(*s.Weight)), theme.Text)
	}

	if machine, _ := p.view.Status(p.view.MachineOf(s.Path)); machine.Surge {
		p.fact("surge", "temporary copy", theme.Link)
	}
}

// addFaults adds the faults that the user has injected into a machine. They come first, because they affect everything
// on the machine.
func (p *Pane) broken(machine string) {
	for _, f := range p.view.Faults {
		if f.About(machine) {
			text := i18n.Textf("%s (injected fault); end it with %s", fault.LineWords(f.Text), f.Ends)
			p.facts = append(p.facts, fact{label: "fault", value: text, role: theme.Warning, copy: f.Ends, long: true})
		}
	}
}

// machine adds the facts about the machine of the instance.
func (p *Pane) machine(s manager.Status) {
	path := p.view.MachineOf(p.path)
	at, there := p.view.Status(path)
	if !there {
		return
	}

	p.head("Machine")

	if path != s.Path {
		p.facts = append(p.facts, fact{
			label: "runs on",
			value: i18n.Raw(path),
			role:  theme.SynName,
			copy:  path,
			jump:  path,
		})
	}

	if at.Address != "" {
		p.fact("address", i18n.Raw(at.Address), theme.Text)
	}

	if version := s.Version.Short(); version != "" && p.view.Real {
		p.fact("version", i18n.Raw(version), theme.Text)
	}

	m := p.view.Machines[path]
	for _, f := range [][2]i18n.Text{
		{
			"public", i18n.Raw(m.PublicAddress),
		}, {"runs as", m.Kind}, {"image", i18n.Raw(m.Image)}, {"memory", size(m.Memory)},
	} {
		if f[1] != "" {
			p.fact(f[0], f[1], theme.Text)
		}
	}

	for _, endpoint := range m.Endpoints {
		p.fact("published", i18n.Raw(endpoint), theme.Link)
	}

	for _, address := range p.view.Served(s.Path) {
		p.fact("serves", i18n.Raw(address), theme.Link)
	}
}

func size(bytes int64) i18n.Text {
	if bytes == 0 {
		return ""
	}
	return i18n.Textf("%.1f MiB", float64(bytes)/(1<<20))
}

// addImports adds the imports that the instance has received, followed by the missing imports.
func (p *Pane) imports(s manager.Status) {
	g := p.view.App.Graph
	c := g.Component(s.Component)
	if c == nil {
		return
	}

	needs := g.Imports(c)
	if len(needs) > 0 {
		p.head("[[heading]]Imports")
	}

	for _, i := range s.Imports {
		text := i18n.Textf("%s  %s", i18n.Textf("from %s", i.Path), values(i.Vars))
		p.facts = append(p.facts, fact{
			label: i18n.Raw(i.Prefix),
			value: text,
			role:  theme.Text,
			copy:  values(i.Vars),
			jump:  i.Path,
		})
	}

	for _, n := range present.MissingImports(needs, s) {
		text := present.MissingImport(n)
		role := theme.StateUnresolved
		if n.Optional {
			role = theme.Muted
		}
		p.facts = append(p.facts, fact{label: i18n.Raw(n.Prefix), value: text, role: role})
	}
}

// formatVariables formats variables without their prefix.
func values(vars []model.Variable) string {
	parts := make([]string, len(vars))
	for i, v := range vars {
		_, name := model.SplitName(v.Name)
		parts[i] = name + " = " + v.Value.Text
	}
	return strings.Join(parts, ", ")
}

func (p *Pane) exports(title i18n.Text, list []model.Variable) {
	if len(list) == 0 {
		return
	}

	p.head(title)

	for _, v := range list {
		text := i18n.Raw(v.Value.Text)
		role := theme.SynValue
		if text == "" {
			text = "not known yet"
			role = theme.Muted
		}
		p.facts = append(p.facts, fact{label: i18n.Raw(v.Name), value: text, role: role, copy: v.Value.Text})
	}
}

// written adds the facts about an instance that exists only in the files.
func (p *Pane) written() {
	i := model.Find(p.app.Instances, p.path)
	if i == nil {
		return
	}

	text := pane.NothingRuns
	if p.view != nil {
		text = "not applied yet; press F5 to apply your changes"
	}

	p.title(i.Component)
	p.facts = append(p.facts, fact{label: "state", value: text, role: theme.Muted})

	c := p.app.Graph.Component(i.Component)
	if c == nil {
		return
	}

	p.needs(c)
	p.exports("[[heading]]Exports", model.ResolvedExports(p.app.Graph, p.path, i, "", model.FinderOf(p.app.Instances)))
}

// needs adds the imports that the component declares.
func (p *Pane) needs(c *model.Component) {
	told := map[string]bool{}
	for _, n := range p.app.Graph.Imports(c) {
		if told[n.Prefix] {
			continue
		}

		if len(told) == 0 {
			p.head("[[heading]]Imports")
		}

		told[n.Prefix] = true
		var text i18n.Text = "required"
		if n.Optional {
			text = "optional"
		}

		p.facts = append(p.facts, fact{label: i18n.Raw(n.Prefix), value: text, role: theme.Text})
	}
}
