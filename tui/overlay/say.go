package overlay

import (
	"strings"

	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// Speak sets the language of an overlay before it opens, because its size depends on the text. Overlays without a
// text-dependent size ignore it.
func Speak(l Overlay, t *theme.Theme) {
	if s, ok := l.(interface{ speak(say func(string) string) }); ok {
		s.speak(t.Say)
	}
}

func (d *Dialog) speak(say func(string) string) {
	d.title = say(d.title)
	lines := make([]string, len(d.whole))
	for i, l := range d.whole {
		lines[i] = say(l)
	}
	realign(d.whole, lines)
	options := make([]pane.Action, len(d.options))
	for i, o := range d.options {
		o.Title, o.Off = say(o.Title), say(o.Off)
		options[i] = o
	}
	d.whole, d.lines, d.width, d.options = lines, lines, 0, options
}

func (p *Prompt) speak(say func(string) string) { p.ask.Title = say(p.ask.Title) }

func (p *Page) speak(in func(string) string) {
	p.title, p.say = in(p.title), in
	say(in, p.lines)
}

// say translates lines in place.
func say(in func(string) string, lines []Line) {
	for i, l := range lines {
		lines[i].Key = in(l.Key)
		if !l.Verbatim {
			lines[i].Text = in(l.Text)
		}
	}
}

func (p *Palette) speak(say func(string) string) {
	p.say = say
	p.search()
}

// unaccented replaces accented letters, for searches.
var unaccented = strings.NewReplacer(
	"à", "a", "â", "a", "ç", "c", "é", "e", "è", "e", "ê", "e", "ë", "e", "î", "i", "ï", "i", "ô", "o", "ù", "u", "û", "u", "É", "E", "À", "A", "Ê", "E",
)

// Bare returns a text in lower case without accents, for searches.
func Bare(s string) string { return strings.ToLower(unaccented.Replace(s)) }

// places maps the positions of letters in the text without accents to byte offsets of the original text.
func places(text string, plain []int) map[int]bool {
	at := make(map[int]bool, len(plain))
	offset, next := 0, 0
	for i, r := range text {
		if next < len(plain) && plain[next] == offset {
			at[i] = true
			next++
		}
		offset += len(unaccented.Replace(string(r)))
	}
	return at
}
