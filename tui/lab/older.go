package lab

import (
	"regexp"

	"github.com/roboconf/workbench/internal/i18n"
)

// progressAmountPattern matches the amount at the end of a progress message of an older manager, which sends formatted
// texts.
var progressAmountPattern = regexp.MustCompile(`:? *\d+( of \d+)? *(%|MB)$`)

// stageOf returns a progress message without its amount.
func stageOf(text i18n.Text) i18n.Text {
	if finished := text.String(); text == i18n.Raw(finished) {
		return i18n.Raw(progressAmountPattern.ReplaceAllString(finished, ""))
	}
	return text.Stage()
}
