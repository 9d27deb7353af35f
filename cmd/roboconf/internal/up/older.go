package up

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

var olderTriesPattern = regexp.MustCompile(`gave up after \d+ tr(y|ies): `)

// withoutOlderTries removes the number of tries from a failure that an older manager has sent in English.
func withoutOlderTries(failure i18n.Text) i18n.Text {
	return failure.MapRaw(func(s string) string { return olderTriesPattern.ReplaceAllString(s, "") })
}

// olderOutline derives the depth and the instance of each reason from its text, because older managers do not send the
// outline. It only recognizes the paths of the instances in list.
func olderOutline(reasons []i18n.Text, list []api.Instance) []api.ReasonPlace {
	outline := make([]api.ReasonPlace, len(reasons))
	for n, line := range i18n.Strings(reasons) {
		text := strings.TrimLeft(line, " ")
		outline[n].Depth = (len(line) - len(text)) / 2
		for _, i := range list {
			if strings.HasPrefix(text, i.Path+" ") {
				outline[n].Path = i.Path
			}
		}
	}

	return outline
}
