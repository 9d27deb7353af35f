package fault

import (
	"cmp"

	"github.com/roboconf/workbench/internal/i18n"
)

// Words returns a translatable description of a fault. Its English form is the line that Read accepts.
func Words(f Fault) i18n.Text { return cmp.Or(Table().Text(f), i18n.Raw(f.Fault())) }

// LineWords is like Words, but takes the scenario line that injects the fault. The English form of the result is that
// line, unchanged.
func LineWords(line string) i18n.Text {
	f, err := Read(line)
	if err != nil {
		return i18n.Raw(line)
	}
	return i18n.Merge(line, Words(f))
}
