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
type plainCommand struct {
	english, french        string
	arguments, description i18n.Text
	// actionID is the ID of the action that the command runs. If it is empty, run is called instead.
	actionID string
	run      func(p *Plain, rest string)
}

// plainCommands returns the commands, in the order of the help.
func plainCommands() []plainCommand {
	return []plainCommand{
		{
			english:     "help",
			french:      "aide",
			description: "list these commands",
			run:         func(p *Plain, _ string) { p.printHelp() },
		},
		{
			english:     "actions",
			french:      "actions",
			arguments:   "[LETTERS]",
			description: "list everything that can be done, by its name",
			run:         (*Plain).printActions,
		},
		{
			english:     "files",
			french:      "fichiers",
			description: "list the files",
			run:         func(p *Plain, _ string) { p.printFiles() },
		},
		{
			english:     "open",
			french:      "ouvrir",
			arguments:   "FILE[:LINE]",
			description: "read a file, from a line on",
			run:         (*Plain).printFile,
		},
		{
			english:     "line",
			french:      "ligne",
			arguments:   "NUMBER TEXT",
			description: "give a line of the open file another text",
			run:         (*Plain).replaceLine,
		},
		{english: "save", french: "enregistrer", description: "save everything", actionID: "app.save"},
		{
			english:     "problems",
			french:      "problèmes",
			description: "read what is wrong in the files",
			run:         func(p *Plain, _ string) { p.printPane("problems", "") },
		},
		{
			english:     "run",
			french:      "lancer",
			description: "run the application, or apply the difference",
			actionID:    "run.start",
		},
		{
			english:     "simulate",
			french:      "simuler",
			description: "run the application as a simulation",
			run:         (*Plain).simulate,
		},
		{english: "end", french: "terminer", description: "end the run, or cancel what lasts", actionID: "run.stop"},
		{
			english:     "status",
			french:      "état",
			description: "list the instances with their states",
			run:         func(p *Plain, _ string) { p.printStatus() },
		},
		{
			english:     "about",
			french:      "sur",
			arguments:   "PATH",
			description: "read what is known of an instance",
			run:         (*Plain).printInstance,
		},
		{
			english:     "why",
			french:      "pourquoi",
			arguments:   "PATH",
			description: "say why an instance is as it is",
			actionID:    "instances.why",
		},
		{
			english:     "start",
			french:      "démarrer",
			arguments:   "PATH",
			description: "start an instance",
			actionID:    "instances.start",
		},
		{
			english:     "stop",
			french:      "arrêter",
			arguments:   "PATH",
			description: "stop an instance",
			actionID:    "instances.stop",
		},
		{
			english:     "restart",
			french:      "redémarrer",
			arguments:   "PATH",
			description: "stop an instance, then start it again",
			actionID:    "instances.restart",
		},
		{
			english:     "deploy",
			french:      "déployer",
			arguments:   "PATH",
			description: "deploy and start everything below",
			actionID:    "instances.deploy",
		},
		{
			english:     "undeploy",
			french:      "retirer",
			arguments:   "PATH",
			description: "undeploy an instance",
			actionID:    "instances.undeploy",
		},
		{
			english:     "break",
			french:      "casser",
			arguments:   "PATH [KEY]",
			description: "break or heal the machine of an instance",
			actionID:    "instances.break",
		},
		{
			english:     "events",
			french:      "événements",
			arguments:   "[FILTER]",
			description: "read what happened in the run",
			run:         func(p *Plain, rest string) { p.printPane("timeline", rest) },
		},
		{
			english:     "logs",
			french:      "journaux",
			arguments:   "[FILTER]",
			description: "read what recipes and agents printed",
			run:         func(p *Plain, rest string) { p.printPane("logs", rest) },
		},
		{
			english:     "read",
			french:      "lire",
			arguments:   "PANE",
			description: "read any pane",
			run:         func(p *Plain, rest string) { p.printPane(rest, "") },
		},
		{
			english:     "exercise",
			french:      "exercice",
			description: "read the exercise, and what is still to be done",
			run:         func(p *Plain, _ string) { p.printPane("exercise", "") },
		},
		{english: "quit", french: "quitter", description: "end", actionID: "app.quit"},
	}
}

// runCommand executes an input line. The line starts with a command in either language, or with the ID or the key of an
// action.
func (p *Plain) runCommand(line string) {
	word, rest, _ := strings.Cut(line, " ")
	rest = strings.TrimSpace(rest)

	known := make([]string, 0, 100)
	for _, w := range plainCommands() {
		known = append(known, p.commandName(w))

		switch {
		case !strings.EqualFold(word, w.english) &&
			overlay.NormalizeForSearch(word) != overlay.NormalizeForSearch(w.french):
			// The line names another command.
		case w.run != nil:
			w.run(p, rest)
			return
		default:
			p.runAction(p.actionByID(w.actionID), rest)
			return
		}
	}

	for _, a := range p.allActions() {
		known = append(known, a.ID)
		isKey := strings.EqualFold(word, a.Key) || strings.EqualFold(word, overlay.KeyName(a.Key).String())
		if a.ID == word || (isKey && len(a.Key) > 1) { // single letters are not accepted as keys
			p.runAction(a, rest)
			return
		}
	}

	if names := near.Names(word, known); len(names) > 0 {
		p.printf("No command is called %s; did you mean %s?", word, strings.Join(names, ", "))
		return
	}

	p.printf("Unknown command %s; type help.", word)
}

// simulate starts a simulation, or continues the open one.
func (p *Plain) simulate(string) {
	id := "run.simulate"
	if p.model.runs.kind() == live.Simulation {
		id = "run.start"
	}
	p.runAction(p.actionByID(id), "")
}

// commandName returns the name of a command in the user's language. Names in both languages are accepted.
func (p *Plain) commandName(w plainCommand) string {
	if p.model.cfg.Language == diag.French {
		return w.french
	}
	return w.english
}

// allActions returns the global actions, then those of all panes.
func (p *Plain) allActions() []pane.Action {
	actions := p.model.globalActions()
	for _, id := range paneOrder {
		if pn := p.model.panes[id]; pn != nil {
			actions = append(actions, pn.Actions()...)
		}
	}
	return actions
}

// actionByID returns the action with the given ID, or a disabled placeholder if there is none.
func (p *Plain) actionByID(id string) pane.Action {
	for _, a := range p.allActions() {
		if a.ID == id {
			return a
		}
	}
	return pane.Action{ID: id, Title: i18n.Raw(id), Off: "this is not possible here"}
}

// runAction runs an action, or prints why it is disabled. If args starts with an instance or a service that the action
// applies to, that is selected first. The remaining text answers the question that the action opens.
func (p *Plain) runAction(a pane.Action, args string) {
	first, more, _ := strings.Cut(args, " ")
	takesInstance := strings.HasPrefix(a.ID, "instances.") || a.ID == "run.why"
	if first != "" && takesInstance {
		if !p.selectInstance(first) {
			return
		}
		args = strings.TrimSpace(more)
		a = p.actionByID(a.ID)
	} else if first != "" && strings.HasPrefix(a.ID, "topology.") {
		var known bool
		args, known = p.selectServiceArg(a.ID, args)
		if !known {
			return
		}
		a = p.actionByID(a.ID)
	}

	if a.Off != "" {
		p.printf("%s: %s", a.Title, a.Off)
		return
	}

	p.pendingAnswer = args
	p.model.dispatchAll(a.Do())

	if id, focus := strings.CutPrefix(a.ID, "focus."); focus {
		p.printPane(id, "")
	}
}

// selectInstance selects the instance with the given path, or whose path ends with it. Unless exactly one instance
// matches, it prints an error and returns false.
func (p *Plain) selectInstance(path string) bool {
	var found []string
	for _, candidate := range p.instancePaths() {
		if candidate == path {
			found = []string{candidate}
			break
		}

		if strings.HasSuffix(candidate, "/"+strings.TrimPrefix(path, "/")) {
			found = append(found, candidate)
		}
	}

	switch len(found) {
	case 0:
		p.printf("Unknown instance %s; type status.", path)
	case 1:
		p.model.tree.ShowMachines(true) // a path never stands for its whole service
		p.model.setSelection(pane.Selected{Instance: found[0]})
	default:
		p.printf("Several instances match: %s", strings.Join(found, ", "))
	}

	return len(found) == 1
}

// instancePaths returns the paths of the instances in the files, followed by the instances that exist only in the run.
func (p *Plain) instancePaths() []string {
	var all []string
	for path := range model.Walk(p.model.snap.Result.App.Instances) {
		all = append(all, path)
	}

	if p.model.runs.run != nil {
		for _, s := range p.model.runs.run.View().Statuses {
			if !slices.Contains(all, s.Path) {
				all = append(all, s.Path)
			}
		}
	}

	return all
}

func (p *Plain) printHelp() {
	for _, w := range plainCommands() {
		p.printPair(strings.TrimSpace(p.commandName(w)+" "+p.theme.Translate(w.arguments)),
			p.theme.Translate(w.description))
	}
	p.printf("The name of an action, or its key, does it too: run.faster, F8. The end of a path is enough.")
}

// printActions lists the actions whose ID or title contains filter.
func (p *Plain) printActions(filter string) {
	for _, a := range p.allActions() {
		title := p.theme.Translate(a.Title)
		if !strings.Contains(overlay.NormalizeForSearch(a.ID+" "+title), overlay.NormalizeForSearch(filter)) {
			continue
		}

		if a.Off != "" {
			title += " (" + p.theme.Translate(a.Off) + ")"
		}

		p.printPair(a.ID, title)
	}
}

// printFiles lists the files, and says which are unsaved or have problems.
func (p *Plain) printFiles() {
	problems := map[string]int{}
	for _, pr := range p.model.snap.Problems {
		problems[pr.Place.File]++
	}

	for _, name := range p.model.snap.Files() {
		line := i18n.Raw(name)
		if p.model.snap.Dirty[name] {
			line = i18n.Join("  ", line, "not saved")
		}

		if n := problems[name]; n > 0 {
			line = i18n.Join("  ", line, i18n.Plural(n, "%d problem", "%d problems"))
		}

		p.printf(line)
	}
}

// linesPerPage is the number of lines of a file that are printed at once.
const linesPerPage = 20

// printFile opens the file that args names as FILE[:LINE], and prints it from that line on. Without a name, it
// continues with the open file.
func (p *Plain) printFile(args string) {
	name, number, _ := strings.Cut(args, ":")
	from := 1
	if number != "" {
		if _, err := fmt.Sscan(number, &from); err != nil || from < 1 {
			p.printf("%s is no line: give a number.", number)
			return
		}
	}

	if name == "" {
		name = p.model.editor.Place().File
	}

	doc, err := p.model.ws.Read(name)
	if err != nil {
		p.printf(i18n.FromError(err))
		return
	}

	at := source.NewLines(doc.Text).Offset(source.Position{Line: from, Column: 1})
	p.model.files.openFile(pane.Open{File: name, Span: source.Span{Start: at, End: at}})

	if doc.ReadOnly != "" {
		p.printf(doc.ReadOnly)
	}

	lines := strings.Split(strings.TrimSuffix(doc.Text, "\n"), "\n")
	to := min(len(lines), from-1+linesPerPage)
	for i := from - 1; i < to; i++ {
		p.out = append(p.out, fmt.Sprintf("%d  %s", i+1, lines[i]))
	}

	if to < len(lines) {
		p.printf("There is more: open %s:%d", name, to+1)
	}
}

// replaceLine replaces a line of the open file. args is the line number followed by the new text. The action
// editor.undo reverts the change.
func (p *Plain) replaceLine(args string) {
	number, text, _ := strings.Cut(args, " ")
	file := p.model.editor.Place().File
	n := 0

	doc, err := p.model.ws.Read(file)
	if err != nil {
		p.printf(i18n.FromError(err))
		return
	}

	if doc.ReadOnly != "" {
		p.printf(doc.ReadOnly)
		return
	}

	lines := strings.Split(doc.Text, "\n")
	if _, err := fmt.Sscan(number, &n); err != nil || n < 1 || n > len(lines) {
		p.printf("Give the number of a line of %s, from 1 to %d, then its text.", file, len(lines))
		return
	}

	if oldLine := lines[n-1]; text == strings.TrimLeft(text, " \t") {
		text = oldLine[:len(oldLine)-len(strings.TrimLeft(oldLine, " \t"))] + text // keep the indentation
	}

	lines[n-1] = text
	newText := strings.Join(lines, "\n")
	p.model.files.replaceText(file, doc.Text, newText)

	at := source.NewLines(newText).Offset(source.Position{Line: n, Column: 1})
	p.model.files.openFile(pane.Open{File: file, Span: source.Span{Start: at, End: at}})
	p.printf("%s: %s; editor.undo takes it back",
		file, i18n.Plural(len(p.model.snap.Problems), "%d problem", "%d problems"))
}

// printStatus lists the instances with their states, followed by the state of a rollout.
func (p *Plain) printStatus() {
	if p.model.runs.run == nil {
		p.printf(pane.NothingRuns)
		p.out = append(p.out, p.instancePaths()...)
		return
	}

	v := p.model.runs.run.View()
	present := v.Present()
	for _, s := range v.Statuses {
		line := pane.InstanceStyle(p.theme, s).Word
		if tag, _ := pane.RolloutTag(p.theme, s); tag != "" {
			line += ", " + tag
		}

		if reason := pane.Reason(p.theme, present, s); reason != "" {
			line += ", " + reason
		}

		p.printPair(s.Path, line)
	}

	if v.Rollout.HasSteps() {
		line, _ := pane.RolloutLine(p.theme, v)
		p.print(line)
	}
}

// printInstance prints the inspector for an instance, or for the current selection if path is empty.
func (p *Plain) printInstance(path string) {
	if path == "" || p.selectInstance(path) {
		p.printPane("inspector", "")
	}
}

// printPane prints the contents of a pane, after applying a filter if there is one. The pane is drawn without symbols,
// and so wide that nothing is cut.
func (p *Plain) printPane(id, filter string) {
	pn := p.model.panes[id]
	if pn == nil {
		p.printf("No pane is called %s: there are %s", id, strings.Join(paneOrder, ", "))
		return
	}

	if filter != "" {
		if _, ok := pane.Press(pn.Actions(), "/"); ok {
			pn.Update(tea.PasteMsg{Content: filter})
			pane.Press(pn.Actions(), "enter")
			defer pane.Press(pn.Actions(), "esc")
		}
	}

	if spoken, ok := pn.(interface{ Spoken() []i18n.Text }); ok {
		for _, line := range spoken.Spoken() {
			p.printf(line)
		}
		return
	}

	g := cell.New(400, 200)
	pn.Draw(g, pane.Frame{Theme: p.theme})
	p.out = append(p.out, overlay.Lines(g)...)
}
