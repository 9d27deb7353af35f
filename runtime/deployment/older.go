package deployment

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// The lock of a build has finished notes. Another form would make equal files differ from their release.
var (
	builtOnFallback = regexp.MustCompile(`^(.+) is built on (.+) in place of (\S+), because no registry answers$`)
	builtOn         = regexp.MustCompile(`^(.+) is built on (\S+)$`)
)

// templateNotes returns the notes of a template as lines of a plan.
func templateNotes(t *template.Template) (notes []planline.Line) {
	for _, note := range t.Notes {
		line := planline.Notef("%s", note)
		if strings.HasPrefix(note, template.WarningMark) {
			line.Kind = planline.Warning
		} else if m := builtOnFallback.FindStringSubmatch(note); m != nil {
			line = planline.Notef("%s is built on %s", m[1], i18n.Textf("%s in place of %s, because no registry answers", m[2], m[3]))
		} else if m := builtOn.FindStringSubmatch(note); m != nil {
			line = planline.Notef("%s is built on %s", m[1], m[2])
		}
		notes = append(notes, line)
	}
	return notes
}
