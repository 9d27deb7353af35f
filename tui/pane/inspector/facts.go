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
		p.addRunningFacts(s)
	case p.app != nil:
		p.addDeclaredFacts()
	}

	p.layoutRows(p.width)
}

// addTitle adds the heading, which shows the path of the instance and its component.
func (p *Pane) addTitle(component string) {
	p.facts = append(p.facts, fact{
		label:    i18n.Raw(p.path),
		value:    i18n.Raw(component),
		role:     theme.SynType,
		heading:  true,
		copyText: p.path,
	})
}

func (p *Pane) addHeading(name i18n.Text) {
	p.facts = append(p.facts, fact{label: name, heading: true})
}

func (p *Pane) addFact(name, text i18n.Text, r theme.Role) {
	p.facts = append(p.facts, fact{label: name, value: text, role: r, copyText: text.String()})
}

// addRunningFacts adds the facts about an instance of the run.
func (p *Pane) addRunningFacts(s manager.Status) {
	p.addTitle(s.Component)
	style := pane.InstanceStyle(theme.Plain(), s)
	p.facts = append(p.facts, fact{label: "state", value: explain.Word(s), role: style.Role, isState: true})
	p.addFaults(p.view.MachineOf(p.path))
	p.addRolloutFacts(s)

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
		p.facts = append(p.facts, fact{label: name, value: line.Words, role: role, long: true, failedPath: line.Failed})
		name = ""
	}

	if !s.State.Waits() { // a waiting instance has no process, and its imports matter more
		p.addUsage(s)
	}

	p.addImports(s)
	p.addExports(present.ExportsTitle(s), p.view.Exports(p.path))
	p.addMachineFacts(s)
}

// addRolloutFacts adds the part that the instance plays in a rollout.
func (p *Pane) addRolloutFacts(s manager.Status) {
	switch _, role := pane.RolloutTag(nil, s); s.Age {
	case rollout.Old:
		p.addFact("rollout", "old version", role)
	case rollout.New:
		p.addFact("rollout", "new version", role)
	}

	if s.Weight != nil {
		p.addFact("weight", i18n.Raw(strconv.Itoa(*s.Weight)), theme.Text)
	}

	if machine, _ := p.view.Status(p.view.MachineOf(s.Path)); machine.Surge {
		p.addFact("surge", "temporary replica", theme.Link)
	}
}

// addFaults adds the faults that the user has injected into a machine. They come first, because they affect everything
// on the machine.
func (p *Pane) addFaults(machine string) {
	for _, f := range p.view.Faults {
		if f.About(machine) {
			text := i18n.Textf("%s (injected fault); end it with %s", fault.LineWords(f.Text), f.Ends)
			p.facts = append(p.facts, fact{
				label:    "fault",
				value:    text,
				role:     theme.Warning,
				copyText: f.Ends,
				long:     true,
			})
		}
	}
}

// addMachineFacts adds the facts about the machine of the instance.
func (p *Pane) addMachineFacts(s manager.Status) {
	path := p.view.MachineOf(p.path)
	at, there := p.view.Status(path)
	if !there {
		return
	}

	p.addHeading("Machine")

	if path != s.Path {
		p.facts = append(p.facts, fact{
			label:    "runs on",
			value:    i18n.Raw(path),
			role:     theme.SynName,
			copyText: path,
			jumpPath: path,
		})
	}

	if at.Address != "" {
		p.addFact("address", i18n.Raw(at.Address), theme.Text)
	}

	if version := s.Version.Short(); version != "" && p.view.Real {
		p.addFact("version", i18n.Raw(version), theme.Text)
	}

	m := p.view.Machines[path]
	for _, f := range [][2]i18n.Text{
		{"public", i18n.Raw(m.PublicAddress)},
		{"runs as", m.Kind},
		{"image", i18n.Raw(m.Image)},
		{"memory", formatMiB(m.Memory)},
	} {
		if f[1] != "" {
			p.addFact(f[0], f[1], theme.Text)
		}
	}

	for _, endpoint := range m.Endpoints {
		p.addFact("published", i18n.Raw(endpoint), theme.Link)
	}

	for _, address := range p.view.Served(s.Path) {
		p.addFact("serves", i18n.Raw(address), theme.Link)
	}
}

func formatMiB(bytes int64) i18n.Text {
	if bytes == 0 {
		return ""
	}
	return i18n.Textf("%.1f MiB", float64(bytes)/(1<<20))
}

// addImports adds the imports that the instance has received, followed by the missing imports.
func (p *Pane) addImports(s manager.Status) {
	g := p.view.App.Graph
	c := g.Component(s.Component)
	if c == nil {
		return
	}

	needs := g.Imports(c)
	if len(needs) > 0 {
		p.addHeading("[[heading]]Imports")
	}

	for _, i := range s.Imports {
		text := i18n.Textf("%s  %s", i18n.Textf("from %s", i.Path), formatVariables(i.Vars))
		p.facts = append(p.facts, fact{
			label:    i18n.Raw(i.Prefix),
			value:    text,
			role:     theme.Text,
			copyText: formatVariables(i.Vars),
			jumpPath: i.Path,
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
func formatVariables(vars []model.Variable) string {
	parts := make([]string, len(vars))
	for i, v := range vars {
		_, name := model.SplitName(v.Name)
		parts[i] = name + " = " + v.Value.Text
	}
	return strings.Join(parts, ", ")
}

func (p *Pane) addExports(title i18n.Text, list []model.Variable) {
	if len(list) == 0 {
		return
	}

	p.addHeading(title)

	for _, v := range list {
		text := i18n.Raw(v.Value.Text)
		role := theme.SynValue
		if text == "" {
			text = "not known yet"
			role = theme.Muted
		}
		p.facts = append(p.facts, fact{label: i18n.Raw(v.Name), value: text, role: role, copyText: v.Value.Text})
	}
}

// addDeclaredFacts adds the facts about an instance that exists only in the files.
func (p *Pane) addDeclaredFacts() {
	i := model.Find(p.app.Instances, p.path)
	if i == nil {
		return
	}

	text := pane.NothingRuns
	if p.view != nil {
		text = "not applied yet; press F5 to apply your changes"
	}

	p.addTitle(i.Component)
	p.facts = append(p.facts, fact{label: "state", value: text, role: theme.Muted})

	c := p.app.Graph.Component(i.Component)
	if c == nil {
		return
	}

	p.addDeclaredImports(c)
	p.addExports("[[heading]]Exports",
		model.ResolvedExports(p.app.Graph, p.path, i, "", model.FinderOf(p.app.Instances)))
}

// addDeclaredImports adds the imports that the component declares.
func (p *Pane) addDeclaredImports(c *model.Component) {
	told := map[string]bool{}
	for _, n := range p.app.Graph.Imports(c) {
		if told[n.Prefix] {
			continue
		}

		if len(told) == 0 {
			p.addHeading("[[heading]]Imports")
		}

		told[n.Prefix] = true
		var text i18n.Text = "required"
		if n.Optional {
			text = "optional"
		}

		p.facts = append(p.facts, fact{label: i18n.Raw(n.Prefix), value: text, role: theme.Text})
	}
}
