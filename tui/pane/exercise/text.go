package exercise

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/theme"
)

// run is a piece of text in one colour.
type run struct {
	text string
	role theme.Role
}

// row is a line on the screen.
type row struct {
	indent int
	runs   []run
	item   bool // the row starts a list item, and its first run is the bullet
}

func (r row) draw(g *cell.Grid, y int, t *theme.Theme) {
	x := 1 + r.indent
	for _, part := range r.runs {
		x = g.Put(x, y, part.text, t.Style(part.role))
	}
}

// textRows returns the rows of the task, of the requested hints and, after success, of the conclusion. parts holds the
// index of the first row of each of these parts.
func (p *Pane) textRows(width int, t *theme.Theme) (rows []row, parts []int) {
	words := p.options.Exercise.In(p.options.Language)

	add := func(title i18n.Text, role theme.Role, markdown string) {
		parts = append(parts, len(rows))
		rows = append(rows, wrapRuns([]run{{t.Translate(title), role}}, 0, width)...)
		rows = append(rows, row{})
		rows = append(append(rows, layoutMarkdown(markdown, width)...), row{})
	}

	rows = p.noEngineRows(width, t)
	add(i18n.Raw(words.Title), theme.Strong, words.Body)

	for i := range p.hintsShown {
		add(i18n.Textf("Hint %d", i+1), theme.Hint, words.Hints[i])
	}

	if p.justSolved {
		add("Solved", theme.Good, words.After)
	}

	return rows[:len(rows)-1], parts
}

// goalRows returns the rows of each check, with its result.
func (p *Pane) goalRows(width int) (all [][]row) {
	for i, c := range p.options.Exercise.Checks {
		mark := run{"○ ", theme.Warning}
		text := run{c.In(p.options.Language), theme.Text}
		if p.checksMet[i] {
			mark = run{"● ", theme.Good}
			text.role = theme.Muted
		}

		lines := wrapRuns([]run{text}, 2, width-3)
		lines[0] = row{runs: append([]run{mark}, lines[0].runs...)}
		all = append(all, lines)
	}

	return all
}

// fitGoals returns the rows of the checks that fit into maxRows rows, and whether all checks fit. Checks that are not
// met have priority, and no check is cut off.
func (p *Pane) fitGoals(width, maxRows int) (rows []row, allFit bool) {
	goals := p.goalRows(width)
	allFit = true
	for _, met := range []bool{false, true} {
		for i, lines := range goals {
			switch {
			case p.checksMet[i] != met:
			case allFit && len(lines) <= maxRows:
				maxRows -= len(lines)
			default:
				goals[i] = nil
				allFit = false
			}
		}
	}

	return slices.Concat(goals...), allFit
}

// layoutMarkdown converts Markdown to rows: paragraphs, lists, code blocks, *emphasis* and `code`.
func layoutMarkdown(markdown string, width int) (rows []row) {
	code := false
	var paragraph []string
	flush := func() {
		if len(paragraph) > 0 {
			text := strings.Join(paragraph, " ")
			indent := 0
			if item, ok := strings.CutPrefix(text, "* "); ok {
				text = item
				indent = 2
			}

			lines := wrapRuns(parseInline(text), indent, width-indent)
			if indent > 0 {
				lines[0] = row{runs: append([]run{{"• ", theme.Muted}}, lines[0].runs...), item: true}
			}

			rows = append(rows, lines...)
			paragraph = nil
		}
	}

	for _, line := range strings.Split(markdown, "\n") {
		switch {
		case strings.HasPrefix(line, "```"):
			flush()
			code = !code
		case code:
			for _, part := range cell.Wrap(strings.ReplaceAll(line, "\t", "  "), width-2) {
				rows = append(rows, row{indent: 2, runs: []run{{part, theme.SynValue}}})
			}
		case strings.TrimSpace(line) == "":
			flush()
			rows = append(rows, row{})
		case strings.HasPrefix(line, "* "):
			flush()
			paragraph = []string{line}
		default:
			paragraph = append(paragraph, strings.TrimSpace(line))
		}
	}

	flush()
	return rows
}

// parseInline divides a paragraph of Markdown into runs.
func parseInline(text string) (runs []run) {
	for i, part := range strings.Split(text, "`") {
		if i%2 == 1 {
			runs = append(runs, run{part, theme.SynValue})
			continue
		}

		for j, stressed := range strings.Split(part, "*") {
			runs = append(runs, run{stressed, []theme.Role{theme.Text, theme.Strong}[j%2]})
		}
	}

	return runs
}

// wrapRuns breaks runs into rows between words. A word may consist of several runs.
func wrapRuns(runs []run, indent, width int) (rows []row) {
	var text strings.Builder
	var roles []theme.Role // the role of each byte that is not a blank
	for _, r := range runs {
		text.WriteString(r.text)
		roles = append(roles, slices.Repeat([]theme.Role{r.role}, len(r.text)-strings.Count(r.text, " "))...)
	}

	for _, line := range cell.Wrap(strings.TrimSpace(text.String()), max(width, 1)) {
		next := row{indent: indent}
		for i := range len(line) {
			last := len(next.runs) - 1
			if line[i] != ' ' && (last < 0 || next.runs[last].role != roles[0]) {
				next.runs = append(next.runs, run{role: roles[0]})
				last++
			}

			next.runs[last].text += line[i : i+1]

			if line[i] != ' ' {
				roles = roles[1:]
			}
		}

		rows = append(rows, next)
	}

	return rows
}
