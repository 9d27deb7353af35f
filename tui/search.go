package tui

import (
	"fmt"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/filesearch"
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// searchDialog finds a text in all files and replaces the selected hits. It keeps its state when it is closed.
type searchDialog struct {
	lang                     *languageController
	queryInput, replaceInput widget.Input
	replaceFocused           bool
	matchCase                bool
	found                    filesearch.Found
	searchedSnapshot         *workspace.Snapshot // the snapshot that was searched
	excluded                 map[int]bool        // the indexes of the hits that are not replaced
	list                     widget.List
}

// maxHits limits the listed hits.
const maxHits = 2000

// openSearch opens the search. Text selected in one line becomes the query.
func (lang *languageController) openSearch() {
	if lang.search == nil {
		lang.search = &searchDialog{lang: lang}
	}

	s := lang.search
	at := lang.editor.Place()
	if text, ok := lang.querySnapshot().Text(at.File); ok && at.Span.End <= len(text) {
		if word := at.Span.Of(text); word != "" && !strings.Contains(word, "\n") {
			s.queryInput.Text = word
		}
	}

	s.queryInput.Propose(s.queryInput.Text)
	s.replaceFocused = false
	lang.pushOverlay(s)
	s.startSearch()
}

func (s *searchDialog) query() text.Query {
	return text.Query{Text: s.queryInput.Text, Case: s.matchCase}
}

// startSearch searches in the background, unless the result is already known.
func (s *searchDialog) startSearch() {
	q := s.query()
	lang := s.lang
	if s.found.Query == q && s.searchedSnapshot == lang.snap {
		return
	}

	ws := lang.ws
	snap := lang.snap
	lang.queueCmd(func() tea.Msg {
		found := filesearch.In(ws, q, maxHits)
		return callbackMsg(func() {
			if lang.ws == ws && s.query() == q {
				s.searchedSnapshot = snap
				s.showResult(found)
			}
		})
	})
}

// showResult shows the hits of a search. The selection is kept if the query is the same.
func (s *searchDialog) showResult(found filesearch.Found) {
	sameQuery := s.found.Query == found.Query
	if !sameQuery || len(s.found.Hits) != len(found.Hits) {
		s.excluded = map[int]bool{}
	}

	s.found = found
	s.list.Resize(len(found.Hits))

	if !sameQuery {
		s.list.Select(0)
	}
}

// Update handles keys, pasted text and clicks.
func (s *searchDialog) Update(msg tea.Msg) ([]pane.Intent, bool) {
	defer s.startSearch() // the query or the files may have changed

	switch msg := msg.(type) {
	case tea.KeyPressMsg:
		return s.handleKey(msg)
	case tea.PasteMsg:
		s.focusedField().Update(msg)
	case tea.MouseWheelMsg:
		s.list.Scroll(pane.WheelRows(msg))
	case tea.MouseClickMsg:
		if s.list.Click(msg.Y - listTop - 1) {
			return s.openSelectedHit()
		}
	}

	return nil, false
}

func (s *searchDialog) focusedField() *widget.Input {
	if s.replaceFocused {
		return &s.replaceInput
	}
	return &s.queryInput
}

// handleKey handles a key, and reports whether the dialog closes.
func (s *searchDialog) handleKey(msg tea.KeyPressMsg) ([]pane.Intent, bool) {
	switch key := msg.String(); key {
	case "esc":
		return nil, true
	case "tab", "shift+tab":
		s.replaceFocused = !s.replaceFocused
	case "up", "down", "pgup", "pgdown":
		s.list.Key(key)
	default:
		for _, a := range s.Actions() {
			if a.Key == key && a.Off == "" {
				return a.Do(), a.ID == "search.go" || a.ID == "search.replace"
			} else if a.Key == key {
				return []pane.Intent{pane.Disabled(a.Title, a.Off)}, false
			}
		}
		s.focusedField().Update(msg)
	}

	return nil, false
}

// Actions returns the actions of the search.
func (s *searchDialog) Actions() []pane.Action {
	var noHitsOff, replaceOff i18n.Text
	if len(s.found.Hits) == 0 {
		noHitsOff = "nothing is found"
	}

	change, n := s.found.Replaced(s.replaceInput.Text, s.excluded)
	switch {
	case noHitsOff != "":
		replaceOff = noHitsOff
	case s.found.More:
		replaceOff = "there are too many hits; type more of the text"
	case n == 0:
		replaceOff = "all matches are excluded, or already replaced"
	case s.searchedSnapshot != s.lang.snap:
		replaceOff = "the texts changed meanwhile; look at the new list, then press again"
	}

	return []pane.Action{
		{
			ID:    "search.go",
			Key:   "enter",
			Title: "Go there",
			Off:   noHitsOff,
			Do: func() []pane.Intent {
				intents, _ := s.openSelectedHit()
				return intents
			},
		},
		newAction("search.replace", "ctrl+r", "Replace all", replaceOff, func() { s.replaceAll(change, n) }),
		newAction("search.without", "ctrl+x", "Exclude or include this match", noHitsOff, func() {
			s.excluded[s.list.At] = !s.excluded[s.list.At]
			s.list.Move(1)
		}),
		newAction("search.case", "ctrl+l", "Upper and lower case differ, or not", "", func() {
			s.matchCase = !s.matchCase
		}),
	}
}

// openSelectedHit shows the selected hit in the editor.
func (s *searchDialog) openSelectedHit() ([]pane.Intent, bool) {
	if s.list.At >= len(s.found.Hits) {
		return nil, false
	}
	s.lang.visitHit(s.found.Hits[s.list.At])
	return nil, true
}

// visitHit opens a hit in the editor and remembers the current place.
func (lang *languageController) visitHit(h filesearch.Hit) {
	if at := lang.editor.Place(); at.File != "" {
		lang.jumpHistory = append(lang.jumpHistory, at)
	}
	lang.files.openFile(pane.Open{File: h.File, Span: source.Span{Start: h.Span.Start, End: h.Span.Start}})
	text := i18n.Textf("hit %d of %d; ^K / shows the list again", lang.search.list.At+1, len(lang.search.found.Hits))
	lang.message = pane.ShowStatus{Text: text}
}

// nextHit shows the next hit of the last search, in any file.
func (lang *languageController) nextHit() {
	s := lang.search
	s.list.Select((s.list.At + 1) % len(s.found.Hits))
	lang.visitHit(s.found.Hits[s.list.At])
}

// whyNoHits returns a reason if the last search has no hits, and "" otherwise.
func (lang *languageController) whyNoHits() i18n.Text {
	if lang.search == nil || len(lang.search.found.Hits) == 0 {
		return "nothing was found in all files yet"
	}
	return ""
}

// whyNoFile returns a reason if no file is open in the editor, and "" otherwise.
func (lang *languageController) whyNoFile() i18n.Text {
	if lang.editor.Place().File == "" {
		return "no file is open: ^O opens one"
	}
	return ""
}

// listTop is the first row of the list, which is below two fields and a line.
const listTop = 3

// Place returns a rectangle that covers almost the whole screen.
func (s *searchDialog) Place(w, h int) cell.Rect {
	return cell.Rect{X: max(0, (w-130)/2), Y: 1, W: min(w, 130), H: h - 2}
}

// Draw draws the fields, the hits, and the effect of replacing the selected one.
func (s *searchDialog) Draw(g *cell.Grid, f pane.Frame) {
	t := f.Theme
	inner := widget.Box(g, t, "Find in all files")
	w, h := inner.Size()
	s.drawFields(inner, f)
	inner.Fill(cell.Rect{Y: listTop - 1, W: w, H: 1}, t.Glyphs().H, t.Style(theme.Border))

	footerHeight := 3
	rows := inner.Sub(cell.Rect{Y: listTop, W: w, H: h - listTop - footerHeight - 1})
	if len(s.found.Hits) == 0 {
		hint := i18n.Text("No file has this text.")
		if s.queryInput.Text == "" {
			hint = "Type what to look for, in every file of the folder."
		}
		rows.Put(1, 0, t.Translate(hint), t.Style(theme.Muted))
	}

	s.drawHits(rows, t)

	if len(s.found.Hits) > 0 {
		inner.Fill(cell.Rect{Y: h - footerHeight - 1, W: w, H: 1}, t.Glyphs().H, t.Style(theme.Border))
		s.drawChange(inner.Sub(cell.Rect{Y: h - footerHeight, W: w, H: footerHeight - 1}), t)
	}

	keys := i18n.Join("  ", "Enter goes there", "Tab field", "^R replaces all", "^X leaves out", "^L case", "Esc")
	inner.Put(1, h-1, cell.Cut(t.Translate(keys), w-2, t.Glyphs().Ellipsis), t.Style(theme.Muted))
}

// drawFields draws the fields for the search text and its replacement, the number of hits and the case setting. It sets
// the cursor of the frame to the focused field.
func (s *searchDialog) drawFields(g *cell.Grid, f pane.Frame) {
	w, _ := g.Size()
	t := f.Theme
	hitCount := f.Theme.Translate(s.hitCountText())

	caseLabel := t.Translate("ignore case")
	if s.matchCase {
		caseLabel = t.Translate("match case")
	}

	labelWidth := cell.Width(t.Translate("Replace")) + 3
	fieldWidth := max(8, w-labelWidth-max(cell.Width(hitCount), cell.Width(caseLabel))-4)
	for y, field := range []*widget.Input{&s.queryInput, &s.replaceInput} {
		g.Put(1, y, t.Translate([...]i18n.Text{"Find", "Replace"}[y]), t.Style(theme.Link))
		placeholder := [...]i18n.Text{"a text", "with"}[y]
		at := field.Draw(g.Sub(cell.Rect{X: labelWidth, Y: y, W: fieldWidth, H: 1}), t, placeholder)
		if f.Cursor != nil && (y == 1) == s.replaceFocused {
			*f.Cursor = pane.Point{X: labelWidth + 1 + at, Y: y + 1, Show: true}
		}
	}

	g.Put(w-cell.Width(hitCount)-1, 0, hitCount, t.Style(theme.Muted))
	g.Put(w-cell.Width(caseLabel)-1, 1, caseLabel, t.Style(theme.Muted))
}

// hitCountText describes the number of hits and files.
func (s *searchDialog) hitCountText() i18n.Text {
	n := len(s.found.Hits)
	switch {
	case s.queryInput.Text == "":
		return ""
	case s.found.More:
		return i18n.Textf("more than %d", n)
	}

	return i18n.Textf("%s  %s", i18n.Plural(n, "%d hit", "%d hits"), i18n.Plural(s.found.Files, "%d file", "%d files"))
}

// drawHits draws the visible hits with their file and line, and the scroll bar. A hit that is excluded or locked is
// muted, and has its place in parentheses.
func (s *searchDialog) drawHits(g *cell.Grid, t *theme.Theme) {
	w, h := g.Size()
	from, to := s.list.Fit(h)
	names := make([]string, 0, h)
	widest := 0
	for i := from; i < to; i++ {
		name := fmt.Sprintf("%s:%d", s.found.Hits[i].File, s.found.Hits[i].Line)
		if s.excluded[i] || s.found.Hits[i].Locked {
			name = "(" + name + ")"
		}
		names = append(names, cell.Cut(name, w*2/5, t.Glyphs().Ellipsis))
		widest = max(widest, cell.Width(names[i-from]))
	}

	for i := from; i < to; i++ {
		style := t.Style(theme.Text)
		if s.excluded[i] || s.found.Hits[i].Locked {
			style = t.Style(theme.Muted)
		}

		g.Put(1, i-from, names[i-from], t.Style(theme.Muted))
		drawHit(g.Sub(cell.Rect{X: widest + 3, Y: i - from, W: w - widest - 5, H: 1}), t, s.found.Hits[i], style)

		if i == s.list.At {
			widget.Row(g, i-from, t, true)
		}
	}

	s.list.Bar(g, t)
}

// drawHit draws the line of a hit, scrolled so that the hit is visible.
func drawHit(g *cell.Grid, t *theme.Theme, h filesearch.Hit, style cell.Style) {
	w, _ := g.Size()
	head := strings.ReplaceAll(strings.TrimLeft(h.Text[:h.Start], " \t"), "\t", " ")
	x := min(0, w-cell.Width(head)-cell.Width(h.Text[h.Start:h.End()])-1)
	x = g.Put(x, 0, head, style)
	x = g.Put(x, 0, h.Text[h.Start:h.End()], t.On(t.Style(theme.Strong), theme.Match))
	g.Put(x, 0, cell.Cut(strings.ReplaceAll(h.Text[h.End():], "\t", " "), w-x, t.Glyphs().Ellipsis), style)
}

// drawChange draws the line of the selected hit before and after the replacement.
func (s *searchDialog) drawChange(g *cell.Grid, t *theme.Theme) {
	w, _ := g.Size()
	put := func(y int, sign string, h filesearch.Hit, role theme.Role) {
		g.Put(1, y, sign, t.Style(role))
		drawHit(g.Sub(cell.Rect{X: 3, Y: y, W: w - 4, H: 1}), t, h, t.Style(role))
	}

	hit := s.found.Hits[s.list.At]
	var reason i18n.Text
	switch {
	case hit.Locked:
		reason = "This file cannot be changed here: it is not in UTF-8, or too long."
	case s.excluded[s.list.At]:
		reason = "This hit is left out: it stays as it is."
	case s.replaceInput.Text == "" && !s.replaceFocused:
		reason = "Press Tab, then type the replacement."
	default:
		put(0, "-", hit, theme.Severe)
		put(1, "+", hit.Replaced(s.replaceInput.Text), theme.Good)
		return
	}

	put(0, " ", hit, theme.Text)
	g.Put(3, 1, cell.Cut(t.Translate(reason), w-4, t.Glyphs().Ellipsis), t.Style(theme.Muted))
}
