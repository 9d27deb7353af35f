package theme

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/model/diag"
)

// WithLanguage returns a copy of the theme with another language.
func (t *Theme) WithLanguage(lang diag.Language) *Theme {
	c := *t
	c.lang = lang
	return &c
}

// Language returns the language of the theme. A nil theme uses English.
func (t *Theme) Language() diag.Language {
	if t == nil {
		return diag.English
	}
	return t.lang
}

// Translate returns a text in the language of the theme. With arguments, the text is a format.
func (t *Theme) Translate(text i18n.Text, args ...any) string {
	return locale.In(t.Language(), text, args...)
}

// TranslatePlain is like Translate, but removes control sequences. It is for texts that may quote other programs.
func (t *Theme) TranslatePlain(text i18n.Text) string { return sanitize.Plain(t.Translate(text)) }

// Colon returns the colon that separates two translated texts, with its spaces. French has a space before the colon.
func (t *Theme) Colon() string { return t.Translate(": ") }

// HasSameLanguage reports whether two themes have the same language, so that a layout can be reused.
func (t *Theme) HasSameLanguage(other *Theme) bool { return t.Language() == other.Language() }
