package page

import (
	"fmt"
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

// labels are the labels between the parts of a page.
var labels = map[diag.Language]struct{ wrong, right, found, strict, recipe, folder string }{
	diag.English: {"Wrong", "Right", "Found at", "with --strict", "read as a reusable recipe", "an empty folder"},
	diag.French: {
		"À éviter", "Correct", "Trouvé en", "avec --strict", "lu comme recette réutilisable", "un dossier vide",
	},
}

// Headings returns the words above the two examples.
func Headings(lang diag.Language) (wrong, right string) {
	return labels[lang].wrong, labels[lang].right
}

// Markdown returns the page as a document. It has a heading of the given level with the code, followed by the level of
// the findings, the sentence, the explanation and the examples.
func (p Page) Markdown(lang diag.Language, heading int) string {
	var b strings.Builder
	info := diag.Lookup(p.Code)
	fmt.Fprintf(&b, "%s %s\n\n", strings.Repeat("#", heading), p.Code)
	fmt.Fprintf(&b, "**%s** · %s\n\n", info.Level.Word(lang), diag.Pattern(p.Code, lang))
	fmt.Fprintf(&b, "%s\n", p.In(lang))

	w := labels[lang]
	if len(p.ShownWrong) > 0 {
		fmt.Fprintf(&b, "\n%s%s:\n", w.wrong, p.readingModeNote(lang))
		p.writeExample(&b, p.Wrong, p.ShownWrong, w.folder)
		if places := p.formatPlaces(); len(places) > 0 {
			fmt.Fprintf(&b, "\n%s %s.\n", w.found, strings.Join(places, ", "))
		}
	}

	if len(p.ShownRight) > 0 {
		fmt.Fprintf(&b, "\n%s:\n", w.right)
		p.writeExample(&b, p.Right, p.ShownRight, w.folder)
	}

	return b.String()
}

// readingModeNote returns a note on how the examples are read, if they are not read in the usual way.
func (p Page) readingModeNote(lang diag.Language) string {
	switch {
	case p.Strict:
		return " (" + labels[lang].strict + ")"
	case p.Recipe:
		return " (" + labels[lang].recipe + ")"
	}
	return ""
}

// formatPlaces returns the places of the findings as Markdown code. Findings without a place are left out.
func (p Page) formatPlaces() (out []string) {
	for _, place := range p.Places {
		if place != "" {
			out = append(out, "`"+place+"`")
		}
	}
	return out
}

// writeExample writes the named files of an example as Markdown code blocks. folder is the label for an empty folder.
func (p Page) writeExample(b *strings.Builder, files map[string]string, names []string, folder string) {
	for _, name := range names {
		if strings.HasSuffix(name, "/") {
			fmt.Fprintf(b, "\n`%s` (%s)\n", name, folder)
			continue
		}
		fmt.Fprintf(b, "\n`%s`\n\n```\n%s```\n", name, Visible(files[name]))
	}
}

// Visible makes invisible characters of a text visible: byte-order marks, carriage returns, control characters. The
// result ends with a line end.
func Visible(text string) string {
	var b strings.Builder
	for _, r := range strings.ToValidUTF8(text, "\uFFFD") {
		switch {
		case r == '\r':
			b.WriteString("␍")
		case r == '\uFEFF':
			b.WriteString("‹U+FEFF›")
		case r < ' ' && r != '\n' && r != '\t', r == 0x7f:
			b.WriteRune('\uFFFD')
		default:
			b.WriteRune(r)
		}
	}

	if s := b.String(); strings.HasSuffix(s, "\n") {
		return s
	}

	return b.String() + "\n"
}
