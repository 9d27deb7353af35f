package help

import (
	"path"
	"regexp"
	"strings"
	"unicode/utf8"
)

const (
	// Width is the number of columns into which the help fits.
	Width = 80
	// maxNameWidth limits the first column of a table. The description of a longer name begins on the next line.
	maxNameWidth = 32
)

func textWidth(text string) int { return utf8.RuneCountInString(text) }

// wordPattern matches a word together with the French punctuation that must stay on the same line.
var wordPattern = regexp.MustCompile(`(« )?\S+( [:;?!»]\S*)*`)

// wrap breaks a text into lines that fit Width. The first line begins with head, and the others are indented.
func wrap(head string, indent int, text string) string {
	var b strings.Builder
	line := head
	for i, w := range wordPattern.FindAllString(text, -1) {
		switch {
		case i == 0:
			line += w
		case textWidth(line)+1+textWidth(w) > Width:
			b.WriteString(line + "\n")
			line = strings.Repeat(" ", indent) + w
		default:
			line += " " + w
		}
	}

	return b.String() + strings.TrimRight(line, " ") + "\n"
}

// formatRow returns a name followed by its description, which begins at the given column.
func formatRow(name string, column int, text string) string {
	if gap := column - textWidth(name); gap > 0 {
		return wrap(name+strings.Repeat(" ", gap), column, text)
	}
	return wrap(name[:len(name)-len(strings.TrimLeft(name, " "))], 6, name) + formatRow("", column, text)
}

// formatTable formats pairs of a name and a description, with the descriptions aligned.
func formatTable(rows [][2]string) string {
	column := 0
	for _, r := range rows {
		column = min(max(column, textWidth(r[0])+2), maxNameWidth)
	}

	var b strings.Builder
	for _, r := range rows {
		b.WriteString(formatRow(r[0]+" ", column, r[1]))
	}

	return b.String()
}

var (
	// softBreak matches a line break inside a sentence.
	softBreak       = regexp.MustCompile(`(?m)^(\S.*[^.:\n])\n(\S)`)
	tableRowPattern = regexp.MustCompile(`^( +\S.*?)  +(\S.*)$`)
)

// reflow wraps the description of a command again. A line break after a sentence is kept. An indented line that is
// divided by two spaces is treated as the row of a table.
func reflow(text string) string {
	for softBreak.MatchString(text) {
		text = softBreak.ReplaceAllString(text, "$1 $2")
	}

	var b strings.Builder
	var rows [][2]string
	for line := range strings.SplitSeq(text, "\n") {
		if m := tableRowPattern.FindStringSubmatch(line); m != nil {
			rows = append(rows, [2]string{m[1], m[2]})
			continue
		}

		indent := len(line) - len(strings.TrimLeft(line, " "))
		if indent > 4 && len(rows) > 0 {
			rows[len(rows)-1][1] += line
			continue
		}

		b.WriteString(formatTable(rows) + wrap(line[:indent], indent, line))
		rows = nil
	}

	return b.String() + formatTable(rows)
}

var linkPattern = regexp.MustCompile(`\[([^]]+)\]\(([^)#]*)[^)]*\)`)

// Markdown formats a page of docs/start for a terminal. Code blocks stay unchanged and are not indented, because
// readers copy them. A link is followed by the path of its page.
func Markdown(page string) string {
	var b strings.Builder
	for i, part := range strings.Split(page, "```") {
		if i%2 == 1 {
			_, code, _ := strings.Cut(part, "\n")
			rule := strings.Repeat("-", Width/2) + "\n"
			b.WriteString(rule + code + rule + "\n")
			continue
		}

		part = linkPattern.ReplaceAllStringFunc(part, func(found string) string {
			m := linkPattern.FindStringSubmatch(found)
			return m[1] + " (" + path.Join("docs/start", m[2]) + ")"
		})

		for paragraph := range strings.SplitSeq(strings.TrimSpace(part), "\n\n") {
			if list, ok := strings.CutPrefix(paragraph, "* "); ok {
				for item := range strings.SplitSeq(list, "\n* ") {
					b.WriteString(wrap("* ", 2, item))
				}
			} else {
				b.WriteString(wrap("", 0, paragraph))
			}
			b.WriteString("\n")
		}
	}

	return strings.TrimSpace(b.String()) + "\n"
}
