package display

import (
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/tui/theme"
)

var diffRoles = map[present.DiffKind]theme.Role{
	present.DiffFile: theme.Strong, present.DiffHunk: theme.Muted, present.DiffAdded: theme.Good,
	present.DiffRemoved: theme.Severe, present.DiffMissing: theme.Warning,
}

// Diff prints the values and the lines that differ.
func Diff(s cli.Streams, d api.Diff) {
	s.Print(present.DiffTitle(d))

	for _, l := range present.Diff(d) {
		text := sanitize.Plain(s.Text(l.Text))
		if role, marked := diffRoles[l.Kind]; marked {
			text = s.Styles().Paint(role, text)
		}

		if l.Kind == present.DiffFile {
			text = "\n" + text
		}

		s.Print("%s", text)
	}
}

// Gate returns an indented table that compares the old and the new instances of a rollout, or "" if nothing was
// measured.
func Gate(s cli.Streams, g api.Gate) i18n.Text {
	var lines []i18n.Text
	for _, line := range present.GateTable(g, func(t i18n.Text) string { return s.Text(t) }) {
		lines = append(lines, i18n.Raw("  "+sanitize.Plain(line)))
	}
	return i18n.Join("\n", lines...)
}
