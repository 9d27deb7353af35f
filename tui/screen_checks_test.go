package tui

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/tuitest"
)

// check fails if two texts share a cell, a text is cut without a mark, a French screen has a sentence in English or a
// line that starts with punctuation, or a hint names a key that does nothing.
func (c *crawler) check(d *desk, r route) {
	if d.Ended || !c.first(d.Screen()) {
		return
	}

	c.screens++

	fail := func(format string, args ...any) {
		if text := fmt.Sprintf(format, args...); c.first("fault", text) {
			c.t.Errorf("%s: %s\n%s", r, text, d.Screen())
		}
	}

	frame := &tuitest.Recorder{}
	d.m.grid.Observe(frame)
	d.m.draw()
	d.m.grid.Observe(nil)

	for _, pair := range frame.Overlaps {
		fail("%q and %q share a cell", pair[0], pair[1])
	}

	if d.m.topOverlay() == nil && d.m.apps.welcome == nil {
		title := cell.Cut(d.m.theme.Translate(d.m.panes[d.m.layout.focus].Title()), 8, "")
		if !strings.Contains(d.Screen(), " "+title) {
			fail("the title %q of the focused pane is not shown", title)
		}
	}

	for _, a := range d.areas(frame.Texts) {
		for i, t := range a.texts {
			if fault := c.fault(t, i == 0 || a.texts[i-1].Y != t.Y); fault != "" && !a.scrolls(t) {
				fail("%q %s", t.Text, fault)
			}
		}

		for _, key := range tuitest.NamedKeys(tuitest.Join(a.hints())) {
			if !slices.Contains(a.keys, key) && !c.works(d, r, a, key) {
				fail("%s names the key %q, which does nothing there", a.name, key)
			}
		}
	}
}

var englishWords = regexp.MustCompile(`\b(is|has|not|the|such|or|write)\b`)

// checkError fails if the reason why an answer was refused is not on the screen to its end, or not in its language.
func (c *crawler) checkError(d *desk, r route) {
	if !d.m.message.Problem {
		return
	}

	text := d.m.theme.Translate(d.m.message.Text)
	joined := func(text string) string { return strings.Join(strings.Fields(text), "") }
	if !strings.Contains(joined(d.Screen()), joined(d.m.prefs.withKeyNames(text))) {
		c.t.Errorf("%s: %q is cut\n%s", r, text, d.Screen())
	}
	if c.lang == diag.French && englishWords.MatchString(text) {
		c.t.Errorf("%s: %q is not translated", r, text)
	}
}

var loosePunctuation = regexp.MustCompile(`^[:;?»]( |$)`)

// unknownEffect matches a row of Weak points, whose "?" is a mark.
var unknownEffect = regexp.MustCompile(`^\? .*  effet inconnu`)

// fault returns what is wrong with a text; "" for nothing.
func (c *crawler) fault(t tuitest.Text, startsRow bool) string {
	text := strings.TrimSpace(t.Text)
	switch {
	case t.Clipped():
		return "is cut without a mark"
	case c.lang != diag.French || !strings.Contains(text, " ") || text == firstFakeStep:
		return ""
	case startsRow && loosePunctuation.MatchString(text) && !unknownEffect.MatchString(text):
		return "starts with punctuation"
	case isEnglish(text) && !strings.HasPrefix(text, "#"): // except for comments in files
		return "is not translated"
	}

	return ""
}

// area is a part of the screen whose hints are about the same keys.
type area struct {
	name  string
	rect  cell.Rect
	pane  string   // the pane to focus before a key is pressed; "" for none
	keys  []string // the keys of its actions
	texts []tuitest.Text
}

// scrolls reports whether a text belongs to the user and scrolls sideways. The editor and the picture draw those into a
// part of their pane, and mark the cut themselves.
func (a area) scrolls(t tuitest.Text) bool {
	return (a.pane == "editor" && t.Clip.W < a.rect.W) || (a.pane == "topology" && t.Clip.H > 1)
}

// hints returns the texts that may name keys. A single letter in a pane is the level of a problem.
func (a area) hints() []tuitest.Text {
	return slices.DeleteFunc(slices.Clone(a.texts), func(t tuitest.Text) bool {
		return a.scrolls(t) || (a.pane != "" && len(t.Text) == 1 && strings.Contains("EWH", t.Text))
	})
}

// areas distributes the texts of a frame to the parts of the screen that accept keys. Under an overlay, these are the
// overlay and the last line.
func (d *desk) areas(texts []tuitest.Text) []area {
	var areas []area
	switch top := d.m.topOverlay(); {
	case top != nil:
		areas = d.overlayAreas(top)
	case d.m.apps.welcome != nil:
		areas = []area{
			{name: "the first screen", rect: d.m.grid.Bounds(), keys: keysOf(d.m.welcomeScreen.welcomeActions())},
		}
	default:
		areas = d.paneAreas()
	}

	for _, t := range texts {
		at := slices.IndexFunc(areas, func(a area) bool { return a.rect.Contains(max(t.X, t.Clip.X), t.Y) })
		if at >= 0 && !t.Covered {
			areas[at].texts = append(areas[at].texts, t)
		}
	}

	return areas
}

func (d *desk) overlayAreas(top overlay.Overlay) []area {
	place := top.Place(80, 24)
	own := keysOf(top.Actions())
	body := area{name: fmt.Sprintf("%T", top), rect: place, keys: append(own, d.globalKeys()...)}
	last := cell.Rect{X: place.X, Y: place.Y + place.H - 2, W: place.W, H: 1}
	footer := area{name: "the footer of " + body.name, rect: last, keys: own}

	status := area{name: "the line below " + body.name, rect: cell.Rect{Y: 23, W: 80, H: 1}, keys: own}
	if d.m.message.Text != "" {
		status.keys = body.keys
	}

	switch top.(type) {
	case *overlay.Page: // help lists the keys of all panes
		body.keys = append(d.allKeys(), keysOf(d.m.leaderActions())...)
		return []area{footer, body, status}
	case *overlay.Dialog: // exercise 17 answers with this key
		if d.m.cfg.Language == diag.French && slices.Contains(own, "y") {
			body.keys = append(body.keys, "o")
		}
	case *overlay.Palette:
		body.keys = append(d.allKeys(), own...)
	}

	return []area{body, status}
}

func (d *desk) paneAreas() (areas []area) {
	keysIn := func(id string) []string { return append(keysOf(d.m.panes[id].Actions()), d.globalKeys()...) }
	for _, s := range d.m.slots {
		a := area{name: "the pane " + s.shown, rect: s.area, pane: s.shown, keys: keysIn(s.shown)}
		if s.shown == "exercise" { // it is about other panes and menus; a test solves it with the keys that it names
			a.keys = append(d.allKeys(), strings.Split("abcdefghijklmnopqrstuvwxyz", "")...)
		}
		areas = append(areas, a)
	}

	if d.m.lessons.tour != nil {
		tour := cell.Rect{Y: 23 - d.m.layout.reservedRows, W: 80, H: d.m.layout.reservedRows}
		areas = append(areas, area{name: "the tour", rect: tour, keys: d.allKeys()})
	}

	focus := d.m.layout.focus
	bars := area{name: "the first or last line", rect: d.m.grid.Bounds(), pane: focus, keys: keysIn(focus)}
	if d.m.message.Text != "" { // it may come from an action of another pane
		bars.keys = d.allKeys()
	}

	bars.keys = append(bars.keys, "E", "W", "H")
	return append(areas, bars)
}

func keysOf(actions []pane.Action) (keys []string) {
	for _, a := range actions {
		keys = append(keys, a.Key)
	}
	return keys
}

// globalKeys returns the keys that work in every pane.
func (d *desk) globalKeys() []string {
	if d.m.ws == nil {
		return nil
	}

	keys := keysOf(d.m.globalActions())
	for _, key := range keysOf(d.m.leaderActions()) {
		keys = append(keys, "ctrl+k "+key)
	}

	return keys
}

// allKeys returns the keys that work in at least one pane.
func (d *desk) allKeys() []string { return append(d.globalKeys(), keysOf(d.all())...) }

// works presses a key that no action declares, such as one that scrolls, and reports whether the screen changes. A
// letter must not just be typed into a field or select an option of the other case.
func (c *crawler) works(shown *desk, r route, a area, key string) bool {
	if (len(key) == 1 && (key != strings.ToLower(key) || a.pane == "")) || strings.HasPrefix(key, "ctrl+k ") {
		return false
	}

	id := fmt.Sprint("works ", a.name, " ", key)
	tries := []string{"", "pgdown", "pgup"} // a list may be at its start or end
	if a.pane == "editor" {
		tries = []string{"", "e"} // its search may be empty
	}

	for _, first := range tries {
		if c.seen[id] {
			break
		}

		d := shown // an overlay that scrolls stays as it is
		if a.pane != "" || !strings.HasPrefix(key, "pg") {
			d = c.follow(r)
		}

		if a.pane != "" {
			d.m.focusPane(a.pane)
		}

		d.Send(nil)

		if first != "" {
			d.Keys(first)
		}

		scan := func() string { return d.Screen() + d.Styles() + fmt.Sprint(d.Cursor()) }
		before := scan()
		d.Keys(key)
		c.seen[id] = before != scan()
	}

	return c.seen[id]
}
