package fault

import (
	"cmp"

	"github.com/roboconf/workbench/internal/i18n"
)

// Words returns a fault for users. In English it is the line that Read accepts.
func Words(f Fault) i18n.Text { return cmp.Or(Table().Text(f), i18n.Raw(f.Fault())) }

// formats repeats those of the table, because only constants get translations. A test compares the two.
var formats = []i18n.Text{
	"[[phrase]]halt %s", "[[phrase]]kill %s", "[[phrase]]crash %s", "[[phrase]]pause %s", "[[phrase]]destroy %s",
	"[[phrase]]evict %s", "[[phrase]]wipe %s", "[[phrase]]split %s", "[[phrase]]partition", "[[phrase]]partition %s",
	"[[phrase]]reset", "[[phrase]]reset %s", "[[phrase]]broker restart", "[[phrase]]broker restart %s",
	"[[phrase]]broker stop", "[[phrase]]broker start", "[[phrase]]drop %s %s", "[[phrase]]delay %s %s",
	"[[phrase]]limit %s %s", "[[phrase]]duplicate %s %s", "[[phrase]]fail %s %s %s", "[[phrase]]slow %s %s",
	"[[phrase]]heal", "[[phrase]]heal %s",
}

// LineWords is Words for the line of a scenario that injects a fault. Its English is the line itself.
func LineWords(line string) i18n.Text {
	f, err := Read(line)
	if err != nil {
		return i18n.Raw(line)
	}
	return i18n.Merge(line, Words(f))
}
