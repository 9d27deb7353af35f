package deployment

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// These patterns recognize the notes in the lock file of a build, which are stored as finished English text. Storing
// them in another form would make unchanged files differ from their release.
var (
	builtOnFallback = regexp.MustCompile(`^(.+) is built on (.+) in place of (\S+), because no registry answers$`)
	builtOn         = regexp.MustCompile(`^(.+) is built on (\S+)$`)
	unseenVolume    = regexp.MustCompile(`^the engine does not see (.+), which git lacks: the volume (\S+) replaces it$`)
	releaseVolume   = regexp.MustCompile(`^git lacks (.+): the volume (\S+) replaces it, and starts empty$`)
	labOnlyBind     = regexp.MustCompile(`^only the lab keeps the volume (\S+) in (.+): here it is a volume of`)
	releaseCopy     = regexp.MustCompile(`^(.+) gets a copy of (.+) as of this release$`)
	firstCopy       = regexp.MustCompile(`^! (.+) gets a copy of (.+), and the volume at (.+) keeps its first version$`)
	volatileCopy    = regexp.MustCompile(`^! (.+) gets a copy of (.+), and what it writes to (.+) ends with its`)
	unseenCopy      = regexp.MustCompile(`^(! )?the engine does not see (.+): (.+) gets a copy(?: of|, and .* at (.+) keeps)`)
)

// templateNotes returns the notes of a template as lines of a plan.
func templateNotes(t *template.Template) (notes []planline.Line) {
	for _, note := range t.Notes {
		line := planline.Notef("%s", locale.Restore(note))
		if m := unseenCopy.FindStringSubmatch(note); m != nil {
			line = copyLine(m[1] != "", m[2], m[3], m[4])
		} else if m := unseenVolume.FindStringSubmatch(note); m != nil {
			line = planline.Notef("the engine does not see %s, which git lacks: the volume %s replaces it", m[1], m[2])
		} else if m := releaseVolume.FindStringSubmatch(note); m != nil {
			line = planline.Notef("git lacks %s: the volume %s replaces it, and starts empty", m[1], m[2])
		} else if m := labOnlyBind.FindStringSubmatch(note); m != nil {
			line = planline.Notef("only the lab keeps the volume %s in %s: here it is a volume of the environment",
				m[1], m[2])
		} else if m := releaseCopy.FindStringSubmatch(note); m != nil {
			line = planline.Notef("%s gets a copy of %s as of this release", m[1], m[2])
		} else if m := firstCopy.FindStringSubmatch(note); m != nil {
			line = planline.Warningf("%s gets a copy of %s, and the volume at %s keeps its first version",
				m[1], m[2], m[3])
		} else if m := volatileCopy.FindStringSubmatch(note); m != nil {
			line = planline.Warningf("%s gets a copy of %s, and what it writes to %s ends with its container; "+
				"give data a volume", m[1], m[2], m[3])
		} else if strings.HasPrefix(note, template.WarningMark) {
			line.Kind = planline.Warning
		} else if m := builtOnFallback.FindStringSubmatch(note); m != nil {
			base := i18n.Raw(m[2])
			if system, language, ok := strings.Cut(m[2], " with "); ok {
				base = i18n.Textf("[[base image]]%s with %s", system, language)
			}
			line = baseLine(m[1], i18n.Textf("%s in place of %s, because no registry answers", base, m[3]))
		} else if m := builtOn.FindStringSubmatch(note); m != nil {
			line = baseLine(m[1], i18n.Raw(m[2]))
		}

		notes = append(notes, line)
	}

	return notes
}

// baseImageLine returns the note about the base of an image. components is a comma-separated list, because several
// components may share the image.
func baseLine(components string, base i18n.Text) planline.Line {
	if strings.Contains(components, ",") {
		return planline.Notef("%s are built on %s", components, base)
	}
	return planline.Notef("%s is built on %s", components, base)
}

// copiedMountLine returns the note about a mount that was replaced by a copy of its files.
func copyLine(warning bool, source, component, volume string) planline.Line {
	text := i18n.Textf("the engine does not see %s: %s gets a copy of the files that git sees", source, component)
	switch {
	case volume != "":
		return planline.Warningf("%s; the volume at %s keeps their first version", text, volume)
	case warning:
		return planline.Warningf("%s; what it writes there is not shared, and ends with its container", text)
	}

	return planline.Notef("%s", text)
}
