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
	builtOnFallbackPattern = regexp.MustCompile(`^(.+) is built on (.+) in place of (\S+), because no registry answers$`)
	builtOnPattern         = regexp.MustCompile(`^(.+) is built on (\S+)$`)
	unseenVolumePattern    = regexp.MustCompile(`^the engine does not see (.+), which git lacks: the volume (\S+) replaces it$`)
	releaseVolumePattern   = regexp.MustCompile(`^git lacks (.+): the volume (\S+) replaces it, and starts empty$`)
	labOnlyBindPattern     = regexp.MustCompile(`^only the lab keeps the volume (\S+) in (.+): here it is a volume of`)
	releaseCopyPattern     = regexp.MustCompile(`^(.+) gets a copy of (.+) as of this release$`)
	firstCopyPattern       = regexp.MustCompile(`^! (.+) gets a copy of (.+), and the volume at (.+) keeps its first version$`)
	volatileCopyPattern    = regexp.MustCompile(`^! (.+) gets a copy of (.+), and what it writes to (.+) ends with its`)
	unseenCopyPattern      = regexp.MustCompile(`^(! )?the engine does not see (.+): (.+) gets a copy(?: of|, and .* at (.+) keeps)`)
)

// templateNotes returns the notes of a template as lines of a plan.
func templateNotes(t *template.Template) (notes []planline.Line) {
	for _, note := range t.Notes {
		line := planline.Notef("%s", locale.Restore(note))
		if m := unseenCopyPattern.FindStringSubmatch(note); m != nil {
			line = copiedMountLine(m[1] != "", m[2], m[3], m[4])
		} else if m := unseenVolumePattern.FindStringSubmatch(note); m != nil {
			line = planline.Notef("the engine does not see %s, which git lacks: the volume %s replaces it", m[1], m[2])
		} else if m := releaseVolumePattern.FindStringSubmatch(note); m != nil {
			line = planline.Notef("git lacks %s: the volume %s replaces it, and starts empty", m[1], m[2])
		} else if m := labOnlyBindPattern.FindStringSubmatch(note); m != nil {
			line = planline.Notef("only the lab keeps the volume %s in %s: here it is a volume of the environment",
				m[1], m[2])
		} else if m := releaseCopyPattern.FindStringSubmatch(note); m != nil {
			line = planline.Notef("%s gets a copy of %s as of this release", m[1], m[2])
		} else if m := firstCopyPattern.FindStringSubmatch(note); m != nil {
			line = planline.Warningf("%s gets a copy of %s, and the volume at %s keeps its first version",
				m[1], m[2], m[3])
		} else if m := volatileCopyPattern.FindStringSubmatch(note); m != nil {
			line = planline.Warningf("%s gets a copy of %s, and what it writes to %s ends with its container; "+
				"give data a volume", m[1], m[2], m[3])
		} else if strings.HasPrefix(note, template.WarningMark) {
			line.Kind = planline.Warning
		} else if m := builtOnFallbackPattern.FindStringSubmatch(note); m != nil {
			base := i18n.Raw(m[2])
			if system, language, ok := strings.Cut(m[2], " with "); ok {
				base = i18n.Textf("[[base image]]%s with %s", system, language)
			}
			line = baseImageLine(m[1], i18n.Textf("%s in place of %s, because no registry answers", base, m[3]))
		} else if m := builtOnPattern.FindStringSubmatch(note); m != nil {
			line = baseImageLine(m[1], i18n.Raw(m[2])).About(planline.Detail)
		}

		notes = append(notes, line)
	}

	return notes
}

// baseImageLine returns the note about the base of an image. components is a comma-separated list, because several
// components may share the image.
func baseImageLine(components string, base i18n.Text) planline.Line {
	if strings.Contains(components, ",") {
		return planline.Notef("%s are built on %s", components, base)
	}
	return planline.Notef("%s is built on %s", components, base)
}

// copiedMountLine returns the note about a mount that was replaced by a copy of its files.
func copiedMountLine(warning bool, source, component, volume string) planline.Line {
	text := i18n.Textf("the engine does not see %s: %s gets a copy of the files that git sees", source, component)
	switch {
	case volume != "":
		return planline.Warningf("%s; the volume at %s keeps their first version", text, volume)
	case warning:
		return planline.Warningf("%s; what it writes there is not shared, and ends with its container", text)
	}

	return planline.Notef("%s", text)
}
