package operation

import (
	"cmp"

	"github.com/roboconf/workbench/internal/i18n"
)

// Text returns a translatable description of an operation. Its English form is the result of Words.
func Text(op Op) i18n.Text { return cmp.Or(Table().Text(op), i18n.Raw(Words(op))) }
