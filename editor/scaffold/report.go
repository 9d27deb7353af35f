package scaffold

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
)

// Summary returns the lines that describe a conversion: its services, their mounts, and the findings.
func Summary(app *compose.Application) []i18n.Text {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, s := range app.Services {
		from, details := s.Image, s.Ports
		if s.Command != "" {
			from = shortened(s.Command)
		} else if s.Build != "" {
			from = "build " + s.Build
		}
		switch {
		case s.Copies == 0:
			details = []string{"no instance"}
		case s.Job:
			details = append([]string{"job"}, details...)
		case s.Copies > 1:
			details = append([]string{fmt.Sprint(s.Copies, " copies")}, details...)
		}
		fmt.Fprintf(w, "  %s\t%s\t%s\n", s.Name, from, strings.Join(details, ", "))
	}
	_ = w.Flush() // a builder does not fail
	title := i18n.Textf("%s, from %s:", app.Name, i18n.Join(" and ", i18n.RawAll(app.Sources)...))
	lines := []i18n.Text{i18n.Join(" ", title, i18n.Raw(app.Language))}
	for line := range strings.Lines(b.String()) {
		lines = append(lines, i18n.Raw(strings.TrimRight(line, " \n")))
	}
	if app.Balancer != compose.NoBalancer && len(app.Data) > 0 {
		lines = append(lines, i18n.Textf("%s answers 503 during a change, because a program with volumes gets no copy", app.Balancer))
	} else if app.Balancer != compose.NoBalancer {
		lines = append(lines, i18n.Textf("%s keeps the port open during a change (to do without: --balancer none)", app.Balancer))
	}
	lines = append(lines, bindings(app)...)
	if len(app.Data) > 0 {
		lines = append(lines, i18n.Textf("kept in volumes: %s", strings.Join(app.Data, ", ")))
	}
	var mounts []string
	for _, s := range app.Services {
		if len(s.Mounts) > 0 && s.Copies > 0 {
			mounts = append(mounts, "  "+s.Name+": "+strings.Join(s.Mounts, ", "))
		}
	}
	if mounts != nil {
		lines = append(append(lines, "mounts:"), i18n.RawAll(mounts)...)
	}
	return append(lines, i18n.RawAll(Findings(app))...)
}

// shortened returns the beginning of a command, so that its row fits on a screen of 80 columns.
func shortened(command string) string {
	if runes := []rune(command); len(runes) > 56 {
		return string(runes[:53]) + "..."
	}
	return command
}

// bindings returns the lines that name the services of the program, with the reason and the variables of each.
func bindings(app *compose.Application) (lines []i18n.Text) {
	title := i18n.Text("services:")
	for _, b := range app.Bindings {
		line := i18n.Raw("  " + cmp.Or(b.Server, string(b.Service)))
		if b.Driver != "" {
			line, title = i18n.Textf("%s, for %s in %s", line, b.Driver, b.At.File), "services (to choose others, or none: --needs):"
		}
		lines = append(lines, i18n.Textf("%s: %s", line, strings.Join(slices.Concat(b.Variables, b.Addresses), ", ")))
	}
	if lines == nil {
		return nil
	}
	return append([]i18n.Text{title}, lines...)
}

// namedServices is how many services one finding names.
const namedServices = 4

// Findings returns a line for each thing that was changed or left out. One that several services share is at the line of
// the first. What the user must do comes last, next to the prompt.
func Findings(app *compose.Application) (lines []string) {
	type finding struct {
		compose.Note
		services []string
	}
	var all []finding
	for _, n := range app.Notes {
		at := slices.IndexFunc(all, func(f finding) bool { return f.Key == n.Key && f.Text == n.Text })
		if n.Fate == compose.Kept || n.Fate == compose.Idle {
			continue
		}
		if at < 0 {
			at, all = len(all), append(all, finding{Note: n})
		}
		if n.Service != "" && !slices.Contains(all[at].services, n.Service) {
			all[at].services = append(all[at].services, n.Service)
		}
	}
	var urgent []string
	for _, f := range all {
		if more := len(f.services) - namedServices; more > 0 {
			f.services = append(f.services[:namedServices], fmt.Sprintf("%d more", more))
		}
		parts := []string{f.At.String(), strings.Join(f.services, ", "), f.Key, f.Text}
		line := strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ": ")
		if f.Fate == compose.ToDo {
			urgent = append(urgent, line)
		} else {
			lines = append(lines, line)
		}
	}
	return append(lines, urgent...)
}

func readme(app *compose.Application) string {
	return fmt.Sprintf("# %s\n\nEach service is a component on its own machine. Its settings are in "+
		"`graph/COMPONENT/recipe.properties`.\n\n    roboconf check .\n    roboconf sim .\n    roboconf up .\n\n"+
		"## The conversion\n\n    %s\n", app.Name, strings.Join(i18n.Strings(Summary(app)), "\n    "))
}

// Report returns the summary of the conversion, and for an existing model the difference.
func (p *Plan) Report() []i18n.Text {
	lines := Summary(p.App)
	for _, c := range p.Changes {
		name := workspace.ModelFolder + "/" + c.Name
		unified := strings.ReplaceAll(text.Unified(c.Before, c.After), "\r", "")
		lines = append(lines, i18n.Textf("--- %s", name), i18n.Textf("+++ %s", name))
		lines = append(lines, i18n.RawAll(strings.Split(strings.TrimSuffix(unified, "\n"), "\n"))...)
	}
	for _, conflict := range p.Conflicts {
		lines = append(lines, i18n.RawAll(strings.Split(conflict, "\n"))...)
	}
	return lines
}

// Outcome says in one line what Apply did, or would do.
func (p *Plan) Outcome(applied bool) i18n.Text {
	model := p.Model + string(filepath.Separator)
	switch {
	case p.New && applied:
		return i18n.Textf("created %s", model)
	case p.New:
		return i18n.Textf("would create %s", model)
	case !p.Changed():
		return i18n.Textf("nothing to change in %s", model)
	case applied:
		return i18n.Textf("updated %s", model)
	}
	return i18n.Textf("would update %s", model)
}
