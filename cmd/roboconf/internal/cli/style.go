package cli

import (
	"io"
	"os"
	"regexp"
	"strings"

	"charm.land/lipgloss/v2"
	"charm.land/lipgloss/v2/table"
	"charm.land/lipgloss/v2/tree"
	"github.com/charmbracelet/colorprofile"
	uv "github.com/charmbracelet/ultraviolet"

	"github.com/roboconf/workbench/cmd/roboconf/internal/excerpt"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/theme"
)

// Styles applies the theme of the terminal to the output of commands. Without colours, every text stays unchanged.
type Styles struct {
	theme *theme.Theme // nil without colours
}

// Styles returns the styles for the standard output.
func (s Streams) Styles() Styles { return newStyles(s.Color) }

// ErrStyles returns the styles for the standard error.
func (s Streams) ErrStyles() Styles { return newStyles(s.ColorErr) }

// newStyles returns styles with or without colours. It only uses the 16 ANSI colours, because the terminal fits them to
// its background.
func newStyles(color bool) Styles {
	if !color {
		return Styles{}
	}

	_, background, _ := strings.Cut(os.Getenv("COLORFGBG"), ";") // some terminals set it, for example to "15;0"
	light := background == "7" || background == "15"
	return Styles{theme.Choose(os.Getenv, !light).In(colorprofile.ANSI)}
}

// styleFor returns the style of a role.
func (s Styles) styleFor(r theme.Role) lipgloss.Style {
	style := lipgloss.NewStyle().TabWidth(lipgloss.NoTabConversion)

	if s.theme == nil {
		return style
	}

	appearance := s.theme.Style(r)
	if appearance.Fg != nil {
		style = style.Foreground(appearance.Fg)
	}

	return style.Bold(appearance.Attrs&uv.AttrBold != 0).Faint(appearance.Attrs&uv.AttrFaint != 0)
}

// Paint renders a text in the style of a role.
func (s Styles) Paint(r theme.Role, text string) string {
	if s.theme == nil || text == "" {
		return text
	}
	return s.styleFor(r).Render(text)
}

// Excerpt renders a part of a finding in the style of that part.
func (s Styles) Excerpt(part excerpt.Part, text string) string {
	return s.Paint(map[excerpt.Part]theme.Role{
		excerpt.Severe:  theme.Severe,
		excerpt.Warning: theme.Warning,
		excerpt.Hint:    theme.Hint,
		excerpt.Margin:  theme.Muted,
	}[part], text)
}

// Table prints rows in aligned columns below an optional header. role returns the style of a cell, and may be nil.
func (s Styles) Table(w io.Writer, head []string, rows [][]string, role func(row, column int) theme.Role) error {
	if len(rows) == 0 && head == nil {
		return nil
	}

	t := table.New().Wrap(false).Headers(head...).Rows(rows...).
		BorderTop(false).BorderBottom(false).BorderLeft(false).BorderRight(false).BorderHeader(false).
		BorderColumn(false).BorderRow(false).
		StyleFunc(func(row, column int) lipgloss.Style {
			style := theme.Text
			switch {
			case row == table.HeaderRow:
				style = theme.Muted
			case role != nil:
				style = role(row, column)
			}

			return s.styleFor(style).PaddingRight(2)
		})

	for line := range strings.SplitSeq(t.String(), "\n") {
		if _, err := io.WriteString(w, strings.TrimRight(line, " ")+"\n"); err != nil {
			return err
		}
	}

	return nil
}

// List prints rows in aligned columns to Out. The header is only printed in a terminal, so that every line that a
// script reads is a row.
func (s Streams) List(rows [][]string, header ...i18n.Text) error {
	var head []string
	if TerminalOf(s.Out) != nil && len(rows) > 0 {
		head = s.Texts(header...)
	}

	return s.Styles().Table(s.Cleaned().Out, head, rows, nil)
}

// Tree formats a heading with its parts below it. The parts are connected by lines if colours are enabled, and indented
// otherwise.
func (s Styles) Tree(head string, parts []string) string {
	if s.theme == nil || len(parts) == 0 {
		return strings.Join(append([]string{head}, parts...), "\n  ") + "\n"
	}
	return tree.Root(head).Child(parts).EnumeratorStyle(s.styleFor(theme.Muted).PaddingRight(1)).String() + "\n"
}

// Help highlights the headings, commands and flags of a help text.
func (s Styles) Help(text string) string {
	if s.theme == nil {
		return text
	}

	heading := ""
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		entry := helpEntryPattern.FindString(line)
		switch {
		case strings.HasSuffix(line, ":") && !strings.HasPrefix(line, " "):
			heading = line
			lines[i] = s.Paint(theme.TitleFocused, line)
		case line == "":
			heading = ""
		case heading != "" && entry != "" && entry != "  roboconf":
			lines[i] = s.Paint(theme.Strong, entry) + line[len(entry):]
		}
	}

	return strings.Join(lines, "\n")
}

// helpEntryPattern matches the name of a command, or the flags, at the start of a line of a list.
var helpEntryPattern = regexp.MustCompile(`^  (-\w, |    -)?[\w-]+`)

// Sign renders the first word of a line, such as a plus sign, in the style of a role.
func (s Styles) Sign(r theme.Role, line string) string {
	sign, _, _ := strings.Cut(line, " ")
	return s.Paint(r, sign) + line[len(sign):]
}

// Bold formats a heading if colours are enabled.
func (s Streams) Bold(text string) string {
	return s.Styles().Paint(theme.Strong, text)
}
