package overlay

import (
	"slices"
	"strings"

	tea "charm.land/bubbletea/v2"
	"github.com/sahilm/fuzzy"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Item is an entry of the palette.
type Item struct {
	Title  i18n.Text // the text that the query is matched against
	Detail i18n.Text
	Key    string    // the key that has the same effect
	Off    i18n.Text // why it is disabled; "" if it is enabled
	Do     func() []pane.Intent
	// Keywords are other words by which users look for the item. They are not shown.
	Keywords i18n.Text
}

// Source provides the items of a palette for queries that start with Prefix. If Fixed is true, the palette does not
// filter the items by the query.
type Source struct {
	Prefix string // ">", "@", "#", ":", or "" for the default source
	Hint   i18n.Text
	Items  func(query string) []Item
	Fixed  bool
	// Last returns items that are listed after the matches, whatever the query is. It may be nil.
	Last func(query string) []Item
}

// Palette is a searchable list.
type Palette struct {
	translator
	title, hint i18n.Text
	sources     []Source
	input       widget.Input
	list        widget.List
	matches     []paletteMatch
}

// paletteMatch is an item that matches the query, with the positions of the matched letters.
type paletteMatch struct {
	Item
	shownTitle     string
	matchedOffsets map[int]bool
}

// NewPalette returns a palette with an initial text, usually a prefix.
func NewPalette(sources []Source, text string) *Palette {
	p := &Palette{
		title:   "Search or run a command",
		hint:    "file or command   > command   @ symbol   # instance   : line",
		sources: sources,
	}

	p.input.Set(text)
	p.refreshMatches()
	return p
}

// NewSearchList returns a searchable list of items.
func NewSearchList(title i18n.Text, items []Item) *Palette {
	p := &Palette{title: title, hint: "type to search", sources: []Source{{
		Hint:  "No matches.",
		Items: func(string) []Item { return items },
	}}}
	p.refreshMatches()
	return p
}

// Select selects a row of an open palette.
func (p *Palette) Select(row int) { p.list.Select(row) }

// currentSource returns the source that the typed prefix selects, and the text after the prefix.
func (p *Palette) currentSource() (Source, string) {
	rest := p.input.Text
	chosen := Source{}
	for _, s := range p.sources {
		if strings.HasPrefix(rest, s.Prefix) && len(s.Prefix) >= len(chosen.Prefix) {
			chosen = s
		}
	}

	return chosen, strings.TrimSpace(rest[len(chosen.Prefix):])
}

// refreshMatches recomputes the listed items from the typed text.
func (p *Palette) refreshMatches() {
	s, query := p.currentSource()
	var items []Item
	if s.Items != nil {
		items = s.Items(query)
	}

	p.matches = p.matches[:0]
	if query == "" || s.Fixed {
		for _, it := range items {
			p.matches = append(p.matches, paletteMatch{Item: it, shownTitle: p.translateText(it.Title)})
		}
	} else {
		p.matchItems(query, items)
	}

	if s.Last != nil {
		for _, it := range s.Last(query) {
			p.matches = append(p.matches, paletteMatch{Item: it, shownTitle: p.translateText(it.Title)})
		}
	}

	p.list.Select(0)
	p.list.Resize(len(p.matches))
}

// matchItems adds the items that match the query to p.matches. It searches the translated titles, then the English
// titles, because documentation may use them. Titles that contain the query come before titles that only contain its
// letters, with the items whose keywords match in between.
func (p *Palette) matchItems(query string, items []Item) {
	shown := make([]string, len(items))
	english := make([]string, len(items))
	for i, it := range items {
		shown[i], english[i] = unaccented.Replace(p.translateText(it.Title)), it.Title.String()
	}

	found := map[int]bool{}
	for _, m := range fuzzy.Find(unaccented.Replace(query), shown) {
		title := p.translateText(items[m.Index].Title)
		p.matches = append(p.matches, paletteMatch{items[m.Index], title, originalOffsets(title, m.MatchedIndexes)})
		found[m.Index] = true
	}

	bare := NormalizeForSearch(query)
	none := len(p.matches) == 0
	for _, m := range fuzzy.Find(query, english) {
		if !found[m.Index] && (none || strings.Contains(NormalizeForSearch(m.Str), bare)) {
			p.matches = append(p.matches, paletteMatch{
				Item:       items[m.Index],
				shownTitle: p.translateText(items[m.Index].Title),
			})
		}
	}

	var whole, scattered []paletteMatch
	for _, h := range p.matches {
		if strings.Contains(NormalizeForSearch(h.shownTitle), bare) ||
			strings.Contains(NormalizeForSearch(h.Title.String()), bare) {
			whole = append(whole, h)
		} else {
			scattered = append(scattered, h)
		}
	}

	for _, it := range items {
		isListed := func(m paletteMatch) bool { return m.Title == it.Title }
		if p.hasKeyword(it, bare) && !slices.ContainsFunc(whole, isListed) {
			whole = append(whole, paletteMatch{Item: it, shownTitle: p.translateText(it.Title)})
			scattered = slices.DeleteFunc(scattered, isListed)
		}
	}

	p.matches = append(whole, scattered...)
}

// hasKeyword reports whether a normalized query is the beginning of a keyword of an item, in either language.
func (p *Palette) hasKeyword(it Item, query string) bool {
	if it.Keywords == "" {
		return false
	}

	words := NormalizeForSearch(" " + p.translateText(it.Keywords) + " " + it.Keywords.String())
	return strings.Contains(words, " "+query)
}

// Update handles keys, pasted text and clicks. It returns the intents of a chosen item, and whether the palette closes.
func (p *Palette) Update(msg tea.Msg) ([]pane.Intent, bool) {
	switch msg := msg.(type) {
	case tea.KeyPressMsg:
		return p.handleKey(msg)
	case tea.PasteMsg:
		p.input.Update(msg)
		p.refreshMatches()
	case tea.MouseWheelMsg:
		p.list.Scroll(pane.WheelRows(msg))
	case tea.MouseClickMsg:
		if p.list.Click(msg.Y - 3) {
			return p.chooseSelected()
		}
	}

	return nil, false
}

func (p *Palette) handleKey(msg tea.KeyPressMsg) ([]pane.Intent, bool) {
	switch key := msg.String(); key {
	case "esc", "ctrl+p":
		return nil, true
	case "enter":
		return p.chooseSelected()
	case "up", "down", "pgup", "pgdown":
		p.list.Key(key)
	default:
		if p.input.Update(msg) {
			p.refreshMatches()
		}
	}

	return nil, false
}

// chooseSelected runs the selected item, or reports why it is disabled, and closes the palette. It does nothing if no
// item matches.
func (p *Palette) chooseSelected() ([]pane.Intent, bool) {
	if p.list.At >= len(p.matches) {
		return nil, false
	}

	it := p.matches[p.list.At]
	if it.Off != "" {
		return []pane.Intent{pane.Disabled(it.Title, it.Off)}, true
	}

	return it.Do(), true
}

// Actions returns the actions of the palette.
func (p *Palette) Actions() []pane.Action {
	return []pane.Action{
		{
			ID:    "palette.choose",
			Key:   "enter",
			Title: "Run",
			Do: func() []pane.Intent {
				intents, _ := p.chooseSelected()
				return intents
			},
		},
		{ID: "palette.close", Key: "esc", Title: "Close", Do: noIntents},
	}
}

func noIntents() []pane.Intent { return nil }

// Place returns a rectangle in the upper middle.
func (p *Palette) Place(w, h int) cell.Rect {
	r := centredRect(w, h, 84, max(1, min(len(p.matches), 14))+4)
	r.Y = min(1, h)
	return r
}

// Draw draws the field and the matching items.
func (p *Palette) Draw(g *cell.Grid, f pane.Frame) {
	t := f.Theme
	in := widget.Box(g, t, p.title)
	w, h := in.Size()
	s, _ := p.currentSource()

	at := p.input.Draw(in.Sub(cell.Rect{X: 1, W: w - 2, H: 1}), t, p.hint)
	if f.Cursor != nil {
		*f.Cursor = pane.Point{X: 2 + at, Y: 1, Show: true}
	}

	in.Fill(cell.Rect{Y: 1, W: w, H: 1}, t.Glyphs().H, t.Style(theme.Border))
	rows := in.Sub(cell.Rect{Y: 2, W: w, H: h - 2})

	if len(p.matches) == 0 {
		rows.Put(1, 0, cell.Cut(t.Translate(pane.FirstReason(s.Hint, "No matches.")), w-2, t.Glyphs().Ellipsis),
			t.Style(theme.Muted))
		return
	}

	from, to := p.list.Fit(h - 2)
	for i := from; i < to; i++ {
		drawItem(rows, i-from, p.matches[i], t)
		if i == p.list.At {
			widget.Row(rows, i-from, t, true)
		}
	}

	p.list.Bar(rows, t)
}

// drawItem draws an item of the palette on line y: its title with the matched characters highlighted, its detail and
// its key. A disabled item is muted, and shows the reason in place of the detail.
func drawItem(g *cell.Grid, y int, it paletteMatch, t *theme.Theme) {
	w, _ := g.Size()
	w -= 2

	style := t.Style(theme.Text)
	detail := t.Translate(it.Detail)
	if it.Off != "" {
		style = t.Style(theme.Muted)
		detail = t.Translate(it.Off)
	}

	key := t.Translate(KeyName(it.Key))
	w -= cell.Width(key)
	g.Put(w, y, key, t.Style(theme.Link))

	x := 1
	for i, r := range it.shownTitle {
		if x >= w-1 {
			break
		}

		s := style
		if it.matchedOffsets[i] {
			s = t.On(t.Style(theme.Strong), theme.Match)
		}

		x = g.Put(x, y, string(r), s)
	}

	g.Put(x+2, y, cell.Cut(detail, w-x-3, t.Glyphs().Ellipsis), t.Style(theme.Muted))
}

// KeyName formats a key: "ctrl+p" is "^P", "f5" is "F5", "enter" is "Enter".
func KeyName(key string) i18n.Text {
	if name, ok := keyNames[key]; ok {
		return name
	}

	if letter, ok := strings.CutPrefix(key, "ctrl+"); ok {
		if len(letter) == 1 {
			return i18n.Raw("^" + strings.ToUpper(letter))
		}
		return i18n.Textf("^%s", KeyName(letter))
	}

	if rest, ok := strings.CutPrefix(key, "shift+"); ok {
		return i18n.Textf("Shift+%s", KeyName(rest))
	}

	if len(key) > 1 && key[0] < 0x80 {
		key = strings.ToUpper(key[:1]) + key[1:]
	}

	return i18n.Raw(key)
}

// keyNames are the keys whose names depend on the language.
var keyNames = map[string]i18n.Text{
	"enter": "Enter", "esc": "Esc", "space": "Space", "backspace": "Backspace", "delete": "[[key]]Del",
	"up": "Up", "down": "Down", "left": "Left", "right": "Right", "home": "Home", "end": "End",
	"pgup": "PgUp", "pgdown": "PgDown",
}
