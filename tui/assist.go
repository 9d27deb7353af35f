package tui

import (
	"strings"

	"github.com/roboconf/workbench/editor/assist"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/page"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/problems"
)

// languageController provides the language features at the cursor: completion, rename, quick fixes and search.
type languageController struct {
	*shared
	files *fileController
	edits *editController

	problems    *problems.Pane
	fixes       pane.Fixes
	jumpHistory []source.Place // the places from which the user has jumped
	search      *searchDialog  // the last search in all files, or nil
}

func (lang *languageController) handleIntent(intent pane.Intent) bool {
	r, mine := intent.(pane.RenameObject)
	if mine {
		lang.renameSelected(r)
	}
	return mine
}

func (lang *languageController) reset() {
	lang.jumpHistory = nil
	lang.search = nil
}

// languageActions returns the actions for the name at the cursor.
func (lang *languageController) languageActions() []pane.Action {
	var noFileOff i18n.Text
	if lang.editor.Place().File == "" {
		noFileOff = "no file is open: ^O opens one"
	}

	notModelOff := noFileOff
	if noFileOff == "" && assist.Of(lang.editor.Place().File) == nil {
		notModelOff = "this file is not part of the model"
	}

	code := lang.currentProblemCode()
	explainOff := i18n.Text("")
	if code == "" {
		explainOff = "there is no problem here"
	}

	rename := newAction("text.rename", "f2", "Rename", noFileOff, lang.renameAtCursor)
	if lang.layout.focus == "files" {
		for _, a := range lang.panes["files"].Actions() {
			if a.ID == "files.rename" {
				rename.Off = a.Off
				rename.Do = a.Do
			}
		}
	}

	return []pane.Action{
		newAction("text.hover", "f9", "What is this?", notModelOff, lang.showHover),
		newAction("text.definition", "f12", "Definition", noFileOff, lang.goToDefinition),
		newAction("text.references", "shift+f12", "Where it is used", noFileOff, lang.goToReferences),
		rename,
		newAction("text.actions", "shift+f7", "Refactor here", noFileOff, lang.showRefactorings),
		newAction("text.format", "", "Format the file", notModelOff, lang.formatFile),
		newAction("text.explain", "shift+f9", "What does this problem mean?", explainOff, func() {
			lang.explainCode(code)
		}),
		newAction("text.back", "", "Jump back: to where you came from", lang.whyCannotJumpBack(), lang.jumpBack),
		newAction("text.take-back", "", "Undo everywhere: the last change in all files",
			lang.edits.whyCannotUndo(), lang.edits.undoLast),
	}
}

// showHover describes the word under the cursor.
func (lang *languageController) showHover() {
	at := lang.editor.Place()
	answer, ok := assist.Of(at.File).Hover(lang.querySnapshot(), at.File, at.Span.End)
	if !ok {
		lang.message = pane.ShowStatus{Text: "there is no information here"}
		return
	}

	lang.pushOverlay(overlay.NewPage("What is this?", markdownLines(answer.Markdown)))
}

// markdownLines converts Markdown to the lines of a page.
func markdownLines(markdown string) []overlay.Line {
	var lines []overlay.Line
	inCode := false
	for l := range strings.SplitSeq(strings.TrimSpace(markdown), "\n") {
		if strings.HasPrefix(l, "```") {
			inCode = !inCode
			continue
		}

		isBold := strings.HasPrefix(l, "**") && strings.HasSuffix(l, "**")
		heading := !inCode && (strings.HasPrefix(l, "#") || isBold)

		if !inCode {
			l = strings.NewReplacer("**", "", "`", "").Replace(strings.TrimLeft(l, "# "))
		} else {
			l = "    " + strings.ReplaceAll(l, "\t", "    ")
		}

		lines = append(lines, overlay.Line{Text: i18n.Raw(l), Heading: heading})
	}

	return lines
}

// goToDefinition jumps to the declaration of the name at the cursor, or lets the user choose between several.
func (lang *languageController) goToDefinition() {
	at := lang.editor.Place()
	lang.goToOrChoose("Where it is declared", assist.Definition(lang.querySnapshot(), at.File, at.Span.End),
		"the name under the cursor is declared nowhere")
}

// goToReferences shows where the name at the cursor is used.
func (lang *languageController) goToReferences() {
	at := lang.editor.Place()
	lang.goToOrChoose("Where it is used", assist.References(lang.querySnapshot(), at.File, at.Span.End, true),
		"the cursor is on no name")
}

// goToOrChoose jumps to the only spot, or lets the user choose among several. If there is none, it shows emptyMessage.
func (lang *languageController) goToOrChoose(title i18n.Text, spots []assist.Spot, emptyMessage i18n.Text) {
	switch len(spots) {
	case 0:
		lang.message = pane.ShowStatus{Text: emptyMessage, Problem: true}
	case 1:
		lang.jumpTo(spots[0])
	default:
		items := make([]overlay.Item, len(spots))
		for i, s := range spots {
			items[i] = lang.spotItem(s)
		}
		lang.pushOverlay(overlay.NewSearchList(title, items))
	}
}

// spotItem returns a list item that shows the line of a spot and jumps to it.
func (lang *languageController) spotItem(s assist.Spot) overlay.Item {
	item := overlay.Item{Title: i18n.Raw(s.File), Do: func() []pane.Intent {
		lang.jumpTo(s)
		return nil
	}}

	text, ok := lang.querySnapshot().Text(s.File)
	if s.Dir != "" || !ok {
		item.Detail = i18n.Raw(s.Dir)
		return item
	}

	lines := source.NewLines(text)
	line := lines.Line(s.Span.Start)
	item.Title = i18n.Textf("%s:%d", s.File, line)
	item.Detail = i18n.Raw(strings.TrimSpace(lines.Span(line).Of(text)))

	return item
}

// jumpTo opens a spot in the editor and remembers the current place.
func (lang *languageController) jumpTo(s assist.Spot) {
	if s.Dir != "" {
		lang.message = pane.ShowStatus{Text: i18n.Textf("it is in another application: %s/%s", s.Dir, s.File)}
		return
	}
	lang.rememberPlace()
	lang.files.openFile(pane.Open{File: s.File, Span: source.Span{Start: s.Span.Start, End: s.Span.Start}})
}

// rememberPlace adds the current place to the history for jumpBack, unless it is already the last entry.
func (lang *languageController) rememberPlace() {
	at := lang.editor.Place()
	isLastEntry := len(lang.jumpHistory) > 0 && lang.jumpHistory[len(lang.jumpHistory)-1] == at
	if at.File != "" && !isLastEntry {
		lang.jumpHistory = append(lang.jumpHistory, at)
	}
}

func (lang *languageController) whyCannotJumpBack() i18n.Text {
	if len(lang.jumpHistory) == 0 {
		return "there is no previous position"
	}
	return ""
}

// jumpBack returns to the place before the last jump.
func (lang *languageController) jumpBack() {
	last := lang.jumpHistory[len(lang.jumpHistory)-1]
	lang.jumpHistory = lang.jumpHistory[:len(lang.jumpHistory)-1]
	lang.files.openFile(pane.Open{File: last.File, Span: last.Span})
}

// renameAtCursor asks for a new name for the object at the cursor, and changes the name everywhere.
func (lang *languageController) renameAtCursor() { lang.renameAt(lang.editor.Place(), func(string) {}) }

// renameAt asks for a new name for the object at a place, and calls then after the change.
func (lang *languageController) renameAt(at source.Place, then func(to string)) {
	span, word, err := refactor.Renamable(lang.querySnapshot(), at.File, at.Span.End)
	if err != nil {
		lang.message = errorStatus(err)
		return
	}

	if word == "" {
		lang.message = pane.ShowStatus{Text: "there is no name to change under the cursor"}
		return
	}

	lang.dispatch(pane.Ask{
		Title: i18n.Textf("Rename %s", word),
		Hint:  "the new name, everywhere in the application",
		Text:  word,
		Then: func(to string) []pane.Intent {
			to = strings.TrimSpace(to)
			if to != "" && to != word {
				lang.applyRename(source.Place{File: at.File, Span: span}, word, to, func() { then(to) })
			}
			return nil
		},
	})
}

// applyRename renames the object at a place in the whole application. If recipes mention the old name, it asks whether
// to change them too.
func (lang *languageController) applyRename(at source.Place, oldName, newName string, then func()) {
	r, err := refactor.Rename(lang.querySnapshot(), at.File, at.Span.Start, newName)
	if err != nil {
		lang.message = errorStatus(err)
		return
	}

	title := i18n.Textf("%s is now called %s", oldName, newName)

	if len(r.Recipes) == 0 {
		lang.edits.applyChangeThen(title, r.Change, then)
		return
	}

	withRecipes := r.Change
	withRecipes.Edits = append(withRecipes.Edits[:len(withRecipes.Edits):len(withRecipes.Edits)], r.Recipes...)
	lang.dispatch(pane.Choose{
		Title: "Recipes mention it too",
		Lines: lang.describeEdits(r.Recipes),
		Options: []pane.Action{
			newAction("rename.all", "a", "Rename in the recipes as well", "", func() {
				lang.edits.applyChangeThen(title, withRecipes, then)
			}),
			newAction("rename.model", "m", "Rename in the model only", "", func() {
				lang.edits.applyChangeThen(title, r.Change, then)
			}),
		},
	})
}

// describeEdits returns the lines that the edits touch, so that the user can check them. A long list is cut after eight
// lines.
func (lang *languageController) describeEdits(edits []source.Edit) []i18n.Text {
	const limit = 8
	var out []i18n.Text
	for _, e := range edits {
		text, ok := lang.querySnapshot().Text(e.Place.File)
		if !ok {
			continue
		}

		lines := source.NewLines(text)
		n := lines.Line(e.Place.Span.Start)
		line := i18n.Textf("%s:%d  %s", e.Place.File, n, strings.TrimSpace(lines.Span(n).Of(text)))
		if len(out) == 0 || out[len(out)-1] != line { // a line with several edits is listed once
			out = append(out, line)
		}
	}

	if more := len(out) - limit; more > 1 {
		out = append(out[:limit], i18n.Textf("and %d lines more", more))
	}

	return out
}

// showRefactorings lists the possible changes at the cursor: quick fixes first, then refactorings.
func (lang *languageController) showRefactorings() {
	at := lang.editor.Place()
	var items []overlay.Item
	for _, a := range refactor.Actions(lang.querySnapshot(), at.File, at.Span) {
		title := i18n.Raw(a.Title.In(lang.cfg.Language))
		do := func() []pane.Intent {
			lang.edits.applyChange(title, a.Change)
			return nil
		}
		items = append(items, overlay.Item{Title: title, Detail: refactoringLabels[a.Kind], Do: do})
	}

	if items == nil {
		lang.message = pane.ShowStatus{
			Text: pane.FirstReason(lang.snap.Packaged(at.File), "there are no refactorings here"),
		}
		return
	}

	lang.pushOverlay(overlay.NewSearchList("Refactor here", items))
}

// refactoringLabels contains the label that the list shows for each kind of change.
var refactoringLabels = map[refactor.Kind]i18n.Text{
	refactor.QuickFix: "fix",
	refactor.FixFile:  "fix",
	refactor.FixAll:   "fix",
	refactor.Extract:  "extract",
	refactor.MoveTo:   "move",
	refactor.Insert:   "add",
	refactor.Rewrite:  "rewrite",
}

// formatFile formats the current file.
func (lang *languageController) formatFile() {
	file := lang.editor.Place().File
	text, ok := lang.querySnapshot().Text(file)
	if !ok {
		return
	}

	if reason := lang.snap.Packaged(file); reason != "" {
		lang.message = pane.ShowStatus{Text: reason, Problem: true}
		return
	}

	formatted := assist.Of(file).Format(text)
	if formatted == text {
		lang.message = pane.ShowStatus{Text: i18n.Textf("%s is already formatted", file)}
		return
	}

	lang.files.replaceText(file, text, formatted)
	lang.recordCommand("formatted a file", "fmt", "-w", lang.commandPath(file))
	lang.message = pane.ShowStatus{Text: "formatted; ^Z undoes it"}
}

// currentProblemCode returns the code of the current problem, or "" if there is none.
func (lang *languageController) currentProblemCode() diag.Code {
	if p := lang.currentProblem(); p != nil {
		return p.Code
	}
	return ""
}

// explainCode opens the explanation of a code, with a wrong and a right example.
func (lang *languageController) explainCode(code diag.Code) {
	p, ok := page.Of(code)
	if !ok {
		lang.message = pane.ShowStatus{Text: i18n.Textf("there is no explanation of %s", string(code))}
		return
	}

	lines := markdownLines(p.In(lang.cfg.Language))
	wrong, right := page.Headings(lang.cfg.Language)
	lines = append(lines, exampleLines(wrong, p.ShownWrong, p.Wrong)...)
	lines = append(lines, exampleLines(right, p.ShownRight, p.Right)...)
	lang.recordCommand("asked what a problem means", "explain", string(code))
	lang.pushOverlay(overlay.NewPage(i18n.Raw(string(code)), lines))
}

// exampleLines returns a heading followed by the contents of the shown files, or nil if no file is shown.
func exampleLines(title string, shown []string, files map[string]string) []overlay.Line {
	if len(shown) == 0 {
		return nil
	}

	lines := []overlay.Line{{}, {Text: i18n.Raw(title), Heading: true}}
	for _, name := range shown {
		lines = append(lines, overlay.Line{Text: i18n.Raw(name), Off: true})
		for l := range strings.SplitSeq(strings.TrimRight(page.Visible(files[name]), "\n"), "\n") {
			lines = append(lines, overlay.Line{Text: i18n.Raw("    " + strings.ReplaceAll(l, "\t", "    "))})
		}
	}

	return lines
}

// currentProblem returns the problem that F7 fixes. That is the selected problem if the list has the focus, and
// otherwise the first problem in the line of the cursor. It returns nil if there is none.
func (lang *languageController) currentProblem() *diag.Problem {
	if lang.layout.focus == "problems" {
		if p, ok := lang.problems.Chosen(); ok {
			return &p
		}
		return nil
	}

	at := lang.editor.Place()
	file := lang.snap.Result.Files[at.File]
	if file == nil {
		return nil
	}

	line := file.Lines.Line(at.Span.Start)
	for i, p := range lang.snap.Problems {
		if spot, r := p.Spot(); spot.File == at.File && r.Start.Line <= line && line <= r.End.Line {
			return &lang.snap.Problems[i]
		}
	}

	return nil
}

// nextProblem selects the next problem and shows its text.
func (lang *languageController) nextProblem() {
	p, ok := lang.problems.Step(1)
	if !ok {
		return
	}

	if p.Place.IsZero() {
		lang.focusPane("problems")
		return
	}

	at, _ := p.Spot()
	lang.rememberPlace()
	lang.files.openFile(pane.Open{File: at.File, Span: at.Span})
	lang.message = pane.ShowStatus{Text: i18n.Raw(p.Message(lang.cfg.Language))}
}

// renameSelected renames the selected box of the topology.
func (lang *languageController) renameSelected(r pane.RenameObject) {
	sel := pane.Selected(r)
	at := lang.declarationOf(sel)
	text, ok := lang.modelText(at.File)
	if !ok {
		lang.message = pane.ShowStatus{Text: "no file declares it", Problem: true}
		return
	}

	word := at.Span.Of(text)
	lang.renameAt(at, func(to string) {
		if sel.Type != "" {
			lang.setSelection(pane.Selected{Type: to})
			return
		}
		_, name, _ := strings.Cut(r.Instance[len(model.Parent(r.Instance)):], "/")
		// An instance that is declared with a count keeps the index at the end of its name.
		lang.setSelection(pane.Selected{Instance: model.Parent(r.Instance) + "/" + to + strings.TrimPrefix(name, word)})
	})
}
