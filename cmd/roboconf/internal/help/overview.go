package help

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// overviewRows are the commands that most users need. An entry is only shown if the program has its command.
var overviewRows = []struct{ title, entries string }{
	{"Develop", "init, up [-d] [--watch], down [-v], add, check, sim"},
	{"Deploy", "env add, plan, deploy [ENV], releases, rollback [N]"},
	{"Inspect", "status [SVC], logs [SVC...] [-f --tail --since], why [SVC], open"},
	{"Operate", "restart|stop|start [SVC...], scale SVC=N, exec, run, config, backup"},
}

var overviewFlags = [][2]string{
	{"-e, --env NAME", "environment (default: $ROBOCONF_ENV)"},
	{"-C, --dir DIR", "project to use (default: this folder)"},
	{"-y, --yes", "do not ask for confirmation"},
	{"-n, --dry-run", "show what would change, and change nothing"},
	{"    --json", "print JSON"},
}

var overviewNextSteps = [][2]string{
	{"roboconf init && roboconf up", "run the project in this folder"},
	{"roboconf [DIR]", "open the workbench in the terminal"},
	{"roboconf COMMAND --help", "show the help of a command"},
	{"roboconf help --all", "list all commands"},
	{"roboconf help tutorial", "read the tutorial"},
}

// Overview returns the help of the program, which fits a screen of 24 rows. highlight styles the titles.
func (tr Translator) Overview(root *cobra.Command, highlight func(title string) string) string {
	column := textWidth(tr("Flags")) + 2
	for _, row := range overviewRows {
		column = max(column, textWidth(tr(row.title))+2)
	}

	var b strings.Builder
	writeRows := func(title string, lines []string) {
		head := highlight(title) + strings.Repeat(" ", column-textWidth(title))
		for _, line := range lines {
			b.WriteString(head + line + "\n")
			head = strings.Repeat(" ", column)
		}
	}

	b.WriteString(wrap("", 0, tr(root.Short)+".") + "\n")
	for _, row := range overviewRows {
		entries := slices.DeleteFunc(strings.Split(row.entries, ", "), func(entry string) bool {
			return !hasCommand(root, entry)
		})
		writeRows(tr(row.title), joinToWidth(entries, Width-column))
	}

	b.WriteString("\n")
	writeRows(tr("Flags"), tr.align(overviewFlags))

	return b.String() + "\n" + strings.Join(tr.align(overviewNextSteps), "\n") + "\n"
}

// hasCommand reports whether the first word of an entry names a command.
func hasCommand(root *cobra.Command, entry string) bool {
	name := entry[:strings.IndexAny(entry+" ", " |")]
	return slices.ContainsFunc(root.Commands(), func(c *cobra.Command) bool { return c.Name() == name || c.HasAlias(name) })
}

// joinToWidth puts entries side by side, on as many lines as they need.
func joinToWidth(entries []string, width int) []string {
	const gap = "   "

	var lines []string
	for _, entry := range entries {
		if last := len(lines) - 1; last >= 0 && textWidth(lines[last]+gap+entry) <= width {
			lines[last] += gap + entry
		} else {
			lines = append(lines, entry)
		}
	}

	return lines
}

// align translates pairs of a usage and its description, and returns them as lines with the descriptions aligned.
func (tr Translator) align(rows [][2]string) []string {
	usages := make([]string, len(rows))
	column := 0
	for k, row := range rows {
		usages[k] = placeholderPattern.ReplaceAllStringFunc(row[0], tr)
		column = max(column, textWidth(usages[k])+2)
	}

	lines := make([]string, len(rows))
	for k, row := range rows {
		lines[k] = usages[k] + strings.Repeat(" ", column-textWidth(usages[k])) + tr(row[1])
	}

	return lines
}
