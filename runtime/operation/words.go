package operation

import (
	"cmp"

	"github.com/roboconf/workbench/internal/i18n"
)

// Text returns an operation for users. In English it is the same as Words.
func Text(op Op) i18n.Text { return cmp.Or(Table().Text(op), i18n.Raw(Words(op))) }
