package overlay

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/theme"
)

// SetLanguage sets the language of an overlay. It must be called before the overlay opens, because its size depends on
// the text. Overlays whose size does not depend on the text ignore it.
func SetLanguage(o Overlay, t *theme.Theme) {
	if s, ok := o.(interface{ setLanguage(t *theme.Theme) }); ok {
		s.setLanguage(t)
	}
}

// translator holds the language of an overlay that needs its texts outside of Draw. The zero value is English.
type translator struct{ theme *theme.Theme }

func (tr *translator) setLanguage(t *theme.Theme) { tr.theme = t }

func (tr *translator) translateText(text i18n.Text) string { return tr.theme.Translate(text) }

// setLanguage translates the texts of the dialog, which are wrapped again at the next Place.
func (d *Dialog) setLanguage(t *theme.Theme) {
	d.theme = t
	d.translated = make([]string, len(d.texts))
	for i, text := range d.texts {
		d.translated[i] = d.translateText(text)
	}

	realign(i18n.Strings(d.texts), d.translated)
	d.lines = d.translated
	d.width = 0
}

// setLanguage translates the lines of the page.
func (p *Page) setLanguage(t *theme.Theme) {
	p.theme = t
	p.translateRows()
}

// setLanguage repeats the search with the translated titles.
func (p *Palette) setLanguage(t *theme.Theme) {
	p.theme = t
	p.refreshMatches()
}

// unaccented replaces accented letters, for searches.
var unaccented = strings.NewReplacer(
	"à", "a", "â", "a", "ç", "c", "é", "e", "è", "e", "ê", "e", "ë", "e", "î",
	"i", "ï", "i", "ô", "o", "ù", "u", "û", "u", "É", "E", "À", "A", "Ê", "E",
)

// NormalizeForSearch returns a text in lower case without accents, for searches.
func NormalizeForSearch(s string) string { return strings.ToLower(unaccented.Replace(s)) }

// originalOffsets converts byte offsets in the unaccented text to the set of the corresponding offsets in the original
// text.
func originalOffsets(text string, plain []int) map[int]bool {
	at := make(map[int]bool, len(plain))
	offset := 0
	next := 0
	for i, r := range text {
		if next < len(plain) && plain[next] == offset {
			at[i] = true
			next++
		}
		offset += len(unaccented.Replace(string(r)))
	}

	return at
}
