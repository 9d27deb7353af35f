package recipe

import (
	"slices"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/assist/settings"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/recipe"
)

// Settings is the language of recipe.properties, with the variables in its commands.
type Settings struct{ settings.Recipe }

var _ langquery.Language = Settings{}

// openCommandAt opens a recipe.properties as a shell script. It returns false if the place is not in a command.
func openCommandAt(snap langquery.Snapshot, file string, at int) (*document, load.Command, bool) {
	if d, ok := openDocument(snap, file); ok && d.component != nil {
		d.lang = recipe.Shell
		for _, c := range load.Commands(properties.Parse(d.text)) {
			if c.ValueSpan.Contains(at) {
				return d, c, true
			}
		}
	}

	return nil, load.Command{}, false
}

// Complete returns the variables after a dollar sign in a command, and otherwise keys or values.
func (s Settings) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	if d, _, ok := openCommandAt(snap, file, at); ok {
		if c := d.completeVariables(at); len(c.Items) > 0 {
			return c
		}
	}
	return s.Recipe.Complete(snap, file, at)
}

// Hover describes a variable in a command, and otherwise the key.
func (s Settings) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	if d, c, ok := openCommandAt(snap, file, at); ok {
		for _, u := range recipe.Read(recipe.Shell, c.Text).Uses {
			if m := d.names.Decode(u.Name); c.Place(u.Span).Contains(at) && m.Role != recipe.Foreign {
				var sheet render.Sheet
				d.describe(&sheet, m)
				return sheet.Hover(c.Place(u.Span))
			}
		}
	}

	return s.Recipe.Hover(snap, file, at)
}

var msgSection i18n.Text = "The section is repeated for each instance that answers the import %s."

// offerConfigNames offers the names that are valid in a file of templates/. After the sigil of a section, it offers
// only names that open a section.
func (d *document) offerConfigNames(items *render.Items, around []string, sigil string) {
	for i, name := range d.names.TagNames(around) {
		m := d.names.DecodeTag(name, around)
		opens := m.Role == recipe.Section || (m.Role == recipe.Context && slices.Contains(sectionNames, name))
		if opens != (sigil == "#" || sigil == "^") {
			continue
		}

		var s render.Sheet
		d.describe(&s, m)
		items.Word(min(i, 90), langquery.KindVariable, name, m.Prefix, s.String())
	}
}

// configHover describes the tag at a place in a file of templates/.
func (d *document) configHover(at int) (langquery.Hover, bool) {
	found, _ := recipe.Tags(d.text)
	for _, t := range found {
		if t.Span.Contains(at) && (t.Reads() || t.Kind == recipe.TagClose) {
			var s render.Sheet
			d.describe(&s, d.names.DecodeTag(t.Name, t.Inside))
			return s.Hover(t.Span)
		}
	}

	return langquery.Hover{}, false
}
