package lab

import (
	"regexp"

	"github.com/roboconf/workbench/internal/i18n"
)

// growing is the amount at the end of the progress of an older manager, which sends finished texts.
var growing = regexp.MustCompile(`:? *\d+( of \d+)? *(%|MB)$`)

// stageOf returns a progress without its amount.
func stageOf(text i18n.Text) i18n.Text {
	if finished := text.String(); text == i18n.Raw(finished) {
		return i18n.Raw(growing.ReplaceAllString(finished, ""))
	}
	return text.Stage()
}
