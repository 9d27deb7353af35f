package fault

import (
	"cmp"

	"github.com/roboconf/workbench/internal/i18n"
)

// Words returns a fault for users. In English it is the line that Read accepts.
func Words(f Fault) i18n.Text { return cmp.Or(Table().Text(f), i18n.Raw(f.Fault())) }

// LineWords is Words for the line of a scenario that injects a fault. Its English is the line itself.
func LineWords(line string) i18n.Text {
	f, err := Read(line)
	if err != nil {
		return i18n.Raw(line)
	}
	return i18n.Merge(line, Words(f))
}
