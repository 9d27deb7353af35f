package graph

import (
	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
)

func (p *page) translate(text i18n.Text, args ...any) string {
	return locale.In(p.Language, text, args...)
}

// pluralize returns a translated text with a number, in the singular (one) or the plural (many).
func (p *page) count(n int, one, many i18n.Text) string {
	return locale.Count(p.Language, n, one, many)
}

func code(s string) string { return render.Code(s) }

// names formats a list of names. A long list is shortened.
func (p *page) names(list []string) string { return render.List(p.Language, list) }
