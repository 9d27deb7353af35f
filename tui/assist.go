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
type language struct {
	*shared
	texts *texts
	edits *edits

	problems *problems.Pane
	fixes    pane.Fixes
	trail    []source.Place // the places from which the user has jumped
	search   *search        // the last search in all files, or nil
}

func (lang *language) carryOut(intent pane.Intent) bool {
	r, mine := intent.(pane.Renames)
	if mine {
		lang.renameSelected(r)
	}
	return mine
}

func (lang *language) forget() {
	lang.trail = nil
	lang.search = nil
}

// languageActions returns the actions for the name at the cursor.
func (lang *language) languageActions() []pane.Action {
	var none i18n.Text
	if lang.editor.Place().File == "" {
		none = "no file is open: ^O opens one"
	}

	foreign := none
	if none == "" && assist.Of(lang.editor.Place().File) == nil {
		foreign = "this file is not part of the model"
	}

	code := lang.codeHere()
	unknown := i18n.Text("")
	if code == "" {
		unknown = "there is no problem here"
	}

	rename := act("text.rename", "f2", "Rename", none, lang.rename)
	if lang.layout.focus == "files" {
		for _, a := range lang.panes["files"].Actions() {
			if a.ID == "files.rename" {
				rename.Off = a.Off
				rename.Do = a.Do
			}
		}
	}

	return []pane.Action{
		act("text.hover", "f9", "What is this?", foreign, lang.hover),
		act("text.definition", "f12", "Definition", none, lang.definition),
		act("text.references", "shift+f12", "Where it is used", none, lang.references),
		rename,
		act("text.actions", "shift+f7", "Refactor here", none, lang.changes),
		act("text.format", "", "Format the file", foreign, lang.format),
		act("text.explain", "shift+f9", "What does this problem mean?", unknown, func() { lang.explainCode(code) }),
		act("text.back", "", "Jump back: to where you came from", lang.backOff(), lang.comeBack),
		act("text.take-back", "", "Undo everywhere: the last change in all files",
			lang.edits.undoLastOff(), lang.edits.undoLast),
	}
}

// showHover describes the word under the cursor.
func (lang *language) hover() {
	at := lang.editor.Place()
	answer, ok := assist.Of(at.File).Hover(lang.querySnapshot(), at.File, at.Span.End)
	if !ok {
		lang.message = pane.ShowStatus{Text: "there is no information here"}
		return
	}

	lang.push(overlay.NewPage("What is this?", readable(answer.Markdown)))
}

// readable converts Markdown to the lines of a page.
func readable(markdown string) []overlay.Line {
	var lines []overlay.Line
	code := false
	for l := range strings.SplitSeq(strings.TrimSpace(markdown), "\n") {
		if strings.HasPrefix(l, "```") {
			code = !code
			continue
		}

		isBold := strings.HasPrefix(l, "**") && strings.HasSuffix(l, "**")
		heading := !code && (strings.HasPrefix(l, "#") || isBold)

		if !code {
			l = strings.NewReplacer("**", "", "`", "").Replace(strings.TrimLeft(l, "# "))
		} else {
			l = "    " + strings.ReplaceAll(l, "\t", "    ")
		}

		lines = append(lines, overlay.Line{Text: i18n.Raw(l), Heading: heading})
	}

	return lines
}

// definition jumps to the declaration of the name at the cursor, or lets the user choose between several.
func (lang *language) definition() {
	at := lang.editor.Place()
	lang.goTo("Where it is declared", assist.Definition(lang.querySnapshot(), at.File, at.Span.End),
		"the name under the cursor is declared nowhere")
}

// references shows where the name at the cursor is used.
func (lang *language) references() {
	at := lang.editor.Place()
	lang.goTo("Where it is used", assist.References(lang.querySnapshot(), at.File, at.Span.End, true),
		"the cursor is on no name")
}

// goToOrChoose jumps to the only spot, or lets the user choose among several. If there is none, it shows emptyMessage.
func (lang *language) goTo(title i18n.Text, spots []assist.Spot, none i18n.Text) {
	switch len(spots) {
	case 0:
		lang.message = pane.ShowStatus{Text: none, Problem: true}
	case 1:
		lang.jump(spots[0])
	default:
		items := make([]overlay.Item, len(spots))
		for i, s := range spots {
			items[i] = lang.spotItem(s)
		}
		lang.push(overlay.NewChoiceOf(title, items))
	}
}

// spotItem returns a list item that shows the line of a spot and jumps to it.
func (lang *language) spotItem(s assist.Spot) overlay.Item {
	item := overlay.Item{Title: i18n.Raw(s.File), Do: func() []pane.Intent {
		lang.jump(s)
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
func (lang *language) jump(s assist.Spot) {
	if s.Dir != "" {
		lang.message = pane.ShowStatus{Text: i18n.Textf("it is in another application: %s/%s", s.Dir, s.File)}
		return
	}
	lang.depart()
	lang.texts.openFile(pane.Open{File: s.File, Span: source.Span{Start: s.Span.Start, End: s.Span.Start}})
}

// rememberPlace adds the current place to the history for jumpBack, unless it is already the last entry.
func (lang *language) depart() {
	at := lang.editor.Place()
	isLastEntry := len(lang.trail) > 0 && lang.trail[len(lang.trail)-1] == at
	if at.File != "" && !isLastEntry {
		lang.trail = append(lang.trail, at)
	}
}

func (lang *language) backOff() i18n.Text {
	if len(lang.trail) == 0 {
		return "there is no previous position"
	}
	return ""
}

// comeBack returns to the place before the last jump.
func (lang *language) comeBack() {
	last := lang.trail[len(lang.trail)-1]
	lang.trail = lang.trail[:len(lang.trail)-1]
	lang.texts.openFile(pane.Open{File: last.File, Span: last.Span})
}

// renameAtCursor asks for a new name for the object at the cursor, and changes the name everywhere.
func (lang *language) rename() { lang.renameAt(lang.editor.Place(), func(string) {}) }

// renameAt asks for a new name for the object at a place, and calls then after the change.
func (lang *language) renameAt(at source.Place, then func(to string)) {
	span, word, err := refactor.Renamable(lang.querySnapshot(), at.File, at.Span.End)
	if err != nil {
		lang.message = problem(err)
		return
	}

	if word == "" {
		lang.message = pane.ShowStatus{Text: "there is no name to change under the cursor"}
		return
	}

	lang.do(pane.Ask{
		Title: i18n.Textf("Rename %s", word),
		Hint:  "the new name, everywhere in the application",
		Text:  word,
		Then: func(to string) []pane.Intent {
			to = strings.TrimSpace(to)
			if to != "" && to != word {
				lang.renameTo(source.Place{File: at.File, Span: span}, word, to, func() { then(to) })
			}
			return nil
		},
	})
}

// applyRename renames the object at a place in the whole application. If recipes mention the old name, it asks whether
// to change them too.
func (lang *language) renameTo(at source.Place, word, to string, then func()) {
	r, err := refactor.Rename(lang.querySnapshot(), at.File, at.Span.Start, to)
	if err != nil {
		lang.message = problem(err)
		return
	}

	title := i18n.Textf("%s is now called %s", word, to)

	if len(r.Recipes) == 0 {
		lang.edits.changeThen(title, r.Change, then)
		return
	}

	all := r.Change
	all.Edits = append(all.Edits[:len(all.Edits):len(all.Edits)], r.Recipes...)
	lang.do(pane.Choose{
		Title: "Recipes mention it too",
		Lines: lang.mentions(r.Recipes),
		Options: []pane.Action{
			act("rename.all", "a", "Rename in the recipes as well", "", func() {
				lang.edits.changeThen(title, all, then)
			}),
			act("rename.model", "m", "Rename in the model only", "", func() {
				lang.edits.changeThen(title, r.Change, then)
			}),
		},
	})
}

// describeEdits returns the lines that the edits touch, so that the user can check them. A long list is cut after eight
// lines.
func (lang *language) mentions(edits []source.Edit) []i18n.Text {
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
func (lang *language) changes() {
	at := lang.editor.Place()
	var items []overlay.Item
	for _, a := range refactor.Actions(lang.querySnapshot(), at.File, at.Span) {
		title := i18n.Raw(a.Title.In(lang.cfg.Language))
		do := func() []pane.Intent {
			lang.edits.change(title, a.Change)
			return nil
		}
		items = append(items, overlay.Item{Title: title, Detail: kinds[a.Kind], Do: do})
	}

	if items == nil {
		lang.message = pane.ShowStatus{Text: pane.First(lang.snap.Packaged(at.File), "there are no refactorings here")}
		return
	}

	lang.push(overlay.NewChoiceOf("Refactor here", items))
}

// refactoringLabels contains the label that the list shows for each kind of change.
var kinds = map[refactor.Kind]i18n.Text{
	refactor.QuickFix: "fix",
	refactor.FixFile:  "fix",
	refactor.FixAll:   "fix",
	refactor.Extract:  "extract",
	refactor.MoveTo:   "move",
	refactor.Insert:   "add",
	refactor.Rewrite:  "rewrite",
}

// format formats the current file.
func (lang *language) format() {
	file := lang.editor.Place().File
	text, ok := lang.querySnapshot().Text(file)
	if !ok {
		return
	}

	if reason := lang.snap.Packaged(file); reason != "" {
		lang.message = pane.ShowStatus{Text: reason, Problem: true}
		return
	}

	laid := assist.Of(file).Format(text)
	if laid == text {
		lang.message = pane.ShowStatus{Text: i18n.Textf("%s is already formatted", file)}
		return
	}

	lang.texts.replace(file, text, laid)
	lang.ran("formatted a file", "fmt", "-w", lang.file(file))
	lang.message = pane.ShowStatus{Text: "formatted; ^Z undoes it"}
}

// currentProblemCode returns the code of the current problem, or "" if there is none.
func (lang *language) codeHere() diag.Code {
	if p := lang.currentProblem(); p != nil {
		return p.Code
	}
	return ""
}

// explainCode opens the explanation of a code, with a wrong and a right example.
func (lang *language) explainCode(code diag.Code) {
	p, ok := page.Of(code)
	if !ok {
		lang.message = pane.ShowStatus{Text: i18n.Textf("there is no explanation of %s", string(code))}
		return
	}

	lines := readable(p.In(lang.cfg.Language))
	wrong, right := page.Headings(lang.cfg.Language)
	lines = append(lines, example(wrong, p.ShownWrong, p.Wrong)...)
	lines = append(lines, example(right, p.ShownRight, p.Right)...)
	lang.ran("asked what a problem means", "explain", string(code))
	lang.push(overlay.NewPage(i18n.Raw(string(code)), lines))
}

// exampleLines returns a heading followed by the contents of the shown files, or nil if no file is shown.
func example(title string, shown []string, files map[string]string) []overlay.Line {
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
func (lang *language) currentProblem() *diag.Problem {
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
func (lang *language) nextProblem() {
	p, ok := lang.problems.Step(1)
	if !ok {
		return
	}

	if p.Place.IsZero() {
		lang.focus("problems")
		return
	}

	at, _ := p.Spot()
	lang.depart()
	lang.texts.openFile(pane.Open{File: at.File, Span: at.Span})
	lang.message = pane.ShowStatus{Text: i18n.Raw(p.Message(lang.cfg.Language))}
}

// renameSelected renames the selected box of the topology.
func (lang *language) renameSelected(r pane.Renames) {
	sel := pane.Selected(r)
	at := lang.declaration(sel)
	text, ok := lang.text(at.File)
	if !ok {
		lang.message = pane.ShowStatus{Text: "no file declares it", Problem: true}
		return
	}

	word := at.Span.Of(text)
	lang.renameAt(at, func(to string) {
		if sel.Type != "" {
			lang.selects(pane.Selected{Type: to})
			return
		}
		_, name, _ := strings.Cut(r.Instance[len(model.Parent(r.Instance)):], "/")
		// An instance that is declared with a count keeps the index at the end of its name.
		lang.selects(pane.Selected{Instance: model.Parent(r.Instance) + "/" + to + strings.TrimPrefix(name, word)})
	})
}
