package tui

import (
	"fmt"
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// plainCommand is a command of the plain mode. Most commands are short names for actions.
type plainWord struct {
	word, french string
	takes, about i18n.Text
	// actionID is the ID of the action that the command runs. If it is empty, run is called instead.
	action string
	do     func(p *Plain, rest string)
}

// plainWords returns the commands, in the order of the help.
func plainWords() []plainWord {
	return []plainWord{
		{word: "help", french: "aide", about: "list these commands", do: func(p *Plain, _ string) { p.help() }},
		{
			word:   "actions",
			french: "actions",
			takes:  "[LETTERS]",
			about:  "list everything that can be done, by its name",
			do:     (*Plain).actions,
		},
		{word: "files", french: "fichiers", about: "list the files", do: func(p *Plain, _ string) { p.files() }},
		{word: "open", french: "ouvrir", takes: "FILE[:LINE]", about: "read a file, from a line on", do: (*Plain).open},
		{
			word:   "line",
			french: "ligne",
			takes:  "NUMBER TEXT",
			about:  "give a line of the open file another text",
			do:     (*Plain).line,
		},
		{word: "save", french: "enregistrer", about: "save everything", action: "app.save"},
		{
			word:   "problems",
			french: "problèmes",
			about:  "read what is wrong in the files",
			do:     func(p *Plain, _ string) { p.pane("problems", "") },
		},
		{word: "run", french: "lancer", about: "run the application, or apply the difference", action: "run.start"},
		{word: "simulate", french: "simuler", about: "run the application as a simulation", do: (*Plain).simulate},
		{word: "end", french: "terminer", about: "end the run, or cancel what lasts", action: "run.stop"},
		{
			word:   "status",
			french: "état",
			about:  "list the instances with their states",
			do:     func(p *Plain, _ string) { p.status() },
		},
		{word: "about", french: "sur", takes: "PATH", about: "read what is known of an instance", do: (*Plain).about},
		{
			word:   "why",
			french: "pourquoi",
			takes:  "PATH",
			about:  "say why an instance is as it is",
			action: "instances.why",
		},
		{word: "start", french: "démarrer", takes: "PATH", about: "start an instance", action: "instances.start"},
		{word: "stop", french: "arrêter", takes: "PATH", about: "stop an instance", action: "instances.stop"},
		{
			word:   "restart",
			french: "redémarrer",
			takes:  "PATH",
			about:  "stop an instance, then start it again",
			action: "instances.restart",
		},
		{
			word:   "deploy",
			french: "déployer",
			takes:  "PATH",
			about:  "deploy and start everything below",
			action: "instances.deploy",
		},
		{
			word:   "undeploy",
			french: "retirer",
			takes:  "PATH",
			about:  "undeploy an instance",
			action: "instances.undeploy",
		},
		{
			word:   "break",
			french: "casser",
			takes:  "PATH [KEY]",
			about:  "break or heal the machine of an instance",
			action: "instances.break",
		},
		{
			word:   "events",
			french: "événements",
			takes:  "[FILTER]",
			about:  "read what happened in the run",
			do:     func(p *Plain, rest string) { p.pane("timeline", rest) },
		},
		{
			word:   "logs",
			french: "journaux",
			takes:  "[FILTER]",
			about:  "read what recipes and agents printed",
			do:     func(p *Plain, rest string) { p.pane("logs", rest) },
		},
		{
			word:   "read",
			french: "lire",
			takes:  "PANE",
			about:  "read any pane",
			do:     func(p *Plain, rest string) { p.pane(rest, "") },
		},
		{
			word:   "exercise",
			french: "exercice",
			about:  "read the exercise, and what is still to be done",
			do:     func(p *Plain, _ string) { p.pane("exercise", "") },
		},
		{word: "quit", french: "quitter", about: "end", action: "app.quit"},
	}
}

// runCommand executes an input line. The line starts with a command in either language, or with the ID or the key of an
// action.
func (p *Plain) command(line string) {
	word, rest, _ := strings.Cut(line, " ")
	rest = strings.TrimSpace(rest)

	known := make([]string, 0, 100)
	for _, w := range plainWords() {
		known = append(known, p.word(w))

		switch {
		case !strings.EqualFold(word, w.word) && overlay.Bare(word) != overlay.Bare(w.french):
			// The line names another command.
		case w.do != nil:
			w.do(p, rest)
			return
		default:
			p.act(p.action(w.action), rest)
			return
		}
	}

	for _, a := range p.all() {
		known = append(known, a.ID)
		isKey := strings.EqualFold(word, a.Key) || strings.EqualFold(word, overlay.KeyName(a.Key).String())
		if a.ID == word || (isKey && len(a.Key) > 1) { // single letters are not accepted as keys
			p.act(a, rest)
			return
		}
	}

	if names := near.Names(word, known); len(names) > 0 {
		p.report("No command is called %s; did you mean %s?", word, strings.Join(names, ", "))
		return
	}

	p.report("Unknown command %s; type help.", word)
}

// simulate starts a simulation, or continues the open one.
func (p *Plain) simulate(string) {
	id := "run.simulate"
	if p.m.runs.kind() == live.Simulation {
		id = "run.start"
	}
	p.act(p.action(id), "")
}

// word returns the name of a command in the user's language. Names in both languages are accepted.
func (p *Plain) word(w plainWord) string {
	if p.m.cfg.Language == diag.French {
		return w.french
	}
	return w.word
}

// all returns the global actions, then those of all panes.
func (p *Plain) all() []pane.Action {
	actions := p.m.globals()
	for _, id := range paneOrder {
		if pn := p.m.panes[id]; pn != nil {
			actions = append(actions, pn.Actions()...)
		}
	}
	return actions
}

// actionByID returns the action with the given ID, or a disabled placeholder if there is none.
func (p *Plain) action(id string) pane.Action {
	for _, a := range p.all() {
		if a.ID == id {
			return a
		}
	}
	return pane.Action{ID: id, Title: i18n.Raw(id), Off: "this is not possible here"}
}

// runAction runs an action, or prints why it is disabled. If args starts with an instance or a service that the action
// applies to, that is selected first. The remaining text answers the question that the action opens.
func (p *Plain) act(a pane.Action, rest string) {
	first, more, _ := strings.Cut(rest, " ")
	takesInstance := strings.HasPrefix(a.ID, "instances.") || a.ID == "run.why"
	if first != "" && takesInstance {
		if !p.selects(first) {
			return
		}
		rest = strings.TrimSpace(more)
		a = p.action(a.ID)
	} else if first != "" && strings.HasPrefix(a.ID, "topology.") {
		var known bool
		rest, known = p.selectsService(a.ID, rest)
		if !known {
			return
		}
		a = p.action(a.ID)
	}

	if a.Off != "" {
		p.report("%s: %s", a.Title, a.Off)
		return
	}

	p.rest = rest
	p.m.doAll(a.Do())

	if id, focus := strings.CutPrefix(a.ID, "focus."); focus {
		p.pane(id, "")
	}
}

// selectInstance selects the instance with the given path, or whose path ends with it. Unless exactly one instance
// matches, it prints an error and returns false.
func (p *Plain) selects(path string) bool {
	var found []string
	for _, in := range p.paths() {
		if in == path {
			found = []string{in}
			break
		}

		if strings.HasSuffix(in, "/"+strings.TrimPrefix(path, "/")) {
			found = append(found, in)
		}
	}

	switch len(found) {
	case 0:
		p.report("Unknown instance %s; type status.", path)
	case 1:
		p.m.tree.ShowMachines(true) // a path never stands for its whole service
		p.m.selects(pane.Selected{Instance: found[0]})
	default:
		p.report("Several instances match: %s", strings.Join(found, ", "))
	}

	return len(found) == 1
}

// instancePaths returns the paths of the instances in the files, followed by the instances that exist only in the run.
func (p *Plain) paths() []string {
	var all []string
	for path := range model.Walk(p.m.snap.Result.App.Instances) {
		all = append(all, path)
	}

	if p.m.runs.run != nil {
		for _, s := range p.m.runs.run.View().Statuses {
			if !slices.Contains(all, s.Path) {
				all = append(all, s.Path)
			}
		}
	}

	return all
}

func (p *Plain) help() {
	for _, w := range plainWords() {
		p.pair(strings.TrimSpace(p.word(w)+" "+p.theme.Translate(w.takes)), p.theme.Translate(w.about))
	}
	p.report("The name of an action, or its key, does it too: run.faster, F8. The end of a path is enough.")
}

// printActions lists the actions whose ID or title contains filter.
func (p *Plain) actions(letters string) {
	for _, a := range p.all() {
		title := p.theme.Translate(a.Title)
		if !strings.Contains(overlay.Bare(a.ID+" "+title), overlay.Bare(letters)) {
			continue
		}

		if a.Off != "" {
			title += " (" + p.theme.Translate(a.Off) + ")"
		}

		p.pair(a.ID, title)
	}
}

// printFiles lists the files, and says which are unsaved or have problems.
func (p *Plain) files() {
	problems := map[string]int{}
	for _, pr := range p.m.snap.Problems {
		problems[pr.Place.File]++
	}

	for _, name := range p.m.snap.Files() {
		line := i18n.Raw(name)
		if p.m.snap.Dirty[name] {
			line = i18n.Join("  ", line, "not saved")
		}

		if n := problems[name]; n > 0 {
			line = i18n.Join("  ", line, i18n.Plural(n, "%d problem", "%d problems"))
		}

		p.report(line)
	}
}

// linesPerPage is the number of lines of a file that are printed at once.
const portion = 20

// printFile opens the file that args names as FILE[:LINE], and prints it from that line on. Without a name, it
// continues with the open file.
func (p *Plain) open(rest string) {
	name, number, _ := strings.Cut(rest, ":")
	from := 1
	if number != "" {
		if _, err := fmt.Sscan(number, &from); err != nil || from < 1 {
			p.report("%s is no line: give a number.", number)
			return
		}
	}

	if name == "" {
		name = p.m.editor.Place().File
	}

	doc, err := p.m.ws.Read(name)
	if err != nil {
		p.report(i18n.FromError(err))
		return
	}

	at := source.NewLines(doc.Text).Offset(source.Position{Line: from, Column: 1})
	p.m.texts.openFile(pane.Open{File: name, Span: source.Span{Start: at, End: at}})

	if doc.ReadOnly != "" {
		p.report(doc.ReadOnly)
	}

	lines := strings.Split(strings.TrimSuffix(doc.Text, "\n"), "\n")
	to := min(len(lines), from-1+portion)
	for i := from - 1; i < to; i++ {
		p.out = append(p.out, fmt.Sprintf("%d  %s", i+1, lines[i]))
	}

	if to < len(lines) {
		p.report("There is more: open %s:%d", name, to+1)
	}
}

// replaceLine replaces a line of the open file. args is the line number followed by the new text. The action
// editor.undo reverts the change.
func (p *Plain) line(rest string) {
	number, text, _ := strings.Cut(rest, " ")
	file := p.m.editor.Place().File
	n := 0

	doc, err := p.m.ws.Read(file)
	if err != nil {
		p.report(i18n.FromError(err))
		return
	}

	if doc.ReadOnly != "" {
		p.report(doc.ReadOnly)
		return
	}

	lines := strings.Split(doc.Text, "\n")
	if _, err := fmt.Sscan(number, &n); err != nil || n < 1 || n > len(lines) {
		p.report("Give the number of a line of %s, from 1 to %d, then its text.", file, len(lines))
		return
	}

	if was := lines[n-1]; text == strings.TrimLeft(text, " \t") {
		text = was[:len(was)-len(strings.TrimLeft(was, " \t"))] + text // keep the indentation
	}

	lines[n-1] = text
	now := strings.Join(lines, "\n")
	p.m.texts.replace(file, doc.Text, now)

	at := source.NewLines(now).Offset(source.Position{Line: n, Column: 1})
	p.m.texts.openFile(pane.Open{File: file, Span: source.Span{Start: at, End: at}})
	p.report("%s: %s; editor.undo takes it back",
		file, i18n.Plural(len(p.m.snap.Problems), "%d problem", "%d problems"))
}

// printStatus lists the instances with their states, followed by the state of a rollout.
func (p *Plain) status() {
	if p.m.runs.run == nil {
		p.report(pane.NothingRuns)
		p.out = append(p.out, p.paths()...)
		return
	}

	v := p.m.runs.run.View()
	present := v.Present()
	for _, s := range v.Statuses {
		line := pane.InstanceStyle(p.theme, s).Word
		if tag, _ := pane.RolloutTag(p.theme, s); tag != "" {
			line += ", " + tag
		}

		if reason := pane.Reason(p.theme, present, s); reason != "" {
			line += ", " + reason
		}

		p.pair(s.Path, line)
	}

	if v.Rollout.HasSteps() {
		line, _ := pane.RolloutLine(p.theme, v)
		p.print(line)
	}
}

// printInstance prints the inspector for an instance, or for the current selection if path is empty.
func (p *Plain) about(path string) {
	if path == "" || p.selects(path) {
		p.pane("inspector", "")
	}
}

// printPane prints the contents of a pane, after applying a filter if there is one. The pane is drawn without symbols,
// and so wide that nothing is cut.
func (p *Plain) pane(id, filter string) {
	pn := p.m.panes[id]
	if pn == nil {
		p.report("No pane is called %s: there are %s", id, strings.Join(paneOrder, ", "))
		return
	}

	if filter != "" {
		if _, ok := pane.Press(pn.Actions(), "/"); ok {
			pn.Update(tea.PasteMsg{Content: filter})
			pane.Press(pn.Actions(), "enter")
			defer pane.Press(pn.Actions(), "esc")
		}
	}

	if told, speaks := pn.(interface{ Spoken() []i18n.Text }); speaks {
		for _, line := range told.Spoken() {
			p.report(line)
		}
		return
	}

	g := cell.New(400, 200)
	pn.Draw(g, pane.Frame{Theme: p.theme})
	p.out = append(p.out, overlay.Lines(g)...)
}
