package theme

import "github.com/roboconf/workbench/present/locale"

// Speaking returns the same theme with a translation; nil is English.
func (t *Theme) Speaking(b *locale.Book) *Theme {
	c := *t
	c.book = b
	return &c
}

// Say translates a sentence of the program. The source code uses English everywhere; it is translated when it is
// drawn. Other text does not change. A nil theme returns English.
func (t *Theme) Say(english string) string {
	return t.tongue().Say(english)
}

// SayWhole is Say for sentences of the run, which may quote others: it never returns one in two languages.
func (t *Theme) SayWhole(english string) string { return t.tongue().Whole(english) }

// Colon returns the colon between two translated texts, with its blanks. French has one before it.
func (t *Theme) Colon() string {
	if t.tongue() != nil {
		return " : "
	}
	return ": "
}

// Speaks reports whether two themes have the same language, so that a layout can be reused.
func (t *Theme) Speaks(other *Theme) bool { return t.tongue() == other.tongue() }

func (t *Theme) tongue() *locale.Book {
	if t == nil {
		return nil
	}
	return t.book
}
