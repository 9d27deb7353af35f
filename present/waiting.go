package present

import (
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// Activities returns a line for each activity, such as "booting: /db 41s, /web 39s".
func Activities(w api.Waiting, now time.Time) (lines []i18n.Text) {
	for _, group := range groupMachines(w, func(p api.Progress) string { return p.Activity.String() }) {
		var times []string
		for _, m := range group {
			times = append(times, m.Path+" "+api.Elapsed(now.Sub(m.Since)))
		}
		lines = append(lines, i18n.Textf("%s: %s", group[0].Activity, api.Few(times)))
	}

	return lines
}

// Troubles returns the problems that keep agents from connecting, and the console output of machines that do not
// answer. Each trouble is a list of lines, and names all machines that have it.
func Troubles(w api.Waiting) (troubles [][]planline.Line) {
	for _, group := range groupMachines(w, func(p api.Progress) string { return p.Problem.String() }) {
		troubles = append(troubles, []planline.Line{
			planline.Notef("%s: %s", api.Few(pathsOf(group)), group[0].Problem),
		})
	}

	const maxConsoles = 3 // further machines of one image rarely say anything else
	consoles := groupMachines(w, func(p api.Progress) string { return strings.Join(p.Console, "\n") })
	for _, group := range consoles[:min(len(consoles), maxConsoles)] {
		lines := []planline.Line{planline.Notef("last console output of %s:", api.Few(pathsOf(group)))}
		for _, line := range group[0].Console {
			lines = append(lines, planline.Line{Kind: planline.Output, Text: i18n.Raw("  | " + line)})
		}
		troubles = append(troubles, lines)
	}

	return troubles
}

// Costs says which machines cost money. It returns "" if no machine does.
func Costs(w api.Waiting) i18n.Text {
	switch len(w.Billed) {
	case 0:
		return ""
	case 1:
		return i18n.Textf("1 machine runs and costs money: %s", w.Billed[0])
	}
	return i18n.Textf("%d machines run and cost money: %s", len(w.Billed), api.Few(w.Billed))
}

// groupMachines groups the machines that have the same text, in order. Machines with an empty text are left out.
func groupMachines(w api.Waiting, text func(api.Progress) string) (groups [][]api.WaitingMachine) {
	index := map[string]int{}
	for _, m := range w.Machines {
		key := text(m.Progress)
		if at, known := index[key]; known {
			groups[at] = append(groups[at], m)
		} else if key != "" {
			index[key] = len(groups)
			groups = append(groups, []api.WaitingMachine{m})
		}
	}

	return groups
}

func pathsOf(machines []api.WaitingMachine) (paths []string) {
	for _, m := range machines {
		paths = append(paths, m.Path)
	}
	return paths
}
