package graph

import (
	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
)

func (d *document) translate(text i18n.Text, args ...any) string {
	return locale.In(d.Language, text, args...)
}

// pluralize returns a translated text with a number, in the singular (one) or the plural (many).
func (d *document) pluralize(n int, one, many i18n.Text) string {
	return locale.Count(d.Language, n, one, many)
}

func code(s string) string { return render.Code(s) }

// formatNames formats a list of names. A long list is shortened.
func (d *document) formatNames(list []string) string { return render.List(d.Language, list) }
