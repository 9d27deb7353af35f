package plan

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// shortList lists the first few names and counts the rest, using the format one for a single further name and many for
// several.
func shortList(names []string, one, many i18n.Text) i18n.Text {
	const shown = 3
	if len(names) <= shown {
		return i18n.Raw(strings.Join(names, ", "))
	}
	return i18n.Textf("%s, %s", strings.Join(names[:shown], ", "), i18n.Plural(len(names)-shown, one, many))
}

func listInstances(names []string) i18n.Text {
	return shortList(names, "%d more instance", "%d more instances")
}

func listJobs(names []string) i18n.Text {
	return shortList(names, "%d more job", "%d more jobs")
}

func listFiles(names []string) i18n.Text {
	return shortList(names, "%d more file", "%d more files")
}

func listPlaces(names []string) i18n.Text {
	return shortList(names, "%d more place", "%d more places")
}
