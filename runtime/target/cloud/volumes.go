package cloud

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/runtime/target"
)

// VolumeName expands the pattern for the name of a volume. %APP% and %NAME% stand for the application and the machine.
// Every character that is not a letter or a digit becomes a dash (TG-22).
func VolumeName(pattern string, k target.Key) string {
	name := strings.NewReplacer("%APP%", k.App, "%NAME%", path.Base(k.Scope)).Replace(pattern)
	return strings.Map(func(r rune) rune {
		if (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || (r >= '0' && r <= '9') {
			return r
		}
		return '-'
	}, name)
}
